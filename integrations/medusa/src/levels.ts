// Copies Pygmy's stock into Medusa's inventory levels, which its pages and carts read.

import { container } from "@medusajs/framework";
import type { IInventoryService } from "@medusajs/framework/types";

import { createItems, linkItems } from "./catalog.js";
import { linkedItems } from "./links.js";
import { withLevelsLocked } from "./lock.js";
import { isShared } from "./places.js";
import { endEarlierPreOrders } from "./pre-orders.js";
import { ORDER_PARTS } from "./schema.js";
import { describeDifferences } from "./shared/catalog.js";
import { divide, type Level } from "./shelves.js";
import { shop, sql } from "./shop.js";
import { compareSkus, warnOfTakenSkus } from "./skus.js";

interface Row {
  id: string;
  sku: string;
  levels: Level[];
  own: number;
}

export async function refreshLevels(ids: string[]): Promise<void> {
  await linkItems(ids);
  const [copy, { log }] = [await createItems(ids), shop()];
  for (const { variant, reason } of copy.refused) {
    log.error(`cannot create ${variant.sku} in Pygmy: ${reason}`);
  }
  for (const line of describeDifferences(copy)) log.warn(line);
  await warnOfTakenSkus(ids);
  // A number from before a save must not overwrite it, or a repeated save would be booked again.
  await withLevelsLocked(() => copyStock(ids));
}

async function copyStock(ids: string[]): Promise<void> {
  const { log, settings } = shop();
  // Pygmy is read first. A sale between the two reads then leaves the level too high for a moment,
  // and never so low that Medusa would refuse a customer who has paid.
  const items = await linkedItems(ids);
  const places = await sql<{ id: string }>(
    "SELECT id FROM stock_location WHERE deleted_at IS NULL",
  );
  const changes = (await readLevels(ids)).flatMap(({ id, sku, levels, own }) => {
    const item = items.get(id);
    if (!item) log.error(`cannot sell ${sku}: Pygmy has no item with this SKU; create it there`);
    const stocks = item ? [...divide(item, own, levels, settings)] : [];
    return stocks.flatMap(([location_id, stocked_quantity]) => {
      const before = levels.find((level) => level.location_id === location_id);
      const exists = before ?? places.find((place) => place.id === location_id);
      if (!exists || stocked_quantity === (before?.stocked ?? 0)) return [];
      return [{ isNew: !before, level: { inventory_item_id: id, location_id, stocked_quantity } }];
    });
  });
  const inventory = container.resolve<IInventoryService>("inventory");
  const changed = changes.flatMap(({ isNew, level }) => (isNew ? [] : [level]));
  const added = changes.flatMap(({ isNew, level }) => (isNew ? [level] : []));
  if (changed.length > 0) await inventory.updateInventoryLevels(changed);
  if (added.length > 0) await inventory.createInventoryLevels(added);
  await compareSkus(items);
  await endEarlierPreOrders(items);
}

/** `own` has only what Pygmy has booked, because Medusa's reservations can be more, or fewer. */
function readLevels(ids: string[]): Promise<Row[]> {
  return sql(
    `WITH booked AS (
       SELECT p.item_id, (d.quantity - d.fulfilled_quantity) * p.per_unit AS units
       FROM ${ORDER_PARTS} JOIN pygmy.sale ON sale.order_id = o.id AND is_open
       WHERE p.item_id = ANY(?) AND o.status <> 'canceled'
       UNION ALL SELECT item_id, units FROM pygmy.aside WHERE item_id = ANY(?) AND units > 0
     ), own AS (SELECT item_id AS id, sum(units) AS units FROM booked GROUP BY 1)
     SELECT id, item.sku, coalesce(own.units, 0)::float8 AS own, (
         SELECT coalesce(json_agg(json_build_object('location_id', location_id,
           'stocked', stocked_quantity, 'reserved', reserved_quantity) ORDER BY l.id), '[]')
         FROM inventory_level l
         WHERE inventory_item_id = item.id AND l.deleted_at IS NULL AND ${isShared("location_id")}
       ) AS levels
     FROM pygmy.item JOIN inventory_item i USING (id) LEFT JOIN own USING (id)
     WHERE item.id = ANY(?) AND i.deleted_at IS NULL`,
    ids, ids, ids,
  );
}
