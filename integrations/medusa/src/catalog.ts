// Shares Medusa's inventory items: each one with a SKU and a location gets an item in Pygmy.

import { isConnected } from "./connection.js";
import { linkedItems } from "./links.js";
import { isShared, summedPlaces } from "./places.js";
import { KITS, ORDER_PARTS, ownerOf, SKUS } from "./schema.js";
import { type CatalogCopy, copyCatalog } from "./shared/catalog.js";
import type { Variant } from "./shared/items.js";
import { shop, sql } from "./shop.js";

/** The most units that a line in Pygmy can have. */
export const UNLIMITED = 1_000_000;

/** Units by the id of Medusa's location. */
interface Levels {
  levels: Record<string, number> | null;
}

const stocked = (summed?: string): string => `inventory_item i JOIN LATERAL (
    SELECT floor(sum(stocked_quantity)) AS units,
      jsonb_object_agg(location_id, floor(stocked_quantity)) AS levels
    FROM inventory_level
    WHERE inventory_item_id = i.id AND deleted_at IS NULL AND ${isShared("location_id", summed)}
  ) stock ON stock.units IS NOT NULL AND i.deleted_at IS NULL`;

/** The inventory items `i` that can be shared, with their `skus` and their `stock`. */
export const shareable = (): string => `${stocked()}
  JOIN LATERAL (SELECT ${SKUS} AS skus) names
    ON skus <> '{}' AND ${ownerOf("names.skus[1]")} IS NULL`;

function placed<T extends Levels>(row: T): T & Pick<Variant, "stockAt"> {
  const { locations } = shop().settings;
  if (!locations || !row.levels) return { ...row, stockAt: undefined };
  const shelves = Object.entries(locations).map(([id, name]) => [name, row.levels?.[id] ?? 0]);
  return { ...row, stockAt: Object.fromEntries(shelves) as Record<string, number> };
}

/** All inventory items, or those with these ids. */
export async function readVariants(ids: string[] | null): Promise<Variant[]> {
  const { currency, decimals } = await shop().client.request("GET", "/v1/policy/money", {});
  const isLinked = !ids && (await isConnected());
  const rows = await sql<Variant & Levels>(
    `SELECT DISTINCT ON (i.id) i.id, (${SKUS})[1] AS sku,
       stock.units::float8 AS "onHand", stock.levels, ?::text AS topic,
       CASE WHEN is_whole THEN product.title || ', ' || v.title ELSE coalesce(i.title, '') END
         AS title,
       coalesce(round(price.amount * ?), 0)::float8 AS "priceCents",
       array_remove(CASE WHEN is_whole THEN ARRAY[v.barcode, v.ean, v.upc] END, NULL) AS codes
     FROM ${stocked(await summedPlaces())}
     LEFT JOIN (${KITS}) ON k.inventory_item_id = i.id
     CROSS JOIN LATERAL (
       SELECT count(*) = 1 AND sum(required_quantity) = 1 AS is_whole
       FROM product_variant_inventory_item WHERE variant_id = v.id AND deleted_at IS NULL) kit
     LEFT JOIN product ON product.id = v.product_id
     LEFT JOIN product_variant_price_set s ON s.variant_id = v.id AND s.deleted_at IS NULL
       AND is_whole
     LEFT JOIN price ON price.price_set_id = s.price_set_id AND price.deleted_at IS NULL
       AND currency_code = lower(?) AND price_list_id IS NULL AND coalesce(min_quantity, 1) <= 1
     WHERE ? OR i.id = ANY(?) ORDER BY i.id, is_whole DESC, price.rules_count`,
    shop().settings.shop, 10 ** (decimals ?? 2), currency, !ids, ids,
  );
  // A corrected SKU must not become a second item.
  const items = await linkedItems(isLinked ? rows.map(({ id }) => id) : []);
  return rows.map((row) => {
    const item = items.get(row.id);
    return placed({ ...row, sku: item?.sku ?? row.sku, followsPygmy: item !== undefined });
  });
}

