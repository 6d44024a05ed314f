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
  const present = new Map(levels.map((one) => [locations[one.location_id], one]));
  const units = byShelf(item, total, { present, mapped: Object.values(locations), location });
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

interface Places {
  present: Map<string | undefined, Level>;
  mapped: string[];
  /** From which this shop ships. */
  location: string;
}

/** Each shelf shows its units, without those that other systems have sold for a pickup there. */
function byShelf(item: Item, total: number, places: Places): Map<string, number> {
  const shelves = shelvesOf(item).map(({ location, pooled, on_hand, bound = 0, safety_stock }) => {
    const { stocked = Infinity, reserved = 0 } = places.present.get(location) ?? {};
    const mayBeOwn = Math.min(bound, reserved + item.reserved);
    const units = Math.max(on_hand - (bound - mayBeOwn), 0);
    const rank = !places.mapped.includes(location) ? 0 : location === places.location ? 1 : 2;
    const [kept, safety] = [Math.max(reserved, mayBeOwn), safety_stock ?? 0];
    return { location, pooled, rank, units, stocked, reserved, kept, safety };
  });
  const pool = shelves.filter(({ pooled }) => pooled).sort((a, b) => a.rank - b.rank);
  // Medusa completes a cart only if one level has all units of a line.
  const [largest] = pool
    .filter(({ rank }) => rank > 0)
    .sort((a, b) => b.units - b.reserved - (a.units - a.reserved));
  if (largest) largest.kept = largest.reserved + item.reserved;

  // What other systems have sold from the pool has no shelf yet, so it is missing on any.
  let excess = pool.reduce((sum, { units }) => sum + units, -total);
  const takeFromEach = (most: (shelf: (typeof pool)[number]) => number): void => {
    for (const shelf of pool) {
      const taken = Math.max(Math.min(excess, most(shelf)), 0);
      shelf.units -= taken;
      excess -= taken;
    }
  };
  takeFromEach(({ units, kept, safety }) => Math.min(safety, units - kept));
  takeFromEach(({ units, rank }) => (rank === 0 ? units : 0));
  // It stays missing where it is. If a saved number changed, the clerk would save it again.
  takeFromEach(({ units, kept, stocked }) => units - Math.max(stocked, kept));
  takeFromEach(({ units, kept }) => units - kept);
  takeFromEach(({ units, reserved }) => units - reserved);
  takeFromEach(({ units }) => units);
  return new Map(shelves.map(({ location, units }) => [location, units]));
}
