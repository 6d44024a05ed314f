// The stock of an item by location, and the forms for a safety stock and for withheld units.

import { prepare, url } from "./api.js";
import { ask, units } from "./dialog.js";
import { badge, button, card, h, link, table } from "./dom.js";
import { count, number, withSku } from "./format.js";
import {
  hasLocations,
  locationSelect,
  ownLocation,
  shelfOf,
  shelvesOf,
  titleOf,
} from "./locations.js";
import { putAside } from "./pickup.js";
import { usedColumns } from "./source.js";
import { can, canAt } from "./token.js";

function setSafetyStock(item, { location, safety_stock = 0 }) {
  ask({
    action: "Set safety stock",
    subject: `${withSku(item)} at ${titleOf(location)}`,
    hint: "These units are not offered to reservations and new orders. A till can still sell them.",
    fields: units("Safety stock (0 for none)", "quantity", { min: 0, value: safety_stock }),
    request: ({ quantity }) =>
      prepare("POST", "/v1/safety-stocks", {
        location,
        lines: [{ item: BigInt(item.id), quantity: Number(quantity) }],
      }),
    done: ({ lines }) => `${titleOf(location)} keeps ${count(lines[0].quantity, "unit")} back.`,
  });
}

export function setMinimum(item, place) {
  const textOf = (name) => `${titleOf(name)} (minimum ${number(shelfOf(item, name).minimum ?? 0)})`;
  ask({
    action: "Set minimum",
    subject: withSku(item),
    hint: "With fewer units available, the location lists the item under “To refill”.",
    fields: [
      locationSelect("Location", place || ownLocation(), { textOf }),
      units("Minimum (0 for none)", "quantity", { min: 0, value: null }),
    ],
    request: ({ quantity, location }) =>
      prepare("POST", "/v1/minimums", {
        location,
        lines: [{ item: BigInt(item.id), quantity: Number(quantity) }],
      }),
    done: ({ lines: [{ location, quantity }] }) =>
      `The minimum at ${titleOf(location)} is ${count(quantity, "unit")}.`,
  });
}

export function dismissWithheld(item, { location, happened_at, units: found } = {}) {
  ask({
    action: "Offer again",
    subject: withSku(item),
    hint:
      `Do this only if the ${count(found ?? item.withheld, "unit")} did not come from another ` +
      "shelf, or missing units will be sold.",
    request: () =>
      prepare("DELETE", url(`/v1/items/${item.id}/withheld`, { location, happened_at })),
    done: ({ title, available }) => `“${title}” has ${count(available, "unit")} available.`,
  });
}

const moveFrom = (shelf) => (location.hash = url("/move", { location: shelf.location }));

export function stockByLocation(item) {
  if (!hasLocations() && !item.locations) return null;
  const shelves = shelvesOf(item).map((shelf) => ({ ...shelf, id: shelf.location }));
  const name = ({ location, pooled }) => [
    link(url("/stock", { location }), titleOf(location)),
    !pooled && [" ", badge("Not sold online")],
  ];
  function actions(shelf) {
    const about = titleOf(shelf.id);
    const canPutAside = canAt("order", shelf.id) && item.active !== false && shelf.available > 0;
    const canMove = canAt("stock", shelf.id) && hasLocations();
    const buttons = [
      canPutAside && button("Put aside", () => putAside(item, shelf.id), { about }),
      canMove && button("Move goods", () => moveFrom(shelf), { about }),
      can("stock") && button("Set safety stock", () => setSafetyStock(item, shelf), { about }),
    ];
    return buttons.some(Boolean) && h("div.row.end", buttons);
  }
  const promised = ({ bound, on_hand }) =>
    bound && [number(bound), bound > on_hand && [" ", badge("More than on hand", "warn")]];
  const columns = usedColumns(shelves, [
    ["Location", name, "wide"],
    ["On hand", (shelf) => number(shelf.on_hand), "right"],
    [
      "Sold beyond the books",
      ({ unbooked }) => unbooked && badge(number(unbooked), "warn"),
      "right",
    ],
    ["Safety stock", ({ safety_stock }) => safety_stock && number(safety_stock), "right"],
    ["Minimum", ({ minimum }) => minimum && number(minimum), "right"],
    ["Put aside", promised, "right"],
    ["Available", (shelf) => "available" in shelf && number(shelf.available), "right"],
    ["Actions", actions, "actions"],
  ]);
  return card("Stock by location", table("Locations", shelves, columns));
}
