// Writes Vendure's own counters of a variant, which the dashboard shows for each stock location.

import { ProductVariant, StockLevel } from "@vendure/core";
import type { Item } from "pygmy-client";
import { type EntityManager, In, Index, IsNull } from "typeorm";

import { linkedSkus } from "./shared/items.js";

/** The most that Vendure's columns take. */
const UNITS_MAX = 2 ** 31 - 1;

// Vendure has no such index, so each change of an item would scan all variants.
Index("IDX_pygmy_variant_sku")(ProductVariant.prototype, "sku");

/** The variants that are linked to these items, each with its counters and its item. */
export async function variantsOf(
  db: EntityManager,
  items: Item[],
): Promise<[ProductVariant, Item][]> {
  const bySku = new Map(items.flatMap((item) => linkedSkus(item).map((sku) => [sku, item])));
  const variants = await db.find(ProductVariant, {
    where: { sku: In([...bySku.keys()]), deletedAt: IsNull() },
    relations: { stockLevels: true },
    order: { stockLevels: { stockLocationId: "DESC" } },
    loadEagerRelations: false,
  });
  return variants.flatMap((variant) => {
    const item = bySku.get(variant.sku);
    return item ? [[variant, item]] : [];
  });
}

/** The first of Vendure's locations takes the difference. Returns whether any changed. */
export async function writeCounters(
  db: EntityManager,
  { stockLevels }: ProductVariant,
  onHand: number,
  allocated: number,
): Promise<boolean> {
  let rest = Math.min(onHand, UNITS_MAX);
  let isChanged = false;
  for (const level of stockLevels) {
    const takesRest = level === stockLevels.at(-1);
    const stockOnHand = takesRest ? rest : Math.min(Math.max(level.stockOnHand, 0), rest);
    const stockAllocated = takesRest ? Math.min(allocated, UNITS_MAX) : 0;
    rest -= stockOnHand;
    if (stockOnHand === level.stockOnHand && stockAllocated === level.stockAllocated) continue;
    await db.update(StockLevel, { id: level.id }, { stockOnHand, stockAllocated });
    isChanged = true;
  }
  return isChanged;
}
