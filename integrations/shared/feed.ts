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
  /** Gets the present state of each changed item, or of all if the changes are not known. */
  onItems(items: Item[], haveChanged: boolean): Promise<void>;
  /** What else the shop's numbers depend on. If that has changed, it gets all items again. */
  terms(): Promise<unknown>;
  /** These two keep a text in the shop's database, so that a restart reads only the changes. */
  recall(): Promise<string | null | undefined>;
  remember(text: string): Promise<void>;
}

interface Bookmark {
  position: Position;
  terms: string;
}

/** Runs through all outages until the signal is aborted, and never throws. */
export async function followStore(
  client: Client,
  follower: Follower,
  log: Log,
  signal: AbortSignal,
): Promise<void> {
  let bookmark: Bookmark | undefined;
  let mayResume = true;
  let lastFailure: string | undefined;
  while (!signal.aborted) {
    try {
      bookmark ??= await begin(client, follower, mayResume, signal);
      for await (const page of client.follow(bookmark.position, { kinds: ["item"], signal })) {
        for (const ids of chunks([...new Set(page.changes.map(({ id }) => id))], ITEMS_PER_CALL)) {
          await follower.onItems(await client.getItems(ids, { signal }), true);
        }
        bookmark.position = page.position;
        await follower.remember(JSON.stringify(bookmark));
        lastFailure = undefined;
        await setTimeout(GATHER_MS, undefined, { signal });
      }
    } catch (error) {
      if (signal.aborted) return;
      if (bookmark && isRefused(error, "history_gone")) {
        [bookmark, mayResume] = [undefined, false];
        continue;
      }
      const failure = messageOf(error);
      if (failure !== lastFailure) log.warn(`cannot follow Pygmy's stock, retrying: ${failure}`);
      lastFailure = failure;
      await setTimeout(RETRY_MS, undefined, { signal }).catch(() => undefined);
    }
  }
}

/** Without a bookmark, the position is from before the first read, so no change is missed. */
async function begin(
  client: Client,
  follower: Follower,
  mayResume: boolean,
  signal: AbortSignal,
): Promise<Bookmark> {
  const position = await client.position({ signal });
  await follower.onCluster(position.cluster);
  const terms = JSON.stringify(await follower.terms());
  const kept = JSON.parse((await follower.recall()) ?? "null") as Bookmark | null;
  if (mayResume && kept?.terms === terms) return kept;
  const items: Item[] = [];
  for await (const item of client.listItems({ limit: ITEMS_PER_CALL }, { signal })) {
    if (items.push(item) === ITEMS_PER_CALL) await follower.onItems(items.splice(0), false);
  }
  if (items.length > 0) await follower.onItems(items, false);
  await follower.remember(JSON.stringify({ position, terms }));
  return { position, terms };
}
