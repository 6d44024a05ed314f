// Version 0.6.0 gave each item that began as a pre-order a limit of back-orders, which lets all
// other shops sell beyond its stock. A hold now says for each line whether it may be back-ordered.

import { isRefused, type Item } from "pygmy-client";

import { UNLIMITED } from "./catalog.js";
import { shop, sql } from "./shop.js";

const warned = new Set<string>();

/** Removes that limit once, so that the operator can set it again. A narrow token may not. */
export async function endEarlierPreOrders(items: Map<string, Item>): Promise<void> {
  const { client, log } = shop();
  const earlier = await sql<{ id: string }>(
    "SELECT id FROM pygmy.item WHERE id = ANY(?) AND is_earlier AND is_own",
    [...items.keys()],
  );
  const done = [];
  for (const { id } of earlier) {
    const item = items.get(id);
    if (warned.has(id)) continue;
    try {
      if (item?.backorder_limit === UNLIMITED) {
        await client.patchItem(item.id, { backorder_limit: 0 });
        log.info(`removed the limit of ${UNLIMITED} back-orders from ${item.sku}`);
      }
      done.push(id);
    } catch (error) {
      if (!isRefused(error)) throw error;
      const risk = `other shops can sell ${UNLIMITED} units of ${item?.sku} beyond its stock`;
      log.error(`${risk}; run \`pygmy patch-item ${item?.id} --backorder-limit 0\``);
      warned.add(id);
    }
  }
  if (done.length === 0) return;
  await sql("UPDATE pygmy.item SET is_earlier = false WHERE id = ANY(?)", done);
}
