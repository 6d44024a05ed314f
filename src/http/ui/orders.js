// The list of orders with its filters, and the orders that are ready to ship.

import { get, hasShipments, url } from "./api.js";
import { addDays, timeZone } from "./calendar.js";
import {
  empty,
  field,
  foldedFilters,
  h,
  heading,
  link,
  linkButton,
  patch,
  select,
  table,
  valuesOf,
} from "./dom.js";
import { count, number, shortTime, withSku } from "./format.js";
import { listing } from "./listing.js";
import { hasLocations, titleOf } from "./locations.js";
import { shipButton } from "./order-actions.js";
import { isNamedByShop, orderLink } from "./order-name.js";
import { PAGE_ORDERS, orderSearch } from "./order-search.js";
import { uncancelled } from "./order-units.js";
import { amountOf, status } from "./order.js";
import { sourceFilter, usedColumns } from "./source.js";
import { can } from "./token.js";

const OPEN = {
  open: "Open",
  to_ship: "Ready to ship",
  to_collect: "Ready for pickup",
  waiting: "Waiting for stock",
};
const STATES = { "": "Any", ...OPEN, placed: "Not cancelled", cancelled: "Cancelled" };
const CANCELLED = { placed: false, cancelled: true };
const PARTIAL =
  "Not all orders were searched. “Show more” searches further. " +
  "An exact name, a number or dates find old orders faster.";
const NO_SHIPMENTS =
  "Orders do not wait for a shipment in this store. To work through them here, run: " +
  "pygmy policy set commit_until_shipped=true";

/** The parameters of the listing. Open orders are a queue, so the oldest comes first. */
function parametersOf({ state, label, from, to, unknown_sku }, { location, ...source }) {
  return {
    fulfillment: state in OPEN ? state : null,
    cancelled: CANCELLED[state],
    sort: state in OPEN ? "id" : "-id",
    label: label.trim(),
    fulfillment_location: location,
    unknown_sku,
    sold_from: from,
    sold_to: to && addDays(to, 1),
    time_zone: (from || to) && timeZone(),
    ...source,
  };
}

/** How many orders are open in each channel and location, with links to their lists. */
async function openCounts({ state, location, channel }, signal) {
  if (!(state in OPEN)) return null;
  const { groups } = await get("/v1/open-orders", {}, signal);
  const rows = groups
    .filter((group) => state === "open" || group.fulfillment === state)
    .filter((group) => !location || group.fulfillment_location === location)
    .filter((group) => !channel || group.channel === channel);
  function entry({ fulfillment, fulfillment_location: place, channel, orders, oldest_at }) {
    const location = hasLocations() ? place : null;
    const name = [OPEN[fulfillment], channel, titleOf(location)].filter(Boolean).join(" · ");
    const path = url("/orders", { state: fulfillment, location, channel });
    const oldest = h("span.muted", ` since ${shortTime(oldest_at)}`);
    return h("li", link(path, name), ": ", h("strong", number(orders)), oldest);
  }
  return rows.length > 0 && h("ul.counts", { "aria-label": "Open orders" }, rows.map(entry));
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
  ["Order", orderLink, "name"],
  ["Sold", (order) => shortTime(order.happened_at ?? order.placed_at)],
  ["Items", contents, "wide clipped"],
  ["Customer", (order) => order.customer, "clipped"],
  ["From", sourceOf, "clipped"],
  ["Reference", (order) => (isNamedByShop(order) ? null : order.reference), "clipped"],
  ["Label", (order) => order.label, "clipped"],
  ["Status", status, "wraps"],
  ["Total", (order) => amountOf(order, order.total_cents), "right"],
  ["Actions", (order) => (order.fulfillment === "ready" && shipButton(order)) || null, "actions"],
];

export function page(context) {
  const { query } = context;
  const input = (label, name, attributes) =>
    field(label, name, { value: query.get(name), ...attributes });
  const source = sourceFilter(query);
  const form = foldedFilters(
    () => restart(valuesOf(form)),
    [
      input("Find", "q", { type: "search", placeholder: "Number, name…" }),
      select("State", "state", STATES, query.get("state")),
    ],
    [
      source.fields,
      query.has("unknown_sku") && input("Unknown SKU", "unknown_sku"),
      input("Label", "label"),
      input("Sold from", "from", { type: "date", max: "9998-12-31" }),
      input("Sold until", "to", { type: "date", max: "9998-12-31" }),
    ],
  );
  const pickList = linkButton("/pick-list", "Pick list");
  const search = orderSearch(context.signal);
  const results = h("div.card.orders");
  const summary = h("p.muted", { role: "status" });

  async function whyEmpty(values, signal) {
    if (values.state === "to_ship" && !(await hasShipments(signal))) return NO_SHIPMENTS;
    return Object.values(values).some(Boolean) ? "No order matches." : "No orders yet.";
  }

  const changes = { kinds: "order" };
  const restart = listing(context, PAGE_ORDERS, changes, async (wanted, more, signal) => {
    const values = valuesOf(form);
    const { location, channel } = source.values();
    const state = values.state === "to_collect" ? values.state : null;
    pickList.hash = url("/pick-list", { location, channel, state });
    const [found, counts] = await Promise.all([
      search(values.q.trim(), parametersOf(values, source.values()), wanted, signal),
      openCounts(values, signal),
    ]);
    const { rows, hasMore, isPartial } = found;
    source.reveal(rows);
    const none = !rows.length && (isPartial ? "No match so far." : await whyEmpty(values, signal));
    patch(
      results,
      counts,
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
      linkButton("/orders?state=to_ship", "Ready to ship"),
      pickList,
      can("order") && h("a.button.primary", { href: "#/orders/new" }, "New order"),
    ),
    form,
    results,
    summary,
  ];
}
