// The pages that book a delivery, a count or a transfer, from a file or lines, after a preview.

import { hasShipments, identify, storeTime, url } from "./api.js";
import { button, card, field, h, heading, linkButton, patch, valuesOf } from "./dom.js";
import { adviceIn, newGoodsBox, newGoodsOf } from "./doubled.js";
import { answerButtons, columnChooser, dropZone } from "./file-choice.js";
import { count, time } from "./format.js";
import { setQuery } from "./listing.js";
import { poll } from "./live.js";
import { titleOf } from "./locations.js";
import { plain } from "./plain-words.js";
import { refillLines } from "./refill.js";
import { advises, messageOf, reword } from "./refusal.js";
import { releaseButton } from "./release.js";
import { inTurn, takeScans } from "./scanner.js";
import { createDraft, draftKey, keepDraft, keptDraft } from "./sheet-draft.js";
import { entryForm } from "./sheet-entry.js";
import { KINDS } from "./sheet-kinds.js";
import { placeOf } from "./sheet-place.js";
import { countQuestion, lossQuestion, orderChoice, withFinishedCount } from "./sheet-questions.js";
import { describe } from "./sheet-report.js";
import { requestsOf } from "./sheet-requests.js";
import { isOtherPaper, linesToCorrect, otherPaperQuestion, readPaper } from "./sheet-start.js";
import { inSequence, stepsOf } from "./sheet-steps.js";
import { movedWarning, skippedWarning } from "./sheet-warnings.js";
import { isClerk } from "./token.js";
import { notify, showPending } from "./write.js";

const POLL_MS = 60_000;
const FIELDS = {
  "": "Left out",
  sku: "SKU",
  quantity: "Units",
  pack: "Size of a pack",
  packs: "Full packs beside the units",
  status: "Status",
};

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

const LOCATION_UNUSED =
  "The rows of the file are for other locations. Choose one of those as the “Location” above.";

/** The value of a field for a time of day. */
const localTime = (at) => new Date(at).toLocaleString("sv").replace(" ", "T");

/** Asks first if the browser has kept the lines of another paper at this place. */
export function page({ id, query, signal }) {
  const kind = KINDS[id];
  const place = placeOf(kind, query);
  const refuseScans = (reason) =>
    takeScans(signal, () => {
      throw new Error(reason);
    });
  if (place.obstacle) {
    refuseScans("Choose two locations first.");
    return [heading(kind.title, place.obstacle), place.chooser];
  }
  const given = (name) => query.get(name) ?? undefined;
  const linked = { reference: given("reference"), steps: given("steps"), order: given("order") };
  const [key, { arrived }] = [draftKey(kind, place), place];
  const isReturn = arrived?.key === key;
  const hasOwn = arrived && !isReturn && (arrived.file || arrived.draft.lines.length > 0);
  const brings = hasOwn || query.has("refill") || query.has("fill");
  const kept = keptDraft(key);
  const begin = (start) => sheet(kind, place, start, signal);
  const asMeant = () => begin({ draft: linked, query, ...arrived });
  if (isReturn || !isOtherPaper(kept, { ...(arrived?.draft ?? linked), brings })) return asMeant();

  refuseScans("Say first what happens to the earlier lines.");
  const view = h("div.stack");
  const open = (parts) => view.replaceChildren(...parts.filter(Boolean));
  function discard() {
    keepDraft(key, null);
    open(asMeant());
  }
  // The sheet of the other place stays kept there.
  const resume = () => open(begin({ draft: kept, query: new URLSearchParams() }));
  const question = otherPaperQuestion(kept, place.text, { resume, discard });
  open([heading(kind.title, kind.about), place.chooser, question]);
  return view;
}

