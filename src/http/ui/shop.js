// The shop: the catalog as tiles, and buying an item.

import { prepare } from "./api.js";
import { availability, catalog } from "./catalog.js";
import { ask, units } from "./dialog.js";
import { button, field, h, heading, link } from "./dom.js";
import { money } from "./format.js";
import { can } from "./token.js";

/** The number of `hue` classes in style.css. */
const HUES = 6;

export const saleFields = () => [
  units("Quantity", "quantity", { max: 1_000_000 }),
  field("Customer (optional)", "customer"),
  field("Reference (optional)", "reference"),
];

/** The store refuses the sale if the price is no longer the one that was shown. */
export function saleBody(item, { quantity, customer, reference }) {
  const line = {
    item: BigInt(item.id),
    quantity: Number(quantity),
    expected_price_cents: item.price_cents,
  };
  return { lines: [line], customer, reference };
}

export const placed = (order) => [
  link(`/orders/${order.id}`, `Order ${order.id}`),
  ` is placed, for ${money(order.total_cents, order)}.`,
];

export function buy(item, currency) {
  ask({
    action: "Buy",
    subject: item.title,
    hint: `${money(item.price_cents, currency)} each`,
    fields: saleFields(),
    request: (values) => prepare("POST", "/v1/orders", saleBody(item, values)),
    done: placed,
  });
}

function tile(item, currency, topics) {
  const hue = (topics.findIndex(({ topic }) => topic === item.topic) + 1) % HUES;
  return h(
    `li.tile.hue${hue}`,
    { key: item.id },
    h("div.cover", h("small", item.topic), h("h2", link(`/items/${item.id}`, item.title))),
    h(
      "div.offer",
      h("div", h("p.price", money(item.price_cents, currency)), availability(item)),
      can("order") && button("Buy", () => buy(item, currency), { about: item.title }),
    ),
  );
}

export function page(context) {
  const tiles = (items, currency, topics) =>
    h(
      "ul.tiles",
      items.map((item) => tile(item, currency, topics)),
    );
  return [
    heading("Shop", "The catalog, with live prices and stock."),
    catalog("/shop", context, tiles),
  ];
}
