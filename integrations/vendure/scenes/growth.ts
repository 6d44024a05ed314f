// Scenes in which a clerk adds units or money to a paid order.

import assert from "node:assert/strict";

import { audit } from "./audit.js";
import type { Business } from "./business.js";
import { Purchase } from "./purchase.js";

const FEE = { description: "Wrapping", price: 119, priceIncludesTax: true, taxRate: 19 };

export async function swappedSize(business: Business): Promise<void> {
  const { north, south } = business;
  await business.offer("shirt-m", 1);
  await business.offer("shirt-l", 1);
  const purchase = await Purchase.paid(north, { "shirt-m": 1 });
  const rival = await Purchase.cart(south, { "shirt-l": 1 });
  await assert.rejects(purchase.swap({ "shirt-m": 0 }, { "shirt-l": 2 }), /Pygmy refuses it/);
  // Neither a preview nor a modification that Vendure refuses keeps a hold.
  await purchase.swap({}, { "shirt-l": 1 }, { dryRun: true });
  await assert.rejects(purchase.swap({}, { "shirt-l": 1 }, { couponCodes: ["NO"] }), /COUPON/);
  assert.equal((await business.item("shirt-l")).available, 1);

  north.wire.before = (request) => !request.endsWith("/edit");
  await purchase.swap({ "shirt-m": 0 }, { "shirt-l": 1 });
  await assert.rejects(rival.goTo("ArrangingPayment"), /insufficient stock/);
  await purchase.ship({ "shirt-l": 1 });
  // No reply to the edit ever arrives.
  [north.wire.after, north.wire.before] = [north.wire.before, undefined];
  await audit(business);
  north.wire.mend();
  assert.deepEqual(await business.journalOf(purchase), [
    [1690, 190],
    [1190, 190],
    [-1190, -190],
  ]);
}

export async function grownOrder(business: Business): Promise<void> {
  await business.offer("cup", 9);
  await business.offer("jug", 9);
  const purchase = await Purchase.paid(business.south, { cup: 2 });
  await purchase.modify({ surcharges: [FEE] });
  await purchase.swap({ cup: 5 }, {});
  await purchase.swap({}, { jug: 1 }, { surcharges: [{ ...FEE, price: -1190 }] });
  await audit(business);
  await purchase.swap({ cup: 3 }, { jug: 1 });
  await audit(business);
  const rows = await business.journalOf(purchase);
  assert.deepEqual(
    rows.map(([, tax]) => tax),
    [380, 19, 570, 190, -190, 190, -190, -190],
  );
  await purchase.ship({ cup: 3, jug: 2 });
  await purchase.cancel({ cup: 3, jug: 1 });
  await purchase.refund(1190, { jug: 1 });

  const unpaid = await Purchase.paid(business.south, { cup: 1 });
  unpaid.paysMore = false;
  await unpaid.swap({ cup: 0 }, { jug: 3 });
  await unpaid.cancel();
}
