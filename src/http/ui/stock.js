// The stock page: deliveries, counts, write-offs, prices, import and export.

import { get, prepare, url } from "./api.js";
import { availability, catalog } from "./catalog.js";
import { ask, units } from "./dialog.js";
import {
  button,
  card,
  field,
  filters,
  h,
  heading,
  link,
  patch,
  select,
  table,
  valuesOf,
} from "./dom.js";
import { downloadLink } from "./download.js";
import { amountInput, count, money, number, toCents } from "./format.js";
import { importer } from "./import.js";
import { can } from "./token.js";

const MOVEMENTS = [
  {
    action: "Receive",
    label: "Received units",
    min: 1,
    body: (n) => ({ delta: n, reason: "received" }),
  },
  {
    action: "Count",
    label: "Counted units",
    min: 0,
    body: (n) => ({ set: n, reason: "count" }),
    isCount: true,
  },
  {
    action: "Write off",
    label: "Damaged units",
    min: 1,
    body: (n) => ({ delta: -n, reason: "damaged" }),
  },
];

/** The forms of an export, with their parameters. */
const EXPORTS = {
  "Spreadsheet (1.50)": { format: "csv", for: "spreadsheet" },
  "Spreadsheet (1,50)": { format: "csv", for: "spreadsheet", decimal: "comma" },
  "Exact CSV": { format: "csv" },
  NDJSON: { format: "ndjson" },
};

function describeStock({ stock, reserved, committed, backordered }) {
  const parts = [
    `${number(stock)} in stock`,
    `${number(reserved)} reserved`,
    committed && `${number(committed)} sold and not shipped`,
    backordered && `customers wait for ${number(backordered)}`,
  ];
  return parts.filter(Boolean).join(", ");
}

const COUNT_HINT = ". If the item changes meanwhile, the count is refused: open this form again.";

async function move(shown, { action, label, min, body, isCount }) {
  const path = `/v1/items/${shown.id}`;
  // A count would undo a sale after its version. The page may lag behind, so it is read again.
  const item = isCount ? await get(path).catch(() => shown) : shown;
  const version = isCount ? item.version : undefined;
  if (isCount && document.querySelector("dialog[open]")) return;
  ask({
    action,
    subject: item.title,
    hint: describeStock(item) + (isCount ? COUNT_HINT : ""),
    fields: [
      units(label, "quantity", { min, value: null }),
      field("Reference (optional)", "reference"),
    ],
    request: ({ quantity, reference }) =>
      prepare("POST", `${path}/stock`, { ...body(Number(quantity)), reference }, version),
    done: ({ title, stock }) => `“${title}” has ${count(stock, "unit")} in stock.`,
  });
}

function setPrice(item, currency) {
  ask({
    action: "Set price",
    subject: item.title,
    hint: `It costs ${money(item.price_cents, currency)} now.`,
    fields: field("New price", "price", { required: true, ...amountInput(currency) }),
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
    button("Set price", () => setPrice(item, currency), { about }),
  ];
}

function exporter() {
  const names = Object.fromEntries(Object.keys(EXPORTS).map((name) => [name, name]));
  const links = h("div.row");
  const download = (what) => {
    const href = url("/v1/export", { what, ...EXPORTS[valuesOf(form).kind] });
    return downloadLink(`Export ${what}`, href);
  };
  const update = () => patch(links, download("items"), download("orders"));
  const form = filters(update, select("Format", "kind", names));
  update();
  return card("Export", form, links);
}

const render = (items, currency) =>
  h(
    "div.card",
    table("Items", items, [
      ["Item", (item) => link(`/items/${item.id}`, item.title), "wide"],
      ["Price", (item) => money(item.price_cents, currency), "right"],
      ["Stock", (item) => number(item.stock), "right"],
      ["Reserved", (item) => number(item.reserved), "right"],
      ["Status", availability],
      ["Actions", (item) => h("div.row.end", stockActions(item, currency)), "right"],
    ]),
  );

export function page(context) {
  const { chooser, preview } = can("stock") ? importer(context.signal) : {};
  return [
    heading("Stock", "Deliveries, counts, prices and files."),
    h("div.columns", chooser, exporter()),
    preview,
    catalog("/stock", context, render),
  ];
}
