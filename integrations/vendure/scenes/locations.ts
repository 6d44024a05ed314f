// A shop in a store with several places, without and with the option `location`.

import assert from "node:assert/strict";

import { adoption } from "./adoption.js";
import type { Business } from "./business.js";
import { Purchase } from "./purchase.js";
import { eventually } from "./script.js";

export async function ownLocation(business: Business): Promise<void> {
  const { east, store } = business;
  const expect = (sku: string, shelves: object, onHand: number, saleable: number) =>
    eventually(async () => {
      const stocked = (await business.item(sku)).locations?.filter((one) => one.on_hand) ?? [];
      const found = Object.fromEntries(stocked.map((one) => [one.location, one.on_hand]));
      assert.deepEqual([found, (await east.stock())[sku]], [shelves, { onHand, saleable }]);
      assert.equal((await east.counters(sku))[0], onHand);
    });
  await adoption(business);
  await east.offer("rye", 9);
  for (const to of ["town", "van"]) {
    // The clerk enters a delivery as a higher number.
    await store.putLocation(to, { pooled: to === "town", withhold_found: false });
    const lines = [{ sku: "rye", quantity: 3 }];
    await store.bookTransfer({ from: "main", to, reference: "first", lines });
  }
  await expect("rye", { main: 3, town: 3, van: 3 }, 9, 6);
  await assert.rejects(east.update("rye", { stockOnHand: 8 }), /Count it in Pygmy/);

  east.traits.location = "van";
  await assert.rejects(east.command("adopt"), /a pooled location of the store: main, town/);
  east.traits.location = "town";
  await east.restartWithPlugin();
  const purchase = await Purchase.paid(east, { rye: 4 });
  await purchase.ship({ rye: 2 });
  await expect("rye", { main: 3, town: 1, van: 3 }, 1, 2);
  await assert.rejects(purchase.ship({ rye: 2 }), /INSUFFICIENT_STOCK_ON_HAND/);
  await purchase.cancel({ rye: 3 });
  await expect("rye", { main: 3, town: 2, van: 3 }, 2, 5);
  await eventually(() => east.update("rye", { stockOnHand: 7 }));
  await expect("rye", { main: 3, town: 7, van: 3 }, 7, 10);

  // The first save creates the item, and does not learn it.
  east.wire.after = (request) => request !== "POST /v1/items";
  await assert.rejects(east.offer("curd", 4), /does not answer/);
  east.wire.mend();
  await eventually(() => east.offer("curd", 4));
  await expect("curd", { town: 4 }, 4, 4);

  // The option counts, whatever the location of the token.
  const { secret } = await store.request("POST", "/v1/tokens", {
    body: { name: "van", shop: true, channel: "east", location: "van" },
  });
  east.wire.token = secret;
  await east.offer("oat", 2);
  await expect("oat", { town: 2 }, 2, 2);
  assert.equal((await business.item("oat")).committed, 0);
  const open = await Purchase.paid(east, { curd: 2 });
  const parcel = await open.ship({ curd: 2 });
  await expect("curd", { town: 2 }, 2, 2);
  await store.putLocation("stall", { pooled: true });
  east.traits.location = "stall";
  await east.restartWithPlugin();
  await open.moveParcel(parcel, "Cancelled");
  await expect("curd", { town: 4 }, 0, 2);
  delete east.traits.location;
  await assert.rejects(east.command("adopt"), /the token books at "van"/);
  east.wire.mend();

  // The stall closes while the shop runs.
  await store.deleteLocation("stall");
  await assert.rejects(east.update("rye", { stockOnHand: 1 }), /not changed.*a pooled location/);
  await assert.rejects(east.offer("whey", 3), /No location is named/);
  const warning = /can guess wrong; set `location` to one of main, town/;
  assert.doesNotMatch(east.log(), warning);
  await east.restartWithPlugin();
  await eventually(() => assert.match(east.log(), warning));
  await east.offer("whey", 3);
  await expect("whey", {}, 3, 3);
}
