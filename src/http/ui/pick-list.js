// @ts-check
// What to fetch from the shelves for the open orders of both kinds, as a page to print.

/** @import { Order, OrderLine } from "../../../client/typescript/src/openapi.js" */

import { list } from "./api.js";
import { button, card, empty, filters, h, heading, patch, select, table, valuesOf } from "./dom.js";
import { count, number, shortTime, time, withSku } from "./format.js";
import { setQuery } from "./listing.js";
import { follow } from "./live.js";
import { titleOf } from "./locations.js";
import { orderLink } from "./order-name.js";
import { sourceFilter, usedColumns } from "./source.js";

/** More than a day's packing. The next list has the next orders. */
const ORDERS_MAX = 500;
const STATES = { "": "Ready to ship", to_collect: "Ready for pickup" };

/** @typedef {{ id: number, line: OrderLine, units: number, orders: number }} Pick */

/** @param {Order} order */
const openLines = (order) => order.lines.filter(({ to_ship }) => to_ship > 0);

/**
 * The units of each item, sorted by SKU as shelves often are.
 * @param {Order[]} orders
 * @returns {Pick[]}
 */
function picksOf(orders) {
  const items = Map.groupBy(orders.flatMap(openLines), ({ item }) => item);
  const picks = [...items].map(([id, lines]) => ({
    id,
    line: lines[0],
    units: lines.reduce((sum, line) => sum + line.to_ship, 0),
    orders: lines.length,
  }));
  const key = ({ line }) => line.sku ?? line.title;
  return picks.sort((a, b) => key(a).localeCompare(key(b), undefined, { numeric: true }));
}

/** @type {[string, (pick: Pick) => unknown, string?][]} */
const PICK_COLUMNS = [
  ["SKU", ({ line }) => line.sku, "wraps"],
  ["Item", ({ line }) => line.title, "wide"],
  ["Units", ({ units }) => h("strong", number(units)), "right"],
  ["Orders", ({ orders }) => number(orders), "right"],
  ["Picked", () => "☐", "right"],
];

/** @param {Order} order */
const contents = (order) =>
  openLines(order).map((line) => h("div", `${number(line.to_ship)} × ${withSku(line)}`));

/** @type {[string, (order: Order) => unknown, string?][]} */
const ORDER_COLUMNS = [
  ["Order", orderLink, "wraps"],
  ["Sold", (order) => shortTime(order.happened_at ?? order.placed_at)],
  ["Customer", (order) => order.customer, "wraps"],
  ["Location", (order) => titleOf(order.pickup_location ?? order.location)],
  ["Items", contents, "wide"],
];

/** @param {{ query: URLSearchParams, signal: AbortSignal }} context */
export function page({ query, signal }) {
  const source = sourceFilter(query);
  function choose() {
    setQuery(valuesOf(form));
    refresh();
  }
  const form = filters(choose, select("State", "state", STATES, query.get("state")), source.fields);
  form.classList.add("even");
  const view = h("div.stack");
  const refresh = follow(signal, { kinds: "order" }, async (signal) => {
    const { location, ...others } = source.values();
    const state = String(valuesOf(form).state);
    const filter = { ...others, fulfillment: state || "to_ship", fulfillment_location: location };
    /** @type {{ rows: Order[], hasMore: boolean }} */
    const { rows, hasMore } = await list("/v1/orders", "orders", filter, ORDERS_MAX, signal);
    source.reveal(rows);
    if (!rows.length) return patch(view, h("div.card", empty("No order is waiting for this.")));
    const which = [STATES[state], others.channel, titleOf(location)].filter(Boolean).join(" · ");
    const orders = `${hasMore ? "the oldest " : ""}${count(rows.length, "order")}`;
    const picks = picksOf(rows);
    patch(
      view,
      h("p", `${which}: ${orders}, as of ${time(Date.now())} on ${new Date().toDateString()}.`),
      card("Items to pick", table("Items", picks, usedColumns(picks, PICK_COLUMNS))),
      card("Orders to pack", table("Orders", rows, usedColumns(rows, ORDER_COLUMNS))),
    );
  });
  const printButton = button("Print", () => print(), { primary: true });
  return [heading("Pick list", "The oldest open orders of all channels.", printButton), form, view];
}
