// Finds items by SKU or code, by number and by words.

import { get, list } from "./api.js";

/** Up to 19 digits, which fit into the 64 bits of a number of the store. */
export const isNumber = (text) => /^[1-9]\d{0,18}$/.test(text);

/** The rows without repetitions, in the order of their first occurrence. */
export const distinct = (rows) => [...new Map(rows.map((row) => [row.id, row])).values()];

/** A page with the item that has this SKU, or else this code. */
export const withCode = (code, signal) => get("/v1/items", { code }, signal);

/** The items with exactly this SKU, code or number. The number is last: codes are digits, too. */
export async function findExactly(code, signal) {
  const pages = await Promise.all([
    code && withCode(code, signal),
    isNumber(code) && get("/v1/items", { ids: code }, signal),
  ]);
  return pages.filter(Boolean).flatMap(({ items }) => items);
}

/** The exact matches of `parameters.q`, and then up to `count` items that match all parameters. */
export async function findItems(parameters, count, signal) {
  const [exact, { rows, hasMore }] = await Promise.all([
    findExactly(parameters.q.trim(), signal),
    list("/v1/items", "items", parameters, count, signal),
  ]);
  return { rows: distinct([...exact, ...rows]), hasMore };
}
