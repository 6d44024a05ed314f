// Scenes in which the customer pays at a provider, and the shop hears of it afterwards.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";

import { audit } from "./audit.js";
import { transfers } from "./bank.js";
import { all, type Business } from "./business.js";
import { SOLD_OUT } from "./checkout.js";
import { UNAVAILABLE } from "./faults.js";
import { mollie } from "./mollie.js";
import type { Provider } from "./provider.js";
import { Purchase } from "./purchase.js";
import { eventually } from "./script.js";
import { ERROR } from "./session.js";
import { stripe } from "./stripe.js";

/** Waits for the event about the cancellation, and compares the cents that have moved. */
async function expectCancelled(purchase: Purchase, cents = [1690, -1690]): Promise<void> {
  const mail = `${process.env.SCENES_DIR}/${purchase.code}.mail`;
  await eventually(() => assert.equal(readFileSync(mail, "utf8"), String(cents.length > 0)));
  assert.equal((await purchase.order()).state, "Cancelled");
  const moved = transfers().filter(({ reference }) => reference === purchase.reference);
  assert.deepEqual(
    moved.map((row) => row.cents),
    cents,
  );
}

export async function lastUnit(business: Business, provider: Provider): Promise<void> {
  const sku = `${provider.name}-drum`;
  await business.offer(sku, 1);
  const winner = await Purchase.cart(business.north, { [sku]: 1 });
  const loser = await Purchase.cart(business.south, { [sku]: 1 });
  const intent = await provider.begin(winner);
  await audit(business);
  await assert.rejects(provider.begin(loser), SOLD_OUT);
  await intent.pay();
  await intent.report();
  await audit(business);
  assert.equal((await business.saleOf(winner)).reservation, (await business.holdOf(winner)).id);
}

/** Both plugins run the checker `pygmy-hold` of the method `card`. */
export async function arrangedFirst(business: Business, provider: Provider): Promise<void> {
  const { north, south } = business;
  const sku = `${provider.name}-harp`;
  await business.offer(sku, 1);
  const slow = await business.expired(south, { [sku]: 1 });
  await audit(business);
  const intent = await provider.begin(await Purchase.held(north, { [sku]: 1 }));
  await assert.rejects(provider.begin(slow), new RegExp(`Sold out: ${sku}`));
  await intent.pay();
  await intent.report();
}

/** The order stays a cart during the payment, so its customer can still change it. */
export async function changedCart(business: Business, provider: Provider): Promise<void> {
  const sku = `${provider.name}-bowl`;
  await business.offer(sku, 3);
  const purchase = await Purchase.cart(business.north, { [sku]: 2 });
  const earlier = await provider.begin(purchase);
  await audit(business);
  await eventually(() => purchase.replace({ [sku]: 3 }));
  await provider.begin(purchase);
  assert.equal((await business.item(sku)).reserved, 3);
  await audit(business);
  await eventually(() => purchase.replace({ [sku]: 2 }));
  await earlier.pay();
  await audit(business);
  assert.equal((await business.holdOf(purchase)).status, "confirmed");
}

/** Both requests look for the order's hold before either has made it. */
export async function doubleClick(business: Business): Promise<void> {
  const { north } = business;
  for (const stock of [1, 2]) {
    const sku = `spoon-${stock}`;
    await business.offer(sku, stock);
    const purchase = await Purchase.cart(north, { [sku]: 1 });
    let requests = 0;
    north.wire.before = async (request) => {
      if (request === "POST /v1/reservations" && ++requests === 1)
        await eventually(() => assert(requests > 1));
      return true;
    };
    await Promise.all([stripe.begin(purchase), stripe.begin(purchase)]);
    north.wire.mend();
    assert.equal((await business.item(sku)).reserved, 1);
    const { id } = await purchase.customer.call<{ id: string }>("{ activeOrder { id } }");
    await north.clerk.mutate("cancelOrder", "CancelOrderInput", { orderId: id });
  }
}

