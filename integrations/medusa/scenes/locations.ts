// A shop in a store with several places, with and without the option `location`.

import assert from "node:assert/strict";

import { ask, eventually } from "../../vendure/scenes/script.js";
import type { Business } from "./business.js";
import { Cart } from "./cart.js";

export async function ownLocation(business: Business): Promise<void> {
  const { west, store } = business;
  const rye = (quantity: number) => ({ lines: [{ sku: "rye", quantity }] });
  const expect = (shelves: object, saleable: number) =>
    eventually(async () => {
      await west.idle();
      const stocked = (await business.item("rye")).locations?.filter((one) => one.on_hand) ?? [];
      const found = Object.fromEntries(stocked.map((one) => [one.location, one.on_hand]));
      assert.deepEqual([found, (await west.saleable()).rye], [shelves, saleable]);
    });
  await store.request("PUT", "/v1/policy/stock", { body: { commit_until_shipped: true } });
  await store.putLocation("town", { pooled: true });
  await store.putLocation("van", { pooled: false });
  await west.restart({ location: "town" });
  await west.offer("rye", 9);
  await expect({ town: 9 }, 9);
  for (const to of ["main", "van"]) {
    await store.bookTransfer({ from: "town", to, reference: "first", ...rye(2) });
  }
  await store.setSafetyStocks({ location: "town", ...rye(1) });
  await expect({ main: 2, town: 5, van: 2 }, 6);
  await west.enterStock("rye", 8);
  // The unbooked unit of the van lowers the offer until its delivery is entered.
  await store.placeOrder({ location: "van", already_sold: true, handed_over: true, ...rye(3) });
  await expect({ main: 2, town: 7 }, 7);
  await store.bookDelivery({ location: "van", reference: "late", ...rye(1) });
  await expect({ main: 2, town: 7 }, 8);
  const cart = await Cart.paid(west, { rye: 5 });
  await cart.ship({ rye: 2 });
  await cart.takeBack("rye", 1);
  await expect({ main: 2, town: 6 }, 4);

  await west.restart({});
  const warning = "set `location` to one of main, town";
  await eventually(() => assert(west.log().includes(warning), "no warning"));
  await cart.ship({ rye: 3 });
  await expect({ town: 5 }, 4);
  await assert.rejects(west.enterStock("rye", 3), /Pygmy refuses it/);
  await west.enterStock("rye", 5);
  await expect({ main: 1, town: 5 }, 5);
}

/** The shop's stall closes while the shop runs. It moves to the mall, and gets a token there. */
export async function closedLocation(business: Business): Promise<void> {
  const { west, store } = business;
  const shelves = async (sku: string) => {
    await west.idle();
    const { locations, on_hand } = await business.item(sku);
    return locations?.map((one) => `${one.location} ${one.on_hand}`) ?? [`main ${on_hand}`];
  };
  await store.request("PUT", "/v1/policy/stock", { body: { commit_until_shipped: true } });
  for (const name of ["stall", "mall"]) await store.putLocation(name, { pooled: true });
  const { secret: token } = await store.request("POST", "/v1/tokens", {
    body: { name: "mall", scopes: ["order", "stock"], location: "mall" },
  });
  await west.offer("malt", 3);
  await west.idle();
  await west.enterStock("malt", 5);
  const early = await Cart.paid(west, { malt: 1 });
  const parcel = await early.pack({ malt: 1 });
  await west.idle();
  await ask("back-up");

  await west.restart({ location: "stall" });
  await store.putLocation("stall", { pooled: false });
  await assert.rejects(west.enterStock("malt", 9), /was not changed.*a pooled location/);
  await eventually(() => store.deleteLocation("stall"));
  await Cart.paid(west, { malt: 2 });
  await eventually(async () => assert.equal((await business.item("malt")).committed, 2));
  await west.offer("hops", 4);
  await eventually(() => assert.match(west.log(), /cannot create hops in Pygmy: No location/));

  west.configure({ token });
  await assert.rejects(west.run("dry-run"), { stdout: /the token books at \\?"mall/ });
  await west.restart({ token, location: "mall" });
  await eventually(async () => assert.deepEqual(await shelves("hops"), ["mall 4"]));
  await west.post(`${parcel}/cancel`);
  assert.deepEqual(await shelves("malt"), ["main 5"]);

  await ask("restore");
  await eventually(async () => assert.deepEqual(await shelves("hops"), ["mall 4"]));
  assert.deepEqual(await shelves("malt"), ["main 5"]);
}
