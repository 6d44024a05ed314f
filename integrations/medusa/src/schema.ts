// The plugin's tables, and the triggers that fill them in the transactions of Medusa's own writes.
// Events would not do: a killed shop loses them, and a cancelled exchange has none for its order.

import { hasTable, referenceOf, sql } from "./shop.js";

/** A migration only adds, so that servers with the earlier plugin can run beside this one. */
export const VERSION = 2;

const TABLES = `
  CREATE SCHEMA IF NOT EXISTS pygmy;
  -- The outbox. The key is the id of an item, an edit, an order, a cart or a reservation.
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
  CREATE INDEX IF NOT EXISTS item_missing ON pygmy.item (id) WHERE NOT is_created;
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
    changed_at timestamptz NOT NULL DEFAULT now());
  -- The units that Pygmy has booked for a reservation without an order.
  CREATE TABLE IF NOT EXISTS pygmy.aside (
    id text PRIMARY KEY, revision bigint NOT NULL, item_id text, units numeric NOT NULL DEFAULT 0);
  CREATE INDEX IF NOT EXISTS aside_item ON pygmy.aside (item_id) WHERE units > 0;
  -- The values that the option locations has had.
  CREATE TABLE IF NOT EXISTS pygmy.mapping (since timestamptz PRIMARY KEY, locations jsonb);
  -- The locations whose levels add up without that option.
  CREATE TABLE IF NOT EXISTS pygmy.place (id text PRIMARY KEY, since timestamptz NOT NULL);
  -- One row: the position in Pygmy's feed, and the process that follows it.
  CREATE TABLE IF NOT EXISTS pygmy.feed (bookmark text, follower text, until timestamptz);
  INSERT INTO pygmy.feed SELECT NULL, '', now() WHERE NOT EXISTS (SELECT FROM pygmy.feed)`;

/**
 * The number and the creation time name Pygmy's item. `skus` are those that Medusa had last, and
 * `corrected` those of them that a clerk has entered since the item was shared. `is_doubled` says
 * that one of its SKUs means another item. `is_earlier` marks the rows that version 0.6.0 writes.
 */
const ITEM_COLUMNS = `ALTER TABLE pygmy.item
  ADD IF NOT EXISTS number bigint, ADD IF NOT EXISTS created_at text,
  ADD IF NOT EXISTS opening_at jsonb, ADD IF NOT EXISTS skus text[],
  ADD IF NOT EXISTS corrected text[] NOT NULL DEFAULT '{}',
  ADD IF NOT EXISTS is_doubled boolean NOT NULL DEFAULT false,
  ADD IF NOT EXISTS is_earlier boolean NOT NULL DEFAULT true;
  CREATE INDEX IF NOT EXISTS item_number ON pygmy.item (number)`;

/** Joins a variant `v` with its present parts `k`. */
export const KITS = `product_variant v JOIN product_variant_inventory_item k
  ON k.variant_id = v.id AND k.deleted_at IS NULL AND v.manage_inventory`;

/** Joins an order `o` with the present numbers `d` of its lines, and with their parts `p`. */
export const ORDER_PARTS = `"order" o
  JOIN order_item d ON d.order_id = o.id AND d.version = o.version AND d.deleted_at IS NULL
    AND o.deleted_at IS NULL AND NOT o.is_draft_order
  JOIN pygmy.part p ON p.line_id = d.item_id`;

/**
 * The SKUs of an inventory item `i`: its own, and that of its variant, which Medusa does not copy.
 * A variant counts if it is the only one that sells just this item, and no other item has its SKU.
 */
export const SKUS = `array_remove(ARRAY[CASE WHEN trim(i.sku) <> '' THEN i.sku END, (
    SELECT min(v.sku) FROM ${KITS}
    WHERE k.inventory_item_id = i.id AND v.deleted_at IS NULL AND k.required_quantity = 1
      AND trim(v.sku) <> '' AND NOT EXISTS (
        SELECT FROM product_variant_inventory_item
        WHERE variant_id = v.id AND inventory_item_id <> i.id AND deleted_at IS NULL)
    HAVING count(*) = 1 AND NOT EXISTS (
      SELECT FROM inventory_item WHERE sku = min(v.sku) AND deleted_at IS NULL)
  )], NULL)`;

/** The other inventory item whose item in Pygmy has this SKU. The two must not share a stock. */
export const ownerOf = (sku: string): string => `(
  SELECT min(owner.id) FROM pygmy.item owner JOIN inventory_item living ON living.id = owner.id
  WHERE owner.sku = ${sku} AND owner.id <> i.id AND living.deleted_at IS NULL)`;

/** The mapping that was in use at the time of an expression, or null. */
export const mappingAt = (time: string): string => `(
  SELECT nullif(locations, 'null') FROM pygmy.mapping WHERE since <= ${time}
  ORDER BY since DESC LIMIT 1)`;

const recordParts = (condition: string): string => `INSERT INTO pygmy.part
  SELECT l.id, k.inventory_item_id, k.required_quantity
  FROM ${KITS} JOIN order_line_item l ON l.variant_id = v.id
  WHERE ${condition} ON CONFLICT DO NOTHING`;

const mark = (kind: string, keys: string): string =>
  `INSERT INTO pygmy.due (kind, key) SELECT DISTINCT '${kind}', ${keys}`;

