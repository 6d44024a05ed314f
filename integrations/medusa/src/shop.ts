// What all parts of the plugin work with: the settings, Pygmy, and Medusa's database and modules.

import { container } from "@medusajs/framework";
import { MedusaError } from "@medusajs/framework/utils";
import type { Client } from "pygmy-client";

import type { Log, ShopOptions, ShopSettings } from "./shared/settings.js";

export interface PygmyOptions extends ShopOptions {
  /** Pygmy's location for the id of each of Medusa's stock locations. Others are not shared. */
  locations?: Record<string, string> | undefined;
  /** Set it if the shop handles `completeCartWorkflow.hooks.validate`, and calls `holdCart`. */
  hasOwnValidateHook?: boolean | undefined;
}

export interface Shop {
  settings: PygmyOptions & ShopSettings;
  client: Client;
  log: Log;
}

interface Database {
  raw(text: string, values: unknown[]): Promise<{ rows: unknown[] }>;
  transaction(work: (transaction: Database) => Promise<void>): Promise<void>;
}

export const MODULE = "pygmy";

export function shop(): Shop {
  return container.resolve<Shop>(MODULE);
}

export function database(): Database {
  return container.resolve<Database>("__pg_connection__");
}

/** One statement sees all of Medusa's modules at one moment, which their services cannot offer. */
export async function sql<Row>(text: string, ...values: unknown[]): Promise<Row[]> {
  return (await database().raw(text, values)).rows as Row[];
}

export async function hasTable(name: string): Promise<boolean> {
  return (await sql("SELECT WHERE to_regclass(?) IS NOT NULL", name)).length > 0;
}

export function referenceOf(id: string): string {
  return `${shop().settings.shop}:${id}`;
}

/** When the cart or the order that a reference names was created. */
export async function createdAtOf(reference: string): Promise<string | undefined> {
  const id = reference.slice(reference.indexOf(":") + 1);
  const [row] = await sql<{ created_at: Date }>(
    'SELECT created_at FROM cart WHERE id = ? UNION SELECT created_at FROM "order" WHERE id = ?',
    id, id,
  );
  return row?.created_at.toISOString();
}

/** An error whose message Medusa passes on to the customer or the clerk. */
export function refusal(message: string, code?: string): Error {
  return new MedusaError("not_allowed", message, code);
}
