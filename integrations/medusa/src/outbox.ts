// Works off `pygmy.due`.

import { setTimeout } from "node:timers/promises";

import { shrinkHold } from "./carts.js";
import { isConnected } from "./connection.js";
import { repeatEdit } from "./edits.js";
import { refreshLevels } from "./levels.js";
import { noteMapping } from "./places.js";
import { reportOrder } from "./reports.js";
import { reportReservation } from "./reservations.js";
import { messageOf } from "./shared/settings.js";
import { shop, sql } from "./shop.js";

const POLL_MS = 500;
/** After this time, another server repeats the work of one that may have been killed. */
const LEASE_S = 20;
const RETRY_MAX_S = 30;

interface Due {
  key: string;
  ids: string[];
  changedAt: Date;
}

/** Each kind but `item`, with the number of rows that a server takes at once. */
const WORK: [string, number, (due: Due) => Promise<unknown>][] = [
  ["edit", 5, ({ key, changedAt }) => repeatEdit(key, changedAt)],
  ["order", 10, ({ key, changedAt }) => reportOrder(key, changedAt)],
  ["reservation", 5, ({ key }) => reportReservation(key)],
  ["cart", 10, ({ key }) => shrinkHold(key)],
];

/** Runs in every server and worker, until the signal is aborted. */
export async function runOutbox(signal: AbortSignal): Promise<void> {
  let isNoted = false;
  while (!signal.aborted) {
    try {
      if (await isConnected()) {
        if (!isNoted) await noteMapping();
        isNoted = true;
        if (await workOnce()) continue;
        await sql("DELETE FROM pygmy.hold WHERE expires_at < now()");
      }
    } catch (error) {
      shop().log.error(`cannot read pygmy.due, retrying: ${messageOf(error)}`);
    }
    await setTimeout(POLL_MS, undefined, { signal }).catch(() => undefined);
  }
}

/** Returns whether there was work. */
async function workOnce(): Promise<boolean> {
  let count = 0;
  for (const [kind, rows, work] of WORK) {
    const dues = await claim(kind, rows);
    await Promise.all(dues.map((due) => settle([due], work(due))));
    count += dues.length;
  }
  const items = await claim("item", 200);
  if (items.length > 0) await settle(items, refreshLevels(items.map(({ key }) => key)));
  return count + items.length > 0;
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
