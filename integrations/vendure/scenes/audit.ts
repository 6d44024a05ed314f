// Compares both shops, the till and the bank with Pygmy's orders, items, ledger and journal.
// It shares no code with the plugin.

import assert from "node:assert/strict";

import type { Order } from "pygmy-client";

import { transfers } from "./bank.js";
import { all, type Business } from "./business.js";
import { eventually, TIMEOUT_MS } from "./script.js";
import type { ShopOrder } from "./shop.js";

/** Units of an order: those that the customer keeps, and those of them that have left the shelf. */
interface Goods {
  reference: string;
  sku: string;
  kept: number;
  gone: number;
}

/** Adds up numbers by name, and leaves out the sums that are 0. */
function totals<T>(rows: T[], entry: (row: T) => [string, number]): Record<string, number> {
  const sums = new Map<string, number>();
  for (const [name, value] of rows.map(entry)) sums.set(name, (sums.get(name) ?? 0) + value);
  return Object.fromEntries([...sums].filter(([, sum]) => sum !== 0));
}

function goodsOf(reference: string, { lines, fulfillments }: ShopOrder): Goods[] {
  const parcels = fulfillments.filter(({ state }) => /Pending|Shipped|Delivered/.test(state));
  const rows = parcels.flatMap((parcel) => parcel.lines);
  const packed = totals(rows, (row) => [row.orderLineId, row.quantity]);
  return lines.map(({ id, quantity: kept, productVariant: { sku } }) => {
    return { reference, sku, kept, gone: Math.min(packed[id] ?? 0, kept) };
  });
}

/** Waits until the shops have nothing left to book. Then all books must agree. */
export async function audit(business: Business): Promise<void> {
  const orders = new Map<string, ShopOrder>();
  for (const shop of business.shops) {
    await eventually(async () => assert.deepEqual(await shop.unbooked(), []));
    for (const order of await shop.placedOrders()) orders.set(`${shop.name}:${order.code}`, order);
  }
  const sales = await all(business.store.listOrders());
  assert.equal(new Set(sales.map(({ reference }) => reference)).size, sales.length, "booked twice");
  for (const { reference, status } of sales) {
    assert.equal(status === "cancelled", orders.get(reference ?? "")?.state === "Cancelled");
  }
  const goods = [
    ...[...orders].flatMap(([reference, order]) => goodsOf(reference, order)),
    ...[...business.till].map(([reference, sku]) => ({ reference, sku, kept: 1, gone: 1 })),
  ].filter(({ sku }) => business.received.has(sku));
  await auditMoney(business, orders, sales);
  await auditLedger(business, goods, sales);
  await auditShelf(business, goods);
}

function referenceOf(sales: Order[], order: number): string {
  return sales.find(({ id }) => id === order)?.reference ?? `order ${order}`;
}

async function auditMoney(
  { store, till }: Business,
  orders: Map<string, ShopOrder>,
  sales: Order[],
): Promise<void> {
  const paid = [...orders].flatMap(([reference, { payments }]) =>
    payments
      .filter(({ state }) => state === "Settled")
      .flatMap(({ amount, refunds }) => [amount, ...refunds.map(({ total }) => -total)])
      .map((cents) => ({ reference, cents })),
  );
  const cash = transfers().filter(({ reference }) => till.has(reference));
  const shops = totals([...paid, ...cash], (row) => [row.reference, row.cents]);
  const bank = totals(transfers(), (row) => [row.reference, row.cents]);
  const rows = await all(store.listJournal());
  const journal = totals(rows, (row) => [referenceOf(sales, row.order), row.amount_cents]);
  const audited = (sums: object) =>
    Object.fromEntries(Object.entries(sums).filter(([name]) => !name.startsWith("east:")));
  assert.deepEqual([audited(journal), audited(bank)], [shops, shops]);
}

async function auditLedger(business: Business, goods: Goods[], sales: Order[]): Promise<void> {
  const reply = await business.fetch(`${business.url}/v1/export?what=ledger&format=ndjson`, {
    method: "GET",
    body: undefined,
    redirect: "manual",
    headers: { Authorization: `Bearer ${business.token}` },
    signal: AbortSignal.timeout(TIMEOUT_MS),
  });
  const text = await reply.text();
  assert(reply.ok, text);
  const rows = text
    .split("\n")
    .slice(0, -1)
    .map((row) => JSON.parse(row) as { sku: string; delta: number; order?: number })
    .filter(({ sku }) => business.received.has(sku));
  const ledger = totals(rows, ({ sku, order, delta }) => {
    return [`${sku} ${order ? referenceOf(sales, order) : "received"}`, delta];
  });
  assert.deepEqual(ledger, {
    ...totals([...business.received], ([sku, units]) => [`${sku} received`, units]),
    ...totals(goods, ({ sku, reference, kept }) => [`${sku} ${reference}`, -kept]),
  });
}

async function auditShelf(business: Business, goods: Goods[]): Promise<void> {
  const gone = totals(goods, (row) => [row.sku, row.gone]);
  const open = totals(goods, (row) => [row.sku, row.kept - row.gone]);
  const shown: Record<string, object> = {};
  for (const [sku, received] of business.received) {
    const item = await business.item(sku);
    const [onHand, committed] = [received - (gone[sku] ?? 0), open[sku] ?? 0];
    const found = { sku, onHand: item.on_hand, committed: item.committed };
    assert.deepEqual(found, { sku, onHand, committed });
    const saleable = onHand - committed - item.reserved + (item.backorder_limit ?? 0);
    shown[sku] = { onHand, saleable: Math.max(saleable, 0) };
  }
  // The pages of a shop may lag behind.
  for (const shop of business.shops) {
    await eventually(async () => {
      const stock = await shop.stock();
      assert.deepEqual(stock, { ...stock, ...shown });
    });
  }
}
