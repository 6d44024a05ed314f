// The pages that book a delivery, a count or a transfer, from a file or lines, after a preview.

import { hasShipments, identify, prepare, prepareFile, storeTime, url } from "./api.js";
import { units } from "./dialog.js";
import { button, card, field, h, heading, linkButton, patch, valuesOf } from "./dom.js";
import { adviceIn, newGoodsBox, newGoodsOf } from "./doubled.js";
import { answerButtons, columnChooser, dropZone } from "./file-choice.js";
import { count, signed, time } from "./format.js";
import { setQuery } from "./listing.js";
import { poll } from "./live.js";
import { refillLines } from "./refill.js";
import { advises, furtherPallet, messageOf, reword } from "./refusal.js";
import { releaseButton } from "./release.js";
import { inTurn, takeScans } from "./scanner.js";
import { findExactly } from "./search.js";
import { UNITS, createDraft } from "./sheet-draft.js";
import { placeOf } from "./sheet-place.js";
import { countQuestion, orderChoice } from "./sheet-questions.js";
import { describe } from "./sheet-report.js";
import { inSequence, paged, stepsOf } from "./sheet-steps.js";
import { canAt } from "./token.js";
import { notify } from "./write.js";

const POLL_MS = 60_000;
const NAMED_MAX = 5;
const KINDS = {
  receive: {
    path: "/v1/deliveries",
    title: "Receive a delivery",
    about: "Adds units to the stock, once for each delivery note.",
    referenceLabel: "Reference of the delivery note",
    timeLabel: "Arrived at",
    unitsLabel: "Delivered",
  },
  count: {
    path: "/v1/counts",
    isCount: true,
    title: "Count the stock",
    about: "Sets the units on hand of the items that you count, and keeps later sales.",
    referenceLabel: "Reference of the count",
    timeLabel: "Counted at",
    unitsLabel: "Counted",
  },
  move: {
    path: "/v1/transfers",
    isTransfer: true,
    title: "Move goods",
    about: "Moves all lines or none. A lack of stock refuses them, unless they have moved already.",
    referenceLabel: "Reference of the transfer",
    timeLabel: "Already moved at",
    unitsLabel: "Moved",
  },
};
const FIELDS = {
  "": "Left out",
  sku: "SKU",
  quantity: "Units",
  pack: "Size of a pack",
  packs: "Full packs beside the units",
  status: "Status",
};

const stamp = (at) => (at ? new Date(at).toISOString() : undefined);

/** When a file was saved, by the clock of the store. The browser's clock may be wrong. */
async function savedAt({ lastModified }) {
  await identify();
  return storeTime() - Math.max(0, Date.now() - lastModified);
}

/** The selects and buttons take the place of the store's advice about `map`. */
const FOR_SELECTS = {
  answer: "",
  choose_column: "",
  unit_per_row: "",
  pack_size: "If they are packs, choose the column with their size, and otherwise leave it out.",
};

/** What a count includes depends on the stock policy. */
function countingRule(page) {
  const rule = h("span");
  poll(page, POLL_MS, async (signal) => {
    const verb = (await hasShipments(signal)) ? "Include" : "Leave out";
    patch(rule, ` ${verb} sold units that are still on the shelf.`);
  });
  return rule;
}

/** Only the clerk can know whether units have left a place before or after it was counted. */
function movedWarning(lines) {
  const name = ({ sku, title, moved }) => `${sku ?? title} (${signed(moved)})`;
  const names = lines.filter((line) => line.moved).map(name);
  return (
    names.length > 0 &&
    ` The stock has changed between the scans of ${names.join(", ")}. If that happened at a ` +
      "place that you had not counted yet, remove the line and count the item again."
  );
}

/** The store cannot tell a repeated delivery from a further pallet with the same quantity. */
function skippedWarning({ isCount }, reports, { reference, steps }) {
  const lines = reports.flatMap((one) => one.lines);
  const skipped = lines.filter((line) => line.status === "already_booked");
  const { replace, expected } = stepsOf({ steps });
  if (isCount || replace || expected || !skipped.length) return null;
  const names = skipped.slice(0, NAMED_MAX).map(({ sku, title }) => sku ?? title);
  const more = skipped.length > NAMED_MAX && ` and ${skipped.length - NAMED_MAX} more`;
  return [
    h("strong", " Not added, because booked already: ", names.join(", "), more, ". "),
    furtherPallet(reference),
  ];
}

