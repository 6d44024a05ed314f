// The checkout of a shop: reserves the cart, takes the payment and places the order.
//
//     node examples/checkout/checkout.ts http://127.0.0.1:8080 ada 5:2:999 7:9:1200
//
// The arguments are the store, the customer, and the lines of the cart as ITEM:QUANTITY:PRICE. The
// price, in cents, is the one that the customer has seen. Needs Node.js 22.18; with an older one,
// use `npx tsx` in place of `node`.

import { setTimeout as sleep } from "node:timers/promises";

const RESERVATION_S = 900;
// One attempt to send a write. A facade replies within 10 s.
const ATTEMPT_MS = 15_000;
// All attempts to send a write. An election takes a few seconds at most.
const WRITE_MS = 60_000;

type Line = { item: number; quantity: number; expected_price_cents: number };
type Refusal = { code?: string; item?: number; available?: number; price_cents?: number };
/** An error of the store. If it refuses several lines, `lines` has all of them. */
type Problem = Refusal & {
  detail: string;
  outcome: "applied" | "not_applied" | "unknown";
  retryable: boolean;
  lines?: Refusal[];
};
type Reply<Result> = { result: Result; refused?: never } | { refused: Problem };

/** Sends a write until its result is known: always with the same key, so it is applied once. */
async function write<Result>(url: string, key: string, body: object): Promise<Reply<Result>> {
  const deadline = Date.now() + WRITE_MS;
  let isUnknown = false;
  for (let pause = 100; ; pause = Math.min(2 * pause, 2000)) {
    let problem: Problem;
    let retryAfter = 0;
    let isRecorded = false;
    try {
      const reply = await fetch(url, {
        method: "POST",
        headers: { "Content-Type": "application/json", "Idempotency-Key": key },
        body: JSON.stringify(body),
        signal: AbortSignal.timeout(ATTEMPT_MS),
      });
      if (reply.ok) {
        return { result: await reply.json() };
      }
      problem = await reply.json();
      retryAfter = Number(reply.headers.get("Retry-After")) || 0;
      isRecorded = reply.headers.has("Pygmy-Recorded");
    } catch (error) {
      // The connection broke, or the reply is not from the store.
      problem = { outcome: "unknown", retryable: true, detail: String(error) };
    }
    // Once an attempt may have been applied, only a recorded refusal holds for all of them.
    isUnknown = (isUnknown && !isRecorded) || problem.outcome !== "not_applied";
    if (!isUnknown && !problem.retryable) {
      return { refused: problem };
    }
    if (Date.now() > deadline) {
      throw new Error(`No result. Continue with the key ${key}: ${problem.detail}`);
    }
    console.error(`Trying again: ${problem.detail}`);
    await sleep(Math.max(1000 * retryAfter, pause));
  }
}

/** Changes every line of the cart that the store refused. */
function correct(cart: Map<number, Line>, problem: Problem) {
  for (const { code, item = 0, available = 0, price_cents = 0 } of problem.lines ?? [problem]) {
    const line = cart.get(item);
    if (line && code === "price_changed") {
      line.expected_price_cents = price_cents;
      console.log(`Item ${item} costs ${price_cents} cents now.`);
    } else if (line && available > 0) {
      line.quantity = available;
      console.log(`Of item ${item}, only ${available} units are left.`);
    } else {
      cart.delete(item);
      console.log(`Item ${item} is sold out.`);
    }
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

/** Returns the number of the order, or undefined if nothing in the cart can be sold. */
async function checkout(store: string, customer: string, cart: Map<number, Line>) {
  while (cart.size > 0) {
    // A click on "Buy" is a new attempt, with new keys. Store the attempt with the cart, so that a
    // restarted program can continue it.
    const attempt = crypto.randomUUID();
    const reserved = await write<{ id: number; total_cents: number }>(
      `${store}/v1/reservations`,
      `${attempt}-reserve`,
      { lines: [...cart.values()], customer, ttl_seconds: RESERVATION_S },
    );
    if (reserved.refused) {
      if (reserved.refused.item === undefined) {
        throw new Error(reserved.refused.detail);
      }
      // Here, the customer accepts the corrected cart and clicks again.
      correct(cart, reserved.refused);
      continue;
    }
    const { id, total_cents } = reserved.result;
    await pay(total_cents);
    const confirm = `${store}/v1/reservations/${id}/confirm`;
    const confirmed = await write<{ id: number }>(confirm, `${attempt}-confirm`, {});
    if (!confirmed.refused) {
      return confirmed.result.id;
    }
    refund(total_cents);
    if (confirmed.refused.code !== "wrong_state") {
      throw new Error(confirmed.refused.detail);
    }
    console.log("The reservation has expired.");
  }
}

const [store = "", customer = "", ...lines] = process.argv.slice(2);
const cart = new Map<number, Line>();
for (const line of lines) {
  const [item = 0, quantity = 0, expected_price_cents = 0] = line.split(":").map(Number);
  cart.set(item, { item, quantity, expected_price_cents });
}
const order = await checkout(store, customer, cart);
console.log(order ? `Order ${order} is placed.` : "Nothing in the cart can be sold.");
