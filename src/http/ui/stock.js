// @ts-check
// The first page: today's work, and the stock of each item at each location.

import { url } from "./api.js";
import { availability, catalog } from "./catalog.js";
import { badge, button, h, heading, link, linkButton, patch, select, table } from "./dom.js";
import { money, number } from "./format.js";
import { createItem } from "./item-actions.js";
import {
  availableAt,
  hasLocations,
  locationFilter,
  locationNames,
  onHandAt,
  titleOf,
} from "./locations.js";
import { refillColumn, transferLinks } from "./refill.js";
import { usedColumns } from "./source.js";
import { awaited, stockActions } from "./stock-actions.js";
import { today } from "./today.js";
import { can, canAt } from "./token.js";

const name = (item) => [
  link(`/items/${item.id}`, item.title),
  h("p.muted", item.sku ?? `Item ${item.id}`),
];
const state = (item, place) => [
  availability(place ? { ...item, available: availableAt(item, place) } : item),
  awaited(item) > 0 && [" ", badge(`${number(awaited(item))} back-ordered`, "warn")],
  item.unbooked && [" ", badge(`${number(item.unbooked)} below zero`, "warn")],
  item.withheld && [" ", badge(`${number(item.withheld)} withheld`, "warn")],
  (item.unbooked || item.withheld) &&
    h("p", link(`/items/${item.id}`, "Enter the missing transfer or delivery")),
  item.incoming && h("p.muted", `${number(item.incoming)} incoming`),
];
const reorderPoint = (item) => ("reorder_point" in item ? number(item.reorder_point) : null);
const ifAny = (units) => (units ? number(units) : null);

/** A store with more locations has a column only for the chosen one. */
const LOCATION_COLUMNS_MAX = 8;

function locationColumns(place) {
  const names = locationNames().length <= LOCATION_COLUMNS_MAX ? locationNames() : [];
  const column = (name) => [titleOf(name), (item) => number(onHandAt(item, name)), "right shelf"];
  return [...new Set([...names, place].filter(Boolean))].map(column);
}

const actionColumn = (currency, place) => [
  "Actions",
  (item) => h("div.row.end", stockActions(item, currency, place)),
  "actions detail",
];

const render = (items, currency, filter, place) =>
  h(
    "div.card.stock",
    canAt("stock") && items.some(refillColumn[1]) && h("div.row.end", transferLinks(items, filter)),
    table("Items", items, [
      ["Item", name, "wide"],
      ...locationColumns(place),
      hasLocations()
        ? ["In all", (item) => number(item.stock), "right detail"]
        : ["On hand", (item) => number(item.stock), "right shelf"],
      ...usedColumns(items, [
        ["Committed", (item) => ifAny(item.committed), "right detail"],
        ["Reserved", (item) => ifAny(item.reserved), "right detail"],
      ]),
      [
        place ? `Available at ${titleOf(place)}` : "Available",
        (item) => state(item, place),
        "state",
      ],
      ...usedColumns(items, [["Reorder at", reorderPoint, "right detail"], refillColumn]),
      ["Price", (item) => money(item.price_cents, currency), "right detail"],
      ...(canAt("stock") ? [actionColumn(currency, place)] : []),
    ]),
  );

const top = (location) =>
  heading(
    "Stock",
    "Today’s work, and the units on each shelf.",
    canAt("stock") && [
      linkButton(url("/receive", { location }), "Receive a delivery"),
      linkButton(url("/count", { location }), "Count the stock"),
      hasLocations() && linkButton(url("/move", { location }), "Move goods"),
    ],
    canAt("read") && linkButton(url("/deliveries", { location }), "Papers"),
    can("read") && linkButton(url("/files", { location }), "Import and export"),
    can("stock") && button("New item", createItem, { primary: true }),
  );

const REFILLS = { "": "Any", "*": "Can send what is missing" };

export function page(context) {
  const filter = locationFilter(context.query);
  const place = () => filter?.control.value;
  const head = top(place());
  const source = context.query.get("refill_from");
  const refill = select("Other locations", "refill_from", REFILLS, source);
  refill.hidden = !place();
  filter?.addEventListener("input", () => {
    refill.hidden = !place();
    patch(head, [...top(place()).children]);
  });
  const rows = (items, currency, _, values) => render(items, currency, values, values.location);
  return [head, today(context.signal), catalog(context, rows, filter && [filter, refill])];
}
