// What the forms of an order share.

import { askAbout, units } from "./dialog.js";
import { timeline } from "./order-timeline.js";

/** Each form shows the history, in which a clerk sees what a colleague has done. */
export const openForm = ({ id }, formOf) =>
  askAbout("order", id, async (order, change) => ({
    subject: `order ${id}`,
    state: timeline(order),
    ...(await formOf(order, change)),
  }));

/** An input for units of a line, which is named by its position. */
export const lineInput = ({ title, sku }, position, attributes) =>
  units([title, sku].filter(Boolean).join(" · "), position, { min: 0, ...attributes });

/** The lines for which units are entered. */
export const enteredLines = (order, values) =>
  order.lines
    .map((_, line) => ({ line, quantity: Number(values[line]) }))
    .filter(({ quantity }) => quantity);
