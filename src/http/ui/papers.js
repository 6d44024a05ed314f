// The deliveries, counts and transfers by their references, and the steps that end or undo them.

import { hasNamedOrders, list, prepare, url } from "./api.js";
import { ask, askAfter } from "./dialog.js";
import {
  badge,
  button,
  card,
  field,
  filters,
  h,
  heading,
  link,
  linkButton,
  patch,
  select,
  table,
  valuesOf,
} from "./dom.js";
import { adviceIn, newGoodsBox, newGoodsOf } from "./doubled.js";
import { downloadLink } from "./download.js";
import { count, number, signed, time } from "./format.js";
import { listing } from "./listing.js";
import { hasLocations, locationFilter, titleOf } from "./locations.js";
import { releaseButton } from "./release.js";
import { describe } from "./sheet-report.js";
import { inSequence, paged } from "./sheet-steps.js";
import { usedColumns } from "./source.js";
import { countAt } from "./stock-actions.js";
import { can, canAt, isClerk } from "./token.js";

const PAGE_ROWS = 20;
const OPEN_MAX = 1000;
const KINDS = {
  deliveries: { title: "Deliveries", sheet: "/receive", unitsLabel: "Delivered" },
  counts: { title: "Counts", sheet: "/count", unitsLabel: "Counted" },
  transfers: { title: "Transfers", sheet: "/move", unitsLabel: "Moved" },
};
/** No sale changes a paper. */
const CHANGES = {
  kinds: "item",
  isShown: ({ event }) => ["stock_changed", "edited", "deleted"].includes(event),
};
const STATES = {
  booked: ["Booked", "good"],
  undone: ["Undone", "plain"],
  expected: ["On order", "warn"],
  open: ["In progress", "warn"],
  booking: ["Partly booked", "warn"],
};
const SHOWN = { "": "Deliveries", true: "Purchase orders" };
const SHOWN_LINES_MAX = 500;
const DISCARD = "Its parts are lost, and the stock stays as it is.";
const CLOSE = "What has arrived stays, and the rest is no longer incoming.";

const titles = (names) => hasLocations() && names?.map(titleOf).join(", ");
const units = (name) => (row) => row[name] && number(row[name]);

function stateOf({ status, is_order, elsewhere }) {
  if (elsewhere) return badge(`Moved to ${titles(elsewhere)}`);
  return is_order && status === "booked" ? badge("Received", "good") : badge(...STATES[status]);
}

/** A form that shows a `hint`, or else what its request would change. */
async function formOf(id, action, body, hint) {
  const sender = (dry_run, more) =>
    paged((cursor) => prepare("POST", url(`/v1/${id}`, { dry_run }), { ...body, ...more, cursor }));
  const reports = hint ? [] : [await sender(true)()];
  function request(values) {
    const send = sender(undefined, newGoodsOf(values));
    if (!body.finish) return send;
    const repeat = (dry_run) => inSequence([sender(dry_run, { new_goods: true })]);
    return async () => {
      const report = await send();
      const again = { preview: repeat(true), send: repeat(undefined) };
      return { ...report, release: await releaseButton(body.reference, [report], again) };
    };
  }
  return {
    action,
    subject: [body.reference, body.part].filter(Boolean).join(", part "),
    hint: hint ?? "This is a preview.",
    state: !hint && h("div.stack", describe(reports, KINDS[id])),
    fields: adviceIn(reports, "doubled").length > 0 && newGoodsBox(),
    request,
    done: ({ lines, release }) => {
      const moved = lines.filter(({ status }) => status === "recount");
      const names = moved.map(({ sku, title }) => sku ?? title).join(", ");
      const places = [...new Set([body.location, ...lines.map((line) => line.location)])];
      const where = hasLocations() && places.some(Boolean) && titles(places.filter(Boolean));
      return [
        `${action}: “${body.reference}” is done${where ? ` at ${where}` : ""}.`,
        names && ` Count again: ${names}.`,
        release && [" Some units are withheld. ", release],
      ];
    },
  };
}

function actions(id, paper, canNameOrder) {
  const { reference, status, locations, to, is_order, order, elsewhere } = paper;
  const step = (action, body, hint) =>
    button(action, () => askAfter(formOf(id, action, { reference, ...body }, hint)));
  const sheet = (text, parameters) => {
    const place = { location: hasLocations() ? locations[0] : null, to: to?.[0] };
    return linkButton(url(KINDS[id].sheet, { ...place, reference, ...parameters }), text);
  };
  if (id === "counts" && !paper.parts) {
    const file = url("/v1/export", { what: "differences", reference, for: "spreadsheet" });
    return can("read") && downloadLink("Export differences", file);
  }
  if (!canAt("stock")) return null;
  if (id === "counts") {
    const [{ location }] = paper.parts;
    return [
      sheet("Add a part"),
      step("Discard", { location, undo: true }, DISCARD),
      step("Finish", { location, finish: true }),
      step("Finish as a full count", { location, finish: true, full: true }),
    ];
  }
  // The units of an order are corrected in the deliveries that have brought them.
  if (elsewhere || (is_order && status !== "expected")) return null;
  if (status !== "expected") {
    return [
      sheet("Replace", { steps: "replace", order, fill: true }),
      status === "booked" && step("Undo", { undo: true }),
    ];
  }
  // An earlier feature level finds the order by the reference, which must be new for each arrival.
  const arrival = canNameOrder
    ? { order: reference, reference: null }
    : { reference: `${reference}/${new Date().toLocaleString("sv")}` };
  return [
    sheet("Receive", arrival),
    sheet("Replace the order", { steps: "expected replace", fill: true }),
    step("Close short", { expected: true, undo: true }, CLOSE),
  ];
}

