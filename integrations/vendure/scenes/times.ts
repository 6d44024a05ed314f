// Scenes in which Pygmy hears of parcels and returns only after their shelf was counted.

import assert from "node:assert/strict";

import { datedLines } from "pygmy-vendure-plugin/dist/shared/times.js";

import { adoption, expectStock } from "./adoption.js";
import type { Business } from "./business.js";
import { Purchase } from "./purchase.js";
import { ask } from "./script.js";
import { CLOCK_AHEAD } from "./wire.js";

/** An order of 8 of 10 units has a parcel and a return on each side of a count. */
async function moveAroundCounts(business: Business, purchase: Purchase, sku: string) {
  const { east, store } = business;
  const { id } = await business.item(sku);
  const count = (set: number) => store.changeStock(id, { set, reason: "count" });
  const cutOff = () => (east.wire.before = (request) => request.startsWith("GET"));
  await expectStock(business, { [sku]: [10, 8] });
  cutOff();
  const parcel = await purchase.ship({ [sku]: 4 });
  await count(6);
  await purchase.moveParcel(parcel, "Delivered");
  await purchase.ship({ [sku]: 1 });
  east.wire.mend();
  await expectStock(business, { [sku]: [5, 3] });

  east.wire.replaces = CLOCK_AHEAD;
  await purchase.ship({ [sku]: 1 });
  await expectStock(business, { [sku]: [4, 2] });
  assert(east.log().includes(`${purchase.reference} without its time`));
  await purchase.ship({ [sku]: 1 });
  await expectStock(business, { [sku]: [3, 1] });
  east.wire.mend();

  cutOff();
  // One of these units has not left.
  await purchase.cancel({ [sku]: 3 });
  await count(5);
  await purchase.cancel({ [sku]: 1 });
  east.wire.mend();
  await expectStock(business, { [sku]: [6, 0] });
}

export async function ordinaryOrder(business: Business): Promise<void> {
  const { east } = business;
  await adoption(business);
  await east.offer("quince", 10);
  const purchase = await Purchase.paid(east, { quince: 8 });
  await moveAroundCounts(business, purchase, "quince");
  assert.equal((await business.saleOf(purchase)).lines.length, 1);
}

export async function adoptedOrder(business: Business): Promise<void> {
  const { east, store } = business;
  await adoption(business);
  await east.offer("lime", 10);
  const purchase = await Purchase.cart(east, { lime: 8 });
  await ask("kill-shop", east.name);
  east.hasPlugin = false;
  await east.start();
  await purchase.goTo("ArrangingPayment");
  await purchase.pay("transfer");
  east.hasPlugin = true;
  await east.restartWithPlugin();
  await moveAroundCounts(business, purchase, "lime");
  const other = { lines: [], created_at: new Date().toISOString() };
  const reused = { code: "reference_reused" };
  await assert.rejects(store.holdChannelOrder(purchase.reference, other), reused);
}

/** Pygmy hears of the sale an hour after its parcel has left. */
export async function lateSale(business: Business): Promise<void> {
  const { east, store } = business;
  await adoption(business);
  await east.offer("kiwi", 10);
  const purchase = await Purchase.held(east, { kiwi: 4 });
  east.wire.before = (request) => !/^POST .*(confirm|orders)/.test(request);
  await purchase.pay("transfer");
  await purchase.ship({ kiwi: 4 });
  await east.ageHistory(purchase.code, "1 hour");
  await store.changeStock((await business.item("kiwi")).id, { set: 6, reason: "count" });
  // A confirmation that is still being retried must end first.
  await east.restartWithPlugin();
  east.wire.mend();
  await expectStock(business, { kiwi: [6, 0] });
}

/** Packing so many parcels would take minutes, so this scene calls the plugin's function. */
export async function manyParcels({ store }: Business): Promise<void> {
  const [sku, start] = ["pea", Date.now() - 60_000];
  const item = { sku, title: sku, topic: "Food", price_cents: 1, stock: 2000 };
  const { id } = await store.createItem(item);
  for (const shipped of [900, 1200]) {
    const parcels = Array.from({ length: shipped }, (_, at) => ({ units: 1, atMs: start + at }));
    const story = { sku, quantity: 1500, shipped, restocked: 0, parcels, returns: [] };
    await store.reportChannelOrder("east:peas", { revision: shipped, lines: datedLines([story]) });
    if (shipped === 900) await store.changeStock(id, { set: 800, reason: "count" });
  }
  const { on_hand, committed } = await store.getItem(id);
  assert.deepEqual([on_hand, committed], [800, 300]);
}
