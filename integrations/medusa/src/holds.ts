// Holds units before a customer pays for them, or a clerk adds them to an order.

import { container } from "@medusajs/framework";
import type { IOrderModuleService } from "@medusajs/framework/types";
import { isRefused, type Item, PygmyError } from "pygmy-client";

import { shareable } from "./catalog.js";
import { isConnected } from "./connection.js";
import { refreshLevels } from "./levels.js";
import { linkedItems } from "./links.js";
import { type Pickup, pickupOf } from "./places.js";
import { nameSale, reportOrder } from "./reports.js";
import { KITS } from "./schema.js";
import { messageOf } from "./shared/settings.js";
import { createdAtOf, referenceOf, refusal, shop, sql } from "./shop.js";
import { DoubledItem, refuseDoubles } from "./skus.js";

/** For customers, who must not see the addresses in an error of the client. */
const UNAVAILABLE = "The stock cannot be checked right now. Please try again in a moment.";

interface Wanted {
  /** The inventory item. */
  id: string;
  sku: string;
  quantity: number;
  backorder: boolean;
  title: string;
  customer: string | null;
}

/** The shared units of a cart that is not completed. */
export function readCart(id: string): Promise<Wanted[]> {
  return sql(
    `SELECT part.*, name.sku FROM (
       SELECT k.inventory_item_id AS id, min(l.title) AS title, min(cart.email) AS customer,
         bool_and(v.allow_backorder) AS backorder,
         sum(l.quantity * k.required_quantity)::float8 AS quantity
       FROM ${KITS} JOIN cart_line_item l ON l.variant_id = v.id AND l.deleted_at IS NULL
       JOIN cart ON cart.id = l.cart_id AND cart.completed_at IS NULL
       WHERE cart.id = ? GROUP BY 1
     ) part JOIN LATERAL (
       SELECT coalesce(
         (SELECT sku FROM pygmy.item WHERE id = part.id),
         (SELECT skus[1] FROM ${shareable()} WHERE i.id = part.id)) AS sku
     ) name ON name.sku IS NOT NULL ORDER BY name.sku`,
    id,
  );
}

/**
 * Makes or renews the hold of a cart, or throws an error for its customer. If Pygmy does not
 * answer, an earlier hold of the same units is enough, because the customer may have paid since.
 */
export async function holdCart(id: string): Promise<void> {
  if (!(await isConnected())) return;
  const [wanted, pickup] = [await readCart(id), await pickupOf("cart", id)];
  if (wanted.length === 0) return;
  const units = JSON.stringify(wanted.map(({ sku, quantity }) => [sku, quantity]));
  const lines = pickup ? `${units} at ${pickup.location}` : units;
  // Other units replace the earlier hold, even if the reply is lost.
  const forget = "DELETE FROM pygmy.hold WHERE cart_id = ? AND lines <> ?";
  await sql(forget, id, lines);
  try {
    await sql(
      `INSERT INTO pygmy.hold VALUES (?, ?, coalesce(?, now())) ON CONFLICT (cart_id)
       DO UPDATE SET lines = excluded.lines, expires_at = excluded.expires_at`,
      id, lines, await hold(referenceOf(id), wanted, pickup),
    );
  } catch (error) {
    if (isRefused(error) && error.lines.length > 0) await sql(forget, id, "");
    const held = await sql("SELECT FROM pygmy.hold WHERE cart_id = ? AND expires_at > now()", id);
    const keepsHold = error instanceof PygmyError || error instanceof DoubledItem;
    if (held.length === 0 || !keepsHold) throw explain(error, id, wanted);
  }
}

/** Holds what the pending change of an order adds, or a whole draft. Returns the reference. */
export async function holdGrowth(id: string): Promise<string | undefined> {
  const order = await container.resolve<IOrderModuleService>("order").previewOrderChange(id);
  const wanted = await sql<Wanted & { isDraft: boolean }>(
    `SELECT item.id, item.sku, item.sku AS title, o.email AS customer,
       o.is_draft_order AS "isDraft", coalesce(bool_and(v.allow_backorder), false) AS backorder,
       sum(per_unit * (units - CASE WHEN is_baseline THEN 0 ELSE old_shipped END))::float8
         AS quantity
     FROM unnest(?::text[], ?::numeric[]) AS preview (line_id, units)
     JOIN pygmy.part p USING (line_id) JOIN pygmy.item ON item.id = p.item_id
     JOIN "order" o ON o.id = ? JOIN order_line_item l ON l.id = line_id
     LEFT JOIN product_variant v ON v.id = l.variant_id
     LEFT JOIN order_item d ON d.item_id = line_id AND d.version = o.version
       AND d.deleted_at IS NULL AND NOT o.is_draft_order
     GROUP BY item.id, o.id HAVING sum(per_unit * (units - coalesce(d.quantity, 0))) > 0`,
    order.items.map((line) => line.id), order.items.map((line) => Number(line.quantity)), id,
  );
  if (!wanted[0]) return undefined;
  try {
    if (wanted[0].isDraft) await nameSale(id, referenceOf(id));
    // A hold names totals, so Pygmy must know what the order has already.
    const reference = wanted[0].isDraft ? referenceOf(id) : await reportOrder(id);
    if (reference) await hold(reference, wanted, await pickupOf("order", id));
    return reference;
  } catch (error) {
    throw explain(error, id, wanted);
  }
}

export async function release(reference: string): Promise<void> {
  await hold(reference, []).catch((error: unknown) => {
    shop().log.warn(`leaving the hold of ${reference} to expire: ${messageOf(error)}`);
  });
}

/** Returns the end of the hold. */
async function hold(reference: string, wanted: Wanted[], pickup?: Pickup): Promise<string | null> {
  const { client, settings } = shop();
  await refuseDoubles(wanted.map(({ id }) => id));
  const terms = {
    created_at: await createdAtOf(reference),
    customer: wanted[0]?.customer || undefined,
    ttl_seconds: settings.holdSeconds,
    pickup_location: pickup?.location,
  };
  const send = (items?: Map<string, Item>) => {
    const lines = wanted.map(({ id, sku, quantity, backorder }) => {
      return { sku: items?.get(id)?.sku ?? sku, quantity, backorder };
    });
    return client.holdChannelOrder(reference, { ...terms, lines });
  };
  const { reservation } = await send().catch(async (error: unknown) => {
    // Pygmy may have corrected a SKU a moment ago, or a new item may still wait in the outbox.
    if (!isRefused(error, "not_found")) throw error;
    const ids = wanted.map(({ id }) => id);
    await refreshLevels(ids);
    return send(await linkedItems(ids));
  });
  return reservation?.expires_at ?? null;
}

function explain(error: unknown, id: string, wanted: Wanted[]): Error {
  if (isRefused(error, "out_of_stock", "not_for_sale", "customer_limit_exceeded")) {
    const refused = error.lines.filter(({ code }) => code === error.code);
    const titles = [...new Set(refused.map(({ line }) => wanted[line]?.title))].join(", ");
    return error.code === "customer_limit_exceeded"
      ? refusal(`Over your limit: ${titles}.`, error.code)
      : refusal(`Sold out: ${titles}.`, "insufficient_inventory");
  }
  shop().log.error(`cannot hold the units of ${id}: ${messageOf(error)}`);
  return refusal(UNAVAILABLE, "stock_unavailable");
}
