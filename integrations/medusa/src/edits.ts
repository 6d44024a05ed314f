// Passes a clerk's edits of inventory items on to Pygmy, or refuses them.

import { randomUUID } from "node:crypto";

import { isRefused, type Item, PygmyError } from "pygmy-client";

import { createItems, linkItems } from "./catalog.js";
import { linkedItems } from "./links.js";
import { isShared } from "./places.js";
import { timeOf } from "./reports.js";
import { MAIN } from "./shared/locations.js";
import { messageOf } from "./shared/settings.js";
import { explain, forwardStockEdit } from "./shared/stock-edits.js";
import { referenceOf, refusal, shop, sql } from "./shop.js";

export interface LevelEdit {
  inventory_item_id?: string;
  location_id?: string;
  stocked_quantity?: number;
  isNew?: boolean;
}

interface Change {
  id: string;
  sku: string;
  /** With the option `locations`. */
  location: string | null;
  delta: number;
  isValid: boolean;
}

/**
 * Books the difference from the number that Medusa shows. That number lacks the units which other
 * systems have sold and not shipped, so it cannot serve as a count.
 */
export async function forwardLevels(edits: LevelEdit[]): Promise<void> {
  await linkItems(edits.flatMap(({ inventory_item_id }) => inventory_item_id ?? []));
  const { location: shipping, locations } = shop().settings;
  // Units leave before others arrive, so that a refused move invents none.
  const changes = await sql<Change>(
    `SELECT item.id, sku, bool_and(e."isNew" = (l.id IS NULL) AND place.id IS NOT NULL) "isValid",
       ?::jsonb ->> e.location_id AS location,
       sum(e.stocked_quantity - coalesce(l.stocked_quantity, 0))::float8 AS delta
     FROM json_to_recordset(?)
       AS e (inventory_item_id text, location_id text, stocked_quantity numeric, "isNew" boolean)
     JOIN pygmy.item ON item.id = e.inventory_item_id
     LEFT JOIN stock_location place ON place.id = e.location_id AND place.deleted_at IS NULL
     LEFT JOIN inventory_level l ON l.inventory_item_id = item.id AND l.location_id = place.id
       AND l.deleted_at IS NULL
     WHERE EXISTS (
       SELECT FROM inventory_level WHERE inventory_item_id = item.id AND deleted_at IS NULL)
       AND (${isShared("e.location_id")} OR place.id IS NULL)
     GROUP BY item.id, 4 ORDER BY sku, delta`,
    JSON.stringify(locations ?? {}), JSON.stringify(edits),
  );
  // Medusa refuses such a request, with its own message.
  if (changes.some(({ isValid }) => !isValid)) return;
  const changed = changes.filter((change) => change.delta);
  const fraction = changed.find(({ delta }) => !Number.isInteger(delta));
  if (fraction) throw refusal(`Enter whole units for ${fraction.sku}.`);
  const items = await activeItems(changed);
  const done = [];
  for (const change of changed) {
    const sku = items.get(change.id)?.sku ?? change.sku;
    const [delta, location] = [change.delta, change.location ?? shipping];
    const reference = referenceOf(`edit-${randomUUID()}`);
    try {
      await createItems([change.id]);
      await forwardStockEdit(shop().client, { sku, delta, reference, location }, !locations);
    } catch (error) {
      const others = done.length > 0 ? ` The changes of ${done.join(", ")} are saved.` : "";
      const isMove = delta < 0 && changed.some((one) => one.id === change.id && one.delta > 0);
      const isPromised = isMove && isRefused((error as Error).cause, "out_of_stock");
      const advice = `Customers have some of these ${sku}, so book their transfer in Pygmy.`;
      throw refusal((isPromised ? advice : messageOf(error)) + others);
    }
    const row = [reference, sku, delta, location ?? MAIN];
    await sql("INSERT INTO pygmy.edit VALUES (?, ?, ?, ?)", ...row);
    done.push(change.location ? `${sku} at ${change.location}` : sku);
  }
}

/** Medusa shows 0 for an inactive item, so a clerk would enter its units a second time. */
async function activeItems(changes: Change[]): Promise<Map<string, Item>> {
  const items = await linkedItems(changes.map(({ id }) => id)).catch((error: unknown) => {
    if (!(error instanceof PygmyError)) throw error;
    throw refusal(`The stock of ${changes[0]?.sku} ${explain(error)}`);
  });
  const sku = [...items.values()].find(({ active }) => active === false)?.sku;
  if (sku === undefined) return items;
  throw refusal(`${sku} shows 0 because it is inactive in Pygmy. Activate it there first.`);
}

/**
 * A clerk who deletes a level and enters stock at another one moves the units, so the deletion
 * counts as an edit to 0. A deletion alone leaves the shared stock as it is.
 */
export async function withDeletions(
  edits: LevelEdit[],
  ids: string[],
  isForced: boolean,
): Promise<LevelEdit[]> {
  const levels = await sql<LevelEdit & { isKept: boolean }>(
    `SELECT inventory_item_id, location_id, 0 AS stocked_quantity, false AS "isNew",
       reserved_quantity > 0 OR incoming_quantity > 0 OR stocked_quantity > 0 AND NOT ? AS "isKept"
     FROM inventory_level WHERE id = ANY(?) AND deleted_at IS NULL`,
    isForced, ids,
  );
  // Medusa refuses the whole request.
  if (levels.some(({ isKept }) => isKept)) return [];
  const stocked = new Set(edits.map((edit) => edit.stocked_quantity && edit.inventory_item_id));
  return [...edits, ...levels.filter((level) => stocked.has(level.inventory_item_id))];
}

/** After a restore, or if a location begins to sell. An edit that Pygmy has changes nothing. */
export async function repeatEdit(reference: string, changedAt: Date): Promise<void> {
  const place = "UPDATE pygmy.edit SET location = ? WHERE reference = ? AND location = ''";
  await sql(place, shop().settings.location ?? MAIN, reference);
  const [edit] = await sql<{ id: string; sku: string; delta: number; location: string }>(
    `SELECT item.id, item.sku, delta, location FROM pygmy.edit JOIN pygmy.item USING (sku)
     JOIN inventory_item i ON i.id = item.id AND deleted_at IS NULL WHERE reference = ?`,
    reference,
  );
  if (!edit) return;
  // Option and token may have changed since, and a reference is unique only at its location.
  const { id, ...change } = edit;
  await createItems([id]);
  const sku = (await linkedItems([id])).get(id)?.sku ?? change.sku;
  const fact = { ...change, sku, reference, happened_at: timeOf(changedAt) };
  await forwardStockEdit(shop().client, fact, false);
}
