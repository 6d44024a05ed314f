// The stock page: deliveries, counts, write-offs and prices.

import { get, hasShipments, prepare } from "./api.js";
import { availability, catalog } from "./catalog.js";
import { amount, ask, askAbout, units } from "./dialog.js";
import { badge, button, field, h, heading, link, linkButton, table } from "./dom.js";
import { count, money, number, signed, time, toCents } from "./format.js";
import { createItem } from "./item-actions.js";
import { can } from "./token.js";

const MOVEMENTS = [
  { action: "Receive", label: "Received units", sign: 1, reason: "received" },
  { action: "Write off", label: "Damaged units", sign: -1, reason: "damaged" },
];

function describeStock({ stock, reserved, committed, backordered }) {
  const parts = [
    `${number(stock)} in stock`,
    `${number(reserved)} reserved`,
    committed && `${number(committed)} sold and not shipped`,
    backordered && `customers wait for ${number(backordered)}`,
  ];
  return parts.filter(Boolean).join(", ");
}

const referenceField = () => field("Reference (optional)", "reference");
const inStock = ({ title, stock }) => `“${title}” has ${count(stock, "unit")} in stock.`;

const MOVEMENTS_SHOWN = 3;

/** The newest rows of the ledger, in which a clerk sees a delivery that a colleague has booked. */
async function lastMovements(item) {
  const { rows } = await get(`/v1/items/${item.id}/ledger`, { limit: MOVEMENTS_SHOWN });
  const movement = ({ at, delta, reason, reference }) =>
    h("li", `${signed(delta)} ${reason} `, h("span.muted", time(at)), h("p", reference));
  return rows.length > 0 && h("ol.timeline", rows.reverse().map(movement));
}

const move = ({ id }, { action, label, sign, reason }) =>
  askAbout("item", id, async (item, change) => ({
    action,
    subject: item.title,
    hint: describeStock(item),
    state: await lastMovements(item),
    fields: [units(label, "delta", { value: null }), referenceField()],
    request: ({ delta, reference }) =>
      change("POST", "/stock", { delta: sign * delta, reason, reference }),
    explain: ({ code, available }) =>
      code === "out_of_stock" &&
      `“${label}” must be at most ${number(available)}. If more are missing, use “Count”.`,
    done: inStock,
  }));

async function countForm(item, change) {
  const rule = (await hasShipments()) ? "Include" : "Leave out";
  const counted = units("Counted units", "set", { min: 0, value: null, "data-ask-again": true });
  return {
    action: "Count",
    subject: item.title,
    hint: `${describeStock(item)}. ${rule} sold units that are still on the shelf.`,
    advice: `It has ${describeStock(item)}. Count it again.`,
    fields: [counted, referenceField()],
    request: ({ set, reference }) =>
      change("POST", "/stock", { set: Number(set), reason: "count", reference }),
    done: inStock,
  };
}

function setPrice(item, currency) {
  ask({
    action: "Set price",
    subject: item.title,
    hint: `It costs ${money(item.price_cents, currency)} now.`,
    fields: amount("New price", "price", currency, { required: true }),
    request: ({ price }) =>
      prepare("PATCH", `/v1/items/${item.id}`, { price_cents: toCents(price, currency) }),
    done: ({ title, price_cents }) => `“${title}” costs ${money(price_cents, currency)}.`,
  });
}

export function stockActions(item, currency) {
  if (!can("stock")) return null;
  const about = item.title;
  return [
    MOVEMENTS.map((movement) => button(movement.action, () => move(item, movement), { about })),
    button("Count", () => askAbout("item", item.id, countForm), { about }),
    button("Set price", () => setPrice(item, currency), { about }),
  ];
}

const name = (item) => [
  link(`/items/${item.id}`, item.title),
  h("p.muted", [`Item ${item.id}`, item.sku].filter(Boolean).join(" · ")),
];
const state = (item) => [
  availability(item),
  item.backordered && [" ", badge(`${number(item.backordered)} back-ordered`, "warn")],
];

const render = (items, currency) =>
  h(
    "div.card",
    table("Items", items, [
      ["Item", name, "wide"],
      ["Price", (item) => money(item.price_cents, currency), "right"],
      ["Stock", (item) => number(item.stock), "right"],
      ["Reserved", (item) => (item.reserved ? number(item.reserved) : null), "right"],
      ["Status", state],
      ["Actions", (item) => h("div.row.end", stockActions(item, currency)), "actions"],
    ]),
  );

export const page = (context) => [
  heading(
    "Stock",
    "Items, deliveries, counts and prices.",
    linkButton("/files", "Import and export"),
    can("stock") && button("New item", createItem, { primary: true }),
  ),
  catalog(context, render),
];
