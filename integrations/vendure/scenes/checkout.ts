// Scenes in which something comes between a cart and its payment.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";

import { audit } from "./audit.js";
import { transfers } from "./bank.js";
import type { Business } from "./business.js";
import { Purchase } from "./purchase.js";
import { eventually } from "./script.js";

/** A transition is refused in Vendure's words. */
export const SOLD_OUT = /Sold out|insufficient stock/;

export async function abandonedCart(business: Business): Promise<void> {
  await business.offer("lamp", 1);
  const other = await Purchase.cart(business.south, { lamp: 1 });
  const undecided = await Purchase.held(business.north, { lamp: 1 });
  const { created_at, expires_at } = await business.holdOf(undecided);
  assert.equal(Date.parse(expires_at) - Date.parse(created_at), 1_200_000);
  await assert.rejects(other.goTo("ArrangingPayment"), /insufficient stock of lamp/);
  await undecided.goTo("AddingItems");
  assert.equal((await business.holdOf(undecided)).status, "released");
  await audit(business);

  const gone = await business.expired(business.north, { lamp: 1 });
  await audit(business);
  await other.goTo("ArrangingPayment");
  await other.pay("card");
  await assert.rejects(gone.pay("card"), /Sold out: lamp/);
}

export async function latePaymentWithUnitFree(business: Business): Promise<void> {
  await business.offer("vase", 2);
  const late = await business.expired(business.north, { vase: 1 });
  await business.store.patchItemBySku("vase", { price_cents: 9900 });
  await late.pay("transfer");
  await audit(business);
  const sale = await business.saleOf(late);
  assert.equal(sale.reservation, (await business.holdOf(late)).id);
  assert.deepEqual([sale.fulfillment, sale.metadata], ["ready", { payment: `paid-${late.code}` }]);
  assert.deepEqual(await business.journalOf(late), [[1690, 190]]);

  const withoutHold = await Purchase.held(business.north, { vase: 1 });
  await business.store.release((await business.holdOf(withoutHold)).id);
  await withoutHold.pay("transfer");
  await audit(business);
  assert.deepEqual(await business.journalOf(withoutHold), [[1690, 190]]);
}

export async function latePaymentWithUnitGone(business: Business): Promise<void> {
  await business.offer("clock", 2);
  const refunded = await business.expired(business.north, { clock: 1 });
  const authorized = await business.expired(business.north, { clock: 1 });
  const waiting = await business.expired(business.south, { clock: 1 });
  await audit(business);
  const winner = await Purchase.paid(business.south, { clock: 2 });

  await refunded.pay("transfer");
  const mail = `${process.env.SCENES_DIR}/${refunded.code}.mail`;
  await eventually(() => assert.equal(readFileSync(mail, "utf8"), "true"));
  await audit(business);
  assert.equal((await refunded.order()).state, "Cancelled");
  const moved = transfers().flatMap((row) =>
    row.reference === refunded.reference ? row.cents : [],
  );
  assert.deepEqual(moved, [1690, -1690]);

  await authorized.pay("transfer", { authorizeOnly: true });
  await eventually(async () =>
    assert.equal((await authorized.order()).payments[0]?.state, "Cancelled"),
  );

  await waiting.pay("transfer");
  await audit(business);
  assert.equal((await business.saleOf(waiting)).fulfillment, "waiting");
  assert.equal((await business.saleOf(winner)).fulfillment, "ready");
}

export async function transferWithoutGoods(business: Business): Promise<void> {
  await business.offer("bell", 1);
  const short = await Purchase.held(business.north, { bell: 1 });
  await business.sellAtTill("till:bell", "bell");

  await business.offer("flute", 1);
  const deleted = await business.expired(business.south, { flute: 1 });
  const path = { id: (await business.item("flute")).id };
  await business.store.request("DELETE", "/v1/items/{id}", { path });
  business.received.delete("flute");
  for (const purchase of [short, deleted]) {
    await purchase.pay("transfer");
    const mail = `${process.env.SCENES_DIR}/${purchase.code}.mail`;
    await eventually(() => assert.equal(readFileSync(mail, "utf8"), "true"));
  }
}

/** The till takes the unit of a cart, and then the unit of the newer of two paid orders. */
export async function saleAtTill(business: Business): Promise<void> {
  await business.offer("mug", 3);
  const older = await Purchase.paid(business.north, { mug: 1 });
  await audit(business);
  const newer = await Purchase.paid(business.south, { mug: 1 });
  const unpaid = await Purchase.held(business.north, { mug: 1 });
  await audit(business);

  await business.sellAtTill("till:1", "mug");
  await assert.rejects(business.sellAtTill("till:1", "mug"), { code: "reference_taken" });
  await assert.rejects(unpaid.pay("card"), /Sold out: mug/);
  await unpaid.goTo("AddingItems");

  await business.sellAtTill("till:2", "mug");
  await assert.rejects(newer.ship({ mug: 1 }), /Pygmy has 0 of 1 units of mug/);
  await newer.moveParcel(await newer.refusedParcel(), "Cancelled");
  await assert.rejects(newer.ship({ mug: 1 }), /Pygmy has 0 of 1 units of mug/);
  await older.ship({ mug: 1 });
  await audit(business);
  await business.receive("mug", 1);
  await newer.moveParcel(await newer.refusedParcel(), "Pending");
  await audit(business);
  assert.equal((await business.saleOf(newer)).fulfillment, "shipped");
}
