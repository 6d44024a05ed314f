// Scenes in which the store hangs, or goes back to a backup.

import assert from "node:assert/strict";

import { adoption, expectStock } from "./adoption.js";
import { audit } from "./audit.js";
import type { Business } from "./business.js";
import { UNAVAILABLE } from "./faults.js";
import { Purchase } from "./purchase.js";
import { ask, eventually } from "./script.js";

/** The shop has 10 connections to its database, of which 3 may wait for Pygmy. */
export async function hangingStore(business: Business): Promise<void> {
  const { east, store } = business;
  await adoption(business);
  await east.offer("nut", 12);
  const carts: Purchase[] = [];
  while (carts.length < 12) carts.push(await eventually(() => Purchase.cart(east, { nut: 1 })));
  const refused = new Set<Purchase>();
  for (const state of ["ArrangingPayment", "AddingItems"] as const) {
    let resume = (): void => undefined;
    const resumed = new Promise<boolean>((resolve) => (resume = () => resolve(true)));
    const waiting = new Set<string>();
    east.wire.before = (request) => {
      if (!request.startsWith("GET /v1/reservations")) return true;
      waiting.add(request);
      return resumed;
    };
    let finished = 0;
    const steps = carts.map(async (cart) => {
      await cart.goTo(state).catch((error: unknown) => {
        assert.match(String(error), UNAVAILABLE);
        refused.add(cart);
      });
      finished += 1;
    });
    await eventually(() => assert(finished >= 9));
    await east.clerk.call("{ products { totalItems } }");
    assert.deepEqual([finished, waiting.size], [9, 3]);
    resume();
    await Promise.all(steps);
    for (const cart of refused) await cart.goTo(state);
    refused.clear();
  }
  east.wire.mend();
  for await (const { id } of store.listReservations({ status: "held" })) await store.release(id);
}

/** `east` starts without Pygmy, and packs. So it has no feed when the store is restored. */
export async function restoredStore(business: Business): Promise<void> {
  const { north, south, east, store } = business;
  await adoption(business);
  await business.offer("boot", 4);
  await business.offer("shoe", 1);
  const older = await Purchase.paid(south, { boot: 2 });
  await audit(business);
  await ask("back-up");
  const newer = await Purchase.paid(north, { boot: 2 });
  await newer.swap({ boot: 1 }, { shoe: 1 });
  await newer.ship({ boot: 1, shoe: 1 });
  await older.ship({ boot: 2 });
  await older.refund(300);
  const lost = await Purchase.paid(east, { tea: 2 });
  await business.adopted?.ship({ salt: 2 });
  await expectStock(business, { salt: [5, 5], tea: [16, 5] });
  await audit(business);

  await ask("kill-shop", east.name);
  east.wire.before = south.wire.before = () => false;
  await east.start();
  await Promise.all([
    lost.ship({ tea: 1 }),
    assert.rejects(east.update("jam", { stockOnHand: 9 }), /does not answer/),
  ]);
  await ask("restore");
  await store.refundOrder((await business.saleOf(older)).id, { refund_cents: 300 });
  for (const { wire } of [east, south]) wire.mend();
  await expectStock(business, { salt: [5, 5], tea: [15, 4], boot: [1, 0], shoe: [0, 0] });
  assert.equal((await business.saleOf(newer)).additions?.length, 1);
}

/** A restart reads only the items that have changed meanwhile, and reports no order again. */
export async function restart(business: Business): Promise<void> {
  const { east, store } = business;
  await adoption(business);
  await east.offer("sage", 5);
  const { id } = await business.item("sage");
  const requests: string[] = [];
  // The first start after `adopt` reads all items.
  for (const units of [6, 7]) {
    await expectStock(business, { sage: [units - 1, 0] });
    await ask("kill-shop", east.name);
    await store.changeStock(id, { delta: 1, reason: "received" });
    requests.length = 0;
    east.wire.before = (request) => requests.push(request) > 0;
    await east.start();
    await eventually(async () => assert.deepEqual(await east.counters("sage"), [units, 0]));
    await eventually(() => assert(requests.some((request) => request.includes("wait_ms="))));
  }
  await expectStock(business, { sage: [7, 0] });
  east.wire.mend();
  assert.deepEqual(requests.filter((one) => /^PUT|^GET \/v1\/items\?limit/.test(one)), []);
}
