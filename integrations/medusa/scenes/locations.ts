// A shop in a store with several places, with and without the option `location`.

import assert from "node:assert/strict";

import { eventually } from "../../vendure/scenes/script.js";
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
  // The unbooked unit of the van takes nothing from the pool.
  await store.placeOrder({ location: "van", already_sold: true, handed_over: true, ...rye(3) });
  await expect({ main: 2, town: 7 }, 8);
  const cart = await Cart.paid(west, { rye: 5 });
  await cart.ship({ rye: 2 });
  await cart.takeBack("rye", 1);
  await expect({ main: 2, town: 6 }, 4);

  await west.restart({});
  await cart.ship({ rye: 3 });
  await expect({ town: 5 }, 4);
  await assert.rejects(west.enterStock("rye", 3), /Pygmy refuses it/);
  await west.enterStock("rye", 5);
  await expect({ main: 1, town: 5 }, 5);
}
