// A crowd that wants too few units, while the leader is killed.

import assert from "node:assert/strict";

import { ask, eventually } from "../../vendure/scenes/script.js";
import type { Wire } from "../../vendure/scenes/wire.js";
import { Cart, UNAVAILABLE } from "./cart.js";
import type { Medusa } from "./medusa.js";

export interface Customer {
  /** Asks for the payment page. */
  begin(): Promise<unknown>;
  pay(): Promise<unknown>;
  /** By the books of the payment provider. */
  hasPaid(): boolean;
}

const EARLY = 4;
const AT_ONCE = 50;
/** Medusa gives up on an item's lock after 5 s, which a busy machine reaches with more. */
const PAYMENTS_AT_ONCE = 4;

export async function crowd<T, R>(people: T[], lanes: number, act: (person: T) => Promise<R>) {
  const [queue, results] = [people.values(), [] as R[]];
  const lane = async (): Promise<void> => {
    for (const person of queue) results.push(await act(person));
  };
  await Promise.all(Array.from({ length: lanes }, lane));
  return results;
}

export async function customerOf(shop: Medusa, sku: string): Promise<Customer> {
  const cart = await Cart.full(shop, { [sku]: 1 });
  return {
    begin: () => cart.beginPayment(),
    pay: () => cart.pay().completeByWebhook(),
    hasPaid: () => cart.intent?.balance > 0,
  };
}

/** Every customer who gets the payment page pays. */
export async function rush(customers: Customer[], units: number, wires: Wire[]): Promise<void> {
  // The leader dies when half of the units are requested. The next few requests race with its
  // death, and the others wait for it, so that the last units are always sold by another leader.
  let requests = 0;
  let killing: Promise<void> | undefined;
  for (const wire of wires) {
    wire.before = async (request) => {
      if (/^POST \/v1\/reservations$|\/hold$/.test(request) && ++requests > units / 2) {
        killing ??= ask("kill-leader");
        if (requests > units * 0.75) await killing;
      }
      return true;
    };
  }
  const admit = async (customer: Customer): Promise<Customer[]> => {
    const refusal = await eventually(async () => {
      const text = await customer.begin().then(() => "", String);
      assert.doesNotMatch(text, UNAVAILABLE);
      return text;
    });
    if (refusal) assert.match(refusal, /Sold out|insufficient stock/);
    return refusal ? [] : [customer];
  };
  // Otherwise the faster shop can get all units.
  const admitted = await crowd(customers.slice(0, EARLY), EARLY, admit);
  admitted.push(...(await crowd(customers.slice(EARLY), AT_ONCE, admit)));
  assert(killing, "the leader was not killed");
  assert.equal(admitted.flat().length, units);
  await crowd(admitted.flat(), PAYMENTS_AT_ONCE, (customer) => customer.pay());
  for (const wire of wires) wire.mend();
  await ask("start-killed-node");
  assert.equal(customers.filter((customer) => customer.hasPaid()).length, units);
  console.log(`  ${units} of ${customers.length} customers have paid`);
}
