// Passes a clerk's new variants, SKUs and stock on to Pygmy. An error rolls the change back.
//
// That begins with the adoption. In other shops, scripts may write numbers that mean nothing.

import { randomUUID } from "node:crypto";

import { Injectable, type OnModuleInit } from "@nestjs/common";
import {
  EventBus,
  type ID,
  IllegalOperationError,
  ProductVariant,
  ProductVariantEvent,
  type RequestContext,
  StockAdjustment,
  StockLevel,
  StockMovementEvent,
  TransactionalConnection,
} from "@vendure/core";
import type { Item } from "pygmy-client";
import { In, IsNull, Not, type UpdateEvent } from "typeorm";

import { ADOPTED, PygmyBooking } from "./booking.js";
import { sum } from "./lines.js";
import { recall } from "./memory.js";
import { Mirror } from "./mirror.js";
import { addCodes, ensureItem, itemsBySku } from "./shared/items.js";
import { onHandAt } from "./shared/locations.js";
import { forwardStockEdit } from "./shared/stock-edits.js";
import { log, Store } from "./store.js";
import { readVariants } from "./variants.js";

const FAILED = "The variant was not saved";
const NO_SCOPE = "this shop's token lacks the scope stock. Enter the stock only in Pygmy";

function refuse(reason: string): never {
  throw new IllegalOperationError(`${FAILED}, because ${reason}.`);
}

