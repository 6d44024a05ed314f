// Scenes in which the shop `east`, which already sells, gets the plugin and loses it again.

import assert from "node:assert/strict";

import { all, type Business } from "./business.js";
import { Purchase } from "./purchase.js";
import { ask, eventually } from "./script.js";

/** Waits for the outbox, and compares each item's units on hand and committed. */
export async function expectStock(business: Business, stock: Record<string, number[]>) {
  await eventually(async () => {
    assert.deepEqual(await business.east.unbooked(), []);
    const items = await business.store.getItemsBySku(Object.keys(stock));
    const found = items.map(({ sku, on_hand, committed }) => [sku, [on_hand, committed]]);
    assert.deepEqual(Object.fromEntries(found), stock);
  });
}

/** The other scenes of `east` begin with this one, which is played only once. */
export async function adoption(business: Business): Promise<void> {
  const { east, store } = business;
  if (east.url) return;
  await east.open(business.url, business.providersPort, { hasPlugin: false });
  await store.createItem({ sku: "salt", title: "Salt", topic: "Food", price_cents: 1, stock: 7 });
  for (const [sku, units] of Object.entries({ tea: 20, jam: 3, salt: 50, twin: 2, "": 1 })) {
    await east.offer(sku, units);
  }
  await east.offer("twin", 4);
  await east.offer("voucher", 0, { trackInventory: "FALSE" });
  const open = await Purchase.paid(east, { tea: 3, jam: 3, salt: 1, twin: 2, "": 1 });
  await open.ship({ tea: 1, twin: 1 });
  const closed = await Purchase.paid(east, { tea: 3 });
  await closed.ship({ tea: 3 });

  await east.migrate();
  const plan = await east.command("adopt", "--dry-run");
  assert.match(plan, /to create: 3, with 19 units.*salt has 7 .*empty SKU.*SKU twin.*adopt: 1/s);
  assert.deepEqual(await store.getItemsBySku(["tea"]), []);

  // The server has no plugin yet. It sells and packs during the copy, and after it.
  let selling: Promise<unknown> | undefined;
  east.wire.before = async (request) => {
    if (request !== "POST /v1/items") return true;
    await (selling ??= Promise.all([open.ship({ tea: 1 }), Purchase.paid(east, { tea: 2 })]));
    return true;
  };
  assert.match(await east.command("adopt"), /created: 3, with 19 units.*so far: 2/s);
  east.wire.mend();
  await expectStock(business, { tea: [15, 3], jam: [3, 3], salt: [7, 1] });
  assert.deepEqual(await all(store.listOrders({ reference: closed.reference })), []);
  await (await Purchase.paid(east, { tea: 2 })).ship({ tea: 1 });
  await closed.cancel({ tea: 1 });
  await east.restartWithPlugin();
  await expectStock(business, { tea: [15, 4] });

  await assert.rejects(Purchase.cart(east, { jam: 1 }), /INSUFFICIENT_STOCK/);
  await Purchase.paid(east, { voucher: 1 });
  await east.update("twin", { sku: "twin-red" });
  assert.match(await east.command("adopt"), /created: 2, with 5 units/);
  await assert.rejects(open.swap({ tea: 2 }, { salt: 7 }), /was not modified/);
  await open.swap({ tea: 2 }, { salt: 6 });
  await open.ship({ jam: 3 });
  await closed.cancel({ tea: 1 });
  await expectStock(business, { tea: [16, 3], jam: [0, 0], salt: [7, 7], "twin-red": [3, 1] });
  business.adopted = open;
}

/** The command starts the plugin as a server does. */
export async function wrongToken(business: Business): Promise<void> {
  const { south } = business;
  await assert.rejects(south.command("adopt"), /the token lacks the scope stock/);
  south.hasToken = false;
  await assert.rejects(south.command("remove", "--dry-run"), /the token is missing/);
  south.hasToken = true;
}

export async function removal(business: Business): Promise<void> {
  const { east, store } = business;
  await adoption(business);
  await east.offer("rice", 10);
  const open = await Purchase.paid(east, { rice: 2 });
  await store.placeOrder({ lines: [{ sku: "rice", quantity: 3, total_cents: 0 }] });
  await ask("kill-shop", east.name);
  assert.match(await east.command("remove"), /lose pygmy-hold: 1/);
  await expectStock(business, { rice: [8, 3], salt: [0, 0] });

  east.hasPlugin = false;
  await east.start();
  assert.deepEqual((await east.stock()).rice, { onHand: 7, saleable: 5 });
  await open.ship({ rice: 2 });
  await Purchase.paid(east, { rice: 5 });
  assert.deepEqual((await east.stock()).rice, { onHand: 5, saleable: 0 });
  await backOut(business);
}

/** The shop connects again, sells, and leaves before any server has run with the plugin. */
async function backOut(business: Business): Promise<void> {
  const { east, store } = business;
  await east.offer("bean", 10);
  east.hasPlugin = true;
  await assert.rejects(east.command("adopt"), /give the option `shop` a new name/);
  assert.deepEqual(await store.getItemsBySku(["bean"]), []);
  east.traits.alias = "east-2";
  await assert.rejects(east.command("adopt"), /the token is for the shop east, and not east-2/);
  const body = { name: "east-2", shop: true, location: "any" };
  east.wire.token = (await store.request("POST", "/v1/tokens", { body })).secret;
  await east.command("adopt");
  await (await Purchase.paid(east, { bean: 3 })).ship({ bean: 1 });
  await ask("kill-shop", east.name);
  await east.command("remove");
  await expectStock(business, { bean: [7, 0] });
  east.hasPlugin = false;
  await east.start();
  assert.deepEqual(await east.counters("bean"), [9, 2]);
  await ask("kill-shop", east.name);
}
