// A Vendure shop, a Medusa shop and a till in PHP sell one stock: shops.js PYGMY_URL

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";

import { Client } from "pygmy-client";
import { trusting } from "pygmy-client/node";

import { transfers } from "../../vendure/scenes/bank.js";
import { type Intent, serveProviders } from "../../vendure/scenes/provider.js";
import { Purchase } from "../../vendure/scenes/purchase.js";
import { ask, eventually } from "../../vendure/scenes/script.js";
import { Shop } from "../../vendure/scenes/shop.js";
import { stripe } from "../../vendure/scenes/stripe.js";
import { ca } from "../../vendure/scenes/tls.js";
import { brokenTill } from "./alerts.js";
import { audit } from "./audit.js";
import { Business } from "./business.js";
import { Cart, SOLD_OUT, UNAVAILABLE } from "./cart.js";
import { DIR, type Place } from "./medusa.js";
import { crowd, type Customer, customerOf, rush } from "./rush.js";

const CUSTOMERS = 200;
const STOCK = { ticket: 20, lamp: 30, "shirt-m": 5, "shirt-l": 2 };

const business = new Business(process.argv[2] ?? "");
const { west, store } = business;
const north = new Shop("north");
/** An order of each shop from before it was connected. */
let older: [Purchase, Cart];
let branch: Place;

async function openVendure(): Promise<Purchase> {
  await north.open(business.url, await serveProviders([stripe]), { hasPlugin: false });
  for (const [sku, units] of Object.entries(STOCK)) await north.offer(sku, units);
  const purchase = await Purchase.paid(north, { lamp: 3, "shirt-m": 1 });
  await purchase.ship({ lamp: 3 });
  await north.migrate();
  return purchase;
}

async function openMedusa(): Promise<Cart> {
  await business.open();
  for (const [sku, units] of Object.entries({ ...STOCK, rug: 6 })) {
    await west.offer(sku, units);
    business.arrive(sku, units);
  }
  await west.changeVariant("rug", { allow_backorder: true });
  const cart = await Cart.paid(west, { rug: 2, lamp: 1, "shirt-m": 1 });
  await cart.ship({ rug: 2 });
  return cart;
}

async function connect(): Promise<void> {
  await store.request("PUT", "/v1/policy/stock", { body: { commit_until_shipped: true } });
  await ask("install-plugins", "released");
  for (const [name, { wire }] of Object.entries({ "old-north": north, "old-west": west })) {
    const body = { name, scopes: ["order" as const, "stock" as const] };
    wire.token = (await store.request("POST", "/v1/tokens", { body })).secret;
  }
  older = await Promise.all([openVendure(), openMedusa()]);
  await north.command("adopt");
  await Promise.all([north.restartWithPlugin(), west.restart({})]);
  assert.match(await west.run("adopt"), /created: 1, .*lamp has 27 units in Pygmy and 30/s);
}

/** Each shop has an unshipped order and a paying customer when it gets its narrow token. */
async function upgrade(): Promise<void> {
  const sold = [await Purchase.paid(north, { lamp: 2 }), await Cart.paid(west, { lamp: 2 })];
  const purchase = await Purchase.held(north, { lamp: 1 });
  const cart = await Cart.held(west, { lamp: 1 });
  await eventually(async () => assert.equal((await business.item("lamp")).committed, 5));
  const limit = async () => (await business.item("rug")).backorder_limit ?? 0;
  assert.equal(await limit(), 1_000_000);
  await west.changeVariant("rug", { allow_backorder: false });
  await ask("install-plugins", "present");
  await Promise.all([north.restartWithPlugin(), west.restart({})]);
  await eventually(async () => assert.equal(await limit(), 0));
  for (const { wire } of [north, west]) wire.mend();
  for (const order of sold) await order.ship({ lamp: 2 });
  await purchase.pay("card");
  await cart.pay().complete();

  await auditAll();
  for (const name of ["north", "west"]) {
    const token = readFileSync(`${DIR}/${name}.token`, "utf8");
    const shop = new Client(business.url, { token, fetch: trusting(ca) });
    for await (const { id, reference } of store.listOrders()) {
      const isSeen = await shop.getOrder(id).then(() => true, () => false);
      assert.equal(isSeen, reference?.startsWith(`${name}:`), `${name} and ${reference}`);
    }
  }
}

async function openBranch(): Promise<void> {
  await store.putLocation("town", { pooled: true });
  const lines = [{ sku: "rug", quantity: 2 }];
  await store.bookTransfer({ from: "main", to: "town", reference: "first", lines });
  branch = await west.addLocation("Town", "pickup");
  north.traits.location = "main";
  const locations = { [west.ids.location]: "main", [branch.location]: "town" };
  await Promise.all([north.restartWithPlugin(), west.restart({ locations })]);
}