/** Vendure gives the copy of a product the stock of its original, and a SKU to be replaced. */
function isCopy({ req }: RequestContext): boolean {
  const { query } = (req?.body ?? {}) as { query?: unknown };
  return typeof query === "string" && /\bduplicateEntity\s*\(/.test(query);
}

@Injectable()
export class Catalog implements OnModuleInit {
  /** Variants that need an item at the end of their update. Other updates never wait for Pygmy. */
  private readonly unlinked = new Set<string>();

  constructor(
    private readonly db: TransactionalConnection,
    private readonly events: EventBus,
    private readonly store: Store,
    private readonly mirror: Mirror,
  ) {}

  onModuleInit(): void {
    const id = "pygmy-catalog";
    this.events.registerBlockingEventHandler({
      id,
      event: ProductVariantEvent,
      handler: async ({ ctx, entity, type }) => {
        const isNew = type === "created";
        const all = type === "deleted" ? [] : entity.map((one) => one.id);
        const ids = all.filter((one) => this.unlinked.delete(String(one)) || isNew);
        if (ids.length > 0) await this.link(ctx, ids, isNew);
      },
    });
    this.events.registerBlockingEventHandler({
      id,
      event: StockMovementEvent,
      handler: async ({ ctx, stockMovements }) => {
        const edits = stockMovements.filter((one) => one instanceof StockAdjustment);
        for (const edit of edits) if (edit.quantity) await this.count(ctx, edit.productVariant.id);
      },
    });
    // No event of Vendure has the former SKU.
    this.db.rawConnection.subscribers.push({
      listenTo: () => ProductVariant,
      beforeUpdate: (event: UpdateEvent<ProductVariant>) => this.checkSku(event),
    });
  }

  private async itemOf(sku: string): Promise<Item | undefined> {
    if (!sku.trim()) return undefined;
    return (await this.store.forClerk(FAILED, () => itemsBySku(this.store.client, [sku]))).get(sku);
  }

  private mayWrite(): Promise<boolean> {
    return this.store.forClerk(FAILED, () => this.store.mayWriteStock());
  }

  /** A second item would double the stock, and other shops may still sell the first one. */
  private async checkSku(event: UpdateEvent<ProductVariant>): Promise<void> {
    const [old, sku] = [event.databaseEntity, event.entity?.sku as string | undefined];
    if (!old || sku === undefined || sku === old.sku) return;
    this.unlinked.add(String(old.id));
    if (!(await recall(event.manager, "adoptedAt"))) return;
    const item = await this.itemOf(old.sku);
    if ((item?.stock || item?.committed) && !(await this.itemOf(sku))) {
      refuse(`Pygmy has its units as ${old.sku}. Change the SKU there first, or create ${sku}`);
    }
  }

  private async link(ctx: RequestContext, ids: ID[], isNew: boolean): Promise<void> {
    const { manager } = this.db.getRepository(ctx, ProductVariant);
    if (isNew && isCopy(ctx)) {
      await manager.update(StockLevel, { productVariantId: In(ids) }, { stockOnHand: 0 });
      return;
    }
    const variants = await readVariants(manager, ids);
    if (!(await recall(manager, "adoptedAt"))) return this.show(ctx, variants);
    // A shop with a token of the scope `order` gets its items from the warehouse.
    const mayCreate = await this.mayWrite();
    for (const { sku } of mayCreate ? variants : []) {
      if (!sku.trim()) refuse("Pygmy keeps the stock by SKU. Enter a SKU");
      if ((await manager.countBy(ProductVariant, { sku, deletedAt: IsNull() })) > 1) {
        refuse(`another variant has the SKU ${sku}, and both would share one stock. Change it`);
      }
    }
    const { client, settings } = this.store;
    for (const variant of variants) {
      const { sku, onHand } = variant;
      const create = () => ensureItem(client, variant, settings.location);
      let item = await this.itemOf(sku);
      if (!item && !mayCreate && isNew && onHand > 0) refuse(NO_SCOPE);
      // Only the command can tell Pygmy which units of adopted orders have already left.
      const adopted = { soldAt: ADOPTED, order: { lines: { productVariant: { sku } } } };
      if (!item && mayCreate && (isNew || !(await manager.existsBy(PygmyBooking, adopted)))) {
        item = (await this.store.forClerk(FAILED, create)).item;
      }
      if (item && mayCreate) {
        const known = item;
        const refusals = await this.store.forClerk(FAILED, () => addCodes(client, known, variant));
        for (const refusal of refusals) log.warn(refusal);
      }
      if (!item) this.store.warnOfUnknown(sku);
      else await this.mirror.copy(ctx, [item]);
      const kept = item && onHandAt(item, settings.location);
      if (item && onHand > 0 && onHand !== kept) {
        log.warn(`${sku} keeps its ${kept} units in Pygmy; if ${onHand} is right, count it`);
      }
    }
  }

  /** Gives variants the numbers of Pygmy, if it answers. */
  private async show(ctx: RequestContext, variants: { sku: string }[]): Promise<void> {
    for (const { sku } of variants) {
      const item = await this.itemOf(sku).catch(() => null);
      if (item === null) return;
      if (item) await this.mirror.copy(ctx, [item]);
      else this.store.warnOfUnknown(sku);
    }
  }

  private async count(ctx: RequestContext, id: ID): Promise<void> {
    const { manager } = this.db.getRepository(ctx, ProductVariant);
    const query = { where: { id }, relations: { stockLevels: true } };
    const variant = await manager.findOneOrFail(ProductVariant, query);
    // A new variant gets its stock before its price, and must not overwrite another shop's stock.
    if (variant.productVariantPrices.length === 0) return;
    if (!(await recall(manager, "adoptedAt"))) {
      const advice = "enter it in Pygmy, or see the plugin's README on `adopt`";
      log.warn(`the entered stock of ${variant.sku} is ignored; ${advice}`);
      return void this.unlinked.add(String(id));
    }
    if (!(await this.mayWrite())) refuse(NO_SCOPE);
    const { sku, stockLevels } = variant;
    if (!(await this.itemOf(sku))) return void this.unlinked.add(String(id));
    const order = { fulfillments: { lines: { orderLine: { productVariantId: id } } } };
    if (await manager.existsBy(PygmyBooking, { dueAt: Not(IsNull()), order })) {
      refuse(`a parcel of ${sku} is not booked in Pygmy yet. Try again in a moment`);
    }
    const reference = this.store.nameOf("count", { id: randomUUID() });
    const set = sum(stockLevels.map((level) => level.stockOnHand));
    const edit = { sku, reference, set, location: this.store.settings.location };
    await this.store.forClerk(FAILED, () => forwardStockEdit(this.store.client, edit));
  }
}
