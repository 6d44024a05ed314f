// The forms that ship, return, refund, edit and cancel an order, and take a shipment back.

import { get } from "./api.js";
import { amount, units } from "./dialog.js";
import { button, checkbox, field, h, valuesOf } from "./dom.js";
import { count, money, number, time, toCents, withSku } from "./format.js";
import {
  atLocation,
  hasLocations,
  locationSelect,
  originSelect,
  ownLocation,
  shelvesOf,
  titleOf,
} from "./locations.js";
import { fromLocations, originsOf } from "./order-effect.js";
import { enteredLines, lineInput, openForm } from "./order-form.js";
import { orderName } from "./order-name.js";
import { swapForm } from "./order-swap.js";
import { describeUnits } from "./order-timeline.js";
import { cancellable, isOpen, returnable, unshipped } from "./order-units.js";
import { can, isBranch, isConfined, token } from "./token.js";

const reasonField = () => field("Reason (optional)", "reason");
const RECORDED_ONLY = "The store records the refund, and does not pay it.";

/** The part of the payment that is not refunded. */
export const paid = (order) =>
  BigInt(order.total_cents) -
  BigInt(order.refunded_cents ?? 0) -
  BigInt(order.cancel_refund_cents ?? 0);

/** The units of a channel order change in its own system. */
const canChange = (order) =>
  can("order") && !order.stock_only && (!isConfined() || order.channel === token.channel);
/** A till and a branch also hand over the orders of other channels that they see. */
const canShip = ({ stock_only, pickup_location: place }) =>
  (can("order") || isBranch()) && !stock_only && (!place || (token?.location ?? place) === place);

const isAboutLines = ({ errors }) => errors?.[0]?.pointer.startsWith("/lines");

const shipAction = (order) => (order.pickup_location ? "Hand over" : "Ship");

/** For each line, the shelves that have its item. */
async function whereUnitsLie(lines) {
  if (!hasLocations() || !lines.length) return null;
  const { items } = await get("/v1/items", { ids: [...new Set(lines.map(({ item }) => item))] });
  const shelf = ({ location, on_hand }) => `${number(on_hand)} at ${titleOf(location)}`;
  const describe = (item) => {
    const shelves = shelvesOf(item).filter(({ on_hand }) => on_hand > 0);
    return h("li", `${withSku(item)}: ${shelves.map(shelf).join(", ") || "none on hand"}`);
  };
  return h("ul.muted", items.filter((item) => item.track_stock !== false).map(describe));
}

async function shipmentForm(order, change) {
  const open = order.lines
    .map((line, position) => ({ ...line, position, ready: unshipped(line) }))
    .filter((line) => line.ready > 0 && isOpen(line));
  const input = (line) => lineInput(line, line.position, { max: line.ready, value: line.ready });
  const isReady = order.fulfillment === "ready" || (order.fulfillment === "waiting" && open.length);

  function request(values) {
    const lines = open.map(({ position }) => ({ line: position, quantity: +values[position] }));
    const isAll =
      order.fulfillment === "ready" && open.every((line) => +values[line.position] === line.ready);
    const some = lines.filter(({ quantity }) => quantity);
    // Without lines the store ships everything, so a form of zeros is sent as it is, and refused.
    const body = { lines: isAll ? undefined : some.length ? some : lines };
    const { reference, location } = values;
    // A parcel whose shipment was taken back leaves with the same tracking number.
    const takenBack = (order.shipments_taken_back ?? []).map((one) => one.reference);
    if (reference && takenBack.includes(reference)) body.unique_reference = false;
    return change("POST", "/ship", { ...body, reference, location });
  }

  return {
    action: shipAction(order),
    obstacle: !isReady && "No units are ready to ship.",
    hasPreview: true,
    hint: [order.customer, order.reference].filter(Boolean).join(" · "),
    fields: [
      !order.pickup_location && [
        field("Tracking number (optional)", "reference"),
        originSelect("Ship from"),
        await whereUnitsLie(open),
      ],
      h("div.packing", open.map(input)),
    ],
    request,
    explain: (problem) =>
      problem.code !== "out_of_stock" &&
      isAboutLines(problem) &&
      "Enter at least one unit to ship.",
    done: (stored) => {
      const part = stored.fulfillment === "shipped" ? "" : "partly ";
      const how = stored.pickup_location
        ? `handed over${atLocation(stored.pickup_location)}`
        : `shipped${fromLocations(stored.shipments.at(-1))}`;
      return `${orderName(stored)} is ${part}${how}.`;
    },
  };
}

