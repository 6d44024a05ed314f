// Finds items by SKU or code, by number and by words.

import { get, list } from "./api.js";

/** The matches of a text among which `teapot` is looked for as the SKU `TEAPOT`. */
const SIMILAR_MAX = 50;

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

/** The item with this SKU, code or number, or else the only one with these words. */
export async function findOne(text, signal) {
  const [exact] = await findExactly(text, signal);
  const { rows } = exact ? { rows: [exact] } : await findItems({ q: text }, SIMILAR_MAX, signal);
  const isSku = ({ sku }) => sku?.toLowerCase() === text.toLowerCase();
  const found = rows.some(isSku) ? rows.filter(isSku) : rows;
  if (!found.length) throw new Error("No item matches.");
  if (found.length > 1) throw new Error("Several items match. Choose one from the list.");
  return found[0];
}
