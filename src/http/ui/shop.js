// The shop: the catalog as tiles, and buying an item.

import { prepare } from "./api.js";
import { availability, catalog } from "./catalog.js";
import { ask, units } from "./dialog.js";
import { button, field, h, heading, link } from "./dom.js";
import { money, number, withSku } from "./format.js";
import { can } from "./token.js";

/** The number of `hue` classes in style.css. */
const HUES = 6;

/** Whether a new order could get a unit. */
export const isForSale = ({
  active,
  track_stock,
  available,
  backordered = 0,
  backorder_limit = 0,
}) => active !== false && (track_stock === false || available > 0 || backorder_limit > backordered);

export const saleFields = () => [
  units("Quantity", "quantity", { max: 1_000_000 }),
  field("Customer (optional)", "customer"),
  field("Reference (optional)", "reference"),
];

/**
 * The parts of a form that sells an item. The store refuses the sale if the price is no longer the
 * one that was shown, and the form then offers the new one.
 */
export function sale(item, currency) {
  let price = item.price_cents;
  const each = () => `${money(price, currency)} each`;
  const hint = h("span", each());
  function body({ quantity, customer, reference }) {
    const line = { item: BigInt(item.id), quantity: Number(quantity), expected_price_cents: price };
    return { lines: [line], customer, reference };
  }
  function explain({ code, price_cents, line, requested, available }) {
    if (code === "out_of_stock" && line === 0) {
      return `“${item.title}”: ${number(requested)} requested, ${number(available)} available.`;
    }
    if (code !== "price_changed") return null;
    price = price_cents;
    hint.textContent = each();
    return `The price has changed to ${each()}. Send the form again to accept it.`;
  }
  const effect = ({ quantity }) =>
    `Total: ${money(BigInt(price) * BigInt(Math.trunc(quantity)), currency)}`;
  return { hint, body, explain, effect };
}

export const placed = (order) => [
  link(`/orders/${order.id}`, `Order ${order.id}`),
  ` is placed, for ${money(order.total_cents, order)}.`,
  order.pickup_location && " When the goods are collected, press “Hand over” on that order.",
];

export function buy(item, currency) {
  const { hint, body, explain, effect } = sale(item, currency);
  ask({
    action: "Buy",
    subject: withSku(item),
    hint,
    fields: saleFields(),
    request: (values) => prepare("POST", "/v1/orders", body(values)),
    explain,
    effect,
    done: placed,
  });
}

function tile(item, currency, topics) {
  const hue = (topics.findIndex(({ topic }) => topic === item.topic) + 1) % HUES;
  const about = [item.topic, item.sku].filter(Boolean).join(" · ");
  return h(
    `li.tile.hue${hue}`,
    { key: item.id },
    h("div.cover", h("small", about), h("h2", link(`/items/${item.id}`, item.title))),
    h(
      "div.offer",
      h("div", h("p.price", money(item.price_cents, currency)), availability(item)),
      can("order") &&
        isForSale(item) &&
        button("Buy", () => buy(item, currency), { about: item.title }),
    ),
  );
}

export function page(context) {
  const tiles = (items, currency, topics) =>
    h(
      "ul.tiles",
      items.map((item) => tile(item, currency, topics)),
    );
  return [heading("Shop", "The catalog, with live prices and stock."), catalog(context, tiles)];
}
