// Keeps a list of the orders to ship: a consumer of the change feed.
//
//     node examples/feed/feed.ts to-ship.json http://127.0.0.1:8080 http://127.0.0.1:8101
//
// The arguments are the file of the list, and addresses of one store: facades or nodes. When one
// fails, the program continues at the next. Needs Node.js 22.18; with an older one, use `npx tsx`
// in place of `node`.
//
// The file has the list and the position in the feed, and both are replaced in one step. So each
// change is handled once, even if the program is killed. With a database, write both in one
// transaction.

import { existsSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";

type State = { cluster?: string; position: number; to_ship: number[] };
type Change = { id: number; what: string };
type Page = { changes: Change[]; next_after: number };
type Order = { id: number; status: string };

async function get(url: string): Promise<Response> {
  const reply = await fetch(url, { signal: AbortSignal.timeout(60_000) });
  if (!reply.ok) {
    throw new Error(await reply.text());
  }
  return reply;
}

/** Returns the state of the last run, if there was one. */
function load(file: string): State {
  return existsSync(file)
    ? JSON.parse(readFileSync(file, "utf8"))
    : { position: 0, to_ship: [] };
}

/** Replaces the file in one step. */
function save(file: string, state: State) {
  writeFileSync(`${file}.new`, JSON.stringify(state), { flush: true });
  renameSync(`${file}.new`, file);
}

/** Makes the list from all orders. The feed continues after the log index of this reply. */
async function readAll(store: string, cluster: string): Promise<State> {
  console.log("Reading all orders.");
  const reply = await get(`${store}/v1/export?what=orders&format=ndjson`);
  const lines = (await reply.text()).split("\n").filter((line) => line !== "");
  const orders: Order[] = lines.map((line) => JSON.parse(line));
  return {
    cluster,
    position: Number(reply.headers.get("Pygmy-Index")),
    to_ship: orders.filter(({ status }) => status === "placed").map(({ id }) => id),
  };
}

/** Updates the list. */
function handle({ id, what }: Change, state: State) {
  if (what === "created") {
    state.to_ship.push(id);
  } else if (what === "cancelled") {
    state.to_ship = state.to_ship.filter((other) => other !== id);
  }
}

/** Follows the feed until a request fails. */
async function follow(store: string, file: string) {
  let state = load(file);
  const { cluster_id } = await (await get(`${store}/v1/cluster`)).json();
  // A restored store has a new id, and may have other changes at the same position.
  if (state.cluster !== cluster_id) {
    state = await readAll(store, cluster_id);
    save(file, state);
  }
  for (;;) {
    // Without a change, the reply comes after 10 s.
    const url = `${store}/v1/changes?kinds=order&wait_ms=10000&after=${state.position}`;
    const reply = await fetch(url, { signal: AbortSignal.timeout(20_000) });
    const body = await reply.json();
    if (reply.ok) {
      const { changes, next_after }: Page = body;
      changes.forEach((change) => handle(change, state));
      state.position = next_after;
    } else if (["history_gone", "index_ahead"].includes(body.code)) {
      // The position is older than the history, or past the end of a restored store.
      state = await readAll(store, cluster_id);
    } else {
      throw new Error(body.detail);
    }
    save(file, state);
  }
}

const [file = "", ...stores] = process.argv.slice(2);
while (stores.length > 0) {
  for (const store of stores) {
    try {
      await follow(store, file);
    } catch (error) {
      console.error(`${store}: ${error}`);
      await sleep(1000);
    }
  }
}
