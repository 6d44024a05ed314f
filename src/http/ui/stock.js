// The stock page: deliveries, counts, write-offs and prices.

import { get, hasShipments, prepare } from "./api.js";
import { availability, catalog } from "./catalog.js";
import { amount, ask, askAfter, units } from "./dialog.js";
import { badge, button, field, h, heading, link, linkButton, table } from "./dom.js";
import { count, money, number, toCents } from "./format.js";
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

function move(item, { action, label, sign, reason }) {
  ask({
    action,
    subject: item.title,
    hint: describeStock(item),
    fields: [units(label, "quantity", { value: null }), referenceField()],
    request: ({ quantity, reference }) =>
      prepare("POST", `/v1/items/${item.id}/stock`, { delta: sign * quantity, reason, reference }),
    done: inStock,
  });
}

/** A count holds for one version of the item: on a later one it would undo a sale. */
async function countForm({ id }) {
  const path = `/v1/items/${id}`;
  // The page may lag behind, so the item is read again.
  let [item, includesSold] = await Promise.all([get(path), hasShipments()]);
  const state = h("span", describeStock(item));
  const counted = units("Counted units", "quantity", { min: 0, value: null });
  const rule = includesSold ? "Include" : "Leave out";

  async function explain({ code }) {
    if (code !== "version_mismatch") return null;
    item = await get(path).catch(() => item);
    state.textContent = describeStock(item);
    counted.control.value = "";
    counted.control.focus();
    return `The item has changed while you counted: now ${state.textContent}. Count it again.`;
  }

  return {
    action: "Count",
    subject: item.title,
    hint: [state, `. ${rule} sold units that are still on the shelf.`],
    fields: [counted, referenceField()],
    request: ({ quantity, reference }) => {
      const body = { set: Number(quantity), reason: "count", reference };
      return prepare("POST", `${path}/stock`, body, item.version);
    },
    explain,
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
    button("Count", () => askAfter(countForm(item)), { about }),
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
