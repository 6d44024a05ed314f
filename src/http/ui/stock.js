// The stock page: deliveries, counts, write-offs and prices.

import { get, hasFacts, hasShipments, list, prepare } from "./api.js";
import { availability, catalog } from "./catalog.js";
import { amount, ask, askAbout, askAfter, units } from "./dialog.js";
import { badge, button, field, h, heading, link, linkButton, table } from "./dom.js";
import { count, money, number, signed, time, toCents, withSku } from "./format.js";
import { createItem } from "./item-actions.js";
import { can } from "./token.js";

function describeStock({ stock, reserved, committed = 0, available, backordered }) {
  const parts = [
    `${number(stock)} on hand`,
    `${number(committed)} committed`,
    reserved && `${number(reserved)} reserved`,
    `${number(available)} available`,
    backordered && `customers wait for ${number(backordered)}`,
  ];
  return parts.filter(Boolean).join(", ");
}

const referenceField = () => field("Reference (optional)", "reference");
const onHand = ({ title, stock }) => `“${title}” has ${count(stock, "unit")} on hand.`;

const MOVEMENTS_SHOWN = 3;

/** The newest rows of the ledger, in which a clerk sees a delivery that a colleague has booked. */
async function lastMovements(item) {
  const filter = (await hasFacts()) ? { sales: false } : {};
  const { rows } = await list(`/v1/items/${item.id}/ledger`, "rows", filter, MOVEMENTS_SHOWN);
  const movement = ({ at, delta, reason, reference }) =>
    h("li", `${signed(delta)} ${reason} `, h("span.muted", time(at)), h("p", reference));
  return rows.length > 0 && h("ol.timeline", rows.reverse().map(movement));
}

/** It sends no version, which each sale would change. The reference prevents a double entry. */
async function deliveryForm({ id }) {
  const path = `/v1/items/${id}`;
  const [item, isUnique] = await Promise.all([get(path), hasFacts()]);
  const fact = { reason: "received", unique_reference: isUnique || undefined };
  return {
    action: "Receive",
    subject: withSku(item),
    hint: describeStock(item),
    state: await lastMovements(item),
    fields: [
      units("Received units", "delta", { value: null }),
      field("Reference of the delivery note", "reference", { required: true }),
    ],
    request: ({ delta, reference }) =>
      prepare("POST", `${path}/stock`, { ...fact, delta: +delta, reference: reference.trim() }),
    explain: ({ code }) =>
      code === "reference_taken" &&
      "This delivery note is booked already for this item. " +
        "A further pallet needs its own reference.",
    done: onHand,
  };
}

const writeOffForm = async (item, change) => ({
  action: "Write off",
  subject: withSku(item),
  hint: describeStock(item),
  state: await lastMovements(item),
  fields: [units("Damaged units", "delta", { value: null }), referenceField()],
  request: ({ delta, reference }) =>
    change("POST", "/stock", { delta: -delta, reason: "damaged", reference }),
  explain: ({ code, available }) =>
    code === "out_of_stock" &&
    `“Damaged units” must be at most ${number(available)}. If more are missing, use “Count”.`,
  done: onHand,
});

async function countForm(item, change) {
  const rule = (await hasShipments()) ? "Include" : "Leave out";
  const counted = units("Counted units", "set", { min: 0, value: null, "data-ask-again": true });
  return {
    action: "Count",
    subject: withSku(item),
    hint: `${describeStock(item)}. ${rule} sold units that are still on the shelf.`,
    advice: `It has ${describeStock(item)}. Count it again.`,
    fields: [counted, referenceField()],
    request: ({ set, reference }) =>
      change("POST", "/stock", { set: Number(set), reason: "count", reference }),
    done: onHand,
  };
}

function setPrice(item, currency) {
  ask({
    action: "Set price",
    subject: withSku(item),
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
    button("Receive", () => askAfter(deliveryForm(item)), { about }),
    button("Write off", () => askAbout("item", item.id, writeOffForm), { about }),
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
  "reorder_point" in item && h("p.muted", `Reorder point ${number(item.reorder_point)}`),
];

const render = (items, currency) =>
  h(
    "div.card",
    table("Items", items, [
      ["Item", name, "wide"],
      ["Price", (item) => money(item.price_cents, currency), "right"],
      ["On hand", (item) => number(item.stock), "right"],
      ["Committed", (item) => number(item.committed ?? 0), "right"],
      ["Reserved", (item) => (item.reserved ? number(item.reserved) : null), "right"],
      ["Available", state],
      ["Actions", (item) => h("div.row.end", stockActions(item, currency)), "actions"],
    ]),
  );

export const page = (context) => [
  heading(
    "Stock",
    "Items, deliveries, counts and prices.",
    can("stock") && linkButton("/receive", "Receive a delivery"),
    can("stock") && linkButton("/count", "Count the stock"),
    can("read") && linkButton("/files", "Import and export"),
    can("stock") && button("New item", createItem, { primary: true }),
  ),
  catalog(context, render),
];
