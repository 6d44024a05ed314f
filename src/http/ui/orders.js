// The list of orders with its filters, and the orders that are ready to ship.

import { hasShipments } from "./api.js";
import { addDays, timeZone } from "./calendar.js";
import {
  empty,
  field,
  filters,
  h,
  heading,
  link,
  linkButton,
  patch,
  select,
  table,
  valuesOf,
} from "./dom.js";
import { count, shortTime, withSku } from "./format.js";
import { listing } from "./listing.js";
import { titleOf } from "./locations.js";
import { shipButton } from "./order-actions.js";
import { PAGE_ORDERS, orderSearch } from "./order-search.js";
import { uncancelled } from "./order-units.js";
import { amountOf, status } from "./order.js";
import { pickupFilter } from "./pickup.js";
import { sourceFilter, usedColumns } from "./source.js";
import { can } from "./token.js";

const STATES = {
  "": "Any",
  ready: "Ready to ship",
  waiting: "Waiting for stock",
  placed: "Not cancelled",
  cancelled: "Cancelled",
};
const PARTIAL =
  "Not all orders were searched for this part of a name. “Show more” searches further. " +
  "The exact name, or dates, find old orders faster.";
const NO_SHIPMENTS =
  "Orders do not wait for a shipment in this store. To work through them here, run: " +
  "pygmy policy set commit_until_shipped=true";

/** The parameters of the listing. Open orders are a queue, so the oldest comes first. */
function parametersOf({ state, label, from, to, pickup_location, unknown_sku }) {
  const isOpen = ["ready", "waiting"].includes(state);
  return {
    [isOpen ? "fulfillment" : "status"]: state,
    sort: isOpen ? "id" : "-id",
    label: label.trim(),
    pickup_location,
    unknown_sku,
    from,
    to: to && addDays(to, 1),
    time_zone: (from || to) && timeZone(),
  };
}

function contents({ lines }) {
  const [first = lines[0], ...others] = lines.filter(uncancelled);
  if (!first) return null;
  return [
    `${uncancelled(first) || first.quantity} × ${withSku(first)}`,
    others.length > 0 && h("span.muted", ` and ${others.length} more`),
  ];
}

/** A token is often named after its channel. */
const sourceOf = ({ channel, actor, location }) =>
  [...new Set([channel, actor, titleOf(location)])].filter(Boolean).join(" · ") || null;

const COLUMNS = [
  ["Order", ({ id }) => link(`/orders/${id}`, `Order ${id}`)],
  ["Time", (order) => shortTime(order.happened_at ?? order.placed_at)],
  ["Items", contents, "wide clipped"],
  ["Customer", (order) => order.customer, "clipped"],
  ["From", sourceOf, "clipped"],
  ["Reference", (order) => order.reference, "clipped"],
  ["Label", (order) => order.label, "clipped"],
  ["Status", status],
  ["Total", (order) => amountOf(order, order.total_cents), "right"],
  ["Actions", (order) => (order.fulfillment === "ready" && shipButton(order)) || null, "actions"],
];

export function page(context) {
  const { query } = context;
  const input = (label, name, attributes) =>
    field(label, name, { value: query.get(name), ...attributes });
  const source = sourceFilter(query);
  const form = filters(
    () => restart(valuesOf(form)),
    input("Find", "q", { type: "search", placeholder: "Part of a name, number, reference, SKU" }),
    select("State", "state", STATES, query.get("state")),
    pickupFilter(query),
    query.has("unknown_sku") && input("Unknown SKU", "unknown_sku"),
    input("Label", "label"),
    input("From", "from", { type: "date", max: "9998-12-31" }),
    input("To", "to", { type: "date", max: "9998-12-31" }),
    source.fields,
  );
  const search = orderSearch(context.signal);
  const results = h("div.card.orders");
  const summary = h("p.muted", { role: "status" });

  async function whyEmpty(values, signal) {
    if (values.state === "ready" && !(await hasShipments(signal))) return NO_SHIPMENTS;
    return Object.values(values).some(Boolean) ? "No order matches." : "No orders yet.";
  }

  const changes = { kinds: "order" };
  const restart = listing(context, PAGE_ORDERS, changes, async (wanted, more, signal) => {
    const values = valuesOf(form);
    const parameters = { ...parametersOf(values), ...source.values() };
    const found = await search(values.q.trim(), parameters, wanted, signal);
    const { rows, hasMore, isPartial } = found;
    source.reveal(rows);
    const none = !rows.length && (isPartial ? "No match so far." : await whyEmpty(values, signal));
    patch(
      results,
      none ? empty(none) : table("Orders", rows, usedColumns(rows, COLUMNS)),
      isPartial && h("p.note.plain", PARTIAL),
      hasMore && more,
    );
    patch(summary, `${count(rows.length, "order")} shown`);
  });
  return [
    heading(
      "Orders",
      "Live, with their shipments and refunds.",
      linkButton("/reservations", "Reservations"),
      linkButton("/orders?state=ready", "Ready to ship"),
      can("order") && h("a.button.primary", { href: "#/orders/new" }, "New order"),
    ),
    form,
    results,
    summary,
  ];
}
