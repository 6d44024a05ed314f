// Medusa's reservations. One of a clerk is an open order in Pygmy, so no other system sells it.

import { container } from "@medusajs/framework";
import type { IInventoryService } from "@medusajs/framework/types";
import { isRefused, PygmyError } from "pygmy-client";

import { createItems, takenIds } from "./catalog.js";
import { refreshLevels } from "./levels.js";
import { linkedItems } from "./links.js";
import { isShared, type Pickup } from "./places.js";
import { shelvesOf } from "./shared/locations.js";
import { messageOf } from "./shared/settings.js";
import { referenceOf, refusal, shop, sql } from "./shop.js";

interface Aside {
  item: string;
  sku: string;
  quantity: number;
  location_id: string;
  backorder: boolean;
}

async function readAside(id: string): Promise<Aside | undefined> {
  const [row] = await sql<Aside>(
    `SELECT item.id AS item, sku, ceil(quantity)::float8 AS quantity, location_id,
       coalesce(allow_backorder, false) AS backorder
     FROM reservation_item r JOIN pygmy.item ON item.id = inventory_item_id
     WHERE r.id = ? AND line_item_id IS NULL AND deleted_at IS NULL AND quantity > 0
       AND ${isShared("location_id")}`,
    id,
  );
  return row;
}

/** The fields of a request that makes or changes a reservation. */
export interface ReservationEdit {
  inventory_item_id?: string;
  line_item_id?: string | null;
  location_id?: string;
  quantity?: number;
}

/** Medusa shows held units as free, so it would give a clerk those of a customer who is paying. */
export async function checkReservation(id: string, edit: ReservationEdit): Promise<void> {
  const { locations } = shop().settings;
  const before = await readAside(id);
  const item = edit.line_item_id ? undefined : (before?.item ?? edit.inventory_item_id);
  const place = locations?.[edit.location_id ?? before?.location_id ?? ""];
  const added = (edit.quantity ?? 0) - (before?.quantity ?? 0);
  if (!item || added <= 0 || (locations && !place)) return;
  const items = await linkedItems([item]).catch((error: unknown) => {
    if (!(error instanceof PygmyError)) throw error;
    throw refusal("Nothing was reserved, because Pygmy does not answer. Try again in a moment.");
  });
  const found = items.get(item);
  if (!found || found.track_stock === false) return;
  const shelf = shelvesOf(found).find(({ location }) => location === place);
  const available = place && !shelf ? 0 : (shelf?.available ?? found.available);
  if (added <= available) return;
  const reason = `other customers have all but ${available} of ${found.sku}`;
  throw refusal(`Nothing was reserved, because ${reason}.`, "insufficient_inventory");
}

/** Draws its revision before it reads, like the report of an order. `isLast` ships the units. */
export async function reportReservation(id: string, isLast = false): Promise<void> {
  const { client, settings } = shop();
  const isBooked = (await sql("SELECT FROM pygmy.aside WHERE id = ?", id)).length > 0;
  if (!isBooked && !(await readAside(id))) return;
  const [{ revision = 0 } = {}] = await sql<{ revision?: number }>(
    `INSERT INTO pygmy.aside VALUES (?, extract(epoch FROM now()) * 1000) ON CONFLICT (id)
     DO UPDATE SET revision = greatest(aside.revision + 1, excluded.revision)
     RETURNING revision::float8`,
    id,
  );
  const [row, reference] = [await readAside(id), referenceOf(id)];
  const pickup_location = settings.locations?.[row?.location_id ?? ""];
  const lines = [];
  if (row) {
    if (takenIds(await createItems([row.item])).length > 0) {
      throw new Error(`${row.sku} means another item in Pygmy; see "Correct a SKU"`);
    }
    const sku = (await linkedItems([row.item])).get(row.item)?.sku ?? row.sku;
    const { quantity, backorder } = row;
    lines.push({ sku, quantity, shipped: isLast ? quantity : 0 });
    const hold = { lines: [{ sku, quantity, backorder }], pickup_location };
    await client.holdChannelOrder(reference, hold).catch((error: unknown) => {
      if (!isRefused(error)) throw error;
      // A report would take the units from a customer who is paying.
      if (error.code !== "out_of_stock" || isLast) return;
      throw new Error(`${sku} is promised elsewhere; delete or lower the reservation ${id}`);
    });
  }
  const note = (units: string) =>
    sql(
      `UPDATE pygmy.aside SET item_id = coalesce(?, item_id), units = ${units}
       WHERE id = ? AND revision = ?`,
      row?.item ?? null, row?.quantity ?? 0, id, revision,
    );
  // Medusa's level may be too high for a moment, but not too low.
  await note("greatest(units, ?)");
  await client.reportChannelOrder(reference, { revision, lines, pickup_location });
  await note("?");
  await sql(
    `INSERT INTO pygmy.due (kind, key)
     SELECT 'item', item_id FROM pygmy.aside WHERE id = ? AND item_id IS NOT NULL`,
    id,
  );
}

/** Medusa reserves at the first location that has the units, even for a pickup at another one. */
export async function reserveAt({ id: location_id }: Pickup, order: string): Promise<void> {
  const elsewhere = await sql<{ id: string; item: string }>(
    `SELECT DISTINCT r.id, item.id AS item FROM order_item d
     JOIN reservation_item r ON r.line_item_id = d.item_id AND r.deleted_at IS NULL
     JOIN pygmy.item ON item.id = r.inventory_item_id
     WHERE d.order_id = ? AND d.deleted_at IS NULL AND r.location_id <> ?`,
    order, location_id,
  );
  if (elsewhere.length === 0) return;
  // Medusa moves a reservation only to an existing level, and the feed may not have brought that
  // yet. Once the sale is reported, its units would look like another shop's, and create no level.
  await refreshLevels(elsewhere.map(({ item }) => item));
  const inventory = container.resolve<IInventoryService>("inventory");
  for (const { id } of elsewhere) {
    await inventory.updateReservationItems({ id, location_id }).catch((error: unknown) => {
      shop().log.warn(`cannot move ${id} of ${order} to its pickup location: ${messageOf(error)}`);
    });
  }
}
