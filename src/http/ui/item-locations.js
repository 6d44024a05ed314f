// The stock of an item by location, and the form for a safety stock.

import { prepare, url } from "./api.js";
import { ask, units } from "./dialog.js";
import { badge, button, card, h, link, table } from "./dom.js";
import { count, number, withSku } from "./format.js";
import { hasLocations, shelvesOf, titleOf } from "./locations.js";
import { usedColumns } from "./source.js";
import { can } from "./token.js";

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

const moveFrom = (shelf) => (location.hash = url("/move", { location: shelf.location }));

export function stockByLocation(item) {
  if (!hasLocations() && !item.locations) return null;
  const shelves = shelvesOf(item).map((shelf) => ({ ...shelf, id: shelf.location }));
  const name = ({ location, pooled }) => [
    link(url("/stock", { location }), titleOf(location)),
    !pooled && [" ", badge("Not pooled")],
  ];
  const actions = (shelf) =>
    h(
      "div.row.end",
      hasLocations() && button("Move goods", () => moveFrom(shelf), { about: titleOf(shelf.id) }),
      button("Set safety stock", () => setSafetyStock(item, shelf), { about: titleOf(shelf.id) }),
    );
  const columns = usedColumns(shelves, [
    ["Location", name, "wide"],
    ["On hand", (shelf) => number(shelf.on_hand), "right"],
    ["Unbooked", ({ unbooked }) => unbooked && badge(number(unbooked), "warn"), "right"],
    ["Safety stock", ({ safety_stock }) => safety_stock && number(safety_stock), "right"],
    ["Actions", (shelf) => can("stock") && actions(shelf), "actions"],
  ]);
  return card("Stock by location", table("Locations", shelves, columns));
}
