// Lets one save or one refresh at a time read and write inventory levels, among all servers.
// Medusa's locking module would not do, because by default it knows only one process.

import type { MedusaResponse } from "@medusajs/framework/types";

import { database } from "./shop.js";

/** The timeout frees the lock of a server that hangs, or whose machine is lost. */
const LOCK = `SET LOCAL idle_in_transaction_session_timeout = '2min';
  SELECT pg_advisory_xact_lock(hashtext('pygmy.levels'))`;

/** If they waited in the database, saves would take all connections from the lock's holder. */
let queue: Promise<unknown> = Promise.resolve();
/** The path of a batch matches two routes. */
const holders = new WeakSet<MedusaResponse>();

export function withLevelsLocked(work: () => Promise<void>): Promise<void> {
  const result = queue.then(() =>
    database().transaction(async (transaction) => {
      await transaction.raw(LOCK, []);
      await work();
    }),
  );
  queue = result.catch(() => undefined);
  return result;
}

/** Medusa also saves for a client that has hung up, and then no event announces the reply. */
export async function lockLevelsUntilReply(response: MedusaResponse): Promise<void> {
  if (holders.has(response)) return;
  holders.add(response);
  const end = response.end.bind(response) as (...parts: unknown[]) => MedusaResponse;
  const { promise: replied, resolve: onReply } = Promise.withResolvers<undefined>();
  response.end = (...parts: unknown[]) => {
    onReply(undefined);
    return end(...parts);
  };
  await new Promise<void>((resolve, reject) => {
    withLevelsLocked(() => {
      resolve();
      return replied;
    }).catch(reject);
  });
}
