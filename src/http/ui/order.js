// One order with its lines, amounts and history.

import { find, get } from "./api.js";
import { badge, card, facts, h, heading, link, patch, table } from "./dom.js";
import { money, number } from "./format.js";
import { follow } from "./live.js";
import { titleOf } from "./locations.js";
import { orderActions, paid, returnButton, takeBackButton } from "./order-actions.js";
import { isNamedByShop, orderName } from "./order-name.js";
import { timeline } from "./order-timeline.js";
import { kept, uncancelled } from "./order-units.js";
import { moveButton } from "./pickup.js";
import { isConfined } from "./token.js";

const OF_CHANNEL =
  "Ship, hand over or change this order in the system that has sold it. It then reports that.";

function state(order) {
  if (order.status === "cancelled") return badge("Cancelled", "bad");
  if (order.unknown_skus) return badge("Unknown SKU", "warn");
  if (!order.lines.some(uncancelled)) {
    return badge(order.stock_only ? "Cancelled" : "All units cancelled", "bad");
  }
  const at = order.pickup_location ? ` at ${titleOf(order.pickup_location)}` : "";
  if (order.fulfillment === "waiting") return badge(`Waiting for stock${at}`, "warn");
  if (order.fulfillment === "ready" && at) return badge(`To collect${at}`, "good");
  if (order.fulfillment === "ready") return badge("Ready to ship", "good");
  if (order.lines.some((line) => line.returned)) {
    return badge(order.lines.some(kept) ? "Partly returned" : "Returned", "warn");
  }
  if (order.fulfillment !== "shipped") return badge(order.already_sold ? "Sold" : "Placed", "good");
  if (order.pickup_location) return badge("Collected", "good");
  // A channel order can be a till's receipt or a shop's parcel.
  if (order.stock_only) return badge("Completed", "good");
  return badge(order.already_sold && !order.shipments ? "Sold" : "Shipped", "good");
}

const isPartlyCancelled = ({ status, lines }) =>
  status === "placed" && lines.some((line) => line.cancelled) && lines.some(uncancelled);

export const status = (order) => [
  state(order),
  isPartlyCancelled(order) && [" ", badge(order.additions ? "Edited" : "Partly cancelled")],
  order.imported && [" ", badge("Imported")],
];

/** The system of a channel order keeps its money. */
export const amountOf = (order, cents) => (order.stock_only ? "Unpriced" : money(cents, order));

const unknownNote = (skus) =>
  h(
    "p.note.warn",
    `No item has the SKU ${skus.join(" or ")}, so these units are not booked. `,
    !isConfined() && link("/channels", "Give it to an item"),
  );

/** An imported line has the item 0 if the catalog lacks its item. */
const name = ({ item, title, sku }) => [
  item === 0 ? title : link(`/items/${item}`, title),
  sku && h("p.muted", sku),
];

function render(order, parcels) {
  const actions = orderActions(order);
  const amount = (cents) => amountOf(order, cents);
  const unlessZero = (cents) => (cents ? amount(cents) : null);
  const total = (line) => line.total_cents ?? BigInt(line.quantity) * BigInt(line.unit_price_cents);
  const ifUsed = (name, key) =>
    order.lines.some((line) => line[key]) ? [[name, (line) => line[key], "right"]] : [];
  return [
    heading(orderName(order), status(order), moveButton(order), actions),
    order.stock_only && h("p.note.plain", OF_CHANNEL),
    order.unknown_skus && unknownNote(order.unknown_skus),
    card(
      "Lines",
      table("Lines", order.lines, [
        ["Item", name, "wide"],
        ["Quantity", (line) => number(line.quantity), "right"],
        ...ifUsed("Cancelled", "cancelled"),
        ...ifUsed("To ship", "to_ship"),
        ...ifUsed("Waiting", "backordered"),
        ...ifUsed("Shipped", "shipped"),
        ["Returned", (line) => line.returned, "right"],
        ["Price", (line) => amount(line.unit_price_cents), "right"],
        ["Discount", (line) => unlessZero(line.discount_cents), "right"],
        ["Total", (line) => amount(total(line)), "right"],
        ["Actions", (line) => returnButton(order, line), "actions"],
      ]),
    ),
    h(
      "div.columns",
      card("History", timeline(order, takeBackButton, parcels)),
      card(
        "Details",
        facts({
          Customer: order.customer,
          Reference: order.reference,
          "Number in Pygmy": isNamedByShop(order) && order.id,
          Channel: order.channel,
          Location: titleOf(order.location),
          Label: order.label,
          Discount: unlessZero(order.discount_cents),
          Shipping: unlessZero(order.shipping_cents),
          [order.tax_included ? "Included tax" : "Tax"]: unlessZero(order.tax_cents),
          Total: amount(order.total_cents),
          Refunded: unlessZero(order.refunded_cents),
          "Refunded at cancellation": unlessZero(order.cancel_refund_cents),
          "After refunds": order.refunded_cents ? amount(paid(order)) : null,
        }),
      ),
    ),
    order.metadata && card("Metadata", facts(order.metadata)),
  ];
}

export function page({ id, signal }) {
  const view = h("div.stack");
  const changes = { kinds: "order", isShown: (change) => String(change.id) === id };
  follow(signal, changes, async (signal) => {
    const order = await find(`/v1/orders/${id}`, signal);
    if (!order) return patch(view, heading(`Order ${id}`, "This order does not exist."));
    const parcels = order.stock_only && (await get(`/v1/orders/${id}/parcels`, {}, signal));
    patch(view, render(order, parcels || undefined));
  });
  return view;
}