const itemColumn = [
  "Item",
  (line) => [link(`/items/${line.item}`, line.title), h("p.muted", line.sku)],
  "wide",
];

/** The shelves that a count has left as they were, and that were not counted since. */
function recountList(lines) {
  const countButton = ({ item, title, location }) =>
    canAt("stock", location) &&
    button("Count", () => countAt({ id: item }, location), { about: title });
  const columns = [
    itemColumn,
    ["Location", (line) => titles([line.location])],
    ["In the books", (line) => number(line.quantity), "right"],
    ["Actions", countButton, "actions"],
  ];
  return [
    h("p.note.warn", "Count these items again. Their stock has changed during the count."),
    table("Count again", lines, usedColumns(lines, columns)),
  ];
}

const paperLink = (id, reference) => link(url(`/${id}`, { reference }), reference);

function details(id, paper, canNameOrder) {
  const { reference, parts, lines, recount } = paper;
  const discard = ({ name, location }) => {
    const form = () =>
      formOf(id, "Discard", { reference, location, part: name, undo: true }, DISCARD);
    return canAt("stock") && button("Discard", async () => ask(await form()), { about: name });
  };
  const partColumns = [
    ["Part", (part) => part.name],
    ["Time", (part) => time(part.happened_at)],
    ["Items", (part) => number(part.items), "right"],
    ["Units", (part) => number(part.units), "right"],
    ["Actions", discard, "actions"],
  ];
  const short = ({ expected, quantity }) =>
    expected > quantity && badge(number(expected - quantity), "warn");
  const lineColumns = [
    itemColumn,
    ["Location", (line) => titles([line.location])],
    ["To", (line) => titles(line.to && [line.to])],
    ["Expected", units("expected"), "right"],
    [KINDS[id].unitsLabel, (line) => number(line.quantity), "right"],
    ["Short", short, "right"],
    ["Difference", ({ difference }) => difference && h("strong", signed(difference)), "right"],
  ];
  const shown = lines?.slice(0, SHOWN_LINES_MAX);
  const others = lines?.length - shown?.length;
  const related = (text, names) =>
    names &&
    h(
      "p",
      text,
      names.map((name, at) => [at > 0 && ", ", paperLink(id, name)]),
    );
  return card(
    `${reference}: ${count(paper.units, "unit")} of ${count(paper.items, "item")}`,
    h("div.row", actions(id, paper, canNameOrder)),
    related("For the order ", paper.order && [paper.order]),
    related("Received with ", paper.deliveries),
    recount?.length > 0 && recountList(recount),
    parts && table("Parts", parts, partColumns),
    shown && table("Lines", shown, usedColumns(shown, lineColumns)),
    others > 0 && h("p.muted", `Not listed: ${count(others, "further line")}.`),
  );
}

function overview(id, papers, location) {
  // Two locations can have an open count with one name.
  const address = ({ reference, parts }) =>
    url(`/${id}`, { reference, location: parts && hasLocations() ? parts[0].location : location });
  const columns = [
    ["Reference", (paper) => link(address(paper), paper.reference), "wide"],
    ["Status", stateOf],
    ["Order", ({ order }) => order && paperLink(id, order), "wraps"],
    ["Time", (paper) => paper.happened_at && time(paper.happened_at), "wraps"],
    ["Location", (paper) => titles(paper.locations), "wraps"],
    ["To", (paper) => titles(paper.to)],
    ["Items", (paper) => number(paper.items), "right"],
    ["Units", (paper) => number(paper.units), "right"],
    ["Incoming", units("incoming"), "right"],
    ["Missing", units("missing"), "right"],
    ["Found", units("found"), "right"],
  ];
  return h("div.card", table(KINDS[id].title, papers, usedColumns(papers, columns)));
}

export function page(context) {
  const { id, query } = context;
  const reference = query.get("reference");
  const form = filters(
    () => restart(valuesOf(form)),
    field("Find", "q", { type: "search", placeholder: "Reference", value: query.get("q") }),
    locationFilter(query),
    id === "deliveries" && select("Show", "orders", SHOWN, query.get("orders")),
  );
  form.hidden = Boolean(reference);
  const view = h("div.stack");
  const restart = listing(context, PAGE_ROWS, CHANGES, async (wanted, more, signal) => {
    const { q, orders, location: chosen } = valuesOf(form);
    const location = isClerk() ? null : chosen;
    const read = (filter, most) =>
      list(`/v1/${id}`, "papers", { location, q: q.trim(), ...filter }, most, signal);
    const [open, booked, canNameOrder] = await Promise.all([
      reference ? { rows: [] } : read({ open: true }, OPEN_MAX),
      read({ reference, orders }, wanted),
      hasNamedOrders(signal),
    ]);
    // An order that has arrived is no delivery, but its number must still find it.
    const arrived = id === "deliveries" && q.trim() ? await read({ orders: true }, wanted) : open;
    const rows = [...open.rows, ...booked.rows, ...arrived.rows];
    const all = new Map(rows.map((paper) => [paper.reference, paper]));
    const papers = [...all.values()].map((paper) => ({ ...paper, id: paper.reference }));
    const none = h("p.empty", q || reference ? "Nothing matches." : "Nothing is entered yet.");
    patch(
      view,
      papers.length ? overview(id, papers, location) : none,
      reference && papers.map((paper) => details(id, paper, canNameOrder)),
      booked.hasMore && more,
    );
  });
  const kinds = Object.entries(KINDS).filter(([name]) => name !== "transfers" || hasLocations());
  const other = ([name, { title }]) =>
    button(title, () => (location.hash = url(`/${name}`, { location: valuesOf(form).location })));
  const top = heading(KINDS[id].title, "By reference, the open ones first.", kinds.map(other));
  return [top, form, view];
}
