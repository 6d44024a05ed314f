// The business of the scenes: three shops, a till, and the warehouse that reports to Pygmy.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";

import { Client, type Item, type NewItem, type Order, type Reservation } from "pygmy-client";
import { trusting } from "pygmy-client/node";

import { transfer } from "./bank.js";
import { mollie } from "./mollie.js";
import { serveProviders } from "./provider.js";
import { Purchase, type Units } from "./purchase.js";
import { eventually, TIMEOUT_MS } from "./script.js";
import { Shop } from "./shop.js";
import { stripe } from "./stripe.js";
import { ca } from "./tls.js";

export async function all<Row>(rows: AsyncIterable<Row>): Promise<Row[]> {
  const list = [];
  for await (const row of rows) list.push(row);
  return list;
}

export class Business {
  /** Refunds a late payment whose units are gone, which is the default. */
  readonly north = new Shop("north");
  readonly south = new Shop("south", { whenSoldOut: "backorder" });
  readonly shops = [this.north, this.south];
  /** Sells before it connects, so its scenes compare its stock in place of the audit. */
  readonly east = new Shop("east", { poolSize: 10, hasSearch: true });
  /** An open order of `east` from that time. */
  adopted: Purchase | undefined;
  providersPort = 0;
  readonly store: Client;
  readonly token = readFileSync(`${process.env.SCENES_DIR}/admin.token`, "utf8").trim();
  readonly fetch = trusting(ca);
  /** The units of each counted SKU that have arrived. */
  readonly received = new Map<string, number>();
  /** The SKU of each unit that the till has sold, by its receipt. */
  readonly till = new Map<string, string>();

  constructor(readonly url: string) {
    this.store = new Client(url, { token: this.token, fetch: this.fetch, timeoutMs: TIMEOUT_MS });
  }

  async open(): Promise<void> {
    await this.store.request("PUT", "/v1/policy/stock", { body: { commit_until_shipped: true } });
    await this.store.request("PUT", "/v1/policy/money", { body: { currency: "USD" } });
    this.providersPort = await serveProviders([stripe, mollie]);
    await Promise.all(this.shops.map((shop) => shop.open(this.url, this.providersPort)));
  }

  /** Puts an item on sale in both shops. Without the plugin, each gets half of the units. */
  async offer(sku: string, stock: number, fields: Partial<NewItem> = {}): Promise<void> {
    const item = { sku, title: sku, topic: "Scenes", price_cents: 1190, stock };
    await this.store.createItem({ ...item, ...fields });
    if (fields.track_stock !== false) this.received.set(sku, stock);
    const own = process.env.WITH_PLUGIN === "true" ? 0 : stock / 2;
    for (const shop of this.shops) {
      await shop.offer(sku, own);
      await eventually(async () => assert((await shop.stock())[sku]?.saleable));
    }
  }

  async receive(sku: string, delta: number): Promise<void> {
    await this.store.changeStock((await this.item(sku)).id, { delta, reason: "received" });
    this.received.set(sku, (this.received.get(sku) ?? 0) + delta);
  }

  async sellAtTill(reference: string, sku: string): Promise<void> {
    const facts = { already_sold: true, handed_over: true, unique_reference: true };
    await this.store.placeOrder({ lines: [{ sku, quantity: 1 }], reference, ...facts });
    this.till.set(reference, sku);
    transfer({ reference, cents: 1190 });
  }

  async item(sku: string): Promise<Item> {
    return only(await this.store.getItemsBySku([sku]));
  }

  async holdOf({ reference }: Purchase): Promise<Reservation> {
    return only(await all(this.store.listReservations({ reference })));
  }

  async saleOf({ reference }: Purchase): Promise<Order> {
    return only(await all(this.store.listOrders({ reference })));
  }

  /** The amount and the tax of each row of the journal that moves money for this order. */
  async journalOf(purchase: Purchase): Promise<number[][]> {
    const { id } = await this.saleOf(purchase);
    return (await all(this.store.listJournal()))
      .filter(({ order, amount_cents }) => order === id && amount_cents !== 0)
      .map(({ amount_cents, tax_cents }) => [amount_cents, tax_cents]);
  }

  /** An order whose customer has stayed on the payment page until the hold has expired. */
  async expired(shop: Shop, units: Units): Promise<Purchase> {
    const purchase = await Purchase.cart(shop, units);
    await this.expire(purchase, () => purchase.goTo("ArrangingPayment"));
    return purchase;
  }

  /** Takes a step that makes a hold, and waits until the hold has expired. */
  async expire<T>(purchase: Purchase, step: () => Promise<T>): Promise<T> {
    purchase.shop.wire.shortensHolds = true;
    const result = await step();
    purchase.shop.wire.shortensHolds = false;
    await eventually(async () => assert.equal((await this.holdOf(purchase)).status, "expired"));
    return result;
  }
}

function only<T>([first, ...others]: T[]): T {
  assert(first, "nothing was found");
  assert.deepEqual(others, []);
  return first;
}
