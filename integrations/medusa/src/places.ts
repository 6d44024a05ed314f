// The option `locations`: which of Medusa's stock locations are shared, and as which of Pygmy's.

import type { Client } from "pygmy-client";

import { SELLING_PLACES } from "./schema.js";
import { badOption } from "./shared/settings.js";
import { hasTable, type PygmyOptions, shop, sql } from "./shop.js";

/** Pygmy's location by Medusa's. Without a mapping, the shared levels add up to Pygmy's pool. */
export type Mapping = PygmyOptions["locations"];

export function checkMapping(mapping: Mapping): void {
  if (!mapping) return;
  const [ids, names] = [Object.keys(mapping), Object.values(mapping)];
  const isValid =
    ids.length > 0 &&
    ids.every((id) => /^sloc_\w+$/.test(id)) &&
    names.every((name) => typeof name === "string" && /^[\w-]{1,64}$/.test(name)) &&
    new Set(names).size === names.length;
  const rule = 'like { sloc_01J…: "town" }, with another location of Pygmy for each id of Medusa';
  if (!isValid) throw badOption("locations", mapping, rule);
}

export async function checkMappedNames(client: Client, mapping: Mapping): Promise<void> {
  const known: string[] = [];
  for await (const { name } of client.listLocations()) known.push(name);
  if (Object.values(mapping ?? {}).every((name) => known.includes(name))) return;
  throw badOption("locations", mapping, `a mapping to the store's locations: ${known.join(", ")}`);
}

const SUMMED = "SELECT id FROM pygmy.place";

/** The condition that a column has a shared location. `checkMapping` has vouched for the ids. */
export function isShared(column: string, summed = SUMMED): string {
  const { locations } = shop().settings;
  return `${column} IN (${locations ? `'${Object.keys(locations).join("', '")}'` : summed})`;
}

/** The locations that are shared without a mapping, or will be when the shop is connected. */
export async function summedPlaces(): Promise<string> {
  return (await hasTable("pygmy.place")) ? SUMMED : SELLING_PLACES;
}

type Place = Record<"id" | "name", string> & Record<"isShared" | "sells", boolean> & {
  units: number;
};

/** What the operator must know about Medusa's locations. */
export async function describePlaces(): Promise<string[]> {
  const { locations } = shop().settings;
  const all = await sql<Place>(
    `SELECT place.id, name, coalesce(sum(stocked_quantity), 0)::float8 AS units,
       ${isShared("place.id", await summedPlaces())} AS "isShared",
       place.id IN (${SELLING_PLACES}) AS sells
     FROM stock_location place
     LEFT JOIN inventory_level l ON location_id = place.id AND l.deleted_at IS NULL
     WHERE place.deleted_at IS NULL GROUP BY place.id ORDER BY place.id`,
  );
  const missing = Object.keys(locations ?? {}).find((id) => !all.some((one) => one.id === id));
  if (missing) throw badOption("locations", locations, `without ${missing}, which Medusa lacks`);
  const stocked = all.filter(({ units }) => units > 0);
  if (!locations && stocked.length < 2 && stocked.every(({ sells }) => sells)) return [];
  const lines = all.map(({ id, name, units, isShared }) => {
    const use = isShared ? (locations?.[id] ?? "on sale in all shops") : "not shared";
    return `location "${name}" (${id}) with ${units} units: ${use}`;
  });
  const warning = "warning: Pygmy gets the sum of these locations; set the option `locations`";
  const isSum = !locations && stocked.filter(({ isShared }) => isShared).length > 1;
  return isSum ? [...lines, warning] : lines;
}

/** A location without a sales channel is shared if it has had one, or if version 0.6.0 saw it. */
export async function warnOfUnsoldPlaces(): Promise<void> {
  const places = await sql<{ name: string }>(
    `SELECT name FROM stock_location
     WHERE deleted_at IS NULL AND ${isShared("id")} AND id NOT IN (${SELLING_PLACES})`,
  );
  for (const { name } of places) {
    const risk = `other shops sell the units at "${name}", although it has no sales channel`;
    shop().log.warn(`${risk}; set the option \`locations\` to leave it out`);
  }
}

/**
 * A report repeats all parcels, so a changed option must not move the earlier ones. It can also
 * share further items.
 */
export async function noteMapping(): Promise<void> {
  const text = JSON.stringify(shop().settings.locations ?? null);
  await sql(
    `WITH changed AS (
       INSERT INTO pygmy.mapping SELECT now(), ?::jsonb WHERE ?::jsonb <>
         coalesce((SELECT locations FROM pygmy.mapping ORDER BY since DESC LIMIT 1), 'null')
       ON CONFLICT DO NOTHING RETURNING 1)
     INSERT INTO pygmy.due (kind, key) SELECT 'item', id FROM inventory_item i
     WHERE EXISTS (SELECT FROM changed) AND deleted_at IS NULL
       AND NOT EXISTS (SELECT FROM pygmy.item WHERE id = i.id)`,
    text, text,
  );
}

/** Medusa's location for each of the shipping `methods`, or null for one that is no pickup. */
const pickups = (methods: string): string => `
  SELECT DISTINCT CASE WHEN f.type = 'pickup' THEN link.stock_location_id END AS id
  FROM (${methods}) method LEFT JOIN shipping_option option ON option.id = shipping_option_id
  LEFT JOIN service_zone zone ON zone.id = option.service_zone_id
  LEFT JOIN fulfillment_set f ON f.id = zone.fulfillment_set_id
  LEFT JOIN location_fulfillment_set link ON link.fulfillment_set_id = f.id
    AND link.deleted_at IS NULL`;

const METHODS = {
  cart: `SELECT shipping_option_id FROM cart_shipping_method
    WHERE cart_id = ? AND deleted_at IS NULL`,
  order: `SELECT shipping_option_id FROM "order" o
    JOIN order_shipping s ON s.order_id = o.id AND s.version = o.version AND s.deleted_at IS NULL
    JOIN order_shipping_method m ON m.id = s.shipping_method_id
    WHERE o.id = ? AND s.return_id IS NULL`,
};

export interface Pickup {
  id: string;
  location: string;
}

/** The shared location at which the customer collects all goods of a cart or an order. */
export async function pickupOf(kind: "cart" | "order", id: string): Promise<Pickup | undefined> {
  const { locations } = shop().settings;
  if (!locations) return undefined;
  const [place, other] = await sql<{ id: string | null }>(pickups(METHODS[kind]), id);
  const location = locations[place?.id ?? ""];
  return place?.id && location && !other ? { id: place.id, location } : undefined;
}