/** Of an order that waits for stock, the other units can be shipped if the store has shipments. */
export function shipButton(order) {
  const isReady = (line) => isOpen(line) && unshipped(line) > 0;
  if (!canShip(order) || !order.lines.some(isReady)) return null;
  const about = `order ${order.id}`;
  return button(shipAction(order), () => openForm(order, shipmentForm), { about, primary: true });
}

const canTakeBack = (order, { index, lines }) =>
  order.status === "placed" &&
  order.shipments?.some((one) => one.index === index) &&
  lines.every(({ line, quantity }) => quantity <= returnable(order, order.lines[line]));

export function takeBackButton(order, shipment) {
  const mayTakeBack = canChange(order) || (isBranch() && !order.stock_only);
  if (!mayTakeBack || !canTakeBack(order, shipment)) return null;
  const about = `shipment ${shipment.reference ?? `of ${time(shipment.shipped_at)}`}`;
  const formOf = (order, change) => ({
    action: "Take back",
    subject: about,
    hint:
      `${describeUnits(order, shipment.lines).join(", ")}. ` +
      `These units${fromLocations(shipment)} are then on the shelf again, and still to ship. ` +
      "Nothing is refunded.",
    obstacle: !canTakeBack(order, shipment) && "This shipment can no longer be taken back.",
    request: () => change("POST", "/unship", { shipment: shipment.index }),
    done: ({ id }) => `The shipment of order ${id} is taken back.`,
  });
  return button("Take back", () => openForm(order, formOf), { about });
}

const refunded = (what) => (order) =>
  `The ${what} is recorded: refund ${money(order.returns.at(-1).refund_cents, order)}. ` +
  `All refunds of the order: ${money(order.refunded_cents ?? 0, order)}.`;

/** The location that the last units of an item have left. */
function leftFrom(order, { item }) {
  const origins = (order.shipments ?? []).flatMap(originsOf);
  return origins.findLast((origin) => origin.item === item)?.location ?? order.location;
}

const returnForm = (position) => (order, change) => {
  const line = order.lines[position];
  const max = returnable(order, line);
  return {
    action: "Return",
    subject: withSku(line),
    hint: RECORDED_ONLY,
    obstacle: max <= 0 && "No units are left to return.",
    hasPreview: true,
    fields: [
      units("Quantity", "quantity", { max }),
      amount("Refund (optional)", "refund", order, { placeholder: "The amount paid for them" }),
      reasonField(),
      checkbox("Put the units back into the stock", "restock", true),
      locationSelect("Returned at", token?.location ?? leftFrom(order, line) ?? ownLocation()),
    ],
    request: ({ quantity, refund, reason, restock, location }) =>
      change("POST", "/return", {
        lines: [{ line: position, quantity: Number(quantity) }],
        restock: Boolean(restock),
        refund_cents: toCents(refund, order),
        reason,
        location,
      }),
    done(stored) {
      const { restock, location } = stored.returns.at(-1);
      const shelf = restock ? ` The units are on the shelf${atLocation(location)}.` : "";
      return refunded("return")(stored) + shelf;
    },
  };
};

export function returnButton(order, line) {
  if (!canChange(order) || returnable(order, line) <= 0) return null;
  const formOf = returnForm(order.lines.indexOf(line));
  return button("Return", () => openForm(order, formOf), { about: line.title });
}

/** The units of a line for which money has gone back: with their goods, or alone. */
function refundedUnits(order, position) {
  const lineOf = (item) => order.lines.findIndex((one) => one.item === item);
  const isOwn = ({ line, item }) => (line ?? lineOf(item)) === position;
  const paidBack = (order.returns ?? []).filter(({ refund_cents }) => refund_cents > 0);
  const lines = paidBack.flatMap((one) => one.cancelled_lines ?? one.refunded_lines ?? one.lines);
  return lines.filter(isOwn).reduce((sum, { quantity }) => sum + quantity, 0);
}

