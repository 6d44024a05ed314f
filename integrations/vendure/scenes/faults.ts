// Scenes in which a process dies, or Pygmy cannot serve a shop.

import assert from "node:assert/strict";

import { audit } from "./audit.js";
import { transfers } from "./bank.js";
import type { Business } from "./business.js";
import { SOLD_OUT } from "./checkout.js";
import type { Provider } from "./provider.js";
import { Purchase } from "./purchase.js";
import { ask, eventually } from "./script.js";

export const UNAVAILABLE = /The stock cannot be checked right now/;
const CUSTOMERS = 200;
const UNITS = 20;
/** Each checkout takes a connection to the database of its shop. */
const AT_ONCE = 50;

async function crowd<T>(people: T[], act: (person: T) => Promise<unknown>): Promise<void> {
  const queue = people.values();
  const lanes = Array.from({ length: AT_ONCE }, async () => {
    for (const person of queue) await act(person);
  });
  await Promise.all(lanes);
}

/** Repeats a step as long as the shop asks for that. Returns false if the units are sold out. */
async function persist(step: () => Promise<void>): Promise<boolean> {
  const refusal = await eventually(async () => {
    const text = await step().then(() => "", String);
    assert.doesNotMatch(text, UNAVAILABLE);
    return text;
  });
  if (refusal) assert.match(refusal, SOLD_OUT);
  return !refusal;
}

/** This scene comes first, because a shop trusts good policies for a minute. */
export async function wrongPolicies(business: Business): Promise<void> {
  await business.offer("key", 1);
  const purchase = await Purchase.cart(business.north, { key: 1 });
  const checkOut = async (currency: string, commit_until_shipped: boolean): Promise<void> => {
    await business.store.request("PUT", "/v1/policy/money", { body: { currency } });
    await business.store.request("PUT", "/v1/policy/stock", { body: { commit_until_shipped } });
    await purchase.goTo("ArrangingPayment");
  };
  await assert.rejects(checkOut("EUR", true), UNAVAILABLE);
  await assert.rejects(checkOut("USD", false), UNAVAILABLE);
  await checkOut("USD", true);
  await purchase.pay("card");
}

export async function rush(business: Business, provider?: Provider): Promise<void> {
  const sku = `${provider?.name ?? "card"}-ticket`;
  await business.offer(sku, UNITS);
  const carts: Purchase[] = [];
  const shops = Array.from({ length: CUSTOMERS / 2 }, () => business.shops).flat();
  await crowd(shops, async (shop) => carts.push(await Purchase.cart(shop, { [sku]: 1 })));

  // The leader dies when half of the units are requested. The next few requests race with its
  // death, and the others wait for it, so that the last units are always sold by another leader.
  let requests = 0;
  let killing: Promise<void> | undefined;
  for (const { wire } of business.shops) {
    wire.before = async (request) => {
      if (request === "POST /v1/reservations" && ++requests > UNITS / 2) {
        killing ??= ask("kill-leader");
        if (requests > UNITS * 0.75) await killing;
      }
      return true;
    };
  }
  const before = transfers().length;
  await crowd(carts, async (cart) => {
    if (provider) {
      await persist(async () => (await provider.begin(cart)).pay());
    } else if (await persist(() => cart.goTo("ArrangingPayment"))) {
      await persist(() => cart.pay("card"));
    }
  });
  const paid = transfers().length - before;
  assert.equal(paid, UNITS, `${paid} of ${CUSTOMERS} customers paid for ${UNITS} units`);
  assert(killing, "the leader was not killed");
  for (const { wire } of business.shops) wire.mend();
  await ask("start-killed-node");
  await audit(business);
  assert.equal((await business.item(sku)).committed, UNITS);
}

/** One shop dies before Pygmy gets its confirmation, and the other before it gets the reply. */
export async function killedShop(business: Business): Promise<void> {
  await business.offer("kettle", 2);
  const cases = [
    [business.north, "before", "held"],
    [business.south, "after", "confirmed"],
  ] as const;
  for (const [shop, moment, status] of cases) {
    const purchase = await Purchase.held(shop, { kettle: 1 });
    let isConfirming = false;
    shop.wire[moment] = (request) => {
      isConfirming ||= request.endsWith("/confirm");
      return !isConfirming;
    };
    await purchase.pay("card");
    await eventually(() => assert(isConfirming));
    await ask("kill-shop", shop.name);
    assert.equal((await business.holdOf(purchase)).status, status);
    assert.equal((await shop.unbooked()).length, 1);
  }
  for (const { wire } of business.shops) wire.mend();
  await Promise.all(business.shops.map((shop) => shop.start()));
}

export async function outOfReach(business: Business): Promise<void> {
  const { north, south } = business;
  await business.offer("pan", 9);
  const earlier = await Purchase.paid(north, { pan: 1 });
  const byCard = await Purchase.held(north, { pan: 1 });
  const byTransfer = await Purchase.held(north, { pan: 2 });
  const undecided = await Purchase.held(north, { pan: 1 });
  await audit(business);

  // Pages, carts and the office keep working, and no card is charged.
  north.wire.before = () => false;
  assert.deepEqual((await north.stock()).pan, { onHand: 9, saleable: 4 });
  const cart = await Purchase.cart(north, { pan: 1 });
  await Promise.all([
    assert.rejects(cart.goTo("ArrangingPayment"), UNAVAILABLE),
    assert.rejects(byCard.pay("card"), UNAVAILABLE),
    undecided.goTo("AddingItems"),
    earlier.ship({ pan: 1 }),
    byTransfer.pay("transfer"),
    Purchase.paid(south, { pan: 1 }),
  ]);
  await byTransfer.cancel({ pan: 1 });
  await byTransfer.refund(1190, { pan: 1 });
  await eventually(async () => assert((await north.unbooked()).some(({ error }) => error)));

  // Now only one checkout waits for Pygmy. Another one is refused, although it would get through.
  let isWaiting = false;
  north.wire.before = (request) => {
    isWaiting ||= request.includes(cart.code);
    return !request.includes(cart.code);
  };
  const waiting = assert.rejects(cart.goTo("ArrangingPayment"), UNAVAILABLE);
  await eventually(() => assert(isWaiting));
  await assert.rejects(byCard.pay("card"), UNAVAILABLE);
  await waiting;

  north.wire.mend();
  await byCard.pay("card");
  await cart.goTo("ArrangingPayment");
  await cart.pay("card");
  // This cart still has the hold that could not be released.
  await undecided.add({ pan: 1 });
  await undecided.goTo("ArrangingPayment");
  await undecided.pay("card");
  await audit(business);
  assert.equal((await business.holdOf(undecided)).status, "confirmed");
  assert.deepEqual(await business.journalOf(byTransfer), [
    [2880, 380],
    [-1190, -190],
  ]);
}
