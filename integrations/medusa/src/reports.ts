// Reports the present state of an order to Pygmy.

import { isRefused } from "pygmy-client";

import { createItems, takenIds } from "./catalog.js";
import { linkedItems } from "./links.js";
import { pickupOf } from "./places.js";
import { reserveAt } from "./reservations.js";
import { mappingAt, ORDER_PARTS } from "./schema.js";
import { datedLines, type LineStory, type Movement, newest, sendReport } from "./shared/times.js";
import { createdAtOf, referenceOf, shop, sql } from "./shop.js";

/** Pygmy takes no time that is more than a year old. */
const AGE_MAX_MS = 360 * 86_400_000;

type Line = Omit<LineStory, "parcels" | "returns">;

/** Goods can move at a place that is not shared. */
type Placed = Movement & { isOutside?: true };

type Part = Line & Record<"oldShipped" | "oldRestocked", number> & {
  parcels: Placed[];
  returns: Placed[];
  item: string;
  isBaseline: boolean;
  customer: string | null;
};

export function timeOf(changedAt: Date): string | undefined {
  return Date.now() - changedAt.getTime() < AGE_MAX_MS ? changedAt.toISOString() : undefined;
}

/**
 * Gives an order its reference once it is sold. Medusa creates the order before it charges the
 * card, so the order alone proves nothing. The reference names the cart, which had the hold.
 */
async function admit(id: string): Promise<void> {
  const [order] = await sql<{ cart: string | null; isNew: boolean; isSold: boolean }>(
    `SELECT c.cart_id AS cart, o.created_at > now() - interval '1 minute' AS "isNew",
       bool_or(d.fulfilled_quantity > 0) OR bool_or(r.id IS NOT NULL) AND (
         SELECT coalesce(bool_and(pc.amount <= 0), true) OR c.cart_id IS NULL
           OR bool_or(s.status IN ('authorized', 'captured', 'pending_authorization'))
         FROM payment_collection pc
         LEFT JOIN payment_session s ON s.payment_collection_id = pc.id AND s.deleted_at IS NULL
         WHERE pc.id IN (
           SELECT payment_collection_id FROM cart_payment_collection WHERE cart_id = c.cart_id
           UNION SELECT payment_collection_id FROM order_payment_collection WHERE order_id = o.id)
       ) AS "isSold"
     FROM ${ORDER_PARTS} JOIN pygmy.item ON item.id = p.item_id
     LEFT JOIN order_cart c ON c.order_id = o.id AND c.deleted_at IS NULL
     LEFT JOIN reservation_item r ON r.line_item_id = d.item_id AND r.deleted_at IS NULL
     WHERE o.id = ? AND NOT EXISTS (SELECT FROM pygmy.sale WHERE order_id = o.id)
     GROUP BY o.id, c.cart_id`,
    id,
  );
  if (!order?.isSold) return;
  if (order.cart || !order.isNew) return nameSale(id, referenceOf(order.cart ?? id));
  // The link to its cart may still come.
  await sql("INSERT INTO pygmy.due (kind, key, next_at) VALUES ('order', ?, now() + '5 s')", id);
}

/** If Medusa rolls an order back, the next order of the same cart takes over the reference. */
export async function nameSale(id: string, reference: string): Promise<void> {
  await sql(
    `INSERT INTO pygmy.sale VALUES (?, ?)
     ON CONFLICT (reference) DO UPDATE SET order_id = excluded.order_id`,
    reference, id,
  );
}

/**
 * Returns the reference, if the order is sold. Several servers may report one order at once,
 * because each draws its revision before it reads. `isLast` reports the open units as shipped.
 */
export async function reportOrder(
  id: string,
  changedAt = new Date(),
  isLast = false,
): Promise<string | undefined> {
  const { client, log, settings } = shop();
  await admit(id);
  const [sale] = await sql<{ reference: string; revision: number; changed_at: Date }>(
    // The clock keeps the revisions rising if Medusa's database is restored.
    `UPDATE pygmy.sale SET changed_at = greatest(changed_at, ?), is_open = true,
       revision = greatest(revision + 1, extract(epoch FROM now()) * 1000)
     WHERE order_id = ? RETURNING reference, revision::float8, changed_at`,
    changedAt, id,
  );
  if (!sale) return undefined;
  const { reference, revision } = sale;
  const parts = await readParts(id);
  const taken = takenIds(await createItems(parts.map(({ item }) => item)));
  await expectItems(id, parts.filter(({ item }) => taken.includes(item)));
  // Pygmy never takes units that were reported as shipped before their item was created. An item
  // that a restore has lost comes back with its first stock, so its shipments must wait for it.
  const moved = parts.filter(({ shipped }) => shipped > 0);
  const items = await linkedItems(moved.map(({ item }) => item));
  await expectItems(id, moved.filter(({ item }) => !items.has(item)));
  for (const part of parts) part.sku = items.get(part.item)?.sku ?? part.sku;
  const pickup = await pickupOf("order", id);
  if (pickup) await reserveAt(pickup, id);
  const facts = {
    customer: parts[0]?.customer || undefined,
    // In the lines, a changed option would move the earlier parcels to the new location.
    location: pickup?.location ?? settings.location,
    pickup_location: settings.locations && (pickup?.location ?? null),
    created_at: await createdAtOf(reference),
    happened_at: timeOf(sale.changed_at),
  };
  // It goes before each report, because a restore may have lost it a moment ago.
  const baseline = { ...facts, revision: 1, baseline: true, lines: parts.flatMap(baselineOf) };
  if (baseline.lines.length > 0) {
    await sendReport(client, log, reference, baseline).catch((error: unknown) => {
      if (!isRefused(error, "revision_conflict")) throw error;
    });
  }
  const lines = parts.map(lineOf).filter(({ quantity }) => quantity > 0);
  if (isLast) for (const line of lines) line.shipped = line.quantity;
  const report = { ...facts, revision, lines: datedLines(lines) };
  const booked = await sendReport(client, log, reference, report).catch((error: unknown) => {
    if (moved.length > 0 || isLast || !isRefused(error, "invalid")) throw error;
    // The location may be gone. A sale needs none, and must be booked before its hold expires.
    return sendReport(client, log, reference, { ...report, location: undefined });
  });
  await expectItems(id, parts.filter(({ sku }) => booked.unknown_skus.includes(sku)));
  if (lines.every(({ quantity, shipped }) => quantity === shipped)) {
    const close = "UPDATE pygmy.sale SET is_open = false WHERE order_id = ? AND revision = ?";
    await sql(close, id, revision);
  }
  const refresh = "INSERT INTO pygmy.due (kind, key) SELECT 'item', unnest(?::text[])";
  await sql(refresh, parts.map(({ item }) => item));
  return reference;
}

