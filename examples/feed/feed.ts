// Keeps a list of the orders to ship: a consumer of the change feed.
//
//     node feed.ts to-ship.json http://127.0.0.1:8080 http://127.0.0.1:8101
//
// The arguments are the file of the list, and addresses of one store: facades or nodes. When one
// fails, the client continues at the next. Copy it into a project with the package of
// client/typescript.
//
// The file has the list and the position in the feed, and both are replaced in one step. So each
// change is handled once, even if the program is killed. With a database, write both in one
// transaction. The list does not follow shipments, and has no imported past orders.

import { existsSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";

import { Client, isRefused, type Position, Unavailable } from "pygmy-client";

type State = { cluster: string; position: number; to_ship: number[] };

/** Replaces the file in one step. */
function save(file: string, { cluster, after }: Position, to_ship: number[]) {
  const state: State = { cluster, position: after, to_ship };
  writeFileSync(`${file}.new`, JSON.stringify(state), { flush: true });
  renameSync(`${file}.new`, file);
}

/** Makes the list from the orders up to a position. The feed has the later ones. */
async function readAll(store: Client, file: string) {
  console.log("Reading all orders.");
  const position = await store.position();
  const toShip = [];
  for await (const order of store.listOrders({ status: "placed", limit: 1000 })) {
    if (order.index <= position.after && !order.imported) toShip.push(order.id);
  }
  save(file, position, toShip);
}

/** Updates the list until a request fails. */
async function follow(store: Client, file: string) {
  const { cluster, position, to_ship }: State = JSON.parse(readFileSync(file, "utf8"));
  let toShip = to_ship;
  for await (const page of store.follow({ cluster, after: position }, { kinds: ["order"] })) {
    for (const { id, what } of page.changes) {
      if (what === "created") toShip.push(id);
      if (what === "cancelled") toShip = toShip.filter((other) => other !== id);
    }
    save(file, page.position, toShip);
  }
}

const [file = "", ...urls] = process.argv.slice(2);
const store = new Client(urls);
for (;;) {
  try {
    if (!existsSync(file)) await readAll(store, file);
    await follow(store, file);
  } catch (error) {
    // The position is older than the history, or the store was restored.
    if (isRefused(error, "history_gone")) rmSync(file);
    else if (error instanceof Unavailable) console.error(error.message);
    else throw error;
  }
}
