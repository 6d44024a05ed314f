// A shop whose stock locations are Pygmy's: a warehouse, a branch, and a room for damaged goods.

import assert from "node:assert/strict";

import { eventually } from "../../vendure/scenes/script.js";
import type { Business } from "./business.js";
import { Cart, SOLD_OUT } from "./cart.js";
import type { Place } from "./medusa.js";

export async function branches(business: Business): Promise<void> {
  const { west, store } = business;
  const expect = (sku: string, shelves: object, levels: object) =>
    eventually(async () => {
      await west.idle();
      const { locations, on_hand } = await business.item(sku);
      const all = locations ?? [{ location: "main", on_hand }];
      const found = Object.fromEntries(all.map((one) => [one.location, one.on_hand]));
      assert.deepEqual([found, await west.levels(sku)], [shelves, levels]);
    });
  const coats = (quantity: number) => ({ lines: [{ sku: "coat", quantity }] });
  await store.request("PUT", "/v1/policy/stock", { body: { commit_until_shipped: true } });
  await store.putLocation("high-street", { pooled: true });
  const branch = await west.addLocation("Branch", "pickup");
  const damaged = (await west.post("stock-locations", { name: "Damaged" })).id;
  await west.restart({ location: "main" });
  await west.offer("coat", 7);
  const older = await Cart.paid(west, { coat: 1 });
  await older.ship({ coat: 1 });
  await expect("coat", { main: 6 }, { West: [6, 0] });

  await store.bookTransfer({ from: "main", to: "high-street", reference: "coats", ...coats(3) });
  const locations = { [west.ids.location]: "main", [branch.location]: "high-street" };
  await west.restart({ locations });
  await expect("coat", { main: 3, "high-street": 3 }, { West: [3, 0], Branch: [3, 0] });
  const location_levels = [[west.ids.location, 1], [branch.location, 2], [damaged, 4]].map(
    ([location_id, stocked_quantity]) => ({ location_id, stocked_quantity }),
  );
  west.items.set("keg", (await west.post("inventory-items", { sku: "keg", location_levels })).id);
  await west.enterStock("keg", 5, damaged);
  await expect("keg", { main: 1, "high-street": 2 }, {
    West: [1, 0], Branch: [2, 0], Damaged: [5, 0],
  });
  assert.match(await west.run("dry-run"), /"Branch".*: high-street.*"Damaged".*: not shared/s);

  const collected = await Cart.paid(west, { coat: 2 }, branch);
  await expect("coat", { main: 3, "high-street": 3 }, { West: [3, 0], Branch: [3, 2] });
  const booked = await store.getChannelOrder(`west:${collected.id}`);
  assert.equal(booked.pickup_location, "high-street");
  const late = await Cart.full(west, { coat: 1 }, branch);
  const till = { location: "high-street", already_sold: true, handed_over: true };
  await store.placeOrder({ ...till, ...coats(1) });
  await assert.rejects(late.beginPayment(), SOLD_OUT);
  await store.placeOrder(coats(1));
  await expect("coat", { main: 3, "high-street": 2 }, { West: [2, 0], Branch: [2, 2] });
  await collected.pack({ coat: 2 });
  await expect("coat", { main: 3 }, { West: [2, 0], Branch: [0, 0] });

  await collected.takeBack("coat", 1);
  await older.takeBack("coat", 1, 0, branch.location);
  await west.post(`inventory-items/${west.items.get("coat")}/location-levels`, {
    location_id: damaged,
  });
  await collected.takeBack("coat", 1, 0, damaged);
  await west.idle();
  await west.enterStock("coat", 4, branch.location);
  await expect("coat", { main: 4, "high-street": 4 }, {
    West: [3, 0], Branch: [4, 0], Damaged: [1, 0],
  });

  await unshippedSales(business, branch);
  await earlyPickup(business, branch);
  await west.restart({ location: "main" });
  assert.match(await west.run("dry-run"), /warning: Pygmy gets the sum of these locations/);
}

/** Another shop's orders neither move a number that a clerk has saved, nor divide a hold. */
async function unshippedSales(business: Business, branch: Place): Promise<void> {
  const { west, store } = business;
  const sell = (quantity: number) => store.placeOrder({ lines: [{ sku: "hat", quantity }] });
  const expect = (levels: object) =>
    eventually(async () => {
      await west.idle();
      assert.deepEqual(await west.levels("hat"), levels);
    });
  await west.offer("hat", 0);
  await west.idle();
  const levels = `inventory-items/${west.items.get("hat")}/location-levels`;
  await west.post(levels, { location_id: branch.location, stocked_quantity: 4 });
  await sell(3);
  await expect({ West: [0, 0], Branch: [1, 0] });
  for (let save = 0; save < 2; save += 1) {
    await west.enterStock("hat", 5);
    await expect({ West: [5, 0], Branch: [1, 0] });
  }
  assert.equal((await business.item("hat")).on_hand, 9);
  const cart = await Cart.held(west, { hat: 5 });
  await sell(1);
  await expect({ West: [5, 0], Branch: [0, 0] });
  await cart.pay().complete();
  const move = [[west.ids.location, 4], [branch.location, 1]];
  const update = move.map(([location_id, stocked_quantity]) => ({ location_id, stocked_quantity }));
  await assert.rejects(west.post(`${levels}/batch`, { update }), /book their transfer in Pygmy/);
}

/** A customer orders goods for pickup before the shop has heard that the branch has any. */
async function earlyPickup(business: Business, branch: Place): Promise<void> {
  const { west, store } = business;
  await west.offer("scarf", 5);
  await west.idle();
  west.wire.before = west.wire.after = (request) => !request.startsWith("GET /v1/changes");
  const lines = [{ sku: "scarf", quantity: 2 }];
  await store.bookTransfer({ from: "main", to: "high-street", reference: "scarves", lines });
  const cart = await Cart.paid(west, { scarf: 2 }, branch);
  await west.idle();
  west.wire.mend();
  await eventually(async () => {
    assert.deepEqual(await west.levels("scarf"), { West: [3, 0], Branch: [2, 2] });
  });
  await cart.pack({ scarf: 2 });
}
