// Scenes of customers who pay in the browser.

import assert from "node:assert/strict";

import { eventually } from "../../vendure/scenes/script.js";
import { audit } from "./audit.js";
import type { Business } from "./business.js";
import { Cart, SOLD_OUT } from "./cart.js";

export async function lastUnit(business: Business): Promise<void> {
  await business.offer("vase", 1);
  const first = await Cart.held(business.west, { vase: 1 });
  await assert.rejects(Cart.held(business.west, { vase: 1 }), SOLD_OUT);
  await assert.rejects(business.till("hold vase vase=1"), { code: 1 });
  await first.beginPayment();
  await first.pay().completeByWebhook();
  await first.complete();
}

/** Medusa creates an order, and deletes it when it finds no payment. */
export async function declinedCard(business: Business): Promise<void> {
  const { west } = business;
  await business.offer("cap", 1);
  const cart = await Cart.held(west, { cap: 1 });
  west.stripe.beforeStatus = () => west.idle();
  await assert.rejects(cart.complete(), /not authorized/);
  west.stripe.beforeStatus = undefined;
  await assert.rejects(business.store.getChannelOrder(`west:${cart.id}`), { code: "not_found" });
  await west.idle();
  await cart.pay().complete();
}

export async function latePayments(business: Business, sku = "bell"): Promise<void> {
  const { west } = business;
  await business.offer(sku, 2);
  west.wire.shortensHolds = true;
  const [lucky, late] = [await Cart.held(west, { [sku]: 1 }), await Cart.held(west, { [sku]: 1 })];
  west.wire.shortensHolds = false;
  await eventually(async () => assert.equal((await business.item(sku)).reserved, 0));
  await lucky.pay().completeByWebhook();
  await business.till(`hold ${sku} ${sku}=1`);
  await assert.rejects(late.pay().complete(), SOLD_OUT);
  await late.callWebhook();
  await eventually(() => assert.equal(late.intent.balance, 0));
  await business.till(`sell ${sku} ${sku}=1`);
}

export async function kits(business: Business): Promise<void> {
  const { west } = business;
  await business.offer("leg", 14);
  await business.offer("top", 2);
  await west.offerKit("table", { leg: 4, top: 1 });
  await assert.rejects(Cart.held(west, { table: 2, leg: 7 }), SOLD_OUT);
  const cart = await Cart.paid(west, { table: 2 });
  await audit(business);
  const { id, product } = west.variants.get("table") ?? {};
  const part = `products/${product}/variants/${id}/inventory-items/${west.items.get("leg")}`;
  await west.post(part, { required_quantity: 3 });
  await cart.ship({ table: 2 });
  // Medusa has packed 3 legs for each table, and keeps the others reserved.
  await eventually(async () => assert.deepEqual(await west.levels("leg"), { West: [6, 2] }));
  await west.removeReservations("leg");
}

export async function limits(business: Business): Promise<void> {
  const { west, store } = business;
  await business.offer("sofa", 1);
  await west.changeVariant("sofa", { allow_backorder: true });
  const cart = await Cart.full(west, { sofa: 3 });
  await store.patchItemBySku("sofa", { backorder_limit: 1 });
  await assert.rejects(cart.beginPayment(), SOLD_OUT);
  await store.patchItemBySku("sofa", { backorder_limit: 2, customer_limit: 2 });
  await assert.rejects(cart.beginPayment(), /400 .*customer_limit_exceeded/);
  await store.patchItemBySku("sofa", { customer_limit: 3 });
  await cart.beginPayment();
  await cart.pay().complete();
  await west.idle();
  assert.equal((await business.item("sofa")).backordered, 2);
  await west.enterStock("sofa", 4);
  business.arrive("sofa", 3);
}
