// Scenes in which a clerk changes a paid order.

import assert from "node:assert/strict";

import { audit } from "./audit.js";
import { all, type Business } from "./business.js";
import { Purchase } from "./purchase.js";
import { eventually } from "./script.js";

export async function cancelledBackOrder(business: Business): Promise<void> {
  await business.offer("chair", 2);
  await business.offer("table", 0, { backorder_limit: 1 });
  const purchase = await Purchase.paid(business.north, { chair: 2, table: 1 });
  await audit(business);
  assert.equal((await business.saleOf(purchase)).fulfillment, "waiting");

  await purchase.cancel({ table: 1 });
  await purchase.refund(1190, { table: 1 });
  await audit(business);
  const sale = await business.saleOf(purchase);
  assert.deepEqual([sale.fulfillment, sale.shipments ?? []], ["ready", []]);
  assert.deepEqual(await business.journalOf(purchase), [
    [4070, 570],
    [-1190, -190],
  ]);
  await purchase.ship({ chair: 2 });
}

export async function fulfillmentTakenBack(business: Business): Promise<void> {
  await business.offer("rug", 3);
  const purchase = await Purchase.paid(business.south, { rug: 3 });
  const wrong = await purchase.ship({ rug: 2 });
  const small = await purchase.ship({ rug: 1 });
  await audit(business);

  await purchase.moveParcel(wrong, "Cancelled");
  await audit(business);
  const { on_hand, available } = await business.item("rug");
  assert.deepEqual({ on_hand, available }, { on_hand: 2, available: 0 });
  await purchase.ship({ rug: 2 });
  await audit(business);
  const { fulfillment, shipments, shipments_taken_back } = await business.saleOf(purchase);
  assert.deepEqual(
    [fulfillment, shipments?.length, shipments_taken_back?.length],
    ["shipped", 2, 1],
  );
  await purchase.cancel({ rug: 1 });
  await assert.rejects(purchase.moveParcel(small, "Cancelled"), /rug were returned/);
}

export async function returnAndRefunds(business: Business): Promise<void> {
  await business.offer("plate", 3);
  await business.north.clerk.mutate("createPromotion", "CreatePromotionInput", {
    enabled: true,
    couponCode: "ONE",
    conditions: [],
    actions: [{ code: "order_fixed_discount", arguments: [{ name: "discount", value: "100" }] }],
    translations: [{ languageCode: "en", name: "One off" }],
  });
  const purchase = await Purchase.cart(business.north, { plate: 3 });
  await purchase.applyCoupon("ONE");
  await purchase.goTo("ArrangingPayment");
  await purchase.pay("card");
  const wrong = await purchase.ship({ plate: 2 });
  // The shipping has no tax.
  await purchase.refund(500, {}, 500);
  // One unit is still on the shelf, and one comes back.
  await purchase.cancel({ plate: 2 });
  await audit(business);
  assert.deepEqual(await business.journalOf(purchase), [
    [3951, 551],
    [-500, 0],
  ]);
  await purchase.moveParcel(wrong, "Cancelled");
  await audit(business);
  const parcel = await purchase.ship({ plate: 1 });
  await audit(business);

  // A clerk is free to refund more than the named units cost, and to name them again.
  await purchase.refund(2400, { plate: 2 });
  await purchase.cancel();
  await purchase.moveParcel(parcel, "Cancelled");
  await audit(business);
  await purchase.refund(1051, { plate: 3 });
  await audit(business);
  assert.equal(
    (await business.journalOf(purchase)).reduce((sum, [, tax = 0]) => sum + tax, 0),
    0,
  );
}

export async function voidedPayment(business: Business): Promise<void> {
  await business.offer("kite", 1);
  const purchase = await Purchase.held(business.north, { kite: 1 });
  await purchase.pay("card", { authorizeOnly: true });
  await purchase.cancel();
  await eventually(async () => assert.deepEqual(await business.north.unbooked(), []));
  const id = (await purchase.order()).payments[0]?.id;
  await business.north.clerk.call(`mutation { cancelPayment(id: ${id}) { __typename } }`);
  await audit(business);
  assert.deepEqual(await business.journalOf(purchase), [
    [1690, 190],
    [-1690, -190],
  ]);
}

/** Pygmy hears of a till's sale before it hears of the parcel. The delivery is entered last. */
export async function lateParcel(business: Business): Promise<void> {
  const { north } = business;
  await business.offer("drum", 1);
  const purchase = await Purchase.paid(north, { drum: 1 });
  await audit(business);
  north.wire.before = (request) => !request.includes("/ship");
  await purchase.ship({ drum: 1 });
  await business.sellAtTill("till:drum", "drum");
  north.wire.mend();
  await eventually(async () => assert.deepEqual(await north.unbooked(), []));
  await business.receive("drum", 5);
}

export async function uncountedGoods(business: Business): Promise<void> {
  await business.offer("poster", 0, { track_stock: false, requires_shipping: true });
  await business.offer("ebook", 0, { track_stock: false });
  const purchase = await Purchase.paid(business.south, { poster: 2, ebook: 2 });
  await purchase.cancel({ poster: 1, ebook: 1 });
  await audit(business);
  assert.equal((await business.saleOf(purchase)).fulfillment, "ready");
  await purchase.ship({ poster: 1, ebook: 1 });
  await audit(business);
  assert.equal((await business.saleOf(purchase)).fulfillment, "shipped");
  await purchase.cancel();
}

export async function modifiedOrder(business: Business): Promise<void> {
  await business.offer("bowl", 5);
  const purchase = await Purchase.paid(business.north, { bowl: 2 });
  await purchase.modify({ updateShippingAddress: { city: "Boston" } });
  await purchase.modify({ adjustOrderLines: await purchase.lines({ bowl: 1 }) });
  await audit(business);
  assert.deepEqual(await business.journalOf(purchase), [
    [2880, 380],
    [-1190, -190],
  ]);
}

/** Neither an erasure nor a corrected reference makes the plugin sell an order again. */
export async function erasedCustomer(business: Business): Promise<void> {
  const { store, north } = business;
  await business.offer("pen", 2);
  const purchase = await Purchase.paid(north, { pen: 1 });
  await audit(business);
  const path = { id: (await business.saleOf(purchase)).id };
  await store.request("POST", "/v1/orders/{id}/erase", { path, body: { unshipped: true } });
  await purchase.modify({ updateShippingAddress: { city: "Boston" } });
  await eventually(async () => assert.deepEqual(await north.unbooked(), []));
  assert.equal((await all(store.listOrders({ sku: "pen" }))).length, 1);
  await store.request("PATCH", "/v1/orders/{id}", { path, body: { reference: "invoice-7" } });
  await purchase.modify({ updateShippingAddress: { city: "Salem" } });
  await eventually(async () => assert.deepEqual(await north.unbooked(), []));
  assert.equal((await all(store.listOrders({ sku: "pen" }))).length, 1);
  // The audit needs the name.
  await store.request("PATCH", "/v1/orders/{id}", {
    path,
    body: { reference: purchase.reference },
  });
}
