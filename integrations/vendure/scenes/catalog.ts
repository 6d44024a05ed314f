// Scenes in which a clerk changes variants and their stock.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";

import { adoption, expectStock } from "./adoption.js";
import type { Business } from "./business.js";
import { Purchase } from "./purchase.js";
import { eventually } from "./script.js";
import { ERROR } from "./session.js";

export async function newVariants(business: Business): Promise<void> {
  const { east } = business;
  await adoption(business);
  await east.offer("oil", 5, { customFields: { barcode: "2000000000022" } });
  await expectStock(business, { oil: [5, 0] });
  assert.deepEqual((await business.item("oil")).codes, ["2000000000022"]);
  await assert.rejects(east.offer("oil", 1), /another variant has the SKU oil/);
  await assert.rejects(east.offer("", 1), /Enter a SKU/);
  await east.update("oil", { stockLevels: [{ stockLocationId: 1, stockOnHand: 50 }] });
  await business.north.offer("oil", 9);
  assert.deepEqual(await business.north.counters("oil"), [50, 0]);
  await east.offer("gift", 0, { trackInventory: "FALSE" });

  // A count would lack the unit of a parcel, which the outbox would then take again.
  const purchase = await Purchase.paid(east, { gift: 1, oil: 1 });
  east.wire.before = (request) => !request.includes("/ship");
  await purchase.ship({ oil: 1 });
  await assert.rejects(east.update("oil", { stockOnHand: 40 }), /not booked in Pygmy yet/);
  east.wire.mend();
  await eventually(() =>
    assert.rejects(east.update("oil", { sku: "lamp-oil" }), /Change the SKU there first/),
  );
  await expectStock(business, { oil: [49, 0] });
}

/** Scripts keep working and change no stock, whether or not the token has the scope `stock`. */
export async function beforeAdoption(business: Business): Promise<void> {
  await business.offer("wax", 4);
  for (const shop of business.shops) {
    await shop.update("wax", { stockOnHand: 3 });
    await eventually(() => assert.match(shop.log(), /stock of wax is ignored/));
    await shop.offer("wax", 9);
    assert.deepEqual(await shop.counters("wax"), [4, 0]);
    await shop.offer("soap", 3);
    await eventually(() => assert.match(shop.log(), /cannot sell the SKU "soap"/));
  }
  assert.deepEqual(await business.store.getItemsBySku(["soap"]), []);
}

/** The shop does not even try a write that its token does not allow. */
export async function tokenForOrders(business: Business): Promise<void> {
  const { east } = business;
  await adoption(business);
  await east.offer("flour", 5);
  const writes: string[] = [];
  east.wire.token = readFileSync(`${process.env.SCENES_DIR}/south.token`, "utf8").trim();
  east.wire.before = (request) => {
    if (/^POST \/v1\/(items|skus)/.test(request)) writes.push(request);
    return true;
  };
  await assert.rejects(east.update("flour", { stockOnHand: 9 }), /lacks the scope stock/);
  await assert.rejects(east.offer("yeast", 2), /lacks the scope stock/);
  await east.offer("flour", 0);
  assert.deepEqual(await east.counters("flour"), [5, 0]);
  assert.deepEqual(writes, []);
  east.wire.mend();
}

export async function duplicatedProduct(business: Business): Promise<void> {
  const { east, store } = business;
  const { clerk, variants } = east;
  await adoption(business);
  await east.offer("fig", 5);
  const { productId: entityId } = await clerk.call<{ productId: string }>(
    `{ productVariant(id: ${variants.get("fig")}) { productId } }`,
  );
  const withVariants = { name: "includeVariants", value: "true" };
  const duplicatorInput = { code: "product-duplicator", arguments: [withVariants] };
  const { newEntityId } = await clerk.mutate<{ newEntityId: string }>(
    "duplicateEntity",
    "DuplicateEntityInput",
    { entityName: "Product", entityId, duplicatorInput },
    `${ERROR} ... on DuplicateEntitySuccess { newEntityId }`,
  );
  const copy = await clerk.call<{ variants: [{ id: string; sku: string }] }>(
    `{ product(id: ${newEntityId}) { variants { id sku } } }`,
  );
  assert.deepEqual(await store.getItemsBySku([copy.variants[0].sku]), []);
  variants.set("plum", copy.variants[0].id);
  await east.update("plum", { sku: "plum" });
  await expectStock(business, { fig: [5, 0], plum: [0, 0] });
}

/** The tills sell the urn by its barcode, which is its SKU in this shop. */
export async function codeAsSku(business: Business): Promise<void> {
  const { east, store } = business;
  const [barcode, ofSupplier] = ["4006381333931", "2040"];
  await adoption(business);
  const urn = { sku: "urn", title: "Urn", topic: "Home", price_cents: 9, stock: 10 };
  const { id } = await store.createItem({ ...urn, codes: [barcode, ofSupplier] });
  await assert.rejects(east.offer(ofSupplier, 3), /belongs to urn/);
  await east.offer(barcode, 10);
  assert.deepEqual(await store.getItemsBySku([barcode, ofSupplier]), []);
  const purchase = await eventually(() => Purchase.held(east, { [barcode]: 2 }));
  await purchase.pay("transfer");
  await store.changeStock(id, { delta: -3, reason: "damaged" });
  await eventually(async () => assert.deepEqual(await east.counters(barcode), [7, 2]));
}

/** One payment arrives between the two corrections, and one after them. */
export async function correctedSku(business: Business): Promise<void> {
  const { north, store } = business;
  await store.createItem({ sku: "slik", title: "Silk", topic: "Cloth", price_cents: 9, stock: 2 });
  await north.offer("slik", 0);
  const first = await eventually(() => Purchase.held(north, { slik: 1 }));
  const second = await Purchase.held(north, { slik: 1 });
  await store.patchItemBySku("slik", { sku: "silk" });
  await first.pay("transfer");
  await north.update("slik", { sku: "silk" });
  await second.pay("transfer");
  await eventually(async () => assert.deepEqual(await north.unbooked(), []));
  for (const one of [first, second]) assert.equal((await business.holdOf(one)).status, "confirmed");
}

export async function searchIndex(business: Business): Promise<void> {
  const { east, store } = business;
  await adoption(business);
  await east.offer("honey", 0);
  const { id } = await business.item("honey");
  for (const set of [0, 4, 0]) {
    await store.changeStock(id, { set, reason: "count" });
    await eventually(async () => {
      const query = '{ search(input: { term: "honey" }) { items { inStock } } }';
      assert.deepEqual(await east.clerk.call(query), { items: [{ inStock: set > 0 }] });
      assert.deepEqual(await east.counters("honey"), [set, 0]);
    });
  }
}
