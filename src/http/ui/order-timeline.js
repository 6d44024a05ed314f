// The history of an order: its sale, shipments, returns and cancellation.

import { h } from "./dom.js";
import { money, time } from "./format.js";

export function timeline(order) {
  const event = (at, title, ...details) =>
    h(
      "li",
      h("strong", title),
      " ",
      h("span.muted", time(at)),
      h("p", details.filter(Boolean).join(" · ")),
    );
  const describe = ({ line, item, quantity }) =>
    `${quantity} × ${(order.lines[line] ?? order.lines.find((one) => one.item === item)).title}`;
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
