// The TypeScript client in the suite: program.mjs OPTIONS. See conftest.py.

import { readFileSync } from "node:fs";
import process from "node:process";
import { createInterface } from "node:readline";
import { inspect } from "node:util";

import { Client, isRefused, PygmyError } from "pygmy-client";
import { trusting } from "pygmy-client/node";

const { urls, timeout_s, ca_file, token, consistency } = JSON.parse(process.argv[2]);
const fetch = ca_file && trusting(readFileSync(ca_file));
const store = new Client(urls, { timeoutMs: 1000 * timeout_s, token, consistency, fetch });
const input = createInterface({ input: process.stdin })[Symbol.asyncIterator]();
let feed;

async function all(rows) {
  const list = [];
  for await (const row of rows) list.push(row);
  return list;
}

const commands = {
  order: ({ body, key }) => store.placeOrder(body, { key }),
  prepare: ({ body }) => store.prepare("POST", "/v1/orders", { body }),
  evaluate: async ({ expression }) => eval(expression),
  resume: (pending) => store.resume(pending),
  async checkout({ items }) {
    const lines = (await store.getItems(items)).map(({ id, price_cents }) => {
      return { item: id, quantity: 1, expected_price_cents: price_cents };
    });
    const held = await store.reserve({ lines });
    const order = await store.confirm(held.id);
    return store.ship(order.id);
  },
  get_order: ({ id }) => store.getOrder(id),
  async orders({ customer, ...query }) {
    return (await all(store.listOrdersOf(customer, query))).map(({ id }) => id);
  },
  async changes({ position, until, location }) {
    feed ??= store.follow(position, { kinds: ["order"], location });
    for (const ids = []; ; ) {
      const { value: page } = await feed.next();
      ids.push(...page.changes.map(({ id }) => id));
      if (ids.includes(until)) return { ids, position: page.position };
    }
  },
  async method({ name, arguments: values, fields, if_version, timeout_s }) {
    const method = name.replace(/_(.)/g, (_, letter) => letter.toUpperCase());
    const { dry_run: dryRun, ...body } = fields ?? {};
    const timeoutMs = timeout_s ? 1000 * timeout_s : undefined;
    const options = { ifVersion: if_version ?? undefined, dryRun, timeoutMs };
    const value = await store[method](...values, ...(fields ? [body] : []), options);
    if (value instanceof Map) return Object.fromEntries(value);
    return value?.[Symbol.asyncIterator] ? all(value) : value;
  },
  request: ({ method, path, ...parts }) => store.request(method, path, parts),
  /** Aborts an order when the next line arrives. */
  async abort({ body, key }) {
    const controller = new globalThis.AbortController();
    input.next().then(() => controller.abort());
    return store.placeOrder(body, { key, signal: controller.signal });
  },
};

function describe(error) {
  if (error instanceof TypeError) return { error: "usage", message: error.message };
  if (!(error instanceof PygmyError)) throw error;
  return {
    error: isRefused(error) ? "refused" : error.outcome,
    code: error.problem?.code ?? null,
    message: inspect(error, { depth: null, showHidden: true }),
    pending: error.pending ?? null,
    lines: error.lines?.map(({ item }) => item),
    sku: error.sku ?? null,
    skus: error.lines?.map(({ sku }) => sku ?? null),
  };
}

for await (const line of input) {
  const { do: name, ...command } = JSON.parse(line);
  const reply = await commands[name](command).then((ok) => ({ ok: ok ?? null }), describe);
  process.stdout.write(`${JSON.stringify(reply)}\n`);
}
