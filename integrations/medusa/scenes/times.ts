// Scenes about the times of parcels and returns.

import assert from "node:assert/strict";

import { CLOCK_AHEAD } from "../../vendure/scenes/wire.js";
import { audit } from "./audit.js";
import type { Business } from "./business.js";
import { Cart } from "./cart.js";

/** Pygmy hears in one report of a parcel and a return on each side of a count. */
export async function lateParcels(business: Business): Promise<void> {
  const { west, store } = business;
  await business.offer("fig", 20);
  const cart = await Cart.paid(west, { fig: 9 });
  await west.idle();
  west.wire.before = () => false;
  await cart.ship({ fig: 3 });
  await cart.takeBack("fig", 2);
  const parcel = await cart.pack({ fig: 2 });
  await store.changeStock((await business.item("fig")).id, { set: 17, reason: "count" });
  await west.post(`${parcel}/mark-as-delivered`);
  await cart.ship({ fig: 2 });
  await west.post(`${await cart.pack({ fig: 1 })}/cancel`);
  await cart.takeBack("fig", 1, 1);
  // This ends the retries of earlier reports.
  await west.restart({});
  west.wire.mend();
  await west.idle();
  assert.equal((await business.item("fig")).on_hand, 16);
  const other = { lines: [], created_at: new Date().toISOString() };
  await assert.rejects(store.holdChannelOrder(`west:${cart.id}`, other), {
    code: "reference_reused",
  });
}

/** Units that were booked without a time move nothing when the last report dates them. */
export async function refusedTimes(business: Business): Promise<void> {
  const { west, store } = business;
  await business.offer("plum", 10);
  const cart = await Cart.paid(west, { plum: 4 });
  await cart.ship({ plum: 1 });
  await audit(business);
  west.wire.replaces = CLOCK_AHEAD;
  await cart.ship({ plum: 2 });
  await audit(business);
  west.wire.mend();
  await store.changeStock((await business.item("plum")).id, { set: 7, reason: "count" });
  await cart.ship({ plum: 1 });
}
