// The checkout of a shop: reserves the cart, takes the payment and places the order.
//
//     node checkout.ts http://127.0.0.1:8080 ada 5:2:999 7:9:1200
//
// The arguments are the store, the customer, and the lines of the cart as ITEM:QUANTITY:PRICE. The
// price, in cents, is the one that the customer has seen. Copy it into a project with the package
// of client/typescript.

import { setTimeout as sleep } from "node:timers/promises";

import { Client, isRefused, OutcomeUnknown, PygmyError } from "pygmy-client";
import type { LineProblem, NewOrderLine, Order, PendingWrite, Reservation } from "pygmy-client";

type Cart = Map<number, NewOrderLine>;

/** Changes a line of the cart that the store refused. */
function correct(cart: Cart, { code, item, available, price_cents }: LineProblem) {
  const line = cart.get(item);
  if (line && code === "price_changed") {
    line.expected_price_cents = price_cents;
    console.log(`Item ${item} costs ${price_cents} cents now.`);
  } else if (line && available) {
    line.quantity = available;
    console.log(`Of item ${item}, only ${available} units are left.`);
  } else {
    cart.delete(item);
    console.log(`Item ${item} is sold out.`);
  }
}

/** Takes the place of the payment provider. */
async function pay(cents: number) {
  await sleep(100);
  console.log(`Paid ${cents} cents.`);
}

/** Takes the place of the payment provider. */
function refund(cents: number) {
  console.log(`Refunded ${cents} cents.`);
}

/** Returns the order of a paid cart, or null if there will be none. An error decides nothing. */
async function settle(store: Client, pending: PendingWrite): Promise<Order | null> {
  try {
    return await store.resume<Order>(pending);
  } catch (error) {
    if (error instanceof OutcomeUnknown && !error.isKeyForgotten) throw error;
    // No retry can change the result, as after a refusal or a restore.
    return (await store.listOrders({ reference: pending.key }).next()).value ?? null;
  }
}

/** Returns the order, or undefined if nothing in the cart can be sold. */
async function checkout(store: Client, customer: string, cart: Cart) {
  while (cart.size > 0) {
    // Each click on "Buy" has its own reference, which is also the key of its confirmation.
    const reference = crypto.randomUUID();
    let held: Reservation;
    try {
      const lines = [...cart.values()];
      held = await store.reserve({ lines, customer, reference, ttl_seconds: 900 });
    } catch (error) {
      if (!isRefused(error) || error.lines.length === 0) throw error;
      // Here, the customer accepts the corrected cart and clicks again.
      error.lines.forEach((line) => correct(cart, line));
      continue;
    }
    // A shop stores this with the cart, and settles it after a restart.
    const pending = await store.prepare("POST", "/v1/reservations/{id}/confirm", {
      path: { id: held.id },
      key: reference,
    });
    // A restore before `prepare` may have given the number to another customer.
    if ((await store.getReservation(held.id)).reference !== reference) continue;
    await pay(held.total_cents);
    // The customer has paid, so only the answer of the store ends the wait.
    for (;;) {
      try {
        const order = await settle(store, pending);
        if (order) return order;
        break;
      } catch (error) {
        if (!(error instanceof PygmyError)) throw error;
        console.error(`Trying again: ${error.message}`);
        await sleep(1000);
      }
    }
    refund(held.total_cents);
    console.log("The reservation has expired.");
  }
}

const [url = "", customer = "", ...lines] = process.argv.slice(2);
const cart: Cart = new Map();
for (const line of lines) {
  const [item = 0, quantity = 0, expected_price_cents = 0] = line.split(":").map(Number);
  cart.set(item, { item, quantity, expected_price_cents });
}
try {
  const order = await checkout(new Client(url, { timeoutMs: 60_000 }), customer, cart);
  console.log(order ? `Order ${order.id} is placed.` : "Nothing in the cart can be sold.");
} catch (error) {
  if (!(error instanceof PygmyError)) throw error;
  console.error(`The checkout failed before the payment: ${error.message}`);
  process.exitCode = 1;
}
