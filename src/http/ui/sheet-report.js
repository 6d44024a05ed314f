// What a sheet changes: the difference for each item, and the orders that it affects.

import { badge, h, link, stats, table } from "./dom.js";
import { adviceIn } from "./doubled.js";
import { count, number, signed } from "./format.js";
import { titleOf } from "./locations.js";
import { plain } from "./plain-words.js";
import { named } from "./sheet-questions.js";
import { usedColumns } from "./source.js";
import { can } from "./token.js";

const SHOWN_MAX = 500;
const NAMED_MAX = 10;
const WARNINGS = ["doubled", "overdrawn", "beyond_order", "short_reservations"];
/** The page asks its own questions for these. */
const ASKED = ["for_programs", "open_order", "replaces_part", "replaces_count"];
const NOTES = {
  already_booked: "Booked already",
  before_count: "Counted again since",
  uncounted: "Not counted",
  recount: "Has moved: count it again",
  released: "Booked before, now offered as new goods",
  attached: "Booked before, now counts for the order",
};

/** `state` is "waiting" or "ready". An order with several items can be in several reports. */
function orders(reports, state, tone, text) {
  const ids = [...new Set(reports.flatMap((one) => one[`${state}_orders`]))];
  const hasMore = reports.some((one) => one[`${state}_count`] > one[`${state}_orders`].length);
  const links = ids.map((id, place) => [place > 0 && ", ", link(`/orders/${id}`, `Order ${id}`)]);
  const list = `/orders?state=${state === "ready" ? "open" : state}`;
  const more = hasMore && [" and ", link(list, "more")];
  // The orders may be those of other locations.
  const counted = [count(ids.length, "order"), hasMore && " or more"];
  return ids.length > 0 && h(`p.note.${tone}`, `${text}: `, can("read") ? [links, more] : counted);
}

/** A preview in several requests has the lines of the others among those that each leaves out. */
function uncounted(reports) {
  const { dry_run, uncounted_count, uncounted = [] } = reports.at(-1);
  const earlier = dry_run ? reports.slice(0, -1).flatMap((one) => one.lines) : [];
  const left = uncounted_count - earlier.filter((line) => line.on_hand !== line.difference).length;
  const counted = new Set(earlier.map(({ sku, item }) => sku ?? `item ${item}`));
  const names = uncounted.filter((name) => !counted.has(name)).slice(0, NAMED_MAX);
  const more = left > names.length ? " and others" : "";
  const text = `Not counted, and unchanged: ${count(left || 0, "item")} with stock here`;
  return left > 0 && h("p.muted", `${text} (${names.join(", ")}${more}).`);
}

/** What the clerk must read before the table. */
function warningsOf(reports, lines) {
  const withStatus = (wanted) => lines.filter(({ status }) => status === wanted);
  const [moved, zeroed] = [withStatus("recount"), withStatus("uncounted")];
  return [
    ...WARNINGS.flatMap((code) => adviceIn(reports, code)).map(plain),
    moved.length > 0 && `Count again, because they have moved during the count: ${named(moved)}.`,
    zeroed.length > 0 && `Not counted, and so set to 0: ${named(zeroed)}.`,
  ].filter(Boolean);
}

/** `to` is the end of a transfer, if all its lines have the same. */
export function describe(reports, { unitsLabel, isTransfer, isSetting = false, to = "" }) {
  const lines = reports.flatMap((one) => one.lines);
  const sum = (part) => lines.reduce((sum, line) => sum + part(0, line.difference), 0);
  const bySize = (a, b) => Math.abs(b.difference) - Math.abs(a.difference);
  const shown = lines.toSorted(bySize).slice(0, SHOWN_MAX);
  const others = lines.length - shown.length;
  const total = lines[0]?.location ? " in all" : "";
  const columns = usedColumns(shown, [
    ["Item", (line) => [link(`/items/${line.item}`, line.title), h("p.muted", line.sku)], "wide"],
    ["Location", (line) => titleOf(line.location)],
    ["Note", ({ status }) => NOTES[status] && badge(NOTES[status], "warn"), "wraps"],
    [unitsLabel, (line) => number(line.quantity), "right"],
    ["Difference", (line) => !isSetting && h("strong", signed(line.difference)), "right"],
    ["Incoming", ({ incoming }) => incoming && number(incoming), "right"],
    ["On hand", (line) => number(line.on_hand), "right"],
    [
      `On hand at ${to ? titleOf(to) : "its end"}`,
      (line) => "to_on_hand" in line && number(line.to_on_hand),
      "right",
    ],
    [`Committed${total}`, (line) => number(line.committed), "right"],
    [`Available${total}`, (line) => number(line.available), "right"],
  ]);
  const apart = [...WARNINGS, ...ASKED].flatMap((code) => adviceIn(reports, code));
  const notes = reports.flatMap((one) => one.notes).filter((note) => !apart.includes(note));
  return [
    warningsOf(reports, lines).map((note) => h("p.note.warn", note)),
    stats({
      Items: number(lines.length),
      "Units added": !isTransfer && !isSetting && number(sum(Math.max)),
      [isTransfer ? "Units moved" : "Units missing"]: sum(Math.min) < 0 && number(-sum(Math.min)),
      "Booked already": lines.filter((line) => line.status === "already_booked").length || null,
    }),
    orders(reports, "waiting", "warn", "Waiting for stock as a result"),
    orders(reports, "ready", "good", "No longer waiting as a result"),
    table("Stock afterwards", shown, columns),
    others > 0 && h("p.muted", `Not listed: ${count(others, "item")} with no larger difference.`),
    uncounted(reports),
    [...new Set(notes)].map((note) => h("p.muted", plain(note))),
  ];
}
