// Finds orders by number, reference, SKU, and a part of the customer's name.

import { find, get, list } from "./api.js";
import { distinct, isNumber } from "./search.js";

export const PAGE_ORDERS = 50;
/** For each of its requests, the time for which live updates do not repeat a search of names. */
const KEPT_MS = 10_000;

/**
 * Names have no index, so a request searches a part of the history. The function makes one request
 * for each page that is wanted, and continues where its last call has ended.
 */
function nameSearch(page) {
  let last;
  document.addEventListener("written", () => (last = null), { signal: page });
  return async (parameters, wanted, signal) => {
    const key = JSON.stringify(parameters);
    const isKept = last?.key === key && Date.now() - last.at < last.requests * KEPT_MS;
    let found = isKept ? last : { key, at: Date.now(), requests: 0, rows: [], hasMore: true };
    while (found.hasMore && found.requests * PAGE_ORDERS < wanted) {
      const next = { ...parameters, limit: PAGE_ORDERS, cursor: found.cursor };
      const { orders, next_cursor: cursor } = await get("/v1/orders", next, signal);
      const [rows, requests] = [[...found.rows, ...orders], found.requests + 1];
      last = found = { ...found, rows, requests, cursor, hasMore: Boolean(cursor) };
    }
    return found;
  };
}

/** Returns the search of a page. `isPartial` means that not all names were searched. */
export function orderSearch(page) {
  const byName = nameSearch(page);
  return async (text, parameters, wanted, signal) => {
    const read = (filter) =>
      list("/v1/orders", "orders", { ...parameters, ...filter }, wanted, signal);
    if (!text) return read({});
    const lists = await Promise.all([
      byName({ ...parameters, customer_contains: text }, wanted, signal).catch((problem) => {
        // The text can be no name.
        if (problem.status === 400) return { rows: [] };
        throw problem;
      }),
      ...["reference", "customer", "sku"].map((name) => read({ [name]: text })),
    ]);
    const numbered = isNumber(text) && (await find(`/v1/orders/${text}`, signal));
    const found = distinct(lists.flatMap(({ rows }) => rows)).sort((a, b) => a.id - b.id);
    if (parameters.sort === "-id") found.reverse();
    return {
      rows: distinct([numbered, ...found].filter(Boolean)),
      hasMore: lists.some(({ hasMore }) => hasMore),
      isPartial: lists[0].hasMore,
    };
  };
}