/**
 * Notes the stock of items that are not shared yet, and in the same statement what their orders
 * have shipped so far. Every later movement is then reported exactly once.
 */
export async function linkItems(ids: string[] | null): Promise<void> {
  const known = await sql("SELECT FROM pygmy.item WHERE id = ANY(?)", ids);
  if (ids && known.length === new Set(ids).size) return;
  await sql(
    `WITH linked AS (
       INSERT INTO pygmy.item (id, sku, skus, opening, opening_at, is_earlier)
       SELECT i.id, skus[1], skus, stock.units, stock.levels, false
       FROM ${shareable()} WHERE ? OR i.id = ANY(?) ON CONFLICT DO NOTHING RETURNING id
     ), parts AS (
       UPDATE pygmy.part SET
         old_shipped = d.fulfilled_quantity, old_restocked = d.return_received_quantity,
         is_baseline = NOT EXISTS (SELECT FROM pygmy.sale WHERE order_id = o.id AND revision > 0)
       FROM ${ORDER_PARTS} JOIN linked ON linked.id = p.item_id
       WHERE (part.line_id, part.item_id) = (p.line_id, p.item_id)
       RETURNING o.id, d.quantity > d.fulfilled_quantity AND o.status <> 'canceled' AS is_open
     )
     INSERT INTO pygmy.due (kind, key) SELECT 'order', id FROM parts WHERE is_open
     UNION SELECT 'reservation', r.id FROM linked JOIN reservation_item r
       ON inventory_item_id = linked.id AND line_item_id IS NULL AND deleted_at IS NULL`,
    !ids, ids,
  );
}

/** Creates the missing items with their noted stock, because the reports add what came later. */
export async function createItems(ids: string[] | null): Promise<CatalogCopy> {
  const { client, log, settings } = shop();
  const uncreated = "FROM pygmy.item WHERE NOT is_created AND (? OR id = ANY(?))";
  // A restore may have taken back a new SKU, and the item must not be created under that one.
  const older = await sql<{ id: string }>(`SELECT id ${uncreated} AND number > 0`, !ids, ids);
  if (older.length > 0) await linkedItems(older.map(({ id }) => id));
  // A clerk may have corrected a SKU that meant another item.
  await sql(
    `UPDATE pygmy.item SET sku = names.skus[1], skus = names.skus FROM ${shareable()}
     WHERE item.id = i.id AND is_doubled AND number IS NULL AND (? OR item.id = ANY(?))`,
    !ids, ids,
  );
  const links = await sql<Pick<Variant, "id" | "sku" | "onHand"> & Levels>(
    `SELECT id, sku, opening::float8 AS "onHand", opening_at AS levels, false AS "followsPygmy"
     ${uncreated}`,
    !ids, ids,
  );
  const noted = new Map(links.map((link) => [link.id, placed(link)]));
  const present = ids && noted.size === 0 ? [] : await readVariants(ids && [...noted.keys()]);
  const variants = present.map((variant) => ({ ...variant, ...noted.get(variant.id) }));
  const progress = (line: string): void => log.info(line);
  const copy = await copyCatalog(client, variants, { location: settings.location, progress });
  for (const { variant } of copy.refused) noted.delete(variant.id);
  const taken = takenIds(copy);
  if (taken.length > 0) {
    await sql("UPDATE pygmy.item SET is_doubled = true WHERE id = ANY(?)", taken);
  }
  if (noted.size === 0) return copy;
  await sql(
    "UPDATE pygmy.item SET is_created = true, is_own = is_own OR id = ANY(?) WHERE id = ANY(?)",
    copy.created.map(({ id }) => id), [...noted.keys()],
  );
  return copy;
}

/** The inventory items whose SKUs mean other items. A report would book their sales on these. */
export function takenIds({ refused }: CatalogCopy): string[] {
  return refused.flatMap(({ variant, isTaken }) => (isTaken ? [variant.id] : []));
}
