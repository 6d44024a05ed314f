// Finds orders by their shop's number or their own, by reference, SKU, and a part of a name.

import { get, list } from "./api.js";
import { distinct, isNumber } from "./search.js";
import { isBranch } from "./token.js";

export const PAGE_ORDERS = 50;
/** For each of its requests, the time for which live updates do not repeat a long search. */
const KEPT_MS = 10_000;

/** Whether no index has the filters, so that the store may read many orders for one row. */
const isScan = ({ customer_contains, fulfillment, fulfillment_location, cancelled }) =>
  customer_contains || (!fulfillment && (fulfillment_location || isBranch() || cancelled));

/**
 * A request of a scan searches a part of the history. The function makes one request for each page
 * that is wanted, and continues where its last call has ended.
 */
function scanner(page) {
  let last;
  document.addEventListener("written", () => (last = null), { signal: page });
  return async (parameters, wanted, signal) => {
    const key = JSON.stringify(parameters);
    const isLong = last?.key === key && (last.isPartial || last.requests > 1);
    const isKept = isLong && Date.now() - last.at < last.requests * KEPT_MS;
    let found = isKept ? last : { key, at: Date.now(), requests: 0, rows: [], hasMore: true };
    while (found.hasMore && found.requests * PAGE_ORDERS < wanted) {
      const next = { ...parameters, limit: PAGE_ORDERS, cursor: found.cursor };
      const { orders, next_cursor: cursor } = await get("/v1/orders", next, signal);
      const [rows, requests] = [[...found.rows, ...orders], found.requests + 1];
      const [hasMore, isShort] = [Boolean(cursor), orders.length < PAGE_ORDERS];
      last = found = { ...found, rows, requests, cursor, hasMore, isPartial: hasMore && isShort };
    }
    return found;
  };
}

/** Returns the search of a page. `isPartial` means that not all orders were searched. */
export function orderSearch(page) {
  const scan = scanner(page);
  return async (text, parameters, wanted, signal) => {
    const read = (filter) =>
      list("/v1/orders", "orders", { ...parameters, ...filter }, wanted, signal);
    if (!text) return isScan(parameters) ? scan(parameters, wanted, signal) : read({});
    const number = text.replace(/^#/, "");
    const none = { rows: [] };
    const byName = () =>
      scan({ ...parameters, customer_contains: text }, wanted, signal).catch((problem) => {
        // The text can be no name.
        if (problem.status === 400) return none;
        throw problem;
      });
    const [ofShops, own, ...others] = await Promise.all([
      number ? read({ shop_number: number }) : none,
      isNumber(number) ? read({ id: number }) : none,
      isNumber(number) ? none : byName(),
      ...["reference", "customer", "sku"].map((name) => read({ [name]: text })),
    ]);
    const found = distinct(others.flatMap(({ rows }) => rows)).sort((a, b) => a.id - b.id);
    if (parameters.sort === "-id") found.reverse();
    // Only a shop writes a # before its number.
    const isOfShop = text !== number && ofShops.rows.length > 0;
    return {
      // A customer on the phone reads out the number of the shop.
      rows: distinct([...ofShops.rows, ...(isOfShop ? [] : own.rows), ...found]),
      hasMore: [ofShops, ...others].some(({ hasMore }) => hasMore),
      isPartial: others[0].isPartial,
    };
  };
}
