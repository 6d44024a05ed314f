// @ts-check
// The first page: today's work, and the stock of each item at each location.

import { url } from "./api.js";
import { availability, catalog } from "./catalog.js";
import { badge, button, h, heading, link, linkButton, menu, patch, select, table } from "./dom.js";
import { money, number } from "./format.js";
import { createItem } from "./item-actions.js";
import {
  availableAt,
  chooseLocation,
  chosenLocation,
  hasLocations,
  locationNames,
  locationSelect,
  shelfOf,
  titleOf,
} from "./locations.js";
import { refillColumn, transferLinks } from "./refill.js";
import { usedColumns } from "./source.js";
import { awaited, stockActions } from "./stock-actions.js";
import { today } from "./today.js";
import { can, canAt, isClerk, sees } from "./token.js";

const name = (item) => [
  link(`/items/${item.id}`, item.title),
  h("p.muted", item.sku ?? `Item ${item.id}`),
];
const state = (item, place) => [
  availability(place ? { ...item, available: availableAt(item, place) } : item),
  awaited(item) > 0 && [" ", badge(`${number(awaited(item))} back-ordered`, "warn")],
  item.unbooked && [" ", badge(`${number(item.unbooked)} sold beyond the books`, "warn")],
  item.withheld && [" ", badge(`${number(item.withheld)} withheld`, "warn")],
  (item.unbooked || item.withheld) &&
    h("p", link(`/items/${item.id}`, "Enter the missing transfer or delivery")),
  item.incoming && h("p.muted", `${number(item.incoming)} incoming`),
];
const reorderPoint = (item) => ("reorder_point" in item ? number(item.reorder_point) : null);
const ifAny = (units) => (units ? number(units) : null);

/** A store with more locations has a column only for the chosen one. */
const LOCATION_COLUMNS_MAX = 5;

/** A customer must not be sent to a shelf whose units are another customer's. */
function onShelf(item, name) {
  const { on_hand, bound } = shelfOf(item, name);
  return [number(on_hand), bound && [" ", badge(`${number(bound)} put aside`, "warn")]];
}

const minimumAt = (place) => (item) => ifAny(shelfOf(item, place).minimum);

function locationColumns(place) {
  const names = locationNames().length <= LOCATION_COLUMNS_MAX ? locationNames() : [];
  const column = (name) => [titleOf(name), (item) => onShelf(item, name), "right shelf"];
  return [...new Set([...names, place].filter(Boolean))].map(column);
}

const actionColumn = (currency, place) => [
  "Actions",
  (item) => stockActions(item, currency, place),
  "actions",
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
      ...usedColumns(items, [
        place
          ? ["Minimum", minimumAt(place), "right detail"]
          : ["Reorder at", reorderPoint, "right detail"],
        refillColumn,
      ]),
      ["Price", (item) => money(item.price_cents, currency), "right detail"],
      ...(canAt("stock") ? [actionColumn(currency, place)] : []),
    ]),
  );

function top(place) {
  // A clerk can look at the shelves of another location, and books only at the own one.
  const to = (path, text) => linkButton(url(path, { location: isClerk() ? null : place }), text);
  return heading(
    "Stock",
    "Today’s work, and the units on each shelf.",
    canAt("stock") && [
      to("/receive", "Receive a delivery"),
      to("/count", "Count the stock"),
      hasLocations() && to("/move", "Move goods"),
    ],
    menu("More", [
      can("stock") && button("New item", createItem),
      sees.papers() && to("/deliveries", "Stock history"),
      sees.books() && to("/losses", "Losses"),
      can("stock") && hasLocations() && to("/minimums", "Set minimums"),
      can("read") && to("/files", "Import and export"),
    ]),
  );
}

const REFILLS = { "": "Any", "*": "Can send what is missing" };

export function page(context) {
  const first = context.query.get("location") ?? chosenLocation();
  const filter = locationSelect("Location", first, { none: "All" });
  const place = () => filter?.control.value;
  const [head, work] = [top(place()), today(context.signal, place)];
  const source = context.query.get("refill_from");
  const refill = select("Other locations", "refill_from", REFILLS, source);
  refill.hidden = !place();
  if (filter) chooseLocation(first);
  filter?.addEventListener("input", () => {
    refill.hidden = !place();
    chooseLocation(place());
    patch(head, [...top(place()).children]);
    work.refresh();
  });
  const rows = (items, currency, _, values) => render(items, currency, values, values.location);
  return [head, work.element, catalog(context, rows, filter ? [filter, refill] : [])];
}
