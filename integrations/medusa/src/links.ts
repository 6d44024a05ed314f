// Finds Pygmy's item for a shared inventory item. The link is the item's number, so that both
// systems can correct a SKU. It includes the creation time, because a restore can free a number.

import type { Item } from "pygmy-client";

import { ownerOf, SKUS } from "./schema.js";
import { chunks, itemsBySku } from "./shared/items.js";
import { shop, sql } from "./shop.js";

const ITEMS_PER_CALL = 200;

interface Link {
  id: string;
  sku: string;
  number: number | null;
  created_at: string | null;
}

/** Returns the items that exist, by Medusa's id, and notes their present SKUs in `pygmy.item`. */
export async function linkedItems(ids: string[]): Promise<Map<string, Item>> {
  if (ids.length === 0) return new Map();
  const { client } = shop();
  const links = await sql<Link>(
    "SELECT id, sku, number::float8, created_at FROM pygmy.item WHERE id = ANY(?)",
    ids,
  );
  const byNumber = new Map<number | null, Item>();
  const numbers = new Set(links.flatMap(({ number }) => number ?? []));
  for (const chunk of chunks([...numbers], ITEMS_PER_CALL)) {
    for (const item of await client.getItems(chunk)) byNumber.set(item.id, item);
  }
  const holds = (link: Link): boolean => byNumber.get(link.number)?.created_at === link.created_at;
  const found = await findBySku(links.filter((link) => !holds(link)));
  const items = new Map<string, Item>();
  const changed = links.flatMap((link) => {
    const item = holds(link) ? byNumber.get(link.number) : found.get(link.id);
    if (!item) return [];
    items.set(link.id, item);
    const [sku, { id: number, created_at }] = [item.sku ?? link.sku, item];
    const isSame = holds(link) && sku === link.sku;
    return isSame ? [] : [{ id: link.id, sku, former: link.sku, number, created_at }];
  });
  if (changed.length > 0) await store(changed);
  return items;
}

/** If an item was deleted in Pygmy, its inventory item may have the SKU of another one by now. */
async function findBySku(links: Link[]): Promise<Map<string, Item | undefined>> {
  if (links.length === 0) return new Map();
  const { client } = shop();
  const items = await itemsBySku(client, links.map(({ sku }) => sku));
  const others = await sql<{ id: string; sku: string }>(
    `SELECT id, skus[1] AS sku FROM inventory_item i
     JOIN LATERAL (SELECT ${SKUS} AS skus) names
       ON skus <> '{}' AND ${ownerOf("names.skus[1]")} IS NULL
     WHERE id = ANY(?) AND deleted_at IS NULL`,
    links.flatMap(({ id, sku, number }) => (number === null || items.has(sku) ? [] : id)),
  );
  const further = await itemsBySku(client, others.map(({ sku }) => sku));
  return new Map([
    ...links.map(({ id, sku }) => [id, items.get(sku)] as const),
    ...others.map(({ id, sku }) => [id, further.get(sku)] as const),
  ]);
}

/** An inventory item that has waited for a former SKU can be shared now. */
async function store(links: (Link & { former: string })[]): Promise<void> {
  await sql(
    `WITH link AS (
       SELECT * FROM json_to_recordset(?)
         AS (id text, sku text, former text, number bigint, created_at text)
     ), edits AS (
       UPDATE pygmy.edit SET sku = link.sku FROM link WHERE edit.sku = former AND link.sku <> former
     ), waiting AS (
       INSERT INTO pygmy.due (kind, key)
       SELECT 'item', i.id FROM link JOIN inventory_item i ON i.sku = former AND deleted_at IS NULL
       WHERE link.sku <> former
     )
     UPDATE pygmy.item SET sku = link.sku, number = link.number, created_at = link.created_at
     FROM link WHERE item.id = link.id AND item.id = ANY(?)`,
    JSON.stringify(links), links.map(({ id }) => id),
  );
}