/** One shop meets a store in maintenance, and the other cannot reach it. */
export async function outage(business: Business, provider: Provider): Promise<void> {
  const { north, south, store } = business;
  const sku = `${provider.name}-sled`;
  await business.offer(sku, 8);
  const shops = [south, south, north, north, north, north, north];
  const purchases = await Promise.all(shops.map((shop) => Purchase.cart(shop, { [sku]: 1 })));
  const intents = await Promise.all(purchases.map((purchase) => provider.begin(purchase)));
  await purchases[0]?.goTo("ArrangingPayment");
  const later = await Purchase.cart(north, { [sku]: 1 });

  await store.request("POST", "/v1/cluster/maintenance", { body: { on: true } });
  const requests = new Set<string>();
  south.wire.before = (request) => {
    if (!/items\?ids=|clusterz/.test(request)) requests.add(request.replace(/\?.*/, ""));
    return false;
  };
  await Promise.all(intents.map((intent) => intent.pay()));
  for (const purchase of purchases) assert.equal((await purchase.order()).state, "PaymentSettled");
  await assert.rejects(provider.begin(later), UNAVAILABLE);
  for (const path of ["orders", "changes"]) requests.delete(`GET /v1/${path}`);
  assert.deepEqual([...requests], [], "only the outbox and the feed may wait for Pygmy");

  south.wire.mend();
  await store.request("POST", "/v1/cluster/maintenance", { body: { on: false } });
  await (await provider.begin(later)).pay();
  await audit(business);
  assert.equal((await business.item(sku)).committed, 8);
}

export async function latePayments(business: Business, provider: Provider): Promise<void> {
  const [sold, deleted, free] = [
    `${provider.name}-fan`,
    `${provider.name}-hat`,
    `${provider.name}-pen`,
  ];
  const linger = async (sku: string) => {
    await business.offer(sku, 1);
    const purchase = await Purchase.cart(business.north, { [sku]: 1 });
    return { purchase, intent: await business.expire(purchase, () => provider.begin(purchase)) };
  };
  const lost = [await linger(sold), await linger(deleted)];
  const lucky = await linger(free);
  const cart = await eventually(() => Purchase.cart(business.north, { [deleted]: 1 }));
  await business.sellAtTill(`till:${sold}`, sold);
  const path = { id: (await business.item(deleted)).id };
  await business.store.request("DELETE", "/v1/items/{id}", { path });
  business.received.delete(deleted);
  await assert.rejects(provider.begin(cart), SOLD_OUT);

  for (const { purchase, intent } of lost) {
    await intent.pay();
    await expectCancelled(purchase);
    await intent.report();
  }
  await lucky.intent.pay();
  await audit(business);
  assert.deepEqual(await business.journalOf(lucky.purchase), [[1690, 190]]);
}

/** No intent is made in another currency, but a channel can change its currency afterwards. */
export async function otherCurrency(business: Business, provider: Provider): Promise<void> {
  const { north, store } = business;
  const sku = `${provider.name}-map`;
  await business.offer(sku, 1);
  const sellIn = (code: string): Promise<unknown> => {
    const channel = { id: 1, defaultCurrencyCode: code, availableCurrencyCodes: ["USD", "EUR"] };
    return north.clerk.mutate("updateChannel", "UpdateChannelInput", channel);
  };
  const purchase = await Purchase.cart(north, { [sku]: 1 });
  const intent = await provider.begin(purchase);
  await sellIn("EUR");
  const change = `mutation { setCurrencyCodeForOrder(currencyCode: EUR) { ${ERROR} } }`;
  await purchase.customer.call(change);
  await assert.rejects(provider.begin(purchase), UNAVAILABLE);
  await intent.pay();
  await expectCancelled(purchase);
  assert.deepEqual(await all(store.listOrders({ reference: purchase.reference })), []);
  await sellIn("USD");
}

export async function authorized(business: Business): Promise<void> {
  const payLater = { immediateCapture: false };
  await business.offer("sofa", 1);
  const slow = await Purchase.cart(business.north, { sofa: 1 });
  const quick = await Purchase.cart(business.south, { sofa: 1 });
  const late = await business.expire(slow, () => mollie.begin(slow, payLater));
  const intent = await mollie.begin(quick, payLater);
  await audit(business);
  await intent.authorize();
  assert.equal((await quick.order()).state, "PaymentAuthorized");
  await eventually(() => business.saleOf(quick));
  await intent.pay();
  await late.authorize();
  await expectCancelled(slow, []);
}

/** A clerk uses the same API as a webhook, but acts before the payment. */
export async function clerksLink(business: Business): Promise<void> {
  const { north } = business;
  await business.offer("desk", 1);
  const cart = await Purchase.cart(north, { desk: 1 });
  const arranged = await business.expired(north, { desk: 1 });
  await business.sellAtTill("till:desk", "desk");
  for (const { customer } of [cart, arranged]) {
    const { id: orderId } = await customer.call<{ id: string }>("{ activeOrder { id } }");
    const link = north.clerk.mutate("createMolliePaymentIntent", "MolliePaymentIntentInput", {
      orderId,
    });
    await assert.rejects(link, SOLD_OUT);
  }
}
