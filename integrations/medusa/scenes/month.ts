// Scenes of an ordinary month, in which clerks and customers change their minds.

import assert from "node:assert/strict";

import { eventually } from "../../vendure/scenes/script.js";
import { audit } from "./audit.js";
import type { Business } from "./business.js";
import { Cart, SOLD_OUT, UNAVAILABLE } from "./cart.js";

export async function preOrder(business: Business): Promise<void> {
  const { west, store } = business;
  await business.offer("harp", 1);
  await west.changeVariant("harp", { allow_backorder: true });
  await business.till("hold harp harp=1");
  const early = await Cart.paid(west, { harp: 2 });
  await west.idle();
  await business.till("hold harp harp=1");
  await assert.rejects(business.till("hold second harp=1"), { code: 1 });
  await business.till("hold harp");
  await west.post(`orders/${early.order}/cancel`);
  await audit(business);

  // The operator lets other shops take back-orders.
  await store.patchItemBySku("harp", { backorder_limit: 1_000_000 });
  await west.changeVariant("harp", { allow_backorder: false });
  const last = await Cart.held(west, { harp: 1 });
  await assert.rejects(Cart.held(west, { harp: 1 }), SOLD_OUT);
  await last.pay().complete();
  await west.idle();
  assert.equal((await business.item("harp")).backorder_limit, 1_000_000);
}

export async function correctedSkus(business: Business): Promise<void> {
  const { west, store } = business;
  await west.offer("tpyo", 9);
  const earlier = await Cart.paid(west, { tpyo: 2 });
  const paying = await Cart.held(west, { tpyo: 1 });
  await west.idle();
  const { id } = await business.item("tpyo");
  const expect = (on_hand: number, committed: number) =>
    eventually(async () => {
      await west.idle();
      const item = await store.getItem(id);
      const shown = (await west.levels("tpyo")).West ?? [];
      const found = [item.on_hand, item.committed, item.reserved, shown[0]];
      assert.deepEqual(found, [on_hand, committed, 0, on_hand]);
    });

  west.wire.before = (request) => !request.startsWith("GET /v1/changes");
  await store.patchItem(id, { sku: "typo" });
  await Cart.paid(west, { tpyo: 1 });
  west.wire.mend();
  await paying.pay().complete();
  await earlier.ship({ tpyo: 2 });
  await west.enterStock("tpyo", 8);
  await expect(8, 2);
  assert.match(west.log(), /has the SKU typo in Pygmy, and tpyo in Medusa/);
  await west.post(`inventory-items/${west.items.get("tpyo")}`, { sku: "typo" });

  await west.changeVariant("tpyo", { sku: "type" });
  await business.till("sell type type=3");
  await expect(5, 2);
  await store.patchItem(id, { sku: "type" });
  assert.doesNotMatch(await west.run("adopt"), /created: [^0]|other stock/);
  // A later scene connects the shop again, and a former SKU would link nothing.
  await west.post(`inventory-items/${west.items.get("tpyo")}`, { sku: "type" });
}

