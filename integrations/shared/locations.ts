// What a shop needs in a store that has its stock in several places.

import type { Client, Item } from "pygmy-client";

import type { Log } from "./settings.js";

export const MAIN = "main";

type Shelf = NonNullable<Item["locations"]>[number];

async function pooledLocations(client: Client): Promise<string[]> {
  const pooled = [];
  for await (const one of client.listLocations()) if (one.pooled) pooled.push(one.name);
  return pooled;
}

/** Returns what the option `location` must be, if the shop would book goods at a wrong place. */
export async function checkLocation(
  client: Client,
  location: string | undefined,
): Promise<string | undefined> {
  if (location === undefined) {
    // The shop would show the units of all locations, and book them at one.
    const own = (await client.request("GET", "/v1/identity", {})).location;
    return own ? `set, because the token books at "${own}"` : undefined;
  }
  const pooled = await pooledLocations(client);
  if (pooled.includes(location)) return undefined;
  return `a pooled location of the store: ${pooled.join(", ")}`;
}

/** For a shop without the option `location`, as soon as the store answers after its start. */
export async function warnOfGuessedShelves(client: Client, log: Log): Promise<void> {
  const pooled = await pooledLocations(client);
  if (pooled.length < 2) return;
  const risk = "Pygmy must guess from which shelf each parcel leaves, and can guess wrong";
  log.warn(`${risk}; set \`location\` to one of ${pooled.join(", ")}`);
}

/** The store lists none if all units are at `main`. */
export function shelvesOf(item: Item): Shelf[] {
  return item.locations ?? [{ location: MAIN, pooled: true, on_hand: item.stock }];
}

/** The units at a location, or without one all units. */
export function onHandAt(item: Item, location: string | undefined): number {
  if (location === undefined) return item.stock;
  return shelvesOf(item).find((shelf) => shelf.location === location)?.on_hand ?? 0;
}

/** The available and the held units. It is negative while orders wait. */
export function unsoldUnits(item: Item): number {
  let units = item.stock - (item.committed ?? 0);
  // Unbooked units are among the committed ones, but make no order wait.
  for (const { pooled, on_hand, unbooked = 0 } of item.locations ?? []) {
    units += unbooked - (pooled ? 0 : on_hand);
  }
  // A safety stock and a shelf below zero lower only the available units.
  return Math.min(units, item.available + item.reserved);
}
