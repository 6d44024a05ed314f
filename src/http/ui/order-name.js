// @ts-check
// The name of an order: the one that its customer knows.

/** @import { Order } from "../../../client/typescript/src/openapi.js" */

import { link } from "./dom.js";

/**
 * A shop has told its customer its own number, which its reference has after a colon.
 * @param {Order} order
 */
export const isNamedByShop = ({ reference, stock_only }) =>
  Boolean(reference && (stock_only || reference.includes(":")));

/** @param {Order} order */
export const orderName = (order) => `Order ${isNamedByShop(order) ? order.reference : order.id}`;

/** @param {Order} order */
export const orderLink = (order) =>
  link(`/orders/${order.id}`, isNamedByShop(order) ? order.reference : orderName(order));
