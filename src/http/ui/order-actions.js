// The forms that ship, return, refund, edit and cancel an order.

import { get, prepare } from "./api.js";
import { amount, ask, askAfter, units } from "./dialog.js";
import { button, checkbox, field, h } from "./dom.js";
import { money, toCents } from "./format.js";
import { can } from "./token.js";

const reasonField = () => field("Reason (optional)", "reason");
const RECORDED_ONLY = "The store records the refund, and does not pay it.";

/** The part of the payment that is not refunded. */
const paid = (order) =>
  BigInt(order.total_cents) -
  BigInt(order.refunded_cents ?? 0) -
  BigInt(order.cancel_refund_cents ?? 0);

/** The unshipped units of a line that do not wait for stock. */
const unshipped = (line) => line.quantity - (line.shipped ?? 0) - (line.backordered ?? 0);

/** The units of a line that the customer has. Without shipments, they leave at the sale. */
function returnable(order, line, hasShipments) {
  const isOpen = order.fulfillment === "ready" || (order.fulfillment === "waiting" && hasShipments);
  const sent = line.shipped ?? (order.status === "placed" && !isOpen ? unshipped(line) : 0);
  return sent - (line.returned ?? 0);
}

async function shipmentForm(order) {
  // An order does not say which of its lines need no shipment, such as postage.
  const ids = [...new Set(order.lines.map((line) => line.item))].join();
  const { items } = await get("/v1/items", { ids });
  const tracked = new Set(items.filter((item) => item.track_stock !== false).map(({ id }) => id));
  const open = order.lines
    .map((line, position) => ({ ...line, position, ready: unshipped(line) }))
    .filter((line) => line.ready > 0 && tracked.has(line.item));
  const input = ({ title, sku, position, ready }) =>
    units([title, sku].filter(Boolean).join(" · "), position, { min: 0, max: ready, value: ready });

  function request(values) {
    const lines = open.map(({ position }) => ({ line: position, quantity: +values[position] }));
    const isAll =
      order.fulfillment === "ready" && open.every((line) => +values[line.position] === line.ready);
    const some = lines.filter(({ quantity }) => quantity);
    // Without lines the store ships everything, so a form of zeros is sent as it is, and refused.
    const body = { lines: isAll ? undefined : some.length ? some : lines };
    const path = `/v1/orders/${order.id}/ship`;
    return prepare("POST", path, { ...body, reference: values.reference }, order.version);
  }

  return {
    action: "Ship",
    subject: `order ${order.id}`,
    hint: [order.customer, order.reference].filter(Boolean).join(" · "),
    fields: [field("Tracking number (optional)", "reference"), h("div.packing", open.map(input))],
    request,
    explain: ({ code }) =>
      code === "version_mismatch" && "The order has changed. Close this form, and check it again.",
    done: ({ id, fulfillment }) =>
      `Order ${id} is ${fulfillment === "shipped" ? "" : "partly "}shipped.`,
  };
}

/** Of an order that waits for stock, the other units can be shipped if the store has shipments. */
export function shipButton(order, hasShipments) {
  const isPartlyReady =
    hasShipments && order.fulfillment === "waiting" && order.lines.some(unshipped);
  if (!can("order") || !(order.fulfillment === "ready" || isPartlyReady)) return null;
  const about = `order ${order.id}`;
  return button("Ship", () => askAfter(shipmentForm(order)), { about, primary: true });
}

const refunded = (what) => (order) =>
  `The ${what} is recorded: refund ${money(order.returns.at(-1).refund_cents, order)}. ` +
  `All refunds of the order: ${money(order.refunded_cents ?? 0, order)}.`;

function returnUnits(order, line, max) {
  // Stores below feature level 8 know no positions, and have each item in one line.
  const isRepeated = order.lines.some((other) => other !== line && other.item === line.item);
  const name =
    isRepeated || !line.item ? { line: order.lines.indexOf(line) } : { item: BigInt(line.item) };
  ask({
    action: "Return",
    subject: line.title,
    hint: RECORDED_ONLY,
    fields: [
      units("Quantity", "quantity", { max }),
      amount("Refund (optional)", "refund", order, { placeholder: "The amount paid for them" }),
      reasonField(),
      checkbox("Put the units back into the stock", "restock", true),
    ],
    request: ({ quantity, refund, reason, restock }) =>
      prepare("POST", `/v1/orders/${order.id}/return`, {
        lines: [{ ...name, quantity: Number(quantity) }],
        restock: Boolean(restock),
        refund_cents: toCents(refund, order),
        reason,
      }),
    done: refunded("return"),
  });
}

export function returnButton(order, line, hasShipments) {
  const max = returnable(order, line, hasShipments);
  if (!can("order") || max <= 0) return null;
  return button("Return", () => returnUnits(order, line, max), { about: line.title });
}

function refund(order) {
  const left = money(paid(order), order);
  ask({
    action: "Refund",
    subject: `order ${order.id}`,
    hint: `An amount without goods, up to ${left}. ${RECORDED_ONLY}`,
    fields: [amount("Amount", "refund", order, { required: true }), reasonField()],
    request: ({ refund, reason }) =>
      prepare("POST", `/v1/orders/${order.id}/return`, {
        refund_cents: toCents(refund, order),
        reason,
      }),
    done: refunded("refund"),
  });
}

const EDITED = { label: "Label", customer: "Customer", reference: "Reference" };

function edit(order) {
  const names = Object.keys(EDITED);
  ask({
    action: "Edit",
    submitText: "Save",
    subject: `order ${order.id}`,
    hint: "A label is your own state of the order, such as “paid”.",
    fields: names.map((name) => field(EDITED[name], name, { value: order[name] })),
    request: (values) => {
      const changed = names.filter((name) => values[name] !== order[name]);
      const body = Object.fromEntries(changed.map((name) => [name, values[name] ?? null]));
      return prepare("PATCH", `/v1/orders/${order.id}`, body);
    },
    done: ({ id }) => `Order ${id} is saved.`,
  });
}

function cancel(order) {
  ask({
    action: "Cancel order",
    subject: `number ${order.id}`,
    hint: "Its unshipped units return to the stock. This cannot be undone.",
    fields: reasonField(),
    request: (values) => prepare("POST", `/v1/orders/${order.id}/cancel`, values),
    done: ({ id, cancel_refund_cents: cents }) =>
      `Order ${id} is cancelled${cents ? `: refund ${money(cents, order)}` : ""}.`,
  });
}

const isCancellable = (order) =>
  order.status === "placed" &&
  (order.fulfillment !== "shipped" ||
    !order.lines.some((line) => line.shipped > (line.returned ?? 0)));

export const orderActions = (order, hasShipments) =>
  can("order") && [
    button("Edit", () => edit(order)),
    paid(order) > 0 && button("Refund", () => refund(order)),
    isCancellable(order) && button("Cancel order", () => cancel(order)),
    shipButton(order, hasShipments),
  ];
