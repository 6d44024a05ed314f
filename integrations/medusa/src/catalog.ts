// Shares Medusa's inventory items: each one with a SKU and a location gets an item in Pygmy.

import { KITS, ORDER_PARTS } from "./schema.js";
import { type CatalogCopy, copyCatalog } from "./shared/catalog.js";
import type { Variant } from "./shared/items.js";
import { shop, sql } from "./shop.js";

/** The most units that a line in Pygmy can have. */
export const UNLIMITED = 1_000_000;

const STOCKED = `inventory_item i JOIN LATERAL (
    SELECT floor(sum(stocked_quantity)) AS units FROM inventory_level
    WHERE inventory_item_id = i.id AND deleted_at IS NULL
  ) stock ON stock.units IS NOT NULL AND i.deleted_at IS NULL`;

/** All inventory items, or those with these ids. */
export async function readVariants(ids: string[] | null): Promise<Variant[]> {
  const { currency, decimals } = await shop().client.request("GET", "/v1/policy/money", {});
  return sql<Variant>(
    `SELECT DISTINCT ON (i.id) i.id, i.sku, stock.units::float8 AS "onHand", ?::text AS topic,
       CASE WHEN is_whole THEN product.title || ', ' || v.title ELSE coalesce(i.title, '') END
         AS title,
       coalesce(round(price.amount * ?), 0)::float8 AS "priceCents",
       CASE WHEN v.allow_backorder THEN ${UNLIMITED} ELSE 0 END AS "backorderLimit",
       array_remove(CASE WHEN is_whole THEN ARRAY[v.barcode, v.ean, v.upc] END, NULL) AS codes
     FROM ${STOCKED}
     LEFT JOIN (${KITS}) ON k.inventory_item_id = i.id
     CROSS JOIN LATERAL (
       SELECT count(*) = 1 AND sum(required_quantity) = 1 AS is_whole
       FROM product_variant_inventory_item WHERE variant_id = v.id AND deleted_at IS NULL) kit
     LEFT JOIN product ON product.id = v.product_id
     LEFT JOIN product_variant_price_set s ON s.variant_id = v.id AND is_whole
     LEFT JOIN price ON price.price_set_id = s.price_set_id AND price.deleted_at IS NULL
       AND currency_code = lower(?) AND price_list_id IS NULL AND coalesce(min_quantity, 1) <= 1
     WHERE ? OR i.id = ANY(?) ORDER BY i.id, is_whole DESC, price.rules_count`,
    shop().settings.shop, 10 ** (decimals ?? 2), currency, !ids, ids,
  );
}

/**
 * Notes the stock of items that are not shared yet, and in the same statement what their orders
 * have shipped so far. Every later movement is then reported exactly once.
 */
export async function linkItems(ids: string[] | null): Promise<void> {
  await sql(
    `WITH linked AS (
       INSERT INTO pygmy.item SELECT i.id, i.sku, stock.units FROM ${STOCKED}
       WHERE trim(i.sku) <> '' AND (? OR i.id = ANY(?)) ON CONFLICT DO NOTHING RETURNING id
     ), parts AS (
       UPDATE pygmy.part SET
         old_shipped = d.fulfilled_quantity, old_restocked = d.return_received_quantity,
         is_baseline = NOT EXISTS (SELECT FROM pygmy.sale WHERE order_id = o.id AND revision > 0)
       FROM ${ORDER_PARTS} JOIN linked ON linked.id = p.item_id
       WHERE (part.line_id, part.item_id) = (p.line_id, p.item_id)
       RETURNING o.id, d.quantity > d.fulfilled_quantity AND o.status <> 'canceled' AS is_open
     )
     INSERT INTO pygmy.due (kind, key) SELECT DISTINCT 'order', id FROM parts WHERE is_open`,
    !ids, ids,
  );
}

/** Creates the missing items with their noted stock, because the reports add what came later. */
export async function createItems(ids: string[] | null): Promise<CatalogCopy> {
  const { client, log, settings } = shop();
  const links = await sql<Pick<Variant, "id" | "sku" | "onHand">>(
    `SELECT id, sku, opening::float8 AS "onHand" FROM pygmy.item
     WHERE NOT is_created AND (? OR id = ANY(?))`,
    !ids, ids,
  );
  const noted = new Map(links.map((link) => [link.id, link]));
  const present = ids && noted.size === 0 ? [] : await readVariants(ids && [...noted.keys()]);
  const variants = present.map((variant) => ({ ...variant, ...noted.get(variant.id) }));
  const progress = (line: string): void => log.info(line);
  const copy = await copyCatalog(client, variants, { location: settings.location, progress });
  for (const { variant } of copy.refused) noted.delete(variant.id);
  await sql(
    "UPDATE pygmy.item SET is_created = true, is_own = is_own OR id = ANY(?) WHERE id = ANY(?)",
    copy.created.map(({ id }) => id), [...noted.keys()],
  );
  return copy;
}
