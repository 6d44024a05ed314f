// The list of orders with its filters, and the orders that are ready to ship.

import { find, hasShipments, list } from "./api.js";
import { startOf } from "./calendar.js";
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
import { count, money, time } from "./format.js";
import { listing } from "./listing.js";
import { shipButton } from "./order-actions.js";
import { status } from "./order.js";
import { distinct, isNumber } from "./search.js";
import { can } from "./token.js";

const PAGE_ORDERS = 50;
const STATES = {
  "": "Any",
  ready: "Ready to ship",
  waiting: "Waiting for stock",
  placed: "Not cancelled",
  cancelled: "Cancelled",
};
const NO_SHIPMENTS =
  "Orders do not wait for a shipment in this store. To work through them here, run: " +
  "pygmy policy set commit_until_shipped=true";

/** The parameters of the listing. Open orders are a queue, so the oldest comes first. */
function parametersOf({ state, label, from, to }) {
  const isOpen = ["ready", "waiting"].includes(state);
  return {
    [isOpen ? "fulfillment" : "status"]: state,
    sort: isOpen ? "id" : "-id",
    label: label.trim(),
    from: from && startOf(from).toISOString(),
    to: to && startOf(to, 1).toISOString(),
  };
}

async function search(values, wanted, signal) {
  const text = values.q.trim();
  const parameters = parametersOf(values);
  const read = (filter) =>
    list("/v1/orders", "orders", { ...parameters, ...filter }, wanted, signal);
  if (!text) return read({});
  const [numbered, ...lists] = await Promise.all([
    isNumber(text) && find(`/v1/orders/${text}`, signal),
    ...["reference", "customer", "sku"].map((name) => read({ [name]: text })),
  ]);
  const found = lists.flatMap(({ rows }) => rows).sort((a, b) => a.id - b.id);
  if (parameters.sort === "-id") found.reverse();
  return {
    rows: distinct([numbered, ...found].filter(Boolean)),
    hasMore: lists.some(({ hasMore }) => hasMore),
  };
}

function contents({ lines: [first, ...others] }) {
  return [
    `${first.quantity} × ${first.title}`,
    others.length > 0 && h("span.muted", ` and ${others.length} more`),
  ];
}

const COLUMNS = [
  ["Order", ({ id }) => link(`/orders/${id}`, `Order ${id}`)],
  ["Placed", (order) => time(order.placed_at)],
  ["Items", contents, "wide"],
  ["Customer", (order) => order.customer],
  ["Reference", (order) => order.reference],
  ["Label", (order) => order.label],
  ["Status", status],
  ["Total", (order) => money(order.total_cents, order), "right"],
  ["Actions", (order) => shipButton(order), "actions"],
];

/** Without the columns that are empty in all rows. */
const columnsOf = (rows) => COLUMNS.filter(([, cell]) => rows.some(cell));

export function page(context) {
  const { query } = context;
  const input = (label, name, attributes) =>
    field(label, name, { value: query.get(name), ...attributes });
  const form = filters(
    () => restart(valuesOf(form)),
    input("Find exactly", "q", { type: "search", placeholder: "Number, reference, customer, SKU" }),
    select("State", "state", STATES, query.get("state")),
    input("Label", "label"),
    input("From", "from", { type: "date", max: "9998-12-31" }),
    input("To", "to", { type: "date", max: "9998-12-31" }),
  );
  const results = h("div.card");
  const summary = h("p.muted", { role: "status" });

  async function whyEmpty(values, signal) {
    if (values.state === "ready" && !(await hasShipments(signal))) return NO_SHIPMENTS;
    return Object.values(values).some(Boolean) ? "No order matches." : "No orders yet.";
  }

  const restart = listing(context, PAGE_ORDERS, async (wanted, more, signal) => {
    const values = valuesOf(form);
    const { rows, hasMore } = await search(values, wanted, signal);
    patch(
      results,
      rows.length ? table("Orders", rows, columnsOf(rows)) : empty(await whyEmpty(values, signal)),
      hasMore && more,
    );
    patch(summary, `${count(rows.length, "order")} shown`);
  });
  return [
    heading(
      "Orders",
      "Live, with their shipments and refunds.",
      linkButton("/orders?state=ready", "Ready to ship"),
      can("order") && h("a.button.primary", { href: "#/orders/new" }, "New order"),
    ),
    form,
    results,
    summary,
  ];
}
