// What the forms of an order share.

import { askAbout, units } from "./dialog.js";
import { effectOf } from "./order-effect.js";
import { orderName } from "./order-name.js";
import { timeline } from "./order-timeline.js";

/**
 * Each form shows the history, in which a clerk sees what a colleague has done. One that
 * `hasPreview` also shows its effect.
 */
export const openForm = ({ id }, formOf) =>
  askAbout("order", id, async (order, change) => {
    const form = await formOf(order, change);
    const effect = form.hasPreview && effectOf(order, form.request);
    const subject = orderName(order).replace("Order", "order");
    return { subject, state: timeline(order), effect, ...form };
  });

/** An input for units of a line, which is named by its position. */
export const lineInput = ({ title, sku }, position, attributes) =>
  units([title, sku].filter(Boolean).join(" · "), position, { min: 0, ...attributes });

/** The lines for which units are entered. */
export const enteredLines = (order, values) =>
  order.lines
    .map((_, line) => ({ line, quantity: Number(values[line]) }))
    .filter(({ quantity }) => quantity);
