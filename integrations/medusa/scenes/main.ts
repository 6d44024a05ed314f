// Plays the scenes, and compares all books after each: main.js PYGMY_URL PATTERN

import assert from "node:assert/strict";

import { audit } from "./audit.js";
import { branches } from "./branches.js";
import { Business } from "./business.js";
import * as checkout from "./checkout.js";
import * as faults from "./faults.js";
import * as levels from "./levels.js";
import * as locations from "./locations.js";
import * as month from "./month.js";
import * as office from "./office.js";
import * as operator from "./operator.js";
import { largeShop } from "./size.js";
import * as times from "./times.js";

const ADOPTION = ["a shop with open and old orders connects", operator.adoption] as const;
const SCENES = {
  "a token that can only read, and a wrong certificate": operator.wrongAccess,
  "two customers and the till want the last unit": checkout.lastUnit,
  "a declined card": checkout.declinedCard,
  "late payments for a free and a sold unit": checkout.latePayments,
  "a kit, its part, and a changed kit": checkout.kits,
  "a back-order, and a limit for each customer": checkout.limits,
  "a swap, a cancelled parcel and a cancelled order": office.swap,
  "an exchange and a claim, both cancelled": office.replacements,
  "a return with a damaged unit": office.damagedReturn,
  "a draft order": office.draft,
  "an order without a cart": office.orderWithoutCart,
  "a clerk edits the stock": office.stockEdits,
  "month: a pre-order that ends": month.preOrder,
  "month: SKUs that are corrected in both systems": month.correctedSkus,
  "month: SKUs that other items have": month.confusedSkus,
  "month: a barcode and a supplier's number as SKUs": month.codesAsSkus,
  "month: a clerk's reservation, and one that Medusa leaves behind": month.clerksReservation,
  "month: an emptied cart": month.emptiedCart,
  "a product that is bought before Pygmy has it": levels.brandNewProduct,
  "a deleted level": levels.deletedLevel,
  "a room without a sales channel, which then gets one": levels.roomWithoutChannel,
  "a save that is broken off and repeated, and a stale page": levels.repeatedSave,
  "two servers save one level at once, and sell it": levels.twoServers,
  "a second adoption": operator.secondAdoption,
  "a rush of 40 customers for 10 units, with the leader killed": faults.killedLeader,
  "a shop killed during a payment": faults.killedShop,
  "an outage": faults.outage,
  "parcels and returns around a count": times.lateParcels,
  "a clock that is ahead": times.refusedTimes,
  "a restore": faults.restore,
  "the plugin is removed, and added again": operator.removal,
  "a store with several locations": locations.ownLocation,
  "a closed location, a token with a location, and a restore": locations.closedLocation,
  "a warehouse, a branch with pickup, and a room for damaged goods": branches,
  "100,000 orders and 50,000 variants": largeShop,
};

async function main(url = "", pattern = ""): Promise<void> {
  const scenes = Object.entries(SCENES).filter(([name]) => new RegExp(pattern).test(name));
  assert(scenes.length > 0, `no scene matches ${pattern}: ${Object.keys(SCENES).join("; ")}`);
  const business = new Business(url);
  await business.open();
  for (const [name, play] of [ADOPTION, ...scenes]) {
    console.log(name);
    const start = performance.now();
    await play(business);
    await audit(business);
    console.log(`  the books agree (${Math.round((performance.now() - start) / 1000)} s)`);
  }
  process.exit(0);
}

void main(...process.argv.slice(2));
