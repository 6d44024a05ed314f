// Reads Vendure's variants with their own counters, as the items that they would become.

import { Channel, GlobalSettings, type ID, idsAreEqual, ProductVariant } from "@vendure/core";
import { type EntityManager, In, IsNull } from "typeorm";

import { sum } from "./lines.js";
import { chunks, type Variant } from "./shared/items.js";

export const ROWS_PER_QUERY = 200;

/** Vendure has no field for a barcode, so shops add one. */
function codesOf(customFields: object | undefined): string[] {
  const named = Object.entries(customFields ?? {}).filter(([name]) =>
    /^(barcode|ean|gtin|upc|isbn)$/i.test(name),
  );
  return named.flatMap(([, value]) => (typeof value === "string" ? [value] : []));
}

/** Without ids, reads all variants. */
export async function readVariants(
  db: EntityManager,
  ids?: ID[],
): Promise<(Variant & { sku: string })[]> {
  const global = await db.findOneOrFail(GlobalSettings, { where: {}, order: { createdAt: "ASC" } });
  const channel = await db.findOneByOrFail(Channel, { code: "__default_channel__" });
  const nameOf = (texts: { languageCode: unknown; name: string }[]): string =>
    (texts.find((one) => one.languageCode === channel.defaultLanguageCode) ?? texts[0])?.name ?? "";
  const living = { where: { deletedAt: IsNull() }, loadEagerRelations: false };
  ids ??= (await db.find(ProductVariant, { ...living, select: { id: true } })).map(({ id }) => id);
  const variants = [];
  for (const chunk of chunks(ids, ROWS_PER_QUERY)) {
    const relations = { stockLevels: true, product: { translations: true } };
    for (const one of await db.find(ProductVariant, { where: { id: In(chunk) }, relations })) {
      const tracking: string = one.trackInventory;
      const isTracked = tracking === "INHERIT" ? global.trackInventory : tracking === "TRUE";
      const { outOfStockThreshold } = one.useGlobalOutOfStockThreshold ? global : one;
      const price = one.productVariantPrices.find(
        ({ channelId, currencyCode }) =>
          idsAreEqual(channelId, channel.id) && currencyCode === channel.defaultCurrencyCode,
      );
      variants.push({
        id: `variant ${one.id}`,
        sku: one.sku,
        title: nameOf(one.translations),
        topic: nameOf(one.product.translations),
        priceCents: price?.price ?? 0,
        onHand: isTracked ? sum(one.stockLevels.map((level) => level.stockOnHand)) : 0,
        isTracked,
        codes: codesOf(one.customFields),
        ...(isTracked && outOfStockThreshold < 0 && { backorderLimit: -outOfStockThreshold }),
      });
    }
  }
  return variants;
}