/** The form for an item that is typed. */
function entryForm(add, signal) {
  function onsubmit(event) {
    event.preventDefault();
    const { code, quantity } = valuesOf(form);
    form.reset();
    form.elements.code.focus();
    inTurn(async () => {
      const [item] = await findExactly(code.trim(), signal);
      if (!item) throw new Error("No item has this SKU or number.");
      add(item, Number(quantity));
    }).catch(({ message }) => notify("bad", `${quantity} × “${code}” is not added. ${message}`));
  }
  const form = h(
    "form.filters.bottom",
    { onsubmit },
    field("SKU or item number", "code", { required: true, placeholder: "A scan adds one unit" }),
    units("Units", "quantity", UNITS),
    h("button", "Add"),
  );
  return form;
}

export function page({ id, query, signal }) {
  const kind = KINDS[id];
  if (!canAt("stock")) return heading(kind.title, "This page needs a token with the scope stock.");
  const place = placeOf(kind, query);
  if (place.isMissing) {
    takeScans(signal, () => {
      throw new Error("Choose two locations first.");
    });
    return [heading(kind.title, "This needs two locations."), place.chooser];
  }
  let file, fileTime;
  /** Counts the changes of the input, so that no preview of an earlier input is offered. */
  let edits = 0;
  /** The answer whether a transfer was before a count. It holds until the lines change. */
  let moved = null;
  const given = { reference: query.get("reference") ?? undefined, steps: query.get("steps") ?? "" };
  const draft = createDraft(kind, place, given, onedit, signal);
  const ends = kind.isTransfer && { from: "From", to: "To" };
  const fields = place.at ? { ...FIELDS, location: "Location", ...ends } : FIELDS;
  const columns = columnChooser(fields, check);
  const typed = card("Scan or type", entryForm(add, signal), draft.list);
  const fileName = h("strong");
  const fileForm = h(
    "form.filters",
    { onchange: check, onsubmit: () => false },
    field("Encoding", "encoding", { placeholder: "UTF-8" }),
  );
  const dropped = card(
    "From a file",
    dropZone("CSV or Excel", choose, signal),
    fileName,
    columns.element,
    fileForm,
  );
  const inputs = h(
    "div.stack",
    place.chooser,
    h("div.columns", typed, dropped),
    h("div.card", draft.details),
  );
  const status = h("div", { role: "status", tabindex: -1 });
  const outcome = h("div.stack");
  /** Its box appears with the first warning, and stays until the sheet is booked or discarded. */
  const question = h("form", { hidden: true, onchange: check }, newGoodsBox());
  const order = orderChoice(id === "receive" ? query.get("order") : null, onorder);
  const hasInput = () => Boolean(file) || draft.lines().length > 0;

  function show(tone, message, details, [text, action] = []) {
    const buttons = action && [button("Discard", discard), button(text, action, { primary: true })];
    patch(status, h(`p.note.${tone}`, message));
    patch(outcome, details, buttons && h("div.row.end", buttons));
  }

  /** Says what is booked so far, with those of the `warnings` that apply. */
  function showDraft(prefix, warnings, details, action) {
    const sentAs = !file && draft.lines().find((line) => line.sentAs)?.sentAs;
    const state = sentAs
      ? `Lines were sent as “${sentAs}”, and may be booked. Another reference books them again.`
      : "Nothing is booked yet.";
    const tone = sentAs || warnings.some(Boolean) ? "warn" : "plain";
    show(tone, [prefix, state, warnings], details, action);
  }

  function invalidate() {
    edits++;
    [typed.hidden, dropped.hidden] = [Boolean(file), !file && hasInput()];
    fileName.hidden = fileForm.hidden = !file;
    showDraft("", [], null, hasInput() ? ["Preview", check] : []);
  }

  function onedit() {
    moved = null;
    // Goods on order fulfil no order.
    if (stepsOf(valuesOf(draft.details)).expected) order.reset();
    invalidate();
  }

  function onorder() {
    if (hasInput()) check();
  }

  function clear() {
    file = fileTime = null;
    columns.reset();
    forgetAnswer();
    draft.clear();
  }

  function forgetAnswer() {
    question.reset();
    question.hidden = true;
    order.reset();
    // A reload must not choose this order for the next delivery.
    if (query.has("order") && !signal.aborted) setQuery({ location: place.at });
  }

  function discard() {
    if (file || confirm(`Discard ${count(draft.lines().length, "line")}?`)) clear();
  }

  function add(item, quantity = 1) {
    if (inputs.inert) throw new Error("A booking is being sent. Add it to the next one.");
    if (file) throw new Error("Book or discard the file first.");
    draft.add(item, quantity);
  }

  /** Adds the list of the Stock page once, and keeps the lines that the transfer has. */
  async function refill() {
    const lines = await refillLines(query, signal);
    const known = new Set(draft.lines().map(({ id }) => id));
    for (const [item, units] of lines.reverse()) if (!known.has(item.id)) add(item, units);
    setQuery({ location: place.at, to: place.fields.to });
  }
  if (kind.isTransfer && query.has("refill")) {
    refill().catch(({ message }) => signal.aborted || notify("bad", `Nothing added. ${message}`));
  }

  function choose(chosen) {
    if (!chosen || inputs.inert) return;
    if (dropped.hidden) return notify("bad", "Book or discard the lines before you add a file.");
    // A corrected file keeps `fileTime`, or it would undo the sales since the first preview.
    file = chosen;
    moved = null;
    draft.detach();
    patch(fileName, file.name);
    fileForm.reset();
    columns.reset();
    check();
  }

  /** A request has one time, so lines that were counted at different times need several. */
  function requests(dry_run, goods = newGoodsOf(valuesOf(question))) {
    const values = valuesOf(draft.details);
    const reference = values.reference.trim() || undefined;
    const steps = stepsOf(values);
    // A count since the scans has seen the delivery. One time keeps the delivery in one request.
    const isArrival = !file && !kind.isTransfer && !values.steps;
    const arrivedAt = isArrival && Math.max(...draft.lines().map(({ at }) => at));
    const timeOf = (own) =>
      stamp(values.happened_at || moved?.at || (kind.isCount ? own : arrivedAt));
    const answers = { ...(!steps.part && goods), order: order.value() || undefined };
    const terms = { reference, ...steps, ...place.fields, ...answers };
    if (file) {
      const times = { happened_at: timeOf(), saved_at: kind.isCount ? stamp(fileTime) : undefined };
      const form = { ...valuesOf(fileForm), map: columns.map() };
      const parameters = { ...terms, ...times, ...form, dry_run };
      // A release sends the file after the page has dropped it.
      const sent = file;
      return [paged((cursor) => prepareFile(kind.path, sent, { ...parameters, cursor }))];
    }
    const sender = (body) =>
      paged((cursor) => prepare("POST", url(kind.path, { dry_run }), { ...body, cursor }));
    const lineOf = ({ id, quantity }) => ({ item: BigInt(id), quantity: +quantity });
    if (steps.part || steps.full) {
      const lines = draft.lines().map((one) => ({ ...lineOf(one), happened_at: timeOf(one.at) }));
      return [sender({ ...terms, lines })];
    }
    return [...Map.groupBy(draft.lines(), ({ at }) => timeOf(at))].map(([happened_at, own]) =>
      sender({ ...terms, happened_at, lines: own.map(lineOf) }),
    );
  }

  function offer(reports) {
    columns.show(reports[0].columns);
    if (kind.isCount && adviceIn(reports, "doubled").length) question.hidden = false;
    order.offer(reports);
    const due = reports
      .flatMap((one) => one.lines)
      .filter((one) => !["already_booked", "recount"].includes(one.status));
    const details = describe(reports, kind);
    const skipped = skippedWarning(kind, reports, valuesOf(draft.details));
    if (!due.length) {
      return show("warn", ["Nothing is left to book.", skipped], details, ["Preview", check]);
    }
    if (order.isMissing()) {
      const demand = " Some of these items are on order. Choose the order, or “No order”.";
      showDraft("This is a preview. ", [demand, skipped], details);
      return outcome.append(h("div.row.end", button("Discard", discard)));
    }
    const warning =
      file &&
      kind.isCount &&
      !valuesOf(draft.details).happened_at &&
      ` The file is taken as counted at ${time(fileTime)}, when it was saved. If you have ` +
        "counted earlier, fill in “Counted at”, so that the sales since then are kept.";
    const changed = kind.isCount && !file && movedWarning(draft.lines());
    // The rows of a file can have their own locations.
    const where = due.every((line) => line.location === place.at) ? place.text : "";
    const action = [`Book ${count(due.length, "item")}${where}`, start];
    const prefix = ["This is a preview. ", moved && `The goods have moved ${moved.words}. `];
    showDraft(prefix, [warning, changed, skipped], details, action);
  }

  function refuse(problem, suffix) {
    const again = ["Check again", check];
    const own = edits;
    const asked = countQuestion(problem, (at, words) => {
      if (own !== edits) return;
      moved = { at, words };
      check();
    });
    if (asked) return show("warn", asked.message, asked.buttons, ["Preview", check]);
    if (problem.columns?.length) {
      columns.show(problem.columns);
      const message = [h("strong", "Choose the columns above. "), messageOf(problem, FOR_SELECTS)];
      const isLog = advises(problem, "unit_per_row");
      const eachRow = isLog && button("Each row is one unit", () => columns.without("quantity"));
      const answers = [...answerButtons(problem, columns), eachRow].filter(Boolean);
      return show("warn", message, answers.length > 0 && h("div.row", answers), again);
    }
    // The message names only the first rows.
    const isAboutRows = ["not_found", "out_of_stock"].includes(problem.code);
    const rows = isAboutRows && problem.errors?.map((one) => h("li", one.detail));
    const list = rows?.length > 1 && h("ul", rows);
    show("bad", [reword(problem, draft.details), suffix], list, again);
  }

  async function check() {
    invalidate();
    if (!draft.list.reportValidity()) return;
    const [own, reports] = [edits, []];
    if (outcome.contains(document.activeElement)) status.focus();
    show("plain", "Checking…");
    try {
      if (file) fileTime ??= await savedAt(file);
      for (const send of requests(true)) if (own === edits) reports.push(await send());
      if (own === edits) offer(reports);
    } catch (problem) {
      if (own === edits) refuse(problem);
    }
  }

  /** A scan that is still being looked up is missing from the preview, which is then repeated. */
  function start() {
    if (!draft.details.reportValidity()) return;
    const own = edits;
    status.focus();
    show("plain", "Waiting for the last scans…");
    inTurn(() => {
      if (signal.aborted) notify("bad", "Nothing was booked, because the page was left.");
      else if (own === edits) book(requests(false), [], kind.isCount && asNewGoods());
      else if (hasInput()) check();
    });
  }

  /** The requests that send this count again, and so release the units that it withholds. */
  function asNewGoods() {
    const sender = (dry_run) => inSequence(requests(dry_run, { new_goods: true }));
    return { preview: sender(true), send: sender(false) };
  }

  /** Adds the button to the result of a count, unless the clerk has begun the next one. */
  async function offerRelease(reference, reports, again) {
    const own = edits;
    function onreleased(replies) {
      if (own === edits) show("good", `“${reference}” is booked.`, describe(replies, kind));
    }
    const release = await releaseButton(reference, reports, again, onreleased);
    if (release && own === edits) outcome.append(h("div.row.end", release));
  }

  /** Continues after the requests that have their `reports`. A count has requests for `again`. */
  async function book(sends, reports, again) {
    inputs.inert = question.inert = order.element.inert = true;
    status.focus();
    const [lines, values] = [draft.lines(), valuesOf(draft.details)];
    const { reference, part } = values;
    const unmark = !file && draft.markSent(reference);
    show("plain", "Booking…");
    try {
      while (reports.length < sends.length) reports.push(await sends[reports.length]());
      forgetAnswer();
      if (!file) draft.removeBooked(lines);
      else if (!signal.aborted) clear();
      const skipped = skippedWarning(kind, reports, values);
      const result = part?.trim()
        ? `The part “${part}” is kept. After the last part, finish “${reference}” under “Papers”.`
        : `“${reference}” is booked.`;
      const [tone, message] = [skipped ? "warn" : "good", [result, skipped]];
      if (signal.aborted) notify(tone, message);
      else show(tone, message, describe(reports, kind));
      if (again && !signal.aborted) offerRelease(reference, reports, again);
    } catch (problem) {
      if (unmark && !reports.length && problem.outcome === "not_applied") unmark();
      const advice = " Items may be booked already. With the same reference, none is booked twice.";
      const reason = reword(problem, draft.details);
      if (signal.aborted) notify("bad", `“${reference}”: ${reason}${advice}`);
      const retry = ["Book again", () => book(sends, reports, again)];
      if (problem.status < 500 && !problem.retryable) refuse(problem, reports.length > 0 && advice);
      else show("warn", problem.message + advice, null, retry);
    }
    inputs.inert = question.inert = order.element.inert = false;
  }

  takeScans(signal, add);
  invalidate();
  const about = [kind.about, kind.isCount && countingRule(signal)];
  const papers = linkButton(url(kind.path.slice("/v1".length), { location: place.at }), "Papers");
  const result = h("div.card", status, question, order.element, outcome);
  return [heading(kind.title, about, papers), inputs, result];
}
