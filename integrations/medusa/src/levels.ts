// Copies Pygmy's stock into Medusa's inventory levels, which its pages and carts read.

import { container } from "@medusajs/framework";
import type { IInventoryService } from "@medusajs/framework/types";
import type { Item } from "pygmy-client";

import { createItems, linkItems, UNLIMITED } from "./catalog.js";
import { withLevelsLocked } from "./lock.js";
import { ORDER_PARTS } from "./schema.js";
import { itemsBySku } from "./shared/items.js";
import { unsoldUnits } from "./shared/locations.js";
import { shop, sql } from "./shop.js";

interface Level {
  location_id: string;
  stocked: number;
  reserved: number;
}

export async function refreshLevels(ids: string[]): Promise<void> {
  await linkItems(ids);
  for (const { variant, reason } of (await createItems(ids)).refused) {
    shop().log.error(`cannot create ${variant.sku} in Pygmy: ${reason}`);
  }
  // A number from before a save must not overwrite it, or a repeated save would be booked again.
  await withLevelsLocked(() => copyStock(ids));
}

async function copyStock(ids: string[]): Promise<void> {
  const { client, log } = shop();
  const links = await sql<{ sku: string }>("SELECT sku FROM pygmy.item WHERE id = ANY(?)", ids);
  // Pygmy is read first. A sale between the two reads then leaves the level too high for a moment,
  // and never so low that Medusa would refuse a customer who has paid.
  const items = await itemsBySku(client, links.map(({ sku }) => sku));
  const rows = await sql<{ id: string; sku: string; levels: Level[]; own: number }>(
    // An edit renews an order's reservations in two steps, so its open units count, too.
    `SELECT i.id, i.sku, json_agg(json_build_object('location_id', location_id,
         'stocked', stocked_quantity, 'reserved', reserved_quantity) ORDER BY l.id) AS levels,
       greatest(sum(reserved_quantity), (
         SELECT sum((d.quantity - d.fulfilled_quantity) * p.per_unit)
         FROM ${ORDER_PARTS} JOIN pygmy.sale ON sale.order_id = o.id AND is_open
         WHERE p.item_id = i.id))::float8 AS own
     FROM pygmy.item i JOIN inventory_level l ON inventory_item_id = i.id AND deleted_at IS NULL
     WHERE i.id = ANY(?) GROUP BY i.id`,
    ids,
  );
  const updates = rows.flatMap(({ id, sku, levels, own }) => {
    const item = items.get(sku);
    if (!item) log.error(`cannot sell ${sku}: Pygmy has no item with this SKU; create it there`);
    const changed = item ? spread(Math.max(unsold(item) + own, 0), levels) : [];
    return changed.map((level) => ({ ...level, inventory_item_id: id }));
  });
  if (updates.length === 0) return;
  await container.resolve<IInventoryService>("inventory").updateInventoryLevels(updates);
}

/** Includes the held units, or Medusa would refuse the customer who holds the last one. */
function unsold(item: Item): number {
  if (item.active === false) return 0;
  return item.track_stock === false ? UNLIMITED : unsoldUnits(item);
}

/** All levels together show Pygmy's pool. The oldest level takes a difference as far as it can. */
function spread(total: number, levels: Level[]) {
  let rest = levels.reduce((sum, { stocked }) => sum - stocked, total);
  return levels.flatMap(({ location_id, stocked, reserved }, at) => {
    const least = at === levels.length - 1 ? 0 : Math.min(reserved, stocked);
    const change = Math.max(rest, least - stocked);
    rest -= change;
    return change === 0 ? [] : [{ location_id, stocked_quantity: stocked + change }];
  });
}
