// The forms that ship, return, refund, edit and cancel an order.

import { get } from "./api.js";
import { amount, askAbout, units } from "./dialog.js";
import { button, checkbox, field, h } from "./dom.js";
import { money, toCents } from "./format.js";
import { timeline } from "./order-timeline.js";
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

/** Each form shows the history, in which a clerk sees what a colleague has done. */
const openForm = ({ id }, formOf) =>
  askAbout("order", id, async (order, change) => ({
    subject: `order ${id}`,
    state: timeline(order),
    ...(await formOf(order, change)),
  }));

const isAboutLines = ({ errors }) => errors?.[0]?.pointer.startsWith("/lines");

async function shipmentForm(order, change) {
  // An order does not say which of its lines need no shipment, such as postage.
  const ids = [...new Set(order.lines.map((line) => line.item))].join();
  const { items } = await get("/v1/items", { ids });
  const tracked = new Set(items.filter((item) => item.track_stock !== false).map(({ id }) => id));
  const open = order.lines
    .map((line, position) => ({ ...line, position, ready: unshipped(line) }))
    .filter((line) => line.ready > 0 && tracked.has(line.item));
  const input = ({ title, sku, position, ready }) =>
    units([title, sku].filter(Boolean).join(" · "), position, { min: 0, max: ready, value: ready });
  const isReady = order.fulfillment === "ready" || (order.fulfillment === "waiting" && open.length);

  function request(values) {
    const lines = open.map(({ position }) => ({ line: position, quantity: +values[position] }));
    const isAll =
      order.fulfillment === "ready" && open.every((line) => +values[line.position] === line.ready);
    const some = lines.filter(({ quantity }) => quantity);
    // Without lines the store ships everything, so a form of zeros is sent as it is, and refused.
    const body = { lines: isAll ? undefined : some.length ? some : lines };
    return change("POST", "/ship", { ...body, reference: values.reference });
  }

  return {
    action: "Ship",
    obstacle: !isReady && "No units are ready to ship.",
    hint: [order.customer, order.reference].filter(Boolean).join(" · "),
    fields: [field("Tracking number (optional)", "reference"), h("div.packing", open.map(input))],
    request,
    explain: (problem) => isAboutLines(problem) && "Enter at least one unit to ship.",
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
  return button("Ship", () => openForm(order, shipmentForm), { about, primary: true });
}

const refunded = (what) => (order) =>
  `The ${what} is recorded: refund ${money(order.returns.at(-1).refund_cents, order)}. ` +
  `All refunds of the order: ${money(order.refunded_cents ?? 0, order)}.`;

const returnForm = (position, hasShipments) => (order, change) => {
  const line = order.lines[position];
  const max = returnable(order, line, hasShipments);
  // Stores below feature level 8 know no positions, and have each item in one line.
  const isRepeated = order.lines.some((other) => other !== line && other.item === line.item);
  const name = isRepeated || !line.item ? { line: position } : { item: BigInt(line.item) };
  return {
    action: "Return",
    subject: line.title,
    hint: RECORDED_ONLY,
    obstacle: max <= 0 && "No units are left to return.",
    fields: [
      units("Quantity", "quantity", { max }),
      amount("Refund (optional)", "refund", order, { placeholder: "The amount paid for them" }),
      reasonField(),
      checkbox("Put the units back into the stock", "restock", true),
    ],
    request: ({ quantity, refund, reason, restock }) =>
      change("POST", "/return", {
        lines: [{ ...name, quantity: Number(quantity) }],
        restock: Boolean(restock),
        refund_cents: toCents(refund, order),
        reason,
      }),
    done: refunded("return"),
  };
};

export function returnButton(order, line, hasShipments) {
  if (!can("order") || returnable(order, line, hasShipments) <= 0) return null;
  const formOf = returnForm(order.lines.indexOf(line), hasShipments);
  return button("Return", () => openForm(order, formOf), { about: line.title });
}

const refundForm = (order, change) => ({
  action: "Refund",
  hint: `An amount without goods, up to ${money(paid(order), order)}. ${RECORDED_ONLY}`,
  obstacle: paid(order) <= 0 && "The whole payment is refunded.",
  fields: [
    amount("Amount", "refund", order, { required: true, "data-ask-again": true }),
    reasonField(),
  ],
  request: ({ refund, reason }) =>
    change("POST", "/return", { refund_cents: toCents(refund, order), reason }),
  explain: (problem) => isAboutLines(problem) && `“Amount” must be at least ${money(1, order)}.`,
  done: refunded("refund"),
});

const EDITED = { label: "Label", customer: "Customer", reference: "Reference" };

function editForm(order, change) {
  const names = Object.keys(EDITED);
  const stored = names.map((name) => `${EDITED[name]}: ${order[name] ?? "none"}.`);
  return {
    action: "Edit",
    submitText: "Save",
    hint: "A label is your own state of the order, such as “paid”.",
    advice: stored.join(" "),
    fields: names.map((name) => field(EDITED[name], name, { value: order[name] })),
    request: (values) => {
      const changed = names.filter((name) => values[name] !== order[name]);
      const body = Object.fromEntries(changed.map((name) => [name, values[name] ?? null]));
      return change("PATCH", "", body);
    },
    done: ({ id }) => `Order ${id} is saved.`,
  };
}

const cancelForm = (order, change) => ({
  action: "Cancel order",
  subject: `number ${order.id}`,
  hint: "Its unshipped units return to the stock. This cannot be undone.",
  obstacle: !isCancellable(order) && "The order is shipped or cancelled already.",
  fields: reasonField(),
  request: (values) => change("POST", "/cancel", values),
  done: ({ id, cancel_refund_cents: cents }) =>
    `Order ${id} is cancelled${cents ? `: refund ${money(cents, order)}` : ""}.`,
});

const isCancellable = (order) =>
  order.status === "placed" &&
  (order.fulfillment !== "shipped" ||
    !order.lines.some((line) => line.shipped > (line.returned ?? 0)));

export const orderActions = (order, hasShipments) =>
  can("order") && [
    button("Edit", () => openForm(order, editForm)),
    paid(order) > 0 && button("Refund", () => openForm(order, refundForm)),
    isCancellable(order) && button("Cancel order", () => openForm(order, cancelForm)),
    shipButton(order, hasShipments),
  ];
