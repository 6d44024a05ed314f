// Connects a running shop, or disconnects it: medusa exec run.js dry-run | adopt | remove

import type { ExecArgs } from "@medusajs/framework/types";

import { createItems, linkItems, readVariants } from "./catalog.js";
import { reportOrder } from "./reports.js";
import { createSchema, dropSchema } from "./schema.js";
import { copyCatalog, describeCopy } from "./shared/catalog.js";
import { chunks } from "./shared/items.js";
import { hasTable, isConnected, shop, sql } from "./shop.js";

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

async function dryRun(): Promise<string[]> {
  const options = { location: shop().settings.location, isDryRun: true, progress: console.log };
  const copy = await copyCatalog(shop().client, await readVariants(null), options);
  const [orders] = await sql<{ count: string }>(
    `SELECT count(DISTINCT order_id) FROM order_item
     JOIN reservation_item r ON line_item_id = item_id AND r.deleted_at IS NULL
     JOIN inventory_item i ON i.id = inventory_item_id AND trim(sku) <> ''`,
  );
  return [...describeCopy(copy), `open orders: ${orders?.count}`, "nothing was changed"];
}

async function adopt(cluster: string): Promise<string[]> {
  const isFirst = !(await isConnected());
  if (isFirst) await createSchema();
  await linkItems(null);
  const copy = await createItems(null);
  const booked = await reportOpenOrders(false);
  if (isFirst) await sql("CREATE TABLE pygmy.store AS SELECT ?::text AS cluster", cluster);
  return [...describeCopy(copy), `open orders: ${booked}`, "the shop is connected"];
}

/** Pygmy will hear of no further parcel, so the units of open orders leave its stock now. */
async function remove(): Promise<string[]> {
  if (!(await hasTable("pygmy.sale"))) return ["the shop is not connected"];
  await sql("DROP TABLE IF EXISTS pygmy.store");
  const booked = await reportOpenOrders(true);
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
