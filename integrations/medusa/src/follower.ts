// Fills `pygmy.due` when Pygmy's stock changes or the store was restored. One process does that.

import { randomUUID } from "node:crypto";
import { setTimeout } from "node:timers/promises";

import { isConnected } from "./connection.js";
import { describePlaces, warnOfUnsoldPlaces } from "./places.js";
import { type Follower, followStore } from "./shared/feed.js";
import { warnOfGuessedShelves } from "./shared/locations.js";
import { messageOf } from "./shared/settings.js";
import { shop, sql } from "./shop.js";

/** After this time, another process takes over. Two followers at once only repeat some work. */
const LEASE_S = 5;
const RENEWAL_MS = 1000;

/** This scans the tables even if the id is the known one, so an ordinary start must skip it. */
async function markAll(cluster: string): Promise<void> {
  await sql(
    `WITH restored AS (UPDATE pygmy.store SET cluster = ? WHERE cluster <> ? RETURNING 1),
     items AS (UPDATE pygmy.item SET is_created = false FROM restored WHERE is_own)
     INSERT INTO pygmy.due (kind, key, changed_at)
     SELECT 'edit', reference, changed_at FROM pygmy.edit, restored
     UNION ALL SELECT 'reservation', id, now() FROM pygmy.aside, restored
     UNION ALL SELECT 'order', order_id, changed_at FROM pygmy.sale, restored WHERE revision > 0`,
    cluster, cluster,
  );
}

const follower: Follower = {
  async onCluster(id) {
    const { client, log, settings } = shop();
    const [restored] = await sql("SELECT FROM pygmy.store WHERE cluster <> ?", id);
    if (restored) await markAll(id);
    // A restore may have lost these, or Pygmy has refused them for an option that has changed.
    await sql(
      "INSERT INTO pygmy.due (kind, key) SELECT 'item', id FROM pygmy.item WHERE NOT is_created",
    );
    if (restored) log.warn("Pygmy was restored; booking items, edits and orders again");
    if (!settings.location && !settings.locations) await warnOfGuessedShelves(client, log);
    if (settings.locations) await describePlaces().catch((error) => log.error(messageOf(error)));
    else await warnOfUnsoldPlaces();
  },
  async onItems(items) {
    await sql(
      `INSERT INTO pygmy.due (kind, key)
       SELECT 'item', id FROM pygmy.item WHERE number = ANY(?) OR sku = ANY(?)`,
      items.map(({ id }) => id), items.flatMap(({ sku }) => sku ?? []),
    );
  },
  terms: () => Promise.resolve([shop().settings.location, shop().settings.locations]),
  recall: async () => (await sql<{ bookmark: string | null }>("TABLE pygmy.feed"))[0]?.bookmark,
  async remember(text) {
    await sql("UPDATE pygmy.feed SET bookmark = ?", text);
  },
};

/** Runs in every server and worker, until the signal is aborted. */
export async function runFollower(signal: AbortSignal): Promise<void> {
  const [{ client, log }, name] = [shop(), randomUUID()];
  let feed: AbortController | undefined;
  while (!signal.aborted) {
    const follows = await takeLease(name).catch((error: unknown) => {
      log.error(`cannot read pygmy.feed, retrying: ${messageOf(error)}`);
      return false;
    });
    if (follows && !feed) {
      void followStore(client, follower, log, (feed = new AbortController()).signal);
    } else if (!follows) {
      feed?.abort();
      feed = undefined;
    }
    await setTimeout(RENEWAL_MS, undefined, { signal }).catch(() => undefined);
  }
  feed?.abort();
}

async function takeLease(name: string): Promise<boolean> {
  if (!(await isConnected())) return false;
  const rows = await sql(
    `UPDATE pygmy.feed SET follower = ?, until = now() + '${LEASE_S} s'
     WHERE follower = ? OR until <= now() RETURNING 1`,
    name, name,
  );
  return rows.length > 0;
}
