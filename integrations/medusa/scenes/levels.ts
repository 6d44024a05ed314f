// Scenes in which a save of stock could book a wrong difference.

import assert from "node:assert/strict";

import { ask, eventually } from "../../vendure/scenes/script.js";
import { audit } from "./audit.js";
import type { Business } from "./business.js";
import { Cart, SOLD_OUT } from "./cart.js";

/** More than a server has connections to its database. */
const SAVES = 12;

export async function twoServers(business: Business): Promise<void> {
  const { west } = business;
  const second = await west.addServer("second");
  await business.offer("nail", 48);
  const saves = [west, second].flatMap((server) =>
    Array.from({ length: SAVES }, () => server.enterStock("nail", 60)),
  );
  await Promise.all(saves);
  assert.equal((await business.item("nail")).on_hand, 60);
  business.arrive("nail", 12);

  const carts = await Promise.all([west, second].map((one) => Cart.held(one, { nail: 30 })));
  await assert.rejects(Cart.held(second, { nail: 1 }), SOLD_OUT);
  for (const cart of carts) await cart.pay().complete();
  await audit(business);
  await ask("kill-shop", "second");
}

export async function repeatedSave(business: Business): Promise<void> {
  const { west } = business;
  await business.offer("bolt", 48);
  const path = `/admin/inventory-items/${west.items.get("bolt")}/location-levels/batch`;
  const update = [{ location_id: west.ids.location, stocked_quantity: 60 }];
  const browser = new AbortController();
  west.wire.before = (request) => {
    if (request.endsWith("/bolt/stock")) browser.abort();
    return true;
  };
  await assert.rejects(west.call(path, { update }, browser.signal), { name: "AbortError" });
  await west.call(path, { update });
  west.wire.mend();
  assert.equal((await business.item("bolt")).on_hand, 60);
  business.arrive("bolt", 12);

  // The page still shows 60, and the entered number wins.
  await business.till("sell bolt bolt=3");
  await audit(business);
  await west.enterStock("bolt", 72);
  business.arrive("bolt", 15);

  await business.store.patchItemBySku("bolt", { active: false });
  await assert.rejects(west.enterStock("bolt", 80), /bolt shows 0 because it is inactive/);
  await business.store.patchItemBySku("bolt", { active: true });
}

/** The units move to the attic, and then stay in the stock without that level. */
export async function deletedLevel(business: Business): Promise<void> {
  const { west } = business;
  await business.offer("rope", 6);
  const levels = `inventory-items/${west.items.get("rope")}/location-levels`;
  const attic = (await west.post("stock-locations", { name: "Attic" })).id;
  await west.post(`stock-locations/${attic}/sales-channels`, { add: [west.ids.channel] });
  for (const [location_id, stocked_quantity] of [[attic, 6], [west.ids.location, 0]]) {
    const old = await west.call<{ inventory_levels: [{ id: string }] }>(`/admin/${levels}`);
    const deletion = { delete: [old.inventory_levels[0].id], force: true };
    const create = [{ location_id, stocked_quantity }];
    await west.post(`${levels}/batch`, { ...deletion, create });
    assert.equal((await business.item("rope")).on_hand, 6);
    await audit(business);
  }
}

/** The shop has no option `locations`. Its goods wait in a room until they are checked. */
export async function roomWithoutChannel(business: Business): Promise<void> {
  const { west } = business;
  const expect = (units: number) =>
    eventually(async () => {
      await west.idle();
      assert.equal((await business.item("bowl")).on_hand, units);
    });
  const room = (await west.post("stock-locations", { name: "Unchecked" })).id;
  await west.offer("bowl", 2);
  const cart = await Cart.paid(west, { bowl: 1 });
  await cart.ship({ bowl: 1 });
  const level = { location_id: room, stocked_quantity: 4 };
  await west.post(`inventory-items/${west.items.get("bowl")}/location-levels`, level);
  await cart.takeBack("bowl", 1, 0, room);
  await expect(1);
  assert.deepEqual(await west.levels("bowl"), { West: [1, 0], Unchecked: [5, 0] });
  assert.match(await west.run("dry-run"), /"Unchecked".* with 5 units: not shared/);

  await west.post(`stock-locations/${room}/sales-channels`, { add: [west.ids.channel] });
  await expect(6);
  await west.sql(`INSERT INTO pygmy.due (kind, key) VALUES ('order', '${cart.order}')`);
  await expect(6);
}

/** The outbox is busy, as during an import, so Pygmy lacks the item when its customer pays. */
export async function brandNewProduct(business: Business): Promise<void> {
  const { west } = business;
  let resume: ((passes: boolean) => void) | undefined;
  west.wire.before = (request) => {
    if (resume || request !== "POST /v1/items") return true;
    return new Promise((resolve) => (resume = resolve));
  };
  await west.offer("ladle", 3);
  business.arrive("ladle", 3);
  await eventually(() => assert(resume));
  await Cart.paid(west, { ladle: 2 });
  resume?.(true);
  west.wire.mend();
}
