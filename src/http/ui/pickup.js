// Goods that a customer gets at a location: putting them aside, moving an order, and the filter.

import { prepare } from "./api.js";
import { ask, units } from "./dialog.js";
import { button, field, h } from "./dom.js";
import { time, withSku } from "./format.js";
import { hasLocations, locationSelect, titleOf } from "./locations.js";
import { openForm } from "./order-form.js";
import { can, isConfined } from "./token.js";

const DAY_S = 86_400;
const DAYS = { value: 3, max: 14 };

export const pickupSelect = (label, chosen, none) =>
  locationSelect(label, chosen, { name: "pickup_location", none });
export const pickupFilter = (query) =>
  locationSelect("Put aside at", query.get("pickup_location"), {
    name: "pickup_location",
    none: "All reservations",
    isOwn: true,
  });
export const pickupColumn = ["Put aside at", (row) => titleOf(row.pickup_location)];

export function putAside(item, location) {
  ask({
    action: "Put aside",
    subject: `${withSku(item)} at ${titleOf(location)}`,
    hint: "Nobody else can buy these units. The till sells them by the reservation’s number.",
    fields: [
      units("Quantity", "quantity", { max: 1_000_000 }),
      field("Customer (optional)", "customer"),
      units("Days", "days", DAYS),
    ],
    request: ({ quantity, customer, days }) =>
      prepare("POST", "/v1/reservations", {
        lines: [{ item: BigInt(item.id), quantity: Number(quantity) }],
        customer,
        pickup_location: location,
        ttl_seconds: days * DAY_S,
      }),
    done: ({ id, expires_at }) => [
      h("strong", `Reservation ${id}`),
      ` is put aside at ${titleOf(location)} until ${time(expires_at)}.`,
      " Write its number on the goods.",
    ],
  });
}

const isOpen = ({ fulfillment }) => ["ready", "waiting"].includes(fulfillment);

const moveForm = (order, change) => ({
  action: "Change pickup",
  hint: "The unshipped units must be available there. If they are not, move the goods first.",
  obstacle: !isOpen(order) && "The order has no unshipped units.",
  fields: pickupSelect("To collect at", order.pickup_location, "Nowhere: it is sent"),
  request: ({ pickup_location = null }) => change("PATCH", "", { pickup_location }),
  done: ({ id, pickup_location: name }) =>
    `Order ${id} is to be ${name ? `collected at ${titleOf(name)}` : "sent"}.`,
});

export const moveButton = (order) =>
  can("order") &&
  !isConfined() &&
  hasLocations() &&
  isOpen(order) &&
  button("Change pickup", () => openForm(order, moveForm));
