// Follows the stock of all items, and notices when the store was restored.

import { setTimeout } from "node:timers/promises";

import { type Client, isRefused, type Item, type Position } from "pygmy-client";

import { chunks } from "./items.js";
import { type Log, messageOf } from "./settings.js";

const ITEMS_PER_CALL = 200;
const RETRY_MS = 1000;
/** Lets the changes of a rush gather, so that each item is read once for many of them. */
const GATHER_MS = 200;

/** A call that throws is repeated. */
export interface Follower {
  /**
   * Gets the cluster's id before any of its items. A restore changes the id, perhaps while the shop
   * is stopped. So compare it with an id in the shop's database, and if the two differ, book the
   * orders again.
   */
  onCluster(id: string): Promise<void>;
  /** Gets the present state of all items after `onCluster`, and then of each changed item. */
  onItems(items: Item[]): Promise<void>;
}

/** Runs through all outages until the signal is aborted, and never throws. */
export async function followStore(
  client: Client,
  follower: Follower,
  log: Log,
  signal: AbortSignal,
): Promise<void> {
  let position: Position | undefined;
  let lastFailure: string | undefined;
  while (!signal.aborted) {
    try {
      position ??= await readAll(client, follower, signal);
      for await (const page of client.follow(position, { kinds: ["item"], signal })) {
        for (const ids of chunks([...new Set(page.changes.map(({ id }) => id))], ITEMS_PER_CALL)) {
          await follower.onItems(await client.getItems(ids, { signal }));
        }
        position = page.position;
        lastFailure = undefined;
        await setTimeout(GATHER_MS, undefined, { signal });
      }
    } catch (error) {
      if (signal.aborted) return;
      if (position && isRefused(error, "history_gone")) {
        position = undefined;
        continue;
      }
      const failure = messageOf(error);
      if (failure !== lastFailure) log.warn(`cannot follow Pygmy's stock, retrying: ${failure}`);
      lastFailure = failure;
      await setTimeout(RETRY_MS, undefined, { signal }).catch(() => undefined);
    }
  }
}

/** Returns a position from before the first read, so that no change is missed. */
async function readAll(client: Client, follower: Follower, signal: AbortSignal): Promise<Position> {
  const position = await client.position({ signal });
  await follower.onCluster(position.cluster);
  const items: Item[] = [];
  for await (const item of client.listItems({ limit: ITEMS_PER_CALL }, { signal })) {
    if (items.push(item) === ITEMS_PER_CALL) await follower.onItems(items.splice(0));
  }
  if (items.length > 0) await follower.onItems(items);
  return position;
}