/** `start` has the first `draft` and the `query`. A sheet that has moved also has its old `key`. */
function sheet(kind, place, start, signal) {
  let { file, fileTime } = start;
  /** Counts the changes of the input, so that no preview of an earlier input is offered. */
  let edits = 0;
  /** The answer whether a transfer was before a count. It holds until the lines change. */
  let moved = null;
  /** Whether the time of an undone booking was filled in. The clerk may remove it again. */
  let hasFirstTime = false;
  /** Whether a file of minimums has only other locations. It moves no goods, so its rows decide. */
  let isForOthers = false;
  const draft = createDraft(kind, place, start.draft, onedit, signal);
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
    h("div.card", { hidden: Boolean(kind.isSetting) }, draft.details),
  );
  const status = h("div", { role: "status", tabindex: -1 });
  const outcome = h("div.stack");
  /** Its box appears with the first warning, and stays until the sheet is booked or discarded. */
  const question = h("form", { hidden: true, onchange: check }, newGoodsBox());
  const order = orderChoice(draft.state().order || null, onorder);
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

  /** A reload must find the same paper, and must not fill in its lines again. */
  function remember() {
    const { reference, steps, order } = valuesOf(draft.details);
    const isProposed = kind.isCount && !hasInput() && reference.startsWith("count-");
    const paper = { reference: isProposed ? null : reference, steps, order };
    if (!signal.aborted) setQuery({ ...place.query, ...paper });
  }

  function onedit() {
    moved = null;
    // Goods on order fulfil no order.
    if (stepsOf(valuesOf(draft.details)).expected) forgetOrder();
    order.follow(draft.details.elements.order.value);
    remember();
    invalidate();
  }

  function onorder() {
    // The answer about a count or a time stays, so this is no edit.
    draft.details.elements.order.value = order.value();
    draft.keep();
    remember();
    if (hasInput()) check();
  }

  function forgetOrder() {
    order.reset();
    draft.details.elements.order.value = "";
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
    hasFirstTime = false;
    forgetOrder();
  }

  function discard() {
    if (file || confirm(`Discard ${count(draft.lines().length, "line")}?`)) clear();
  }

  function add(item, quantity = 1) {
    if (inputs.inert) throw new Error("A booking is being sent. Add it to the next one.");
    if (file) throw new Error("Book or discard the file first.");
    draft.add(item, quantity);
  }

  /** Adds the lines that a link brings: the list of the Stock page, or the paper to correct. */
  async function fillIn(query) {
    const line = ([{ id, title, sku }, quantity]) => ({ id, title, sku, quantity });
    const lines = query.has("refill")
      ? (await refillLines(query, signal)).map(line)
      : await linesToCorrect(kind.path, start.draft, signal);
    const scanned = new Set(draft.lines().map(({ id }) => id));
    const others = lines.filter(({ id }) => !scanned.has(id));
    const at = storeTime();
    draft.change({ lines: [...draft.lines(), ...others.map((one) => ({ ...one, at }))] });
  }

  function choose(chosen) {
    if (!chosen || inputs.inert) return;
    if (dropped.hidden) return notify("bad", "Book or discard the lines before you add a file.");
    // A corrected file keeps `fileTime`, or it would undo the sales since the first preview.
    file = chosen;
    moved = null;
    isForOthers = false;
    draft.detach();
    patch(fileName, file.name);
    fileForm.reset();
    columns.reset();
    check();
  }

  function requests(isPreview, goods = newGoodsOf(valuesOf(question))) {
    const input = {
      values: valuesOf(draft.details),
      lines: draft.lines(),
      file: file && {
        file,
        savedAt: fileTime,
        form: { ...valuesOf(fileForm), map: columns.map() },
      },
      answers: { goods, order: order.value(), movedAt: moved?.at },
    };
    return requestsOf(kind, file && isForOthers ? { fields: {} } : place, input, isPreview);
  }

  /** The table of a preview or a result, for the details that were sent. */
  function describeAs(reports, details) {
    const unitsLabel = stepsOf(details).expected ? "Ordered" : kind.unitsLabel;
    return describe(reports, { ...kind, unitsLabel, to: !file && place.fields.to });
  }

  /** The rows of a file can have their own locations. */
  function whereOf(lines) {
    const names = [...new Set(lines.map((line) => line.location))].filter(Boolean);
    const isHere = !file || names.every((name) => name === place.at);
    return isHere ? place.text : ` at ${names.map(titleOf).join(", ")}`;
  }

  /** Gives these lines another name. If a further part has that one, the page asks again. */
  function keepBothParts() {
    const { part } = valuesOf(draft.details);
    const [, name, number = 1] = /^(.*?)(?: \((\d+)\))?$/s.exec(part.trim());
    draft.change({ part: `${name} (${Number(number) + 1})` });
    check();
  }

  /** The question for a part of a count that a colleague has finished, if this is one. */
  async function askAboutLatePart() {
    const { reference, part } = valuesOf(draft.details);
    if (!kind.isCount || file || !part.trim() || !reference.trim()) return null;
    const paper = await readPaper(kind.path, { reference: reference.trim(), location: place.at });
    if (paper?.status !== "booked") return null;
    function addToIt() {
      const lines = withFinishedCount(paper, draft.lines());
      draft.change({ lines, reference: `${reference.trim()}/${part.trim()}`, part: "" });
      check();
    }
    const text = `“${reference}” is finished already. Your units can be added to it.`;
    return [text, ["Add to that count", addToIt]];
  }

  function offer(reports) {
    const [firstAt] = adviceIn(reports, "first_booked_at");
    if (firstAt && !hasFirstTime && !valuesOf(draft.details).happened_at) {
      hasFirstTime = true;
      draft.change({ happened_at: localTime(firstAt) });
      return check();
    }
    columns.show(reports[0].columns);
    if (kind.isCount && adviceIn(reports, "doubled").length) question.hidden = false;
    order.offer(reports);
    const due = reports
      .flatMap((one) => one.lines)
      .filter((one) => !["already_booked", "recount"].includes(one.status));
    const details = describeAs(reports, valuesOf(draft.details));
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
    const redated =
      hasFirstTime &&
      valuesOf(draft.details).happened_at &&
      " This note was booked and undone, and the shelf was counted since. So “Arrived at” " +
        "has the time of that booking. Change it only if the goods came after the count.";
    const entered = file ? null : new Set(draft.lines().map(({ id }) => String(id)));
    const asked = lossQuestion(reports, valuesOf(draft.details), entered);
    const prefix = ["This is a preview. ", moved && `The goods have moved ${moved.words}. `];
    const warnings = [warning, changed, skipped, redated, asked?.text];
    const action = asked?.consent ?? `Book ${count(due.length, "item")}${whereOf(due)}`;
    const both = asked?.canKeepBoth && h("div.row", button("Keep both parts", keepBothParts));
    showDraft(prefix, warnings, [both, details], [action, startBooking]);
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
    const rows = isAboutRows && problem.errors?.map((one) => h("li", plain(one.detail)));
    const list = rows?.length > 1 && h("ul", rows);
    const isUnused = file && problem.errors?.[0]?.pointer === "/location" && problem.status === 422;
    if (isUnused && kind.isSetting && !isForOthers) {
      isForOthers = true;
      return check();
    }
    show("bad", [isUnused ? LOCATION_UNUSED : reword(problem, draft.details), suffix], list, again);
  }

  async function check() {
    invalidate();
    if (!draft.list.reportValidity()) return;
    const [own, reports] = [edits, []];
    if (outcome.contains(document.activeElement)) status.focus();
    show("plain", "Checking…");
    try {
      if (file) fileTime ??= await savedAt(file);
      const late = await askAboutLatePart();
      if (late) return own === edits && show("warn", late[0], null, late[1]);
      for (const send of requests(true)) if (own === edits) reports.push(await send());
      if (own === edits) offer(reports);
    } catch (problem) {
      if (own === edits) refuse(problem);
    }
  }

  /** A scan that is still being looked up is missing from the preview, which is then repeated. */
  function startBooking() {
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
    const name = kind.isSetting ? "Minimums" : reference;
    const endPending = showPending(name);
    try {
      while (reports.length < sends.length) reports.push(await sends[reports.length]());
      const where = whereOf(reports.flatMap((one) => one.lines));
      const details = describeAs(reports, values);
      forgetAnswer();
      if (!file) draft.removeBooked(lines);
      else if (!signal.aborted) clear();
      const skipped = skippedWarning(kind, reports, values);
      const next = `After the last part, finish “${reference}” under “Stock history”.`;
      const done = kind.isSetting ? "The minimums are set" : `“${name}” is booked`;
      const kept = `The part “${part}” is kept${where}. ${next}`;
      const result = part?.trim() ? kept : `${done}${where}.`;
      const [tone, message] = [skipped ? "warn" : "good", [result, skipped]];
      if (signal.aborted) notify(tone, message);
      else show(tone, message, details);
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
    endPending();
    inputs.inert = question.inert = order.element.inert = false;
  }

  /** Takes over the sheet of the place that was chosen before. */
  function moveIn() {
    if (start.key !== draft.key && start.draft.lines.length) keepDraft(start.key, null);
    // A change of the stock between two scans was one at the other place.
    const lines = start.draft.lines.map((line) => ({ ...line, stock: undefined, moved: 0 }));
    if (file) draft.detach();
    if (file || lines.length) draft.change({ ...start.draft, lines });
    if (file) patch(fileName, file.name);
  }

  takeScans(signal, add);
  place.leaving = () => ({ key: draft.key, draft: draft.state(), file, fileTime });
  place.settle();
  if (start.key) moveIn();
  invalidate();
  if (file) check();
  if (start.query.has("refill") || start.query.has("fill")) {
    const complain = ({ message }) => notify("bad", `No lines are filled in. ${message}`);
    fillIn(start.query).catch((problem) => signal.aborted || complain(problem));
  }
  const about = [kind.about, kind.isCount && countingRule(signal)];
  const history = url(kind.path.slice("/v1".length), { location: isClerk() ? null : place.at });
  const result = h("div.card", status, question, order.element, outcome);
  const top = heading(kind.title, about, !kind.isSetting && linkButton(history, "Stock history"));
  return [top, inputs, result];
}
