// The newest orders, and the search by number, reference or customer.

import { find, list, url } from "./api.js";
import { button, empty, field, filters, h, heading, link, patch, table, valuesOf } from "./dom.js";
import { count, money, time } from "./format.js";
import { follow } from "./live.js";
import { status } from "./order.js";

const PAGE_ORDERS = 50;

async function search(text, wanted, signal) {
  const newest = (filter) =>
    list("/v1/orders", "orders", { sort: "-id", ...filter }, wanted, signal);
  if (!text) return newest({});
  const [numbered, ...lists] = await Promise.all([
    /^[1-9]\d{0,17}$/.test(text) && find(`/v1/orders/${text}`, signal),
    newest({ reference: text }),
    newest({ customer: text }),
  ]);
  const found = [numbered, ...lists.flatMap(({ rows }) => rows).sort((a, b) => b.id - a.id)];
  const distinct = new Map(found.filter(Boolean).map((order) => [order.id, order]));
  return { rows: [...distinct.values()], hasMore: lists.some(({ hasMore }) => hasMore) };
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
  ["Status", status],
  ["Total", (order) => money(order.total_cents, order), "right"],
];

export function page({ query, signal }) {
  let wanted = PAGE_ORDERS;
  const showMore = () => {
    wanted += PAGE_ORDERS;
    refresh();
  };
  const oninput = () => {
    wanted = PAGE_ORDERS;
    history.replaceState(null, "", url("#/orders", valuesOf(form)));
    refresh();
  };
  const form = filters(
    oninput,
    field("Find", "q", {
      type: "search",
      placeholder: "Exact number, reference or customer",
      value: query.get("q"),
    }),
  );
  const results = h("div.card");
  const summary = h("p.muted", { role: "status" });
  const refresh = follow(signal, async (signal) => {
    const text = valuesOf(form).q.trim();
    const { rows, hasMore } = await search(text, wanted, signal);
    patch(
      results,
      rows.length
        ? table("Orders", rows, COLUMNS)
        : empty(text ? "No order matches." : "No orders yet."),
      hasMore && button("Show more", showMore),
    );
    patch(summary, `${count(rows.length, "order")} shown`);
  });
  return [heading("Orders", "Live, the newest first."), form, results, summary];
}
