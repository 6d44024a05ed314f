// The forms that create, edit, deactivate and delete an item.

import { get, getMoney, prepare } from "./api.js";
import { amount, ask, askAbout, askAfter, units } from "./dialog.js";
import { button, checkbox, field, h, link, select } from "./dom.js";
import { count, storeCurrency, toCents, withSku } from "./format.js";
import { hasLocations, ownLocation, titleOf } from "./locations.js";
import { withCode } from "./search.js";
import { can } from "./token.js";

const named = (item) => link(`/items/${item.id}`, item.title);

const codesOf = ({ codes = [] }) => codes.join(" | ");

function shippingField({ requires_shipping: own }) {
  const options = { "": "If orders take units from the stock", true: "Always", false: "Never" };
  return select("Is packed and shipped", "ships", options, own?.toString());
}

/** If the SKU means another item, the store refuses it unless the clerk takes it on purpose. */
function skuField({ id, sku }) {
  const warning = h("p.note.warn", { hidden: true, role: "status" });
  const take = h("div", { hidden: true }, checkbox("Take it from that item", "take", false));
  async function oninput({ target }) {
    const text = target.value;
    const { items = [] } = text ? await withCode(text).catch(() => ({})) : {};
    if (text !== target.value) return;
    const other = items.find((one) => one.id !== id && one.sku?.trim() !== text.trim());
    warning.hidden = take.hidden = !other;
    take.querySelector("input").checked = false;
    warning.textContent = other && `In all channels, this text sells “${other.title}”.`;
  }
  return [field("SKU (optional)", "sku", { value: sku, oninput }), warning, take];
}

const taking = (path, { take }) => (take ? `${path}?take=true` : path);

const fieldsOf = (item, currency, topics = []) => [
  field("Title", "title", { required: true, value: item.title }),
  field("Category", "topic", { required: true, value: item.topic, list: "topics" }),
  h(
    "datalist",
    { id: "topics" },
    topics.map(({ topic }) => h("option", { value: topic })),
  ),
  skuField(item),
  field("Barcodes, with | between them (optional)", "codes", {
    value: codesOf(item),
    "data-takes-scans": true,
  }),
  h(
    "div.pair",
    amount("Price", "price", currency, { required: true, cents: item.price_cents }),
    item.id === undefined &&
      units("Units on hand", "stock", { min: 0, value: null, required: false }),
    units("Back-order limit", "backorder_limit", { min: 0, value: item.backorder_limit ?? 0 }),
  ),
  units("Limit per customer (0 for none)", "customer_limit", {
    min: 0,
    value: item.customer_limit ?? 0,
  }),
  units("Reorder point (optional)", "reorder_point", {
    min: 0,
    value: item.reorder_point,
    required: false,
  }),
  checkbox("Orders take units from the stock", "tracks", item.track_stock !== false),
  shippingField(item),
];

/** An item that is read leaves out the fields that have these values. */
const DEFAULTS = {
  sku: null,
  backorder_limit: 0,
  customer_limit: 0,
  reorder_point: null,
  track_stock: true,
  requires_shipping: null,
};

/** The fields that differ from `item`. Sending others would undo a concurrent change of them. */
function changes(
  item,
  { title, topic, sku, price, tracks, ships, codes = "", ...limits },
  currency,
) {
  const before = { ...DEFAULTS, ...item };
  const after = {
    title,
    topic,
    sku: sku === item.sku ? (sku ?? null) : sku?.trim() || null,
    price_cents: toCents(price, currency),
    backorder_limit: Number(limits.backorder_limit),
    customer_limit: Number(limits.customer_limit),
    reorder_point: limits.reorder_point ? Number(limits.reorder_point) : null,
    track_stock: Boolean(tracks),
    requires_shipping: ships ? ships === "true" : null,
  };
  const isChanged = ([name, value]) => value !== before[name];
  const changed = Object.fromEntries(Object.entries(after).filter(isChanged));
  const list = codes.split("|").map((code) => code.trim());
  return codes === codesOf(item) ? changed : { ...changed, codes: list.filter(Boolean) };
}

const firstStock = (units) =>
  hasLocations() && units ? { stock_at: { [ownLocation()]: units } } : { stock: units };

async function creationForm() {
  const [money, { topics }] = await Promise.all([getMoney(), get("/v1/topics")]);
  const currency = storeCurrency(money);
  return {
    action: "Create",
    subject: "new item",
    hint: hasLocations() && `Its first units are booked at ${titleOf(ownLocation())}.`,
    fields: fieldsOf({}, currency, topics),
    request: (values) =>
      prepare("POST", taking("/v1/items", values), {
        ...changes({}, values, currency),
        ...(values.stock && firstStock(Number(values.stock))),
      }),
    done: (item) => [named(item), ` is created, as item ${item.id}.`],
  };
}

export const createItem = () => askAfter(creationForm());

function edit(item, currency) {
  ask({
    action: "Edit",
    submitText: "Save",
    subject: withSku(item),
    fields: fieldsOf(item, currency),
    request: (values) =>
      prepare("PATCH", taking(`/v1/items/${item.id}`, values), changes(item, values, currency)),
    done: ({ title }) => `“${title}” is saved.`,
  });
}

function setActive(item, action, active) {
  ask({
    action,
    subject: withSku(item),
    hint: active
      ? "It can be ordered again."
      : "New orders are refused. Its stock stays, and its orders can be shipped and returned.",
    request: () => prepare("PATCH", `/v1/items/${item.id}`, { active }),
    done: ({ title }) => `“${title}” is ${active ? "" : "not "}for sale.`,
  });
}

const deletionForm = (item, change) => ({
  action: "Delete",
  subject: withSku(item),
  hint:
    `It has ${count(item.stock, "unit")} on hand. ` +
    "Its orders keep their copy of title, SKU and price. This cannot be undone.",
  obstacle: item.active !== false && "The item is for sale again.",
  request: () => change("DELETE", ""),
  done: () => `“${item.title}” is deleted.`,
});

export function itemActions(item, currency) {
  if (!can("stock")) return null;
  const isInactive = item.active === false;
  const action = isInactive ? "Activate" : "Deactivate";
  return [
    button("Edit", () => edit(item, currency)),
    button(action, () => setActive(item, action, isInactive)),
    isInactive && button("Delete", () => askAbout("item", item.id, deletionForm)),
  ];
}
