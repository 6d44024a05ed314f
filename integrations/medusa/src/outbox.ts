// Works off `pygmy.due`, and fills it when Pygmy's stock changes or the store was restored.

import { setTimeout } from "node:timers/promises";

import { repeatEdit } from "./edits.js";
import { refreshLevels } from "./levels.js";
import { reportOrder } from "./reports.js";
import { type Follower, followStore } from "./shared/feed.js";
import { warnOfGuessedShelves } from "./shared/locations.js";
import { messageOf } from "./shared/settings.js";
import { isConnected, shop, sql } from "./shop.js";

const POLL_MS = 500;
/** After this time, another server repeats the work of one that may have been killed. */
const LEASE_S = 20;
const RETRY_MAX_S = 30;

interface Due {
  key: string;
  ids: string[];
  changedAt: Date;
}

const follower: Follower = {
  async onCluster(id) {
    const { client, log, settings } = shop();
    const [restored] = await sql(
      `WITH restored AS (UPDATE pygmy.store SET cluster = ? WHERE cluster <> ? RETURNING 1),
       items AS (UPDATE pygmy.item SET is_created = false FROM restored WHERE is_own RETURNING id),
       marked AS (
         INSERT INTO pygmy.due (kind, key, changed_at) SELECT 'item', id, now() FROM items
         UNION ALL SELECT 'edit', reference, changed_at FROM pygmy.edit, restored
         UNION ALL SELECT 'order', order_id, changed_at FROM pygmy.sale, restored
           WHERE revision > 0)
       SELECT FROM restored`,
      id, id,
    );
    if (restored) log.warn("Pygmy was restored; booking items, edits and orders again");
    if (!settings.location) await warnOfGuessedShelves(client, log);
  },
  async onItems(items) {
    await sql(
      "INSERT INTO pygmy.due (kind, key) SELECT 'item', id FROM pygmy.item WHERE sku = ANY(?)",
      items.flatMap(({ sku }) => sku ?? []),
    );
  },
};

/** Runs in every server and worker, until the signal is aborted. */
export async function runOutbox(signal: AbortSignal): Promise<void> {
  const { client, log } = shop();
  let feed: AbortController | undefined;
  while (!signal.aborted) {
    try {
      if (await isConnected()) {
        if (!feed) void followStore(client, follower, log, (feed = new AbortController()).signal);
        if (await workOnce()) continue;
        await sql("DELETE FROM pygmy.hold WHERE expires_at < now()");
      } else {
        feed?.abort();
        feed = undefined;
      }
    } catch (error) {
      log.error(`cannot read pygmy.due, retrying: ${messageOf(error)}`);
    }
    await setTimeout(POLL_MS, undefined, { signal }).catch(() => undefined);
  }
  feed?.abort();
}

/** Returns whether there was work. */
async function workOnce(): Promise<boolean> {
  const edits = await claim("edit", 5);
  await Promise.all(edits.map((due) => settle([due], repeatEdit(due.key, due.changedAt))));
  const orders = await claim("order", 10);
  await Promise.all(orders.map((due) => settle([due], reportOrder(due.key, due.changedAt))));
  const items = await claim("item", 200);
  if (items.length > 0) await settle(items, refreshLevels(items.map(({ key }) => key)));
  return edits.length + orders.length + items.length > 0;
}

/** The newest changes come first, because a restore has lost those. */
function claim(kind: string, rows: number): Promise<Due[]> {
  return sql(
    `WITH claimed AS (
       UPDATE pygmy.due SET next_at = now() + '${LEASE_S} s' WHERE id = ANY(ARRAY(
         SELECT id FROM pygmy.due WHERE kind = ? AND next_at <= now()
         ORDER BY changed_at DESC LIMIT ? FOR UPDATE SKIP LOCKED)) RETURNING *)
     SELECT key, array_agg(id) AS ids, max(changed_at) AS "changedAt" FROM claimed GROUP BY key`,
    kind, rows,
  );
}

async function settle(dues: Due[], work: Promise<unknown>): Promise<void> {
  const ids = dues.flatMap((due) => due.ids);
  try {
    await work;
    await sql("DELETE FROM pygmy.due WHERE id = ANY(?)", ids);
  } catch (error) {
    shop().log.warn(`cannot book ${dues[0]?.key} in Pygmy, retrying: ${messageOf(error)}`);
    await sql(
      `UPDATE pygmy.due SET attempts = attempts + 1, error = ?,
         next_at = now() + least(attempts + 1, ${RETRY_MAX_S}) * interval '1 s' WHERE id = ANY(?)`,
      messageOf(error), ids,
    );
  }
}
