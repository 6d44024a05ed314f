// Reports an order that was placed without the plugin. It is a channel order, without money.

import type { Order } from "@vendure/core";
import type { ChannelOrder } from "pygmy-client";

import type { History } from "./history.js";
import { isPacked, type Units, unitsIn } from "./lines.js";
import { datedLines, type LineStory, sendReport } from "./shared/times.js";
import { log, type Store } from "./store.js";

/** The units of an order, by the id of their line. */
export type Progress = Record<string, { quantity: number; shipped: number; restocked: number }>;

export interface Adopted {
  /** The order when the stock was copied; empty if it was placed later. */
  baseline: Progress;
  /** Noted before the first report, because it must not change with the database's zone. */
  createdAt?: string | undefined;
  /** The order as Pygmy has last accepted it. */
  reported?: Progress | undefined;
}

export function progressOf({ lines, fulfillments }: Order): Progress {
  const progress: Progress = {};
  for (const line of lines) {
    const shipped = unitsIn(fulfillments.filter(isPacked), line);
    const quantity = Math.max(line.quantity, shipped);
    progress[line.id] = { quantity, shipped, restocked: quantity - line.quantity };
  }
  return progress;
}

export function isOpen(progress: Progress): boolean {
  return Object.values(progress).some(({ quantity, shipped }) => shipped < quantity);
}

function withSkus({ lines }: Order, progress: Progress, history?: History): LineStory[] {
  return lines.flatMap((line) => {
    const [{ sku }, units] = [line.productVariant, progress[line.id]];
    const parcels = history?.parcelsOf(line) ?? [];
    const returns = history?.cancellationsOf(line) ?? [];
    return units?.quantity && sku.trim() ? [{ sku, ...units, parcels, returns }] : [];
  });
}

function factsOf({ settings }: Store, { customer }: Order, { createdAt }: Adopted) {
  return { customer: customer?.emailAddress, location: settings.location, created_at: createdAt };
}

/** Comes before every other call, because a restored store may have lost the baseline. */
async function sendBaseline(store: Store, order: Order, adopted: Adopted): Promise<void> {
  const lines = datedLines(withSkus(order, adopted.baseline));
  if (lines.length === 0 || (await store.saleOf(order))) return;
  const body = { revision: 1, baseline: true, lines, ...factsOf(store, order, adopted) };
  await sendReport(store.client, log, store.referenceOf(order), body);
}

/** `changes` is the revision that the order's row had before the order was read. */
export async function report(
  store: Store,
  order: Order,
  adopted: Adopted,
  history: History,
  changes: number,
  progress = progressOf(order),
): Promise<ChannelOrder> {
  await sendBaseline(store, order, adopted);
  const lines = datedLines(withSkus(order, progress, history));
  const body = { revision: changes + 2, lines, ...factsOf(store, order, adopted) };
  const booked = await sendReport(store.client, log, store.referenceOf(order), body);
  // Each retry has a higher revision, so a shop whose database was restored catches up.
  if (booked.revision > body.revision) throw new Error("Pygmy has a newer report of the order");
  return booked;
}

/** Holds these units beyond those that the order has. */
export async function holdMore(
  store: Store,
  order: Order,
  adopted: Adopted,
  more: Units[],
): Promise<void> {
  await sendBaseline(store, order, adopted);
  const own = withSkus(order, progressOf(order)).map(({ sku, quantity }) => ({ sku, quantity }));
  const terms = { ttl_seconds: store.settings.holdSeconds, created_at: adopted.createdAt };
  const hold = { lines: [...own, ...more], ...terms };
  await store.client.holdChannelOrder(store.referenceOf(order), hold);
}
