// The plugin's few facts about the whole shop. Vendure's settings store needs no migration.

import { SettingsStoreEntry } from "@vendure/core";
import type { EntityManager } from "typeorm";

/**
 * The id of the cluster that has the orders, the times of the first and the last adoption, and the
 * position in the feed of items.
 */
export const FACTS = ["cluster", "adoptedAt", "copiedAt", "bookmark"] as const;
type Fact = (typeof FACTS)[number];

const rowOf = (fact: Fact) => ({ key: `pygmy.${fact}`, scope: "" });

export async function recall(db: EntityManager, fact: Fact): Promise<string | undefined> {
  const row = await db.findOneBy(SettingsStoreEntry, rowOf(fact));
  return (row?.value as { text?: string } | undefined)?.text;
}

export async function remember(db: EntityManager, fact: Fact, text?: string): Promise<void> {
  await db.getRepository(SettingsStoreEntry.name).upsert(
    { ...rowOf(fact), value: { text } },
    ["key", "scope"],
  );
}
