// Shows Pygmy's stock wherever Vendure asks for the stock of a variant.

import {
  type AvailableStock,
  BaseStockLocationStrategy,
  type ID,
  type Injector,
  type LocationWithQuantity,
  Logger,
  Order,
  type OrderLine,
  ProductVariant,
  type RequestContext,
  type StockLevel,
  type StockLocation,
} from "@vendure/core";
import DataLoader from "dataloader";
import { type Item, PygmyError, type Reservation } from "pygmy-client";
import { In } from "typeorm";

import { sum } from "./lines.js";
import { itemsBySku } from "./shared/items.js";
import { onHandAt } from "./shared/locations.js";
import { LOG_CONTEXT, Store } from "./store.js";

/** Undefined if Pygmy has not answered since the start. */
type Known = AvailableStock | undefined;

const NOTHING: AvailableStock = { stockOnHand: 0, stockAllocated: 0 };
/** The stock of an item that is not counted: the most that a line in Pygmy can have. */
const UNLIMITED = 1_000_000;
const SKUS_PER_REQUEST = 25;
const REMEMBERED_MAX = 100_000;
/** After a failure, pages do not wait for Pygmy during this time. */
const PAUSE_MS = 2000;

/** Vendure packs up to `stockOnHand` units, and sells up to the difference of both numbers. */
export function stockOf(item: Item, location: string | undefined): AvailableStock {
  const isCounted = item.track_stock !== false;
  const beyond = Math.max((item.backorder_limit ?? 0) - (item.backordered ?? 0), 0);
  const stockOnHand = isCounted ? onHandAt(item, location) : UNLIMITED;
  const saleable = isCounted ? item.available + beyond : UNLIMITED;
  return { stockOnHand, stockAllocated: stockOnHand - (item.active === false ? 0 : saleable) };
}

export class SharedStock extends BaseStockLocationStrategy {
  /** Requests in which Vendure's check of the stock must pass, because Pygmy decides. */
  readonly unchecked = new WeakSet<RequestContext>();
  private store!: Store;
  private readonly loaders = new WeakMap<RequestContext, DataLoader<ID, Known>>();
  /** The last stock that Pygmy has reported for each SKU, the oldest report first. */
  private readonly known = new Map<string, AvailableStock>();
  private pausedUntil = 0;

  override async init(injector: Injector): Promise<void> {
    await super.init(injector);
    this.store = injector.get(Store);
  }

  async getAvailableStock(
    ctx: RequestContext,
    variant: ID,
    counters: StockLevel[],
  ): Promise<AvailableStock> {
    if (this.unchecked.has(ctx)) return { stockOnHand: UNLIMITED, stockAllocated: 0 };
    const options = { cache: false, maxBatchSize: SKUS_PER_REQUEST };
    const loader =
      this.loaders.get(ctx) ?? new DataLoader((ids: readonly ID[]) => this.read(ctx, ids), options);
    this.loaders.set(ctx, loader);
    const stockOnHand = sum(counters.map((level) => level.stockOnHand));
    const stockAllocated = sum(counters.map((level) => level.stockAllocated));
    return (await loader.load(variant)) ?? { stockOnHand, stockAllocated };
  }

  /** Takes items by the shop's SKUs. A requested SKU without an item is out of stock. */
  remember(items: Iterable<[string, Item]>, requested: string[] = []): void {
    const stocks = new Map(requested.map((sku) => [sku, NOTHING]));
    const { location } = this.store.settings;
    for (const [sku, item] of items) stocks.set(sku, stockOf(item, location));
    for (const [sku, stock] of stocks) {
      if (stock === NOTHING) this.store.warnOfUnknown(sku);
      this.known.delete(sku);
      this.known.set(sku, stock);
    }
    for (const sku of this.known.keys()) {
      if (this.known.size <= REMEMBERED_MAX) break;
      this.known.delete(sku);
    }
  }

  /** Pygmy decides who gets a unit, so Vendure's own counters limit nothing. */
  forAllocation(
    _ctx: RequestContext,
    locations: StockLocation[],
    _line: OrderLine,
    quantity: number,
  ): LocationWithQuantity[] {
    return locations.slice(0, 1).map((location) => ({ location, quantity }));
  }

  private async read(ctx: RequestContext, ids: readonly ID[]): Promise<Known[]> {
    const variants = await this.connection
      .getRepository(ctx, ProductVariant)
      .find({ where: { id: In(ids) }, select: { id: true, sku: true }, loadEagerRelations: false });
    const skus = new Map(variants.map(({ id, sku }) => [String(id), sku]));
    const wanted = [...skus.values()].filter((sku) => sku.trim());
    const hold = performance.now() < this.pausedUntil ? undefined : await this.refresh(ctx, wanted);
    return ids.map((id) => {
      const sku = skus.get(String(id)) ?? "";
      const stock = sku.trim() ? this.known.get(sku) : NOTHING;
      const lines = hold?.lines.filter((line) => line.sku === sku) ?? [];
      const own = sum(lines.map(({ quantity, short }) => quantity - (short ?? 0)));
      return stock && { ...stock, stockAllocated: stock.stockAllocated - own };
    });
  }

  /** Returns the hold of the customer's cart, whose units are available to that customer. */
  private async refresh(ctx: RequestContext, skus: string[]): Promise<Reservation | undefined> {
    const { client, pages, pagesGate } = this.store;
    const orders = this.connection.getRepository(ctx, Order);
    const ask = <T>(call: () => Promise<T>) => (orders.queryRunner ? pagesGate.run(call) : call());
    // A job may write the stock into the search index, where a stale number would stay.
    const reader = ctx.req || orders.queryRunner ? pages : client;
    try {
      const items = await ask(() => itemsBySku(reader, skus));
      this.remember(items, skus);
      const id = ctx.session?.activeOrderId;
      if (!id || ![...items.values()].some(({ reserved }) => reserved > 0)) return undefined;
      const cart = await orders.findOneBy({ id, active: true });
      return cart ? (await ask(() => this.store.holdsOf(cart, "held", pages))).at(-1) : undefined;
    } catch (error) {
      if (!(error instanceof PygmyError)) throw error;
      this.pausedUntil = performance.now() + PAUSE_MS;
      Logger.warn(`showing the last known stock: ${error.message}`, LOG_CONTEXT);
    }
  }
}
