// Places an order with the types that openapi-typescript made; for scripts/check/clients-check.sh.

import createClient from "openapi-fetch";
import type { paths } from "./shop.js";

// An EAN, which needs more than 32 bits.
const item = 4006381333931;
const store = createClient<paths>({ baseUrl: process.argv[2] });

function expect(holds: boolean, what: string): asserts holds {
  if (!holds) {
    throw new Error(`not true: ${what}`);
  }
}

function place(quantity: number) {
  return store.POST("/v1/orders", {
    params: { header: { "Idempotency-Key": crypto.randomUUID() } },
    body: { lines: [{ item, quantity, expected_price_cents: 1250 }], customer: "ada" },
  });
}

const pen = await store.PUT("/v1/items/{id}", {
  params: { path: { id: item } },
  body: { title: "Pen", topic: "TypeScript", price_cents: 1250, stock: 5 },
});
expect(pen.data !== undefined, `the item is created: ${pen.error?.detail}`);

const placed = await place(2);
expect(placed.data !== undefined, `the order is placed: ${placed.error?.detail}`);
const { id } = placed.data;
const read = await store.GET("/v1/orders/{id}", { params: { path: { id } } });
expect(read.data !== undefined, `the order is read: ${read.error?.detail}`);
expect(read.data.total_cents === 2500, "the total is 2500");
expect(read.data.lines[0]?.item === item, "the item keeps its number");

const refused = await place(1000);
expect(refused.error?.code === "out_of_stock", "there are not enough units");
expect(refused.error.available === 3, "the problem has the available units");
console.log(`order ${id}`);
