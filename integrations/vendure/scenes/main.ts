// Plays the scenes, and compares all books after each: main.js PYGMY_URL PATTERN

import assert from "node:assert/strict";

import * as adoption from "./adoption.js";
import { audit } from "./audit.js";
import { all, Business } from "./business.js";
import * as catalog from "./catalog.js";
import * as checkout from "./checkout.js";
import * as faults from "./faults.js";
import * as growth from "./growth.js";
import * as intents from "./intents.js";
import * as locations from "./locations.js";
import { mollie } from "./mollie.js";
import * as office from "./office.js";
import type { Provider } from "./provider.js";
import * as recovery from "./recovery.js";
import { stripe } from "./stripe.js";
import * as times from "./times.js";

type Scenes = Record<string, (business: Business) => Promise<void>>;

const PROVIDER_SCENES = {
  "two customers for the last unit": intents.lastUnit,
  "a storefront that enters ArrangingPayment first": intents.arrangedFirst,
  "a cart that changes during its payment": intents.changedCart,
  "payments during an outage": intents.outage,
  "late payments for a sold, a deleted and a free unit": intents.latePayments,
  "an order in another currency": intents.otherCurrency,
  "a rush of 200 customers for 20 units, with the leader killed": faults.rush,
};

function scenesWith(provider: Provider): Scenes {
  const scenes: Scenes = {};
  for (const [name, play] of Object.entries(PROVIDER_SCENES)) {
    scenes[`${provider.name}: ${name}`] = (business) => play(business, provider);
  }
  return scenes;
}

const SCENES: Scenes = {
  "a store with the wrong policies": faults.wrongPolicies,
  "a SKU corrected during a payment": catalog.correctedSku,
  "variants and stock of shops that are not adopted": catalog.beforeAdoption,
  "east: a shop that already sells connects": adoption.adoption,
  "east: new variants and stock edits": catalog.newVariants,
  "east: a token for orders, and a second listing": catalog.tokenForOrders,
  "east: a barcode and a supplier's number as SKUs": catalog.codeAsSku,
  "east: a duplicated product": catalog.duplicatedProduct,
  "east: the search index and the dashboard follow": catalog.searchIndex,
  "east: a restart": recovery.restart,
  "east: twelve checkouts while Pygmy hangs": recovery.hangingStore,
  "east: a start during an outage, and a restore": recovery.restoredStore,
  "east: parcels and returns around a count": times.ordinaryOrder,
  "east: an adopted order around a count": times.adoptedOrder,
  "east: a sale and its parcel, both booked after a count": times.lateSale,
  "more parcels than a report has lines": times.manyParcels,
  "east: a store with several locations": locations.ownLocation,
  "east: the plugin is removed, and again before a restart": adoption.removal,
  "a rush of 200 customers for 20 units, with the leader killed": faults.rush,
  "an abandoned cart": checkout.abandonedCart,
  "a late payment, with the unit free": checkout.latePaymentWithUnitFree,
  "a late payment, with the unit gone": checkout.latePaymentWithUnitGone,
  "a sale at a till": checkout.saleAtTill,
  "a transfer for a unit that a till has sold, or a deleted item": checkout.transferWithoutGoods,
  "a cancelled back-ordered line": office.cancelledBackOrder,
  "a fulfillment taken back": office.fulfillmentTakenBack,
  "a coupon, a return and refunds": office.returnAndRefunds,
  "a voided payment": office.voidedPayment,
  "a parcel that is reported late": office.lateParcel,
  "goods that are not counted": office.uncountedGoods,
  "a modified order": office.modifiedOrder,
  "a swapped size": growth.swappedSize,
  "an order that grows": growth.grownOrder,
  "a missing token, and one without the scope stock": adoption.wrongToken,
  "an erased customer": office.erasedCustomer,
  "a shop killed between payment and confirmation": faults.killedShop,
  "Pygmy out of reach": faults.outOfReach,
  ...scenesWith(stripe),
  "stripe: a double click, and a cancelled cart": intents.doubleClick,
  ...scenesWith(mollie),
  "mollie: authorized payments": intents.authorized,
  "mollie: a clerk's payment link for a sold unit": intents.clerksLink,
};

async function main(url = "", pattern = ""): Promise<void> {
  const scenes = Object.entries(SCENES).filter(([name]) => new RegExp(pattern).test(name));
  assert(scenes.length > 0, `no scene matches ${pattern}: ${Object.keys(SCENES).join("; ")}`);
  const business = new Business(url);
  await business.open();
  for (const [name, play] of scenes) {
    console.log(name);
    const start = performance.now();
    await play(business);
    await audit(business);
    assert.deepEqual(await all(business.store.listReservations({ status: "held" })), []);
    console.log(`  the books agree (${Math.round((performance.now() - start) / 1000)} s)`);
  }
  process.exit(0);
}

void main(...process.argv.slice(2));
