// A shop with 100,000 orders and 50,000 variants, which are copies of one purchase's rows.

import assert from "node:assert/strict";

import { ask, eventually } from "../../vendure/scenes/script.js";
import type { Business } from "./business.js";
import { Cart } from "./cart.js";
import type { Medusa } from "./medusa.js";

const [ORDERS, VARIANTS] = [100_000, 50_000];
/** A scan reads at least 50 times as many. */
const ROWS_MAX = 1000;

/** For each table: the number of copies, the rows, and the columns that differ in each copy. */
function copiesOf({ order, id }: Cart, item = "", variant = ""): Copies {
  const line = `(SELECT min(item_id) FROM order_item WHERE order_id = '${order}')`;
  const [ofOrder, ofItem] = [`order_id = '${order}'`, `inventory_item_id = '${item}'`];
  return {
    '"order"': [ORDERS, `id = '${order}'`, "id"],
    order_item: [ORDERS, ofOrder, "id order_id item_id"],
    order_line_item: [ORDERS, `id = ${line}`, "id"],
    order_cart: [ORDERS, ofOrder, "id order_id cart_id"],
    order_payment_collection: [ORDERS, ofOrder, "id order_id payment_collection_id"],
    cart_payment_collection: [ORDERS, `cart_id = '${id}'`, "id cart_id payment_collection_id"],
    cart_line_item: [ORDERS, `cart_id = '${id}'`, "id cart_id"],
    order_change_action: [ORDERS, ofOrder, "id order_id order_change_id"],
    reservation_item: [ORDERS, ofItem, "id line_item_id"],
    "pygmy.part": [ORDERS, `line_id = ${line}`, "line_id"],
    "pygmy.sale": [ORDERS, ofOrder, "reference order_id"],
    product_variant: [VARIANTS, `id = '${variant}'`, "id sku product_id"],
    product_variant_inventory_item: [VARIANTS, ofItem, "id variant_id inventory_item_id"],
    inventory_item: [VARIANTS, `id = '${item}'`, "id sku"],
    inventory_level: [VARIANTS, ofItem, "id inventory_item_id"],
    "pygmy.item": [VARIANTS, `id = '${item}'`, "id sku"],
  };
}

type Copies = Record<string, [count: number, rows: string, columns: string]>;

/** Switches triggers and foreign keys off. */
const UNCHECKED = "SET session_replication_role = replica";

async function multiply(shop: Medusa, copies: Copies): Promise<void> {
  for (const [table, [count, rows, columns]] of Object.entries(copies)) {
    const fields = columns.split(" ").map((name) => `'${name}', 'copy_' || n || one.${name}`);
    const changes = `jsonb_build_object(${fields.join()}, 'number', null)`;
    await shop.sql(`${UNCHECKED}; INSERT INTO ${table}
      SELECT copy.* FROM ${table} one,
        generate_series(1, ${count}) n, jsonb_populate_record(one, ${changes}) copy
      WHERE one.ctid = (SELECT ctid FROM ${table} WHERE ${rows} LIMIT 1);
      ALTER TABLE ${table} SET (autovacuum_enabled = false)`);
    // Otherwise the reads of an automatic vacuum would count.
    await shop.sql(`VACUUM ANALYZE ${table}`);
  }
}

/** A connection reports its reads when it ends. */
async function rowsRead(shop: Medusa): Promise<Map<string, number>> {
  await ask("kill-shop", "west");
  const others = "SELECT FROM pg_stat_activity WHERE backend_type = 'client backend' OFFSET 1";
  await eventually(async () => assert.deepEqual(await shop.sql(others), []));
  const rows = await shop.sql<{ name: string; count: number }>(
    `SELECT relid::regclass::text AS name, (seq_tup_read + (
       SELECT sum(idx_tup_read) FROM pg_stat_user_indexes i WHERE i.relid = t.relid
     ))::float8 AS count FROM pg_stat_user_tables t`,
  );
  return new Map(rows.map(({ name, count }) => [name, count]));
}

export async function largeShop(business: Business): Promise<void> {
  const { west } = business;
  await business.offer("pin", 9);
  await business.offer("peg", 9);
  const first = await Cart.paid(west, { pin: 1 });
  await first.ship({ pin: 1 });
  await west.idle();
  const copies = copiesOf(first, west.items.get("pin"), west.variants.get("pin")?.id);
  await multiply(west, copies);

  const before = await rowsRead(west);
  const marks = "SELECT last_value::int AS count FROM pygmy.due_id_seq";
  const [{ count = 0 } = {}] = await west.sql<{ count?: number }>(marks);
  await business.till("sell peg peg=1");
  await west.start();
  await eventually(async () => assert.deepEqual(await west.levels("peg"), { West: [8, 0] }));
  await west.idle();
  // The sold item, and again after its level has changed.
  assert.deepEqual(await west.sql(marks), [{ count: count + 2 }]);
  await Cart.paid(west, { pin: 1, peg: 1 });
  await west.idle();
  const after = await rowsRead(west);
  const read = Object.keys(copies).map((table) => {
    return [table, (after.get(table) ?? NaN) - (before.get(table) ?? NaN)] as const;
  });
  const most = Math.max(...read.map(([, rows]) => rows));
  console.log(`  a restart and a checkout read at most ${most} rows of a table`);
  assert.deepEqual(read.filter(([, rows]) => !(rows <= ROWS_MAX)), []);

  for (const [table, [, , columns]] of Object.entries(copies)) {
    await west.sql(`${UNCHECKED}; DELETE FROM ${table} WHERE ${columns.split(" ")[0]} ~ '^copy_'`);
  }
  await west.start();
}
