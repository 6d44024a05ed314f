// Finds and creates the items for a shop's variants.

import { type Client, isRefused, type Item, Refused } from "pygmy-client";

/** Keeps the URL short enough for proxies. */
const SKUS_PER_REQUEST = 25;

/** One thing with a stock in a shop. */
export interface Variant {
  /** The shop's own id, for messages. */
  id: string;
  sku: string | null | undefined;
  title: string;
  topic: string;
  /** In the store's currency; 0 if the shop has no such price. */
  priceCents: number;
  /** The units on the shelf, with those of open orders. */
  onHand: number;
  /** The same by Pygmy's location, for a shop that has several. */
  stockAt?: Record<string, number> | undefined;
  /** Whether its units are a copy of Pygmy's already, so that a difference means nothing. */
  followsPygmy?: boolean;
  isTracked?: boolean;
  requiresShipping?: boolean;
  backorderLimit?: number;
  /** Its barcodes. */
  codes?: string[] | null;
}

export function* chunks<T>(values: readonly T[], size: number): Generator<T[]> {
  for (let at = 0; at < values.length; at += size) yield values.slice(at, at + size);
}

/** The lengths of an EAN-8, a UPC, an EAN and a GTIN-14. */
const GTIN_DIGITS = [8, 12, 13, 14];

function isGtin(text: string): boolean {
  if (!/^\d+$/.test(text) || !GTIN_DIGITS.includes(text.length)) return false;
  const weighted = [...text].reverse().map((digit, at) => Number(digit) * (at % 2 ? 3 : 1));
  return weighted.reduce((sum, one) => sum + one) % 10 === 0;
}

/**
 * The SKUs of a shop that are linked to an item unasked: its present SKU, and its barcodes. A
 * supplier's number or a former SKU may be another product in the shop.
 */
export function linkedSkus(item: Item): string[] {
  const isOwn = (text: string): boolean =>
    !item.shared_codes?.some(({ code, means }) => code === text && means !== item.id);
  const own = item.sku ? [item.sku, item.sku.trim()] : [];
  const codes = [...own, ...(item.codes ?? [])].filter(isOwn);
  const barcodes = codes.flatMap((code) => {
    const digits = code.replace(/[- ]/g, "");
    return isGtin(code) || (digits.length > 8 && isGtin(digits)) ? [digits.replace(/^0+/, "")] : [];
  });
  const forms = barcodes.flatMap((digits) =>
    GTIN_DIGITS.flatMap((length) => (length < digits.length ? [] : [digits.padStart(length, "0")])),
  );
  return [...new Set([...own, ...forms])];
}

/** The linked items of any number of a shop's SKUs, by these SKUs. */
export async function itemsBySku(client: Client, skus: string[]): Promise<Map<string, Item>> {
  const items = new Map<string, Item>();
  for (const chunk of chunks([...new Set(skus)], SKUS_PER_REQUEST)) {
    const found = await client.getItemsBySku(chunk);
    const link = async (sku: string): Promise<void> => {
      const item =
        found.find((one) => one.sku === sku) ??
        found.find((one) => one.sku?.trim() === sku.trim()) ??
        (await itemWithBarcode(client, sku));
      if (item) items.set(sku, item);
    };
    await Promise.all(chunk.map(link));
  }
  return items;
}

async function itemWithBarcode(client: Client, code: string): Promise<Item | undefined> {
  if (!isGtin(code)) return undefined;
  const { items } = await client.request("GET", "/v1/items", { query: { code } });
  return items.find((item) => linkedSkus(item).includes(code));
}

/** The units of a variant by location. Without one, they lie where the token books. */
export function stockOf(variant: Variant, location?: string): [string | undefined, number][] {
  return variant.stockAt ? Object.entries(variant.stockAt) : [[location, variant.onHand]];
}

/**
 * Creates an item with its stock in one write. An item that is linked to the SKU stays as it is.
 * Throws `sku_taken` if the SKU means another item, because then a person must decide.
 */
export async function ensureItem(
  client: Client,
  variant: Variant & { sku: string },
  location: string | undefined,
): Promise<{ item: Item; isNew: boolean }> {
  const shelves = stockOf(variant, location).filter(([, units]) => units > 0);
  const named = shelves.flatMap(([name, units]) => (name ? [[name, units] as const] : []));
  try {
    const item = await client.createItem({
      sku: variant.sku,
      title: cut(variant.title, 250) || variant.sku,
      topic: cut(variant.topic, 50) || "Other",
      price_cents: variant.priceCents,
      ...(named.length > 0
        ? { stock_at: Object.fromEntries(named) }
        : { stock: shelves[0]?.[1] ?? 0 }),
      track_stock: variant.isTracked,
      requires_shipping: variant.requiresShipping,
      backorder_limit: variant.backorderLimit,
    });
    return { item, isNew: true };
  } catch (error) {
    if (!isRefused(error, "sku_taken")) throw error;
    const item = (await itemsBySku(client, [variant.sku])).get(variant.sku);
    if (!item) throw error;
    return { item, isNew: false };
  }
}

/**
 * Gives an item the codes of its variant, each in a write of its own, so that one which another
 * item has keeps out nothing else. Returns a sentence for each refused one.
 */
export async function addCodes(
  client: Client,
  item: Item,
  { codes }: Pick<Variant, "codes">,
): Promise<string[]> {
  const refusals = [];
  for (const code of new Set(codes?.map((one) => one.trim()))) {
    if (!code || linkedSkus(item).includes(code) || item.codes?.includes(code)) continue;
    try {
      await client.addItemCodes(item.id, { codes: [code] });
    } catch (error) {
      if (!(error instanceof Refused)) throw error;
      refusals.push(`code ${code} of ${item.sku} is left out: ${error.message}`);
    }
  }
  return refusals;
}

/** The store's limits are in bytes, and a character has up to four. */
function cut(text: string, characters: number): string {
  return [...text.replace(/[\p{Cc}\s]+/gu, " ").trim()].slice(0, characters).join("").trim();
}
