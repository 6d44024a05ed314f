// The history of an order: its sale, shipments, returns and cancellation.

import { h } from "./dom.js";
import { money, time, withSku } from "./format.js";
import { atLocation } from "./locations.js";
import { fromLocations } from "./order-effect.js";
import { sourceOf } from "./source.js";

/** A text for each line of a shipment, a return or a refund. */
export const describeUnits = (order, lines = []) =>
  lines.map(({ line, item, quantity }) => {
    const sold = order.lines[line] ?? order.lines.find((one) => one.item === item);
    return `${quantity} × ${withSku(sold)}`;
  });

/** The optional `actionOf` returns a button for a shipment. A channel order has its `parcels`. */
export function timeline(order, actionOf, parcels = { shipped: [], returned: [] }) {
  const event = (at, title, details, action) =>
    h(
      "li",
      h("strong", title),
      " ",
      h("span.muted", time(at)),
      h("p", details.flat(2).filter(Boolean).join(" · ")),
      action,
    );
  const refund = (cents) => cents !== undefined && `refund ${money(cents, order)}`;
  const parcel = (one) => [describeUnits(order, one.lines), one.reference];
  const shipped = (one) => [parcel(one), sourceOf(one), !one.location && fromLocations(one).trim()];
  const reported = (title) => (one) => [
    one.at,
    title + atLocation(one.location),
    [describeUnits(order, one.lines)],
  ];
  const { shipments = [], shipments_taken_back: takenBack = [], returns = [] } = order;
  const later = [
    ...parcels.shipped.map(reported("Left the shelf")),
    ...parcels.returned.map(reported("Back on the shelf")),
    ...takenBack.flatMap((one) => [
      [one.shipped_at, "Shipped", shipped(one)],
      [one.taken_back_at, "Shipment taken back", parcel(one)],
    ]),
    ...shipments.map((one) => [one.shipped_at, "Shipped", shipped(one), actionOf?.(order, one)]),
    ...returns.map((one) => [
      one.returned_at,
      one.cancelled_lines ? "Units cancelled" : one.lines.length ? "Returned" : "Refunded",
      [
        describeUnits(order, one.cancelled_lines ?? one.refunded_lines ?? one.lines),
        one.shipping && "shipping",
        one.lines.length > 0 && (one.restock ? "restocked" : "written off"),
        refund(one.refund_cents),
        one.reference,
        one.reason,
        sourceOf(one),
      ],
    ]),
    ...(order.additions ?? []).map((one) => [
      one.at,
      "Added",
      [
        one.lines.map((at) => `${order.lines[at].quantity} × ${withSku(order.lines[at])}`),
        money(one.total_cents, order),
        one.reference,
        sourceOf(one),
      ],
    ]),
  ];
  if (order.cancelled_at) {
    const details = [refund(order.cancel_refund_cents), order.cancel_reason];
    const source = sourceOf({ actor: order.cancel_actor, happened_at: order.cancel_happened_at });
    later.push([order.cancelled_at, "Cancelled", [details, order.cancel_reference, source]]);
  }
  later.sort(([a], [b]) => Date.parse(a) - Date.parse(b));
  return h(
    "ol.timeline",
    event(order.happened_at ?? order.placed_at, order.happened_at ? "Sold" : "Placed", [
      order.reservation && `From reservation ${order.reservation}`,
      order.already_sold && "Recorded after the sale",
      order.happened_at && `booked ${time(order.placed_at)}`,
      sourceOf({ ...order, happened_at: null }),
    ]),
    later.map((parts) => event(...parts)),
  );
}
