// The checkout of a shop: reserves the cart, takes the payment and places the order.
//
//     node checkout.ts http://127.0.0.1:8080 ada 5:2:999 7:9:1200
//
// The arguments are the store, the customer, and the lines of the cart as ITEM:QUANTITY:PRICE. The
// price, in cents, is the one that the customer has seen. Copy it into a project with the package
// of client/typescript. Before Node.js 22.18, use `npx tsx` in place of `node`.

import { setTimeout as sleep } from "node:timers/promises";

import { Client, isRefused, OutcomeUnknown } from "pygmy-client";
import type { LineProblem, NewOrderLine, Reservation } from "pygmy-client";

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

/** Returns the order, or undefined if nothing in the cart can be sold. */
async function checkout(store: Client, customer: string, cart: Cart) {
  while (cart.size > 0) {
    let held: Reservation;
    try {
      held = await store.reserve({ lines: [...cart.values()], customer, ttl_seconds: 900 });
    } catch (error) {
      if (!isRefused(error) || error.lines.length === 0) throw error;
      // Here, the customer accepts the corrected cart and clicks again.
      error.lines.forEach((line) => correct(cart, line));
      continue;
    }
    await pay(held.total_cents);
    try {
      return await store.confirm(held.id);
    } catch (error) {
      if (isRefused(error)) console.log(`Refunded ${held.total_cents} cents.`);
      if (!isRefused(error, "wrong_state")) throw error;
      console.log("The reservation has expired.");
    }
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
  if (!(error instanceof OutcomeUnknown)) throw error;
  // Refund nothing yet: a shop stores this with the cart, and passes it to `resume` later.
  console.error(`No result yet: ${JSON.stringify(error.pending)}`);
  process.exitCode = 1;
}
