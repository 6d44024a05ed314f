// The plugin's tables, and the triggers that fill them in the transactions of Medusa's own writes.
// Events would not do: a killed shop loses them, and a cancelled exchange has none for its order.

import { sql } from "./shop.js";

const TABLES = `
  CREATE SCHEMA IF NOT EXISTS pygmy;
  -- The outbox. The key is the id of an item, an edit or an order.
  CREATE TABLE IF NOT EXISTS pygmy.due (
    id bigserial PRIMARY KEY, kind text NOT NULL, key text NOT NULL,
    changed_at timestamptz NOT NULL DEFAULT now(), next_at timestamptz NOT NULL DEFAULT now(),
    attempts integer NOT NULL DEFAULT 0, error text);
  CREATE INDEX IF NOT EXISTS due_kind ON pygmy.due (kind, changed_at);
  -- A shared inventory item, with the units that it had when it was first shared. After a
  -- restore, only the system that has brought its stock (is_own) creates it again.
  CREATE TABLE IF NOT EXISTS pygmy.item (
    id text PRIMARY KEY, sku text NOT NULL, opening numeric NOT NULL,
    is_created boolean NOT NULL DEFAULT false, is_own boolean NOT NULL DEFAULT false);
  CREATE INDEX IF NOT EXISTS item_sku ON pygmy.item (sku);
  -- What an order's line consists of, and what had moved before that item was shared.
  CREATE TABLE IF NOT EXISTS pygmy.part (
    line_id text, item_id text, per_unit numeric NOT NULL,
    old_shipped numeric NOT NULL DEFAULT 0, old_restocked numeric NOT NULL DEFAULT 0,
    is_baseline boolean NOT NULL DEFAULT true, PRIMARY KEY (line_id, item_id));
  CREATE INDEX IF NOT EXISTS part_item ON pygmy.part (item_id);
  CREATE TABLE IF NOT EXISTS pygmy.sale (
    reference text PRIMARY KEY, order_id text NOT NULL UNIQUE, revision bigint NOT NULL DEFAULT 0,
    changed_at timestamptz, is_open boolean NOT NULL DEFAULT false);
  CREATE INDEX IF NOT EXISTS sale_open ON pygmy.sale (order_id) WHERE is_open;
  CREATE TABLE IF NOT EXISTS pygmy.hold (
    cart_id text PRIMARY KEY, lines text NOT NULL, expires_at timestamptz NOT NULL);
  CREATE TABLE IF NOT EXISTS pygmy.edit (
    reference text PRIMARY KEY, sku text NOT NULL, delta float8 NOT NULL, location text NOT NULL,
    changed_at timestamptz NOT NULL DEFAULT now())`;

/** Joins a variant `v` with its present parts `k`. */
export const KITS = `product_variant v JOIN product_variant_inventory_item k
  ON k.variant_id = v.id AND k.deleted_at IS NULL AND v.manage_inventory`;

/** Joins an order `o` with the present numbers `d` of its lines, and with their parts `p`. */
export const ORDER_PARTS = `"order" o
  JOIN order_item d ON d.order_id = o.id AND d.version = o.version AND d.deleted_at IS NULL
    AND o.deleted_at IS NULL AND NOT o.is_draft_order
  JOIN pygmy.part p ON p.line_id = d.item_id`;

const recordParts = (condition: string): string => `INSERT INTO pygmy.part
  SELECT l.id, k.inventory_item_id, k.required_quantity
  FROM ${KITS} JOIN order_line_item l ON l.variant_id = v.id
  WHERE ${condition} ON CONFLICT DO NOTHING`;

const mark = (kind: string, keys: string): string =>
  `INSERT INTO pygmy.due (kind, key) SELECT DISTINCT '${kind}', ${keys}`;

const PAID_ORDER = `order_id FROM order_payment_collection
  WHERE payment_collection_id = NEW.payment_collection_id`;
const RESERVING_ORDER = "order_id FROM order_item WHERE item_id = NEW.line_item_id";

const TRIGGERS = {
  order_line_item: ["INSERT", recordParts("l.id = NEW.id")],
  order: ["UPDATE OR DELETE", mark("order", "OLD.id")],
  order_cart: ["INSERT", mark("order", "NEW.order_id")],
  payment_session: ["UPDATE", mark("order", PAID_ORDER)],
  reservation_item: ["INSERT", mark("order", RESERVING_ORDER)],
  inventory_item: ["UPDATE", mark("item", "NEW.id")],
  inventory_level: ["INSERT OR UPDATE", mark("item", "NEW.inventory_item_id")],
};

/** Locks one table at a time, so that it cannot deadlock with a shop that sells. */
export async function createSchema(): Promise<void> {
  await sql(TABLES);
  for (const [table, [events, statement]] of Object.entries(TRIGGERS)) {
    await sql(`
      CREATE OR REPLACE FUNCTION pygmy.on_${table}() RETURNS trigger LANGUAGE plpgsql
        SET search_path FROM CURRENT AS $$ BEGIN ${statement}; RETURN NULL; END $$;
      CREATE OR REPLACE TRIGGER pygmy AFTER ${events} ON "${table}"
        FOR EACH ROW EXECUTE FUNCTION pygmy.on_${table}()`);
  }
  await sql(recordParts("NOT EXISTS (SELECT FROM pygmy.part WHERE line_id = l.id)"));
}

export async function dropSchema(): Promise<void> {
  for (const table of Object.keys(TRIGGERS)) {
    await sql(`DROP TRIGGER IF EXISTS pygmy ON "${table}"`);
  }
  await sql("DROP SCHEMA pygmy CASCADE");
}
