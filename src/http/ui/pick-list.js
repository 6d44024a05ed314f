// @ts-check
// What to fetch from the shelves for the open orders of both kinds, as a page to print.

/** @import { Item, Order, OrderLine } from "../../../client/typescript/src/openapi.js" */

import { get, list } from "./api.js";
import { button, card, empty, filters, h, heading, patch, select, table, valuesOf } from "./dom.js";
import { count, number, shortTime, time, withSku } from "./format.js";
import { setQuery } from "./listing.js";
import { follow } from "./live.js";
import { hasLocations, shelvesOf, titleOf } from "./locations.js";
import { orderLink } from "./order-name.js";
import { sourceFilter, usedColumns } from "./source.js";

/** More than a day's packing. The next list has the next orders. */
const ORDERS_MAX = 500;
/** The numbers in one address, which a proxy may limit to a few kilobytes. */
const ITEMS_PER_READ = 200;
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

/**
 * The present items of the picks by their numbers, in a store with several locations.
 * @param {Pick[]} picks
 * @param {AbortSignal} signal
 * @returns {Promise<Map<number, Item>>}
 */
async function itemsOf(picks, signal) {
  const items = new Map();
  for (let first = 0; hasLocations() && first < picks.length; first += ITEMS_PER_READ) {
    const ids = picks.slice(first, first + ITEMS_PER_READ).map(({ id }) => id);
    const page = await get("/v1/items", { ids: ids.join() }, signal);
    for (const item of page.items) items.set(item.id, item);
  }
  return items;
}

/** @param {Item | undefined} item */
function whereItLies(item) {
  const filled = item ? shelvesOf(item).filter(({ on_hand }) => on_hand > 0) : [];
  return filled.map((shelf) => `${titleOf(shelf.location)}: ${number(shelf.on_hand)}`).join(", ");
}

/** @type {(items: Map<number, Item>) => [string, (pick: Pick) => unknown, string?][]} */
const pickColumns = (items) => [
  ["SKU", ({ line }) => line.sku, "wraps"],
  ["Item", ({ line }) => line.title, "wide"],
  ["Units", ({ units }) => h("strong", number(units)), "right"],
  ["On hand", ({ id }) => whereItLies(items.get(id)) || null, "wraps"],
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
    const columns = usedColumns(picks, pickColumns(await itemsOf(picks, signal)));
    patch(
      view,
      h("p", `${which}: ${orders}, as of ${time(Date.now())} on ${new Date().toDateString()}.`),
      card("Items to pick", table("Items", picks, columns)),
      card("Orders to pack", table("Orders", rows, usedColumns(rows, ORDER_COLUMNS))),
    );
  });
  const printButton = button("Print", () => print(), { primary: true });
  return [heading("Pick list", "The oldest open orders of all channels.", printButton), form, view];
}
