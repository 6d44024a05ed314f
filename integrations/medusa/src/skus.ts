// Compares the SKUs and the back-orders of linked items, and tells the operator what differs.

import type { Item } from "pygmy-client";

import { UNLIMITED } from "./catalog.js";
import { SKUS } from "./schema.js";
import { addCodes } from "./shared/items.js";
import { shop, sql } from "./shop.js";

/** The last warning about each inventory item, so that a sale does not repeat it. */
const warned = new Map<string, string>();

/** A SKU that a clerk has corrected becomes a code of the item, so that tills can sell it. */
export async function compareItems(items: Map<string, Item>): Promise<void> {
  const { client, log } = shop();
  const rows = await sql<{ id: string; skus: string[]; known: string[] | null; isOwn: boolean }>(
    `SELECT i.id, ${SKUS} AS skus, item.skus AS known, is_own AS "isOwn"
     FROM pygmy.item JOIN inventory_item i USING (id) WHERE i.id = ANY(?) AND deleted_at IS NULL`,
    [...items.keys()],
  );
  for (const { id, skus, known, isOwn } of rows) {
    const item = items.get(id);
    if (!item) continue;
    if (String(skus) !== String(known)) {
      const codes = skus.filter((sku) => known && !known.includes(sku));
      for (const refusal of await addCodes(client, item, { codes })) log.warn(refusal);
      await sql("UPDATE pygmy.item SET skus = ? WHERE id = ?", skus, id);
    }
    const warning = warningOf(item, skus, isOwn);
    if (warning && warning !== warned.get(id)) log.warn(warning);
    if (warning) warned.set(id, warning);
    else warned.delete(id);
  }
}

function warningOf(item: Item, skus: string[], isOwn: boolean): string | undefined {
  const other = skus.find((sku) => sku !== item.sku);
  if (other) {
    const names = `item ${item.id} has the SKU ${item.sku} in Pygmy, and ${other} in Medusa`;
    return `${names}; it stays shared, but give it the same SKU in both`;
  }
  // Version 0.6.0 gave that limit to each item that began as a pre-order.
  if (!isOwn || item.backorder_limit !== UNLIMITED) return undefined;
  const risk = `other shops can sell ${UNLIMITED} units of ${item.sku} beyond its stock`;
  return `${risk}; remove its limit of back-orders in Pygmy, because this shop needs none`;
}