async function collection(): Promise<void> {
  const second = await Cart.full(west, { rug: 1 }, branch);
  const cart = await Cart.paid(west, { rug: 2 }, branch);
  await assert.rejects(second.beginPayment(), SOLD_OUT);
  await eventually(async () => assert.deepEqual((await west.levels("rug")).Town, [2, 2]));
  await cart.pack({ rug: 2 });
  await west.idle();
  assert.deepEqual(await west.levels("rug"), { West: [2, 0], Town: [0, 0] });
}

async function vendureCustomer(): Promise<Customer> {
  const purchase = await Purchase.cart(north, { ticket: 1 });
  let intent: Intent;
  return {
    begin: async () => (intent = await stripe.begin(purchase)),
    pay: () => intent.pay(),
    hasPaid: () => transfers().some(({ reference }) => reference === purchase.reference),
  };
}

async function tickets(): Promise<void> {
  const pairs = await crowd(Array.from({ length: CUSTOMERS / 2 }), 4, () =>
    Promise.all([vendureCustomer(), customerOf(west, "ticket")]),
  );
  await rush(pairs.flat(), STOCK.ticket, [north.wire, west.wire]);
  console.log(`  ${pairs.filter(([first]) => first.hasPaid()).length} of them in Vendure`);
  await eventually(async () => {
    assert.equal((await business.item("ticket")).committed, STOCK.ticket);
  });
  await assert.rejects(business.till("hold 1 ticket=1"), { code: 1 });
}

async function swaps(): Promise<void> {
  await older[0].swap({ "shirt-m": 0 }, { "shirt-l": 1 });
  await west.post(await older[1].edit({ "shirt-m": 0 }, { "shirt-l": 1 }));
  await assert.rejects(business.till("hold 2 shirt-l=1"), { code: 1 });
}

async function returns(): Promise<void> {
  await older[0].cancel({ lamp: 1 });
  await older[1].takeBack("rug", 1);
  for (const line of ["hold 3 lamp=2", "sell 3 lamp=2", "return 3 lamp=1"]) {
    await business.till(line);
  }
}

async function killedShops(): Promise<void> {
  north.wire.before = (request) => !request.endsWith("/confirm");
  west.wire.before = (request) => !/^PUT \/v1\/channel-orders\/[^/]+$/.test(request);
  await Promise.all([Purchase.paid(north, { lamp: 1 }), Cart.paid(west, { lamp: 1 })]);
  for (const name of ["north", "west"]) await ask("kill-shop", name);
  assert.equal((await business.item("lamp")).reserved, 2);
  for (const { wire } of [north, west]) wire.mend();
  await Promise.all([north.start(), west.start()]);
}

async function outage(): Promise<void> {
  const purchase = await Purchase.cart(north, { lamp: 1 });
  await ask("kill-facade");
  await Promise.all([
    assert.rejects(stripe.begin(purchase), UNAVAILABLE),
    assert.rejects(Cart.held(west, { lamp: 1 }), UNAVAILABLE),
    assert.rejects(business.till("sell 4 lamp=1"), { code: 3 }),
    ...older.map((order) => order.ship({ "shirt-l": 1 })),
  ]);
  await ask("start-facade");
  await business.till("sync");
}

async function restore(): Promise<void> {
  await ask("restore");
  await business.till("resend");
}

/** Vendure lowers a line's quantity for a return, and keeps its parcel. */
async function auditAll(): Promise<void> {
  await eventually(async () => assert.deepEqual(await north.unbooked(), []));
  const goods = (await north.placedOrders()).flatMap(({ lines, fulfillments }) =>
    lines.map(({ id, quantity, productVariant: { sku } }) => {
      const packed = fulfillments
        .flatMap((parcel) => parcel.lines)
        .reduce((sum, row) => sum + (row.orderLineId === id ? row.quantity : 0), 0);
      return { sku, quantity, shipped: Math.min(packed, quantity), restocked: 0 };
    }),
  );
  await audit(business, goods);
  await eventually(async () => {
    for (const [sku, shown] of Object.entries(await north.stock())) {
      const { on_hand: onHand, available: saleable } = await business.item(sku);
      assert.deepEqual({ sku, ...shown }, { sku, onHand, saleable });
    }
  });
}

const SCENES = {
  "two shops with products and open orders connect, with the released plugins": connect,
  "both upgrade their plugins, and get narrow tokens": upgrade,
  "a branch opens": openBranch,
  "a backup": () => ask("back-up"),
  "a customer collects in the branch": collection,
  "200 customers of both want 20 units, with the leader killed": tickets,
  "each shop swaps M for L": swaps,
  "each system takes goods back": returns,
  "both shops are killed between a payment and its booking": killedShops,
  "an outage": outage,
  "a restore, which loses all of that": restore,
  "a broken till, whose alerts fire in Prometheus": () => brokenTill(business),
};

async function main(): Promise<void> {
  for (const [name, play] of Object.entries(SCENES)) {
    console.log(name);
    const start = performance.now();
    await play();
    await auditAll();
    const seconds = Math.round((performance.now() - start) / 1000);
    console.log(`  all systems agree with the ledger (${seconds} s)`);
  }
  process.exit(0);
}

void main();
