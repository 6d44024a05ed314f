// The choices that make a sheet more than a plain booking: an order, a correction, a part of a
// count, or a full count.

import { checkbox, field, select } from "./dom.js";

const FULL = "Full count: set the items that are not counted to 0";
const ARRIVED = { "": "Has arrived", replace: "Replaces the earlier one" };
const ON_ORDER = { expected: "Is on order", "expected replace": "Replaces the earlier order" };
const MOVED = {
  "": "Is new",
  already_moved: "Has already happened",
  replace: "Replaces the earlier one",
};

export const stepFields = ({ isCount, isTransfer }) =>
  isCount
    ? [field("Part of a larger count (optional)", "part"), checkbox(FULL, "full")]
    : select("Type", "steps", isTransfer ? MOVED : { ...ARRIVED, ...ON_ORDER });

/**
 * The fields of a request, from the values of a form. A part is no whole count.
 * @param {Record<string, string>} values
 * @returns {Record<string, string | boolean>}
 */
export function stepsOf({ steps = "", part = "", full }) {
  const chosen = Object.fromEntries(
    steps
      .split(" ")
      .filter(Boolean)
      .map((name) => [name, true]),
  );
  if (part.trim()) return { part: part.trim() };
  return full ? { full: true } : chosen;
}

/**
 * Returns a function that calls `sends` one after the other, and returns their reports. After a
 * failure, the function continues with the one that has failed.
 */
export function inSequence(sends) {
  const reports = [];
  return async () => {
    while (reports.length < sends.length) reports.push(await sends[reports.length]());
    return reports;
  };
}

/**
 * Returns a function that sends all pages of a request, and joins their reports. `prepareAt` gets
 * the cursor. After a failure, the function continues with the page that has failed.
 */
export function paged(prepareAt) {
  const reports = [];
  let send = prepareAt(undefined);
  return async () => {
    while (send) {
      const { next_cursor } = reports[reports.push(await send()) - 1];
      send = next_cursor && prepareAt(next_cursor);
    }
    const all = (name) => reports.flatMap((one) => one[name] ?? []);
    const lists = ["lines", "notes", "advice", "open_orders", "waiting_orders", "ready_orders"];
    return { ...reports.at(-1), ...Object.fromEntries(lists.map((name) => [name, all(name)])) };
  };
}
