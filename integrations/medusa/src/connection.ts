// Whether the shop shares its stock. The tables of an earlier version are migrated on the way.

import { withLevelsLocked } from "./lock.js";
import { createSchema, VERSION } from "./schema.js";
import { shop, sql } from "./shop.js";

/** The schema of version 0.6.0 has no comment. */
async function readVersion(): Promise<number | undefined> {
  const [row] = await sql<{ version: number }>(
    `SELECT coalesce(obj_description(to_regnamespace('pygmy'), 'pg_namespace')::int, 1) AS version
     WHERE to_regclass('pygmy.store') IS NOT NULL`,
  );
  return row?.version;
}

/** Before the adoption and after the removal, Medusa sells as it does without the plugin. */
export async function isConnected(): Promise<boolean> {
  const version = await readVersion();
  if (version !== undefined && version < VERSION) await withLevelsLocked(migrate);
  return version !== undefined;
}

/** Another server may have been faster. */
async function migrate(): Promise<void> {
  if (((await readVersion()) ?? VERSION) >= VERSION) return;
  shop().log.info("migrating the schema pygmy");
  await createSchema();
}
