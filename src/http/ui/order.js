// One order with its history, and its cancellation and returns.

import { find, prepare } from "./api.js";
import { ask, units } from "./dialog.js";
import {
  badge,
  button,
  card,
  checkbox,
  facts,
  field,
  h,
  heading,
  link,
  patch,
  table,
} from "./dom.js";
import { money, number, time } from "./format.js";
import { follow } from "./live.js";
import { can } from "./token.js";

const kept = (line) => line.quantity - (line.returned ?? 0);

export function status(order) {
  if (order.status === "cancelled") return badge("Cancelled", "bad");
  if (order.fulfillment === "waiting") return badge("Waiting for stock", "warn");
  if (order.fulfillment === "ready") return badge("Ready to ship", "good");
  if (order.lines.some((line) => line.returned)) {
    return badge(order.lines.some(kept) ? "Partly returned" : "Returned", "warn");
  }
  return badge(order.fulfillment === "shipped" ? "Shipped" : "Placed", "good");
}

function cancel({ id }) {
  ask({
    action: "Cancel order",
    subject: `number ${id}`,
    hint: "Its unshipped units return to the stock. This cannot be undone.",
    fields: field("Reason (optional)", "reason"),
    request: (values) => prepare("POST", `/v1/orders/${id}/cancel`, values),
    done: () => `Order ${id} is cancelled.`,
  });
}

function returnUnits(order, line) {
  // Stores below feature level 8 know no positions, and have each item in one line.
  const isRepeated = order.lines.some((other) => other !== line && other.item === line.item);
  const name = isRepeated ? { line: order.lines.indexOf(line) } : { item: BigInt(line.item) };
  ask({
    action: "Return",
    subject: line.title,
    hint: "The store records the refund, and does not pay it.",
    fields: [
      units("Quantity", "quantity", { max: kept(line) }),
      field("Reason (optional)", "reason"),
      checkbox("Put the units back into the stock", "restock", true),
    ],
    request: ({ quantity, reason, restock }) =>
      prepare("POST", `/v1/orders/${order.id}/return`, {
        lines: [{ ...name, quantity: Number(quantity) }],
        restock: Boolean(restock),
        reason,
      }),
    done: ({ refunded_cents = 0, ...order }) =>
      `The return is recorded: refund ${money(order.returns.at(-1).refund_cents, order)}. ` +
      `All refunds of the order: ${money(refunded_cents, order)}.`,
  });
}

function timeline(order) {
  const event = (at, title, ...details) =>
    h(
      "li",
      h("strong", title),
      " ",
      h("span.muted", time(at)),
      h("p", details.filter(Boolean).join(" · ")),
    );
  const describe = ({ item, quantity }) =>
    `${quantity} × ${order.lines.find((line) => line.item === item).title}`;
  const refund = (cents) => cents !== undefined && `refund ${money(cents, order)}`;
  const shipments = (order.shipments ?? []).map((one) => [
    one.shipped_at,
    "Shipped",
    ...one.lines.map(describe),
    one.reference,
  ]);
  const returns = (order.returns ?? []).map((one) => [
    one.returned_at,
    one.lines.length ? "Returned" : "Refunded",
    ...one.lines.map(describe),
    one.lines.length > 0 && (one.restock ? "restocked" : "written off"),
    refund(one.refund_cents),
    one.reason,
  ]);
  const cancellation = order.cancelled_at
    ? [[order.cancelled_at, "Cancelled", refund(order.cancel_refund_cents), order.cancel_reason]]
    : [];
  const later = [...shipments, ...returns, ...cancellation];
  later.sort(([a], [b]) => Date.parse(a) - Date.parse(b));
  return h(
    "ol.timeline",
    event(order.placed_at, "Placed", order.reservation && `From reservation ${order.reservation}`),
    later.map((parts) => event(...parts)),
  );
}

function render(order) {
  const amount = (cents) => money(cents, order);
  const unlessZero = (cents) => (cents ? amount(cents) : null);
  const total = (line) => line.total_cents ?? BigInt(line.quantity) * BigInt(line.unit_price_cents);
  const canChange = order.status === "placed" && can("order");
  const action = (line) =>
    canChange &&
    kept(line) > 0 &&
    button("Return", () => returnUnits(order, line), { about: line.title });
  const ifUsed = (name, key) =>
    order.lines.some((line) => line[key]) ? [[name, (line) => line[key], "right"]] : [];
  return [
    heading(
      `Order ${order.id}`,
      status(order),
      canChange && button("Cancel order", () => cancel(order)),
    ),
    card(
      "Lines",
      table("Lines", order.lines, [
        ["Item", (line) => link(`/items/${line.item}`, line.title), "wide"],
        ["Quantity", (line) => number(line.quantity), "right"],
        ...ifUsed("Waiting", "backordered"),
        ...ifUsed("Shipped", "shipped"),
        ["Returned", (line) => line.returned, "right"],
        ["Price", (line) => amount(line.unit_price_cents), "right"],
        ["Discount", (line) => unlessZero(line.discount_cents), "right"],
        ["Total", (line) => amount(total(line)), "right"],
        ["Actions", action, "right"],
      ]),
    ),
    h(
      "div.columns",
      card("History", timeline(order)),
      card(
        "Details",
        facts({
          Customer: order.customer,
          Reference: order.reference,
          Label: order.label,
          Discount: unlessZero(order.discount_cents),
          Shipping: unlessZero(order.shipping_cents),
          [order.tax_included ? "Included tax" : "Tax"]: unlessZero(order.tax_cents),
          Total: amount(order.total_cents),
          Refunded: unlessZero(order.refunded_cents),
          "Refunded at cancellation": unlessZero(order.cancel_refund_cents),
        }),
      ),
    ),
    order.metadata && card("Metadata", facts(order.metadata)),
  ];
}

export function page({ id, signal }) {
  const view = h("div.stack");
  follow(signal, async (signal) => {
    const order = await find(`/v1/orders/${id}`, signal);
    patch(view, order ? render(order) : heading(`Order ${id}`, "This order does not exist."));
  });
  return view;
}