// Medusa's indexes have only the rows that are not deleted, so each look-up must say that.
const PAID_ORDER = `order_id FROM order_payment_collection
  WHERE payment_collection_id = NEW.payment_collection_id AND deleted_at IS NULL`;
const RESERVING_ORDER = `order_id FROM order_item
  WHERE TG_OP = 'INSERT' AND item_id = NEW.line_item_id AND deleted_at IS NULL`;
const CLERKS_RESERVATION = `coalesce(NEW.id, OLD.id)
  WHERE coalesce(NEW.line_item_id, OLD.line_item_id) IS NULL`;
const SHRUNK_CART = `cart_id FROM pygmy.hold WHERE cart_id = OLD.cart_id
  AND (NEW.deleted_at IS NULL AND NEW.quantity >= OLD.quantity) IS NOT TRUE`;
const RENAMED_ITEMS = `inventory_item_id FROM product_variant_inventory_item
  WHERE NEW.sku IS DISTINCT FROM OLD.sku AND variant_id = NEW.id AND deleted_at IS NULL`;

/** The locations from which Medusa itself would sell. */
export const SELLING_PLACES = `SELECT stock_location_id FROM sales_channel_stock_location
  WHERE deleted_at IS NULL`;

/** A location's first sales channel puts its units on sale. An edit's location is set later. */
const openPlace = (): string => `WITH opened AS (
    INSERT INTO pygmy.place VALUES (NEW.stock_location_id, now())
    ON CONFLICT DO NOTHING RETURNING id
  ), levels AS (
    SELECT l.id, inventory_item_id AS item_id, floor(stocked_quantity) AS units
    FROM opened JOIN inventory_level l ON location_id = opened.id AND l.deleted_at IS NULL
    WHERE ${mappingAt("now()")} IS NULL
  ), edits AS (
    INSERT INTO pygmy.edit SELECT '${referenceOf("edit-")}' || gen_random_uuid(), sku, units, ''
    FROM levels JOIN pygmy.item ON item.id = item_id WHERE units > 0 RETURNING reference
  )
  ${mark("edit", "reference")} FROM edits UNION ALL SELECT 'item', item_id FROM levels`;

const triggers = () => ({
  order_line_item: ["INSERT", recordParts("l.id = NEW.id")],
  order: ["UPDATE OR DELETE", mark("order", "OLD.id")],
  order_cart: ["INSERT", mark("order", "NEW.order_id")],
  payment_session: ["UPDATE", mark("order", PAID_ORDER)],
  reservation_item: [
    "INSERT OR UPDATE OR DELETE",
    `${mark("order", RESERVING_ORDER)}; ${mark("reservation", CLERKS_RESERVATION)}`,
  ],
  cart_line_item: ["UPDATE OR DELETE", mark("cart", SHRUNK_CART)],
  inventory_item: ["UPDATE", mark("item", "NEW.id")],
  inventory_level: ["INSERT OR UPDATE", mark("item", "NEW.inventory_item_id")],
  product_variant: ["UPDATE", mark("item", RENAMED_ITEMS)],
  product_variant_inventory_item: ["INSERT", mark("item", "NEW.inventory_item_id")],
  sales_channel_stock_location: ["INSERT", openPlace()],
});

/**
 * Creates or migrates the schema, and can be repeated after a crash. Locks one table at a time, so
 * that it cannot deadlock with a shop that sells.
 */
export async function createSchema(): Promise<void> {
  for (const statement of TABLES.split(";\n")) await sql(statement);
  await sql(ITEM_COLUMNS);
  // Pygmy has the units of all locations that version 0.6.0 has seen.
  const isMigration = await hasTable("pygmy.store");
  const places = isMigration ? "SELECT id FROM stock_location" : SELLING_PLACES;
  await sql(`INSERT INTO pygmy.place SELECT *, '-infinity'::timestamptz FROM (${places}) place
    ON CONFLICT DO NOTHING`);
  for (const [table, [events, statement]] of Object.entries(triggers())) {
    await sql(`
      CREATE OR REPLACE FUNCTION pygmy.on_${table}() RETURNS trigger LANGUAGE plpgsql
        SET search_path FROM CURRENT AS $$ BEGIN ${statement}; RETURN NULL; END $$;
      CREATE OR REPLACE TRIGGER pygmy AFTER ${events} ON "${table}"
        FOR EACH ROW EXECUTE FUNCTION pygmy.on_${table}()`);
  }
  // The triggers of a connected shop have noted its lines.
  if (!isMigration) {
    await sql(recordParts("NOT EXISTS (SELECT FROM pygmy.part WHERE line_id = l.id)"));
  }
  await sql(`${mark("reservation", "r.id")} FROM reservation_item r
    JOIN pygmy.item ON item.id = inventory_item_id
    WHERE line_item_id IS NULL AND deleted_at IS NULL`);
  await sql(`${mark("item", "id")} FROM inventory_item
    WHERE coalesce(trim(sku), '') = '' AND deleted_at IS NULL`);
  await sql(`COMMENT ON SCHEMA pygmy IS '${VERSION}'`);
}

export async function dropSchema(): Promise<void> {
  for (const table of Object.keys(triggers())) {
    await sql(`DROP TRIGGER IF EXISTS pygmy ON "${table}"`);
  }
  await sql("DROP SCHEMA pygmy CASCADE");
}
