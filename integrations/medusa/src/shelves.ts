// Divides the units that this shop may show among Medusa's levels of an item.

import type { Item } from "pygmy-client";

import { UNLIMITED } from "./catalog.js";
import { MAIN, shelvesOf, unsoldUnits } from "./shared/locations.js";
import type { PygmyOptions } from "./shop.js";

export interface Level {
  location_id: string;
  stocked: number;
  reserved: number;
}

/**
 * Returns the stock for each of Medusa's locations. `own` are the units that Pygmy has booked for
 * this shop. Held units are shown, or Medusa would refuse the customer who holds the last one.
 */
export function divide(
  item: Item,
  own: number,
  levels: Level[],
  { locations, location = MAIN }: PygmyOptions,
): Map<string, number> {
  const isCounted = item.track_stock !== false;
  const unsold = item.active === false ? 0 : isCounted ? unsoldUnits(item) : UNLIMITED;
  const total = Math.max(unsold + own, 0);
  if (!locations) return spread(total, levels);
  const reserved = new Map(levels.map((one) => [locations[one.location_id], one.reserved]));
  const units = byShelf(item, total, (name) => reserved.get(name), location);
  const shown = (name: string): number => (isCounted ? (units.get(name) ?? 0) : total);
  return new Map(Object.entries(locations).map(([id, name]) => [id, shown(name)]));
}

/** All levels together show Pygmy's pool. The oldest level takes a difference as far as it can. */
function spread(total: number, levels: Level[]): Map<string, number> {
  let rest = levels.reduce((sum, { stocked }) => sum - stocked, total);
  const stocks = levels.map(({ location_id, stocked, reserved }, at) => {
    const least = at === levels.length - 1 ? 0 : Math.min(reserved, stocked);
    const change = Math.max(rest, least - stocked);
    rest -= change;
    return [location_id, stocked + change] as const;
  });
  return new Map(stocks);
}

/**
 * Each shelf shows its units, without those that other systems have sold for a pickup there. What
 * they have sold from the pool is missing first on the shelves that Medusa lacks, and then on the
 * one from which this shop ships.
 */
function byShelf(
  item: Item,
  total: number,
  reservedAt: (location: string) => number | undefined,
  shipping: string,
): Map<string, number> {
  const shelves = shelvesOf(item).map(({ location, pooled, on_hand, bound, safety_stock }) => {
    const reserved = reservedAt(location);
    const theirs = Math.max((bound ?? 0) - item.reserved - (reserved ?? 0), 0);
    const rank = reserved === undefined ? 0 : location === shipping ? 1 : 2;
    const units = Math.max(on_hand - theirs, 0);
    return { location, pooled, rank, units, reserved: reserved ?? 0, safety: safety_stock ?? 0 };
  });
  const pool = shelves.filter(({ pooled }) => pooled).sort((a, b) => a.rank - b.rank);
  let excess = pool.reduce((sum, { units }) => sum + units, -total);
  const takeFromEach = (most: (shelf: (typeof pool)[number]) => number): void => {
    for (const shelf of pool) {
      const taken = Math.max(Math.min(excess, most(shelf)), 0);
      shelf.units -= taken;
      excess -= taken;
    }
  };
  takeFromEach(({ units, reserved, safety }) => Math.min(safety, units - reserved));
  takeFromEach(({ units, reserved }) => units - reserved);
  takeFromEach(({ units }) => units);
  return new Map(shelves.map(({ location, units }) => [location, units]));
}
