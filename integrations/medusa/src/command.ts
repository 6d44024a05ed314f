// Connects a running shop, or disconnects it: pygmy-medusa dry-run | adopt | remove

import type { ExecArgs } from "@medusajs/framework/types";

import { createItems, linkItems, readVariants } from "./catalog.js";
import { isConnected } from "./connection.js";
import { describePlaces, noteMapping } from "./places.js";
import { reportOrder } from "./reports.js";
import { reportReservation } from "./reservations.js";
import { createSchema, dropSchema, SKUS } from "./schema.js";
import { copyCatalog, describeCopy } from "./shared/catalog.js";
import { chunks } from "./shared/items.js";
import { hasTable, shop, sql } from "./shop.js";

const CONCURRENT_REPORTS = 10;
const COMMANDS = new Map([["dry-run", dryRun], ["adopt", adopt], ["remove", remove]]);

export default async function run({ args }: ExecArgs): Promise<void> {
  const command = COMMANDS.get(args.join(" "));
  // Medusa keeps flags from the script, so `adopt --dry-run` would adopt.
  if (!command || process.argv.includes("--dry-run")) {
    throw new Error("unknown command; end the line with one word: dry-run, adopt or remove");
  }
  const { cluster } = await shop().client.position();
  console.log((await command(cluster)).join("\n"));
}

/** What the operator should set before the items are created. */
async function describeSettings(): Promise<string[]> {
  const { currency } = await shop().client.request("GET", "/v1/policy/money", {});
  const advice = "run `pygmy policy set currency=EUR`, with your currency";
  const warning = `warning: the store has no currency, so new items cost 0; ${advice}`;
  return [...(await describePlaces()), ...(currency ? [] : [warning])];
}

async function dryRun(): Promise<string[]> {
  const notes = await describeSettings();
  const options = { location: shop().settings.location, isDryRun: true, progress: console.log };
  const copy = await copyCatalog(shop().client, await readVariants(null), options);
  const [orders] = await sql<{ count: string }>(
    `SELECT count(DISTINCT order_id) FROM order_item
     JOIN reservation_item r ON line_item_id = item_id AND r.deleted_at IS NULL
     JOIN inventory_item i ON i.id = inventory_item_id AND ${SKUS} <> '{}'`,
  );
  return [...notes, ...describeCopy(copy), `open orders: ${orders?.count}`, "nothing was changed"];
}

async function adopt(cluster: string): Promise<string[]> {
  const notes = await describeSettings();
  const isFirst = !(await isConnected());
  if (isFirst) await createSchema();
  await noteMapping();
  await linkItems(null);
  const copy = await createItems(null);
  const booked = await reportOpenOrders(false);
  if (isFirst) await sql("CREATE TABLE pygmy.store AS SELECT ?::text AS cluster", cluster);
  return [...notes, ...describeCopy(copy), `open orders: ${booked}`, "the shop is connected"];
}

/** Pygmy will hear of no further parcel, so the units of open orders leave its stock now. */
async function remove(): Promise<string[]> {
  if (!(await hasTable("pygmy.sale"))) return ["the shop is not connected"];
  // The tables may be those of an earlier version.
  if (!(await isConnected())) await createSchema();
  await sql("DROP TABLE IF EXISTS pygmy.store");
  const booked = await reportOpenOrders(true);
  const aside = await sql<{ id: string }>("SELECT id FROM pygmy.aside WHERE units > 0");
  for (const { id } of aside) await reportReservation(id, true);
  await dropSchema();
  return [`open orders booked as shipped: ${booked}`, "the shop is disconnected"];
}

async function reportOpenOrders(isLast: boolean): Promise<number> {
  const orders = await sql<{ key: string }>(
    `SELECT key FROM pygmy.due WHERE kind = 'order'
     UNION SELECT order_id FROM pygmy.sale WHERE is_open`,
  );
  let booked = 0;
  for (const chunk of chunks(orders, CONCURRENT_REPORTS)) {
    const reports = chunk.map(({ key }) => reportOrder(key, new Date(), isLast));
    booked += (await Promise.all(reports)).filter(Boolean).length;
  }
  return booked;
}