/** The blue cups have begun as red ones, and the forks beside the item that Pygmy has of them. */
export async function confusedSkus(business: Business): Promise<void> {
  const { west, store } = business;
  const create = async (name: string, sku: string, stocked_quantity: number) => {
    const location_levels = [{ location_id: west.ids.location, stocked_quantity }];
    const { id } = await west.post("inventory-items", { sku, location_levels });
    await west.idle();
    west.items.set(name, id);
    await west.post(`inventory-items/${id}`, { sku: name });
    await west.idle();
  };
  await create("blue", "red", 10);
  await create("red", "red", 2);
  assert.deepEqual(await west.levels("red"), { West: [2, 0] });
  assert.match(west.log(), /is not shared, because Pygmy's item red has the stock of/);
  await store.patchItemBySku("red", { sku: "blue" });
  // A till may still sell the blue cups as red ones, so the office must confirm the new meaning.
  await eventually(() => assert.match(west.log(), /cannot create red.*belongs to blue/));
  await west.offerKit("red cups", { red: 1 });
  await assert.rejects(Cart.held(west, { "red cups": 1 }), UNAVAILABLE);
  const body = { sku: "red", title: "Red", topic: "North", price_cents: 1, stock: 2 };
  await store.request("POST", "/v1/items", { query: { take: true }, body });
  business.arrive("blue", 10);
  business.arrive("red", 2);

  await store.createItem({ sku: "fork", title: "Fork", topic: "North", price_cents: 1, stock: 7 });
  await west.offer("frok", 5);
  const paying = await Cart.held(west, { frok: 1 });
  west.items.set("fork", west.items.get("frok") ?? "");
  const inventoryItem = `inventory-items/${west.items.get("fork")}`;
  await west.post(inventoryItem, { sku: "fork" });
  await west.idle();
  assert.match(west.log(), /Another item has that SKU/);
  await assert.rejects(Cart.held(west, { frok: 1 }), UNAVAILABLE);
  await paying.pay().complete();
  await west.idle();
  await west.post(`orders/${paying.order}/cancel`);
  await west.idle();
  const { id } = await business.item("frok");
  await store.request("DELETE", "/v1/items/{id}", { path: { id } });
  await west.post(inventoryItem, { title: "Fork" });
  await west.idle();
  await west.offerKit("fork", { fork: 1 });
  await Cart.paid(west, { fork: 6 });
  business.arrive("fork", 7);
}

export async function clerksReservation(business: Business): Promise<void> {
  const { west } = business;
  await business.offer("couch", 2);
  const expect = (levels: number[], available: number) =>
    eventually(async () => {
      await west.idle();
      const found = [await west.levels("couch"), (await business.item("couch")).available];
      assert.deepEqual(found, [{ West: levels }, available]);
    });
  const place = { inventory_item_id: west.items.get("couch"), location_id: west.ids.location };
  const { id } = await west.post("reservations", { ...place, quantity: 1 });
  await expect([2, 1], 1);

  // The till's customer was first.
  await business.till("hold couch couch=1");
  await assert.rejects(west.post(`reservations/${id}`, { quantity: 2 }), /all but 0 of couch/);
  await business.till("hold couch");
  west.wire.before = (request) => !request.startsWith("PUT");
  await west.post(`reservations/${id}`, { quantity: 2 });
  await business.till("hold couch couch=1");
  west.wire.mend();
  await eventually(() => assert.match(west.log(), /couch is promised elsewhere/));
  await business.till("hold couch couch=1");
  await business.till("hold couch");
  await expect([2, 2], 0);
  await assert.rejects(Cart.held(west, { couch: 1 }), /insufficient_inventory/);
  await assert.rejects(business.till("hold couch couch=1"), { code: 1 });
  await west.removeReservations("couch");
  await expect([2, 0], 2);

  // Medusa keeps too large a reservation after this edit.
  await business.offer("tile", 24);
  const cart = await Cart.paid(west, { tile: 4 });
  await cart.ship({ tile: 2 });
  await west.post(await cart.edit({ tile: 2 }, { couch: 1 }));
  await eventually(async () => {
    await west.idle();
    assert.equal((await west.levels("tile")).West?.[0], 22);
  });
  await west.removeReservations("tile");
}

export async function emptiedCart(business: Business): Promise<void> {
  const { west } = business;
  await business.offer("pan", 3);
  await business.offer("lid", 1);
  const expect = (...units: number[]) =>
    eventually(async () => {
      const items = [await business.item("pan"), await business.item("lid")];
      assert.deepEqual(items.map(({ reserved }) => reserved), units);
    });
  const cart = await Cart.held(west, { pan: 3, lid: 1 });
  await cart.change("pan", 2);
  await expect(2, 1);
  await cart.change("lid", 0);
  await expect(2, 0);
  await cart.change("pan", 0);
  await expect(0, 0);
}

/** The tills sell the urn by its barcode. The bowl's SKU is the urn's number at its supplier. */
export async function codesAsSkus(business: Business): Promise<void> {
  const { west, store } = business;
  const [barcode, ofSupplier] = ["4006381333931", "2040"];
  const urn = { sku: "urn", title: "Urn", topic: "North", price_cents: 1, stock: 10 };
  const { id } = await store.createItem({ ...urn, codes: [barcode, ofSupplier] });
  await west.offer(barcode, 10);
  await west.offer(ofSupplier, 3);
  await west.idle();
  assert.deepEqual(await store.getItemsBySku([barcode, ofSupplier]), []);
  await Cart.paid(west, { [barcode]: 2 });
  await assert.rejects(Cart.held(west, { [ofSupplier]: 1 }), UNAVAILABLE);

  await west.post(`inventory-items/${west.items.get(ofSupplier)}`, { sku: "own bowl" });
  await west.idle();
  await Cart.paid(west, { [ofSupplier]: 1 });
  await west.idle();
  const items = [await store.getItem(id), await business.item("own bowl")];
  assert.deepEqual(items.map(({ available }) => available), [8, 2]);
}
