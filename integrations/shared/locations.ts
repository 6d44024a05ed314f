// What a shop needs in a store that has its stock in several places.

import { type Client, isRefused, type Item } from "pygmy-client";

import type { Log } from "./settings.js";

export const MAIN = "main";
const NO_NOTE = { pygmy_first_stock: null };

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
  const pooled = await pooledLocations(client).catch((error: unknown) => {
    // An older store has no locations.
    if (isRefused(error)) return [];
    throw error;
  });
  if (pooled.length < 2) return;
  const risk = "Pygmy must guess from which shelf each parcel leaves, and can guess wrong";
  log.warn(`${risk}; set \`location\` to one of ${pooled.join(", ")}`);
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
  // Unbooked units are among the committed ones, but make no order wait.
  for (const { pooled, on_hand, unbooked = 0 } of item.locations ?? []) {
    units += unbooked - (pooled ? 0 : on_hand);
  }
  // A safety stock and a shelf below zero lower only the available units.
  return Math.min(units, item.available + item.reserved);
}

/** A new item cannot name the place of its stock. This metadata stays until the units are there. */
export function firstStockNote(units: number, location: string | undefined): Item["metadata"] {
  return units > 0 && location ? { pygmy_first_stock: `${units} ${location}` } : undefined;
}

/** Where the first stock was booked, which depends on the token that has created the item. */
async function firstLocation(client: Client, id: number, cursor?: string): Promise<string> {
  const input = { path: { id }, query: { sales: false, cursor } };
  const { rows, next_cursor } = await client.request("GET", "/v1/items/{id}/ledger", input);
  return next_cursor ? firstLocation(client, id, next_cursor) : (rows.at(-1)?.location ?? MAIN);
}

/** Moves the units of that note once, also if their shop was killed after creating the item. */
export async function placeFirstStock(
  client: Client,
  item: Item,
  location: string | undefined,
): Promise<Item> {
  const [units, to] = item.metadata?.pygmy_first_stock?.split(" ") ?? [];
  if (!to) return item;
  const lines = [{ item: item.id, quantity: Number(units) }];
  const fact = { reference: "first-stock", happened_at: item.created_at };
  const from = await firstLocation(client, item.id);
  try {
    if (from !== to) await client.bookTransfer({ ...fact, from, to, lines });
  } catch (error) {
    if (to === location || !isRefused(error, "invalid")) throw error;
    // The noted location is gone. The note changes first, or two shops could both move the units.
    const metadata = firstStockNote(Number(units), location) ?? NO_NOTE;
    const noted = await client.patchItem(item.id, { metadata }, { ifVersion: item.version });
    return placeFirstStock(client, noted, location);
  }
  return client.patchItem(item.id, { metadata: NO_NOTE });
}
