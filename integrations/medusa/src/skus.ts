// Compares the SKUs and the back-orders of linked items, and tells the operator what differs.

import type { Item } from "pygmy-client";

import { UNLIMITED } from "./catalog.js";
import { ownerOf, SKUS } from "./schema.js";
import { addCodes } from "./shared/items.js";
import { shop, sql } from "./shop.js";

interface Names {
  id: string;
  skus: string[];
  known: string[] | null;
  corrected: string[];
  isOwn: boolean;
}

/** What was last wrong with each inventory item, so that a sale repeats no warning. */
const faults = new Map<string, string>();

/** A SKU that a clerk has corrected becomes a code of the item, so that tills can sell it. */
export async function compareItems(items: Map<string, Item>): Promise<void> {
  const { client, log } = shop();
  const rows = await sql<Names>(
    `SELECT i.id, ${SKUS} AS skus, item.skus AS known, corrected, is_own AS "isOwn"
     FROM pygmy.item JOIN inventory_item i USING (id) WHERE i.id = ANY(?) AND deleted_at IS NULL`,
    [...items.keys()],
  );
  for (const { id, skus, known, corrected: earlier, isOwn } of rows) {
    const item = items.get(id);
    if (!item) continue;
    const corrected = skus.filter((sku) => earlier.includes(sku) || known?.includes(sku) === false);
    if (String(skus) !== String(known)) {
      await sql("UPDATE pygmy.item SET skus = ?, corrected = ? WHERE id = ?", skus, corrected, id);
    }
    // A restore can lose a code, too.
    const codes = corrected.filter((sku) => sku !== item.sku && !item.codes?.includes(sku));
    const warning = warningOf(item, skus, isOwn);
    const fault = `${warning} ${String(codes)}`;
    if (!warning) faults.delete(id);
    if (!warning || faults.get(id) === fault) continue;
    const isTaken = (await addCodes(client, item, { codes })).length > 0;
    log.warn(isTaken ? `${warning}. Another item has that SKU; see "Correct a SKU"` : warning);
    faults.set(id, fault);
  }
}

export async function warnOfTakenSkus(ids: string[]): Promise<void> {
  const rows = await sql<{ id: string; sku: string; owner: string | null }>(
    `SELECT id, skus[1] AS sku, ${ownerOf("names.skus[1]")} AS owner
     FROM inventory_item i CROSS JOIN LATERAL (SELECT ${SKUS} AS skus) names
     WHERE id = ANY(?) AND deleted_at IS NULL
       AND NOT EXISTS (SELECT FROM pygmy.item WHERE id = i.id)`,
    ids,
  );
  for (const { id, sku, owner } of rows.filter((row) => row.owner)) {
    const reason = `Pygmy's item ${sku} has the stock of ${owner}`;
    shop().log.error(`${id} is not shared, because ${reason}; correct that item's SKU in Pygmy`);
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