/** The store would pay for another unit of that line, so the clerk must say that she means one. */
function furtherUnitsQuestion(order) {
  const box = checkbox("Refund further units", "further");
  const note = h("p.note.warn");
  const element = h("div.stack", { hidden: true }, note, box);
  function update({ target }) {
    const again = enteredLines(order, valuesOf(target.form))
      .map(({ line }) => [order.lines[line], refundedUnits(order, line)])
      .filter(([, units]) => units > 0);
    const names = again.map(([line, units]) => `${count(units, "unit")} of ${withSku(line)}`);
    note.textContent = `Refunded already: ${names.join(", ")}. Is this refund for further units?`;
    element.hidden = !again.length;
    box.control.required = again.length > 0;
  }
  return { element, update };
}

function refundForm(order, change) {
  const question = furtherUnitsQuestion(order);
  const again = { "data-ask-again": true };
  const input = (line, at) => lineInput(line, at, { max: line.quantity, value: 0, ...again });
  const optional = { placeholder: "The amount paid for what you choose below" };
  return {
    action: "Refund",
    hint: `An amount without goods, up to ${money(paid(order), order)}. ${RECORDED_ONLY}`,
    obstacle: paid(order) <= 0 && "The whole payment is refunded.",
    hasPreview: true,
    fields: [
      amount("Amount", "refund", order, { ...again, ...optional }),
      h("p.muted", "Choose what the refund is for, so that it has the right tax."),
      h("div.packing", { oninput: question.update }, order.lines.map(input)),
      question.element,
      order.shipping_cents > 0 && checkbox("Shipping", "shipping"),
      reasonField(),
    ],
    request: (values) => {
      const body = { refund_cents: toCents(values.refund, order), reason: values.reason };
      const [lines, shipping] = [enteredLines(order, values), Boolean(values.shipping)];
      if (!lines.length && !shipping) return change("POST", "/return", body);
      return change("POST", "/refund", { ...body, lines, shipping });
    },
    explain: (problem) => isAboutLines(problem) && `Enter at least ${money(1, order)}.`,
    done: refunded("refund"),
  };
}

const hasUnitsToCancel = (order) => order.lines.some((line) => cancellable(order, line) > 0);

function cancelUnitsForm(order, change) {
  const input = (line, position) => {
    const max = cancellable(order, line);
    return max > 0 && lineInput(line, position, { max, value: 0, "data-ask-again": true });
  };
  return {
    action: "Cancel units",
    hint: `They return to the stock, and the others stay in the order. ${RECORDED_ONLY}`,
    obstacle: !hasUnitsToCancel(order) && "No units are left to cancel.",
    hasPreview: true,
    fields: [
      h("div.packing", order.lines.map(input)),
      amount("Refund (optional)", "refund", order, { placeholder: "The amount paid for them" }),
      reasonField(),
    ],
    // The store refuses an empty list. Without any list, it would cancel the whole order.
    request: (values) =>
      change("POST", "/cancel", {
        lines: enteredLines(order, values),
        refund_cents: toCents(values.refund, order),
        reason: values.reason,
      }),
    explain: (problem) => isAboutLines(problem) && "Enter at least one unit to cancel.",
    done: refunded("cancellation"),
  };
}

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
  hasPreview: true,
  fields: [
    reasonField(),
    amount("Refund (optional)", "refund", order, { placeholder: "The amount paid for them" }),
  ],
  request: ({ reason, refund }) =>
    change("POST", "/cancel", { reason, refund_cents: toCents(refund, order) }),
  done: ({ id, cancel_refund_cents: cents }) =>
    `Order ${id} is cancelled${cents ? `: refund ${money(cents, order)}` : ""}.`,
});

const isCancellable = (order) =>
  order.status === "placed" &&
  (order.fulfillment !== "shipped" ||
    !order.lines.some((line) => line.shipped > (line.returned ?? 0)));

export const orderActions = (order) => [
  canChange(order) && [
    button("Edit", () => openForm(order, editForm)),
    order.status === "placed" &&
      !order.imported &&
      button("Add or swap", () => openForm(order, swapForm)),
    paid(order) > 0 && button("Refund", () => openForm(order, refundForm)),
    hasUnitsToCancel(order) && button("Cancel units", () => openForm(order, cancelUnitsForm)),
    isCancellable(order) && button("Cancel order", () => openForm(order, cancelForm)),
  ],
  shipButton(order),
];
