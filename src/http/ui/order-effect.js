// @ts-check
// What the change of an order does to shelves and money, from the order before and after it.

/**
 * @import { Order, OrderReturn, OrderShipment } from "../../../client/typescript/src/openapi.js"
 */

import { h } from "./dom.js";
import { money, number, withSku } from "./format.js";
import { MAIN, atLocation, hasLocations, titleOf } from "./locations.js";

/**
 * The units of each item that a shipment has taken from each location.
 * @param {OrderShipment} shipment
 * @returns {{ item: number, location: string, quantity: number }[]}
 */
export function originsOf({ lines, location = MAIN, origins = [] }) {
  const sum = (parts, item) =>
    parts.filter((part) => part.item === item).reduce((all, part) => all + part.quantity, 0);
  const items = [...new Set(lines.map(({ item }) => item))];
  const rest = items.map((item) => ({
    item,
    location,
    quantity: sum(lines, item) - sum(origins, item),
  }));
  return [...rest, ...origins].filter(({ quantity }) => quantity > 0);
}

/**
 * The words " from main and Town"; none in a store with one place.
 * @param {OrderShipment} shipment
 */
export function fromLocations(shipment) {
  const names = new Set(originsOf(shipment).map(({ location }) => titleOf(location)));
  return hasLocations() ? ` from ${[...names].join(" and ")}` : "";
}

/**
 * @param {Order} order
 * @param {{ item: number, quantity: number }} units
 */
function unitsOf(order, { item, quantity }) {
  const line = order.lines.find((one) => one.item === item);
  return `${number(quantity)} × ${line ? withSku(line) : "a deleted item"}`;
}

/** @param {Order} order */
const refundsOf = (order) =>
  BigInt(order.refunded_cents ?? 0) + BigInt(order.cancel_refund_cents ?? 0);

/**
 * @param {Order} before
 * @param {Order} after
 */
function shelfEffects(before, after) {
  const shipments = (after.shipments ?? []).slice(before.shipments?.length ?? 0);
  const returns = (after.returns ?? []).slice(before.returns?.length ?? 0);
  const leaves = (part) => `Leaves the shelf${atLocation(part.location)}: ${unitsOf(after, part)}`;
  /** @param {OrderReturn} goods */
  const back = ({ lines, restock, location }) =>
    lines.map((part) => {
      const where = restock ? `Back on the shelf${atLocation(location)}` : "Written off";
      return `${where}: ${unitsOf(after, part)}`;
    });
  const freed = (part) => `Available again: ${unitsOf(after, part)}`;
  return [
    ...shipments.flatMap(originsOf).map(leaves),
    ...returns.flatMap(back),
    ...returns.flatMap(({ cancelled_lines = [] }) => cancelled_lines.map(freed)),
  ];
}

/**
 * The `effect` of a form that changes the order `before`, for the `request` of that form.
 * @param {Order} before
 * @param {(values: object) => { preview: () => Promise<Order> }} request
 */
export const effectOf = (before, request) => async (values) => {
  const after = await request(values).preview();
  const added = (after.additions ?? []).slice(before.additions?.length ?? 0);
  const refund = refundsOf(after) - refundsOf(before);
  const isShipment = (after.shipments?.length ?? 0) > (before.shipments?.length ?? 0);
  return [
    shelfEffects(before, after).map((text) => h("p", text)),
    added.map((one) => h("p", h("strong", `To pay: ${money(one.total_cents, after)}`))),
    !isShipment && h("p", h("strong", `Refund: ${money(refund, after)}`)),
  ];
};
