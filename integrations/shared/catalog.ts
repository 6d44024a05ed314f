// Copies the catalog and the stock of a shop that already sells.

import { type Client, isRefused, type Item } from "pygmy-client";

import { addCodes, chunks, ensureItem, itemsBySku, stockOf, type Variant } from "./items.js";
import { onHandAt } from "./locations.js";

const CONCURRENT_WRITES = 25;
const PROGRESS_STEP = 1000;

type Named = Variant & { sku: string };

interface CopyOptions {
  location: string | undefined;
  isDryRun?: boolean;
  progress?: (line: string) => void;
}

/** What a copy has done with each variant, or would do. */
export interface CatalogCopy {
  location: string | undefined;
  isDryRun: boolean;
  created: Named[];
  /** Variants whose item existed. */
  kept: { variant: Named; item: Item }[];
  withoutSku: Variant[];
  /** Variants that share a SKU. None is copied, because they would share one stock. */
  duplicates: Named[];
  /** `isTaken` says that its SKU means another item, which must not be sold in its place. */
  refused: { variant: Named; reason: string; isTaken: boolean }[];
  /** A sentence for each barcode that its item has not got. */
  refusedCodes: string[];
}

/** Only adds items and codes, so it can be repeated, and keeps another shop's stock. */
export async function copyCatalog(
  client: Client,
  variants: readonly Variant[],
  { location, isDryRun = false, progress }: CopyOptions,
): Promise<CatalogCopy> {
  const hasSku = (variant: Variant): variant is Named => Boolean(variant.sku?.trim());
  const named = variants.filter(hasSku);
  const uses = new Map<string, number>();
  for (const { sku } of named) uses.set(sku, (uses.get(sku) ?? 0) + 1);
  const unique = named.filter(({ sku }) => uses.get(sku) === 1);
  const duplicates = named.filter(({ sku }) => uses.get(sku) !== 1);
  const withoutSku = variants.filter((variant) => !hasSku(variant));
  const result: CatalogCopy = {
    location, isDryRun, created: [], kept: [], withoutSku, duplicates, refused: [],
    refusedCodes: [],
  };
  let done = 0;
  for (const chunk of chunks(unique, CONCURRENT_WRITES)) {
    await copyChunk(client, chunk, result);
    done += chunk.length;
    if (done % PROGRESS_STEP === 0) progress?.(`${done} of ${unique.length} SKUs`);
  }
  return result;
}

async function copyChunk(client: Client, chunk: Named[], result: CatalogCopy): Promise<void> {
  const items = await itemsBySku(client, chunk.map(({ sku }) => sku));
  const copy = async (variant: Named): Promise<void> => {
    try {
      let item = items.get(variant.sku);
      let isNew = false;
      if (!result.isDryRun) {
        if (!item) ({ item, isNew } = await ensureItem(client, variant, result.location));
        result.refusedCodes.push(...(await addCodes(client, item, variant)));
      }
      if (item && !isNew) result.kept.push({ variant, item });
      else result.created.push(variant);
    } catch (error) {
      if (!isRefused(error, "invalid", "malformed", "sku_taken")) throw error;
      result.refused.push({ variant, reason: error.message, isTaken: error.code === "sku_taken" });
    }
  };
  await Promise.all(chunk.map(copy));
}

/** The result for the operator: the sums, and a line for each variant that needs a look. */
export function describeCopy(copy: CatalogCopy): string[] {
  const name = ({ title, id }: Variant): string => `"${title}" (${id})`;
  const units = copy.created.reduce((sum, { onHand }) => sum + Math.max(onHand, 0), 0);
  return [
    `items ${copy.isDryRun ? "to create" : "created"}: ${copy.created.length}, with ${units} units`,
    `items that exist and keep their stock: ${copy.kept.length}`,
    ...describeDifferences(copy),
    ...copy.withoutSku.map((one) => `empty SKU: ${name(one)} is left out; give it a SKU`),
    ...copy.duplicates.map(
      (one) => `duplicate SKU ${one.sku}: ${name(one)} is left out; give it a SKU of its own`,
    ),
    ...copy.refused.map(({ variant, reason }) => `refused: ${name(variant)}: ${reason}`),
    ...copy.refusedCodes,
  ];
}

/** A line for each kept item that has another stock than its variant. */
export function describeDifferences(copy: CatalogCopy): string[] {
  return copy.kept.flatMap(({ variant, item }) =>
    stockOf(variant, copy.location).flatMap(([location, own]) => {
      const onHand = onHandAt(item, location);
      if (variant.isTracked === false || variant.followsPygmy || own === onHand) return [];
      const place = location ? `Pygmy at ${location}` : "Pygmy";
      const numbers = `${variant.sku} has ${onHand} units in ${place} and ${own} in this shop`;
      return [`other stock: ${numbers}; if Pygmy's number is wrong, count the item`];
    }),
  );
}
