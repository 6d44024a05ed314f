// What a shop needs in a store that has its stock in several places.

import type { Client, Item } from "pygmy-client";

import { badOption } from "./settings.js";

const MAIN = "main";

/** Throws unless a shop with this option `location` would book its goods where they are. */
export async function checkLocation(client: Client, location: string | undefined): Promise<void> {
  if (location === undefined) {
    // The shop would show the units of all locations, and book them at one.
    const own = (await client.request("GET", "/v1/identity", {})).location;
    if (own) throw badOption("location", location, `set, because the token books at "${own}"`);
    return;
  }
  const pooled = [];
  for await (const one of client.listLocations()) if (one.pooled) pooled.push(one.name);
  if (!pooled.includes(location)) {
    throw badOption("location", location, `a pooled location of the store: ${pooled.join(", ")}`);
  }
}

/** The units at a location, or without one all units. */
export function onHandAt(item: Item, location: string | undefined): number {
  if (location === undefined) return item.stock;
  const shelves = item.locations ?? [{ location: MAIN, on_hand: item.stock }];
  return shelves.find((shelf) => shelf.location === location)?.on_hand ?? 0;
}

/** The available and the held units. It is negative while orders wait. */
export function unsoldUnits(item: Item): number {
  let units = item.stock - (item.committed ?? 0);
  // Unbooked units are among the committed ones, but take nothing from other locations.
  for (const { pooled, on_hand, unbooked = 0 } of item.locations ?? []) {
    units += unbooked - (pooled ? 0 : on_hand);
  }
  // A safety stock lowers only the available units.
  return Math.min(units, item.available + item.reserved);
}

/** The store puts a first stock at `main`. This metadata stays until the units have moved on. */
export function firstStockNote(units: number, location = MAIN): Item["metadata"] {
  return units > 0 && location !== MAIN ? { pygmy_first_stock: `${units} ${location}` } : undefined;
}

/** Moves the units of that note once, also if their shop was killed after creating the item. */
export async function placeFirstStock(client: Client, item: Item): Promise<Item> {
  const [units, to] = item.metadata?.pygmy_first_stock?.split(" ") ?? [];
  if (!to) return item;
  const lines = [{ item: item.id, quantity: Number(units) }];
  const fact = { reference: "first-stock", happened_at: item.created_at };
  await client.bookTransfer({ ...fact, from: MAIN, to, lines });
  return client.patchItem(item.id, { metadata: { pygmy_first_stock: null } });
}