/** Throws, so that the order stays due, unless Medusa has deleted the missing items, too. */
async function expectItems(order: string, missing: Part[]): Promise<void> {
  if (missing.length === 0) return;
  const [item] = await sql<{ sku: string }>(
    `SELECT item.sku FROM pygmy.item JOIN inventory_item USING (id)
     WHERE id = ANY(?) AND deleted_at IS NULL`,
    missing.map((part) => part.item),
  );
  if (!item) return;
  throw new Error(
    `${order} has the SKU ${item.sku}, which is no item's SKU in Pygmy; ` +
      "create the item there, or enter its present SKU in Medusa",
  );
}

/** The confirmed actions of one kind on the part `p`, without those of a cancelled fulfillment. */
const movements = (action: string, place: string): string => `(
  SELECT coalesce(json_agg(json_strip_nulls(json_build_object(
    'units', per_unit * (a.details ->> 'quantity')::numeric,
    'atMs', floor(extract(epoch FROM c.confirmed_at) * 1000),
    'location', mapping ->> place,
    'isOutside', nullif(place IS NOT NULL AND CASE WHEN mapping IS NULL
      THEN NOT EXISTS (SELECT FROM pygmy.place WHERE id = spot.place AND since <= c.confirmed_at)
      ELSE mapping ->> place IS NULL END, false)))), '[]')
  FROM order_change_action a JOIN order_change c ON c.id = a.order_change_id
  CROSS JOIN LATERAL (SELECT ${mappingAt("c.confirmed_at")} AS mapping, (${place}) AS place) spot
  WHERE a.order_id = o.id AND a.deleted_at IS NULL AND c.confirmed_at IS NOT NULL
    AND a.action = '${action}' AND a.details ->> 'reference_id' = p.line_id
    AND jsonb_typeof(a.details -> 'quantity') IN ('number', 'string') AND NOT EXISTS (
      SELECT FROM order_change_action WHERE order_id = o.id AND deleted_at IS NULL
        AND action = 'CANCEL_ITEM_FULFILLMENT' AND reference_id = a.reference_id))`;

const PARCELS = movements(
  "FULFILL_ITEM",
  "SELECT location_id FROM fulfillment WHERE id = a.reference_id",
);
const RETURNS = movements(
  "RECEIVE_RETURN_ITEM",
  "SELECT location_id FROM return WHERE id = coalesce(a.return_id, c.return_id)",
);

/** A deleted order has none. Damaged returns are not among the received units. */
function readParts(id: string): Promise<Part[]> {
  return sql(
    `SELECT item.id AS item, item.sku, is_baseline AS "isBaseline", o.email AS customer,
       (per_unit * greatest(fulfilled_quantity, CASE WHEN status <> 'canceled' THEN quantity END))
         ::float8 AS quantity,
       (per_unit * fulfilled_quantity)::float8 AS shipped,
       (per_unit * return_received_quantity)::float8 AS restocked,
       (per_unit * old_shipped)::float8 AS "oldShipped",
       (per_unit * least(old_restocked, old_shipped))::float8 AS "oldRestocked",
       ${PARCELS} AS parcels, ${RETURNS} AS returns
     FROM ${ORDER_PARTS} JOIN pygmy.item ON item.id = p.item_id
     WHERE o.id = ? ORDER BY p.line_id, p.item_id`,
    id,
  );
}

function baselineOf({ sku, isBaseline, oldShipped: shipped, oldRestocked }: Part): Line[] {
  const line = { sku, quantity: shipped, shipped, restocked: oldRestocked };
  return isBaseline && shipped > 0 ? [line] : [];
}

/** An item that was shared after the order's first report has missed the baseline. */
function lineOf(part: Part): LineStory {
  const since = (units: number, old: number): number =>
    Math.max(part.isBaseline ? units : units - old, 0);
  const [parcels, sent] = divide(newest(part.parcels, part.shipped - part.oldShipped));
  const [returns, kept] = divide(newest(part.returns, part.restocked - part.oldRestocked));
  const shipped = since(part.shipped, part.oldShipped) - sent;
  const restocked = Math.min(since(part.restocked, part.oldRestocked) - kept, shipped);
  const quantity = since(part.quantity, part.oldShipped) - sent;
  return { sku: part.sku, quantity, shipped, restocked, parcels, returns };
}

/** The movements that concern Pygmy, and the units of the others. */
function divide(all: Placed[]): [Movement[], number] {
  const outside = all.reduce((sum, { units, isOutside }) => sum + (isOutside ? units : 0), 0);
  return [all.filter(({ isOutside }) => !isOutside), outside];
}
