// What a sheet changes: the difference for each item, and the orders that it affects.

import { badge, h, link, stats, table } from "./dom.js";
import { adviceIn } from "./doubled.js";
import { count, number, signed } from "./format.js";
import { titleOf } from "./locations.js";
import { usedColumns } from "./source.js";

const SHOWN_MAX = 500;
const NAMED_MAX = 10;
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
  const more = hasMore && [" and ", link(`/orders?state=${state}`, "more")];
  return ids.length > 0 && h(`p.note.${tone}`, `${text}: `, links, more);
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

export function describe(reports, { unitsLabel, isTransfer }) {
  const lines = reports.flatMap((one) => one.lines);
  const sum = (part) => lines.reduce((sum, line) => sum + part(0, line.difference), 0);
  const bySize = (a, b) => Math.abs(b.difference) - Math.abs(a.difference);
  const shown = lines.toSorted(bySize).slice(0, SHOWN_MAX);
  const others = lines.length - shown.length;
  const total = lines[0]?.location ? " in all" : "";
  const columns = usedColumns(shown, [
    ["Item", (line) => [link(`/items/${line.item}`, line.title), h("p.muted", line.sku)], "wide"],
    ["Location", (line) => titleOf(line.location)],
    ["Note", ({ status }) => NOTES[status] && badge(NOTES[status], "warn")],
    [unitsLabel, (line) => number(line.quantity), "right"],
    ["Difference", (line) => h("strong", signed(line.difference)), "right"],
    ["Incoming", ({ incoming }) => incoming && number(incoming), "right"],
    ["On hand", (line) => number(line.on_hand), "right"],
    [`Committed${total}`, (line) => number(line.committed), "right"],
    [`Available${total}`, (line) => number(line.available), "right"],
  ]);
  const doubled = adviceIn(reports, "doubled");
  const apart = ["doubled", "for_programs", "open_order"].flatMap((code) =>
    adviceIn(reports, code),
  );
  const notes = reports.flatMap((one) => one.notes).filter((note) => !apart.includes(note));
  return [
    doubled.map((note) => h("p.note.warn", note)),
    stats({
      Items: number(lines.length),
      "Units added": !isTransfer && number(sum(Math.max)),
      [isTransfer ? "Units moved" : "Units missing"]: sum(Math.min) < 0 && number(-sum(Math.min)),
      "Booked already": lines.filter((line) => line.status === "already_booked").length || null,
    }),
    orders(reports, "waiting", "warn", "Waiting for stock as a result"),
    orders(reports, "ready", "good", "No longer waiting as a result"),
    table("Stock afterwards", shown, columns),
    others > 0 && h("p.muted", `Not listed: ${count(others, "item")} with no larger difference.`),
    uncounted(reports),
    [...new Set(notes)].map((note) => h("p.muted", note)),
  ];
}
