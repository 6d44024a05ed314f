// Compares the SKUs of linked items, and tells the operator what differs.

import type { Item } from "pygmy-client";

import { ownerOf, SKUS } from "./schema.js";
import { addCodes, linkedSkus } from "./shared/items.js";
import { shop, sql } from "./shop.js";

interface Names {
  id: string;
  skus: string[];
  known: string[] | null;
  corrected: string[];
  wasDoubled: boolean;
}

/** What was last wrong with each inventory item, so that a sale repeats no warning. */
const faults = new Map<string, string>();

/** A SKU that a clerk has corrected becomes a code of the item, so that tills can sell it. */
export async function compareSkus(items: Map<string, Item>): Promise<void> {
  const { client, log } = shop();
  const rows = await sql<Names>(
    `SELECT i.id, ${SKUS} AS skus, item.skus AS known, corrected, is_doubled AS "wasDoubled"
     FROM pygmy.item JOIN inventory_item i USING (id) WHERE i.id = ANY(?) AND deleted_at IS NULL`,
    [...items.keys()],
  );
  for (const { id, skus, known, corrected: earlier, wasDoubled } of rows) {
    const item = items.get(id);
    if (!item) continue;
    const corrected = skus.filter((sku) => earlier.includes(sku) || known?.includes(sku) === false);
    // A restore can lose a code, too.
    const codes = corrected.filter((sku) => sku !== item.sku && !item.codes?.includes(sku));
    const isDoubled = await hasDouble(codes);
    if (String(skus) !== String(known) || isDoubled !== wasDoubled) {
      const update = "UPDATE pygmy.item SET skus = ?, corrected = ?, is_doubled = ? WHERE id = ?";
      await sql(update, skus, corrected, isDoubled, id);
    }
    const other = skus.find((sku) => !linkedSkus(item).includes(sku.trim()));
    const faultOf = (lacking: string[]): string => String([item.sku, other, isDoubled, lacking]);
    if (!other) faults.delete(id);
    if (!other || faults.get(id) === faultOf(codes)) continue;
    const names = `item ${item.id} has the SKU ${item.sku} in Pygmy, and ${other} in Medusa`;
    let lacking = codes;
    if (isDoubled) {
      log.error(`${names}. Another item has that SKU, so it is not sold; see "Correct a SKU"`);
    } else {
      const refusals = await addCodes(client, item, { codes });
      for (const refusal of refusals) log.warn(refusal);
      if (refusals.length === 0) lacking = [];
      log.warn(`${names}; it stays shared, but give it the same SKU in both`);
    }
    faults.set(id, faultOf(lacking));
  }
}

/** An item that this shop sells as another inventory item is no double: their SKUs are swapped. */
async function hasDouble(skus: string[]): Promise<boolean> {
  if (skus.length === 0) return false;
  const numbers = (await shop().client.getItemsBySku(skus)).map(({ id }) => id);
  const strangers = await sql(
    `SELECT FROM unnest(?::bigint[]) AS other (number) WHERE NOT EXISTS (
       SELECT FROM pygmy.item JOIN inventory_item USING (id)
       WHERE item.number = other.number AND deleted_at IS NULL)`,
    numbers,
  );
  return strangers.length > 0;
}

/** Its SKU means another item in Pygmy, whose units the other systems sell. */
export class DoubledItem extends Error {}

export async function refuseDoubles(ids: string[]): Promise<void> {
  const [item] = await sql<{ sku: string }>(
    "SELECT sku FROM pygmy.item WHERE id = ANY(?) AND is_doubled",
    ids,
  );
  if (item) throw new DoubledItem(`${item.sku} is a second stock; see "Correct a SKU"`);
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
