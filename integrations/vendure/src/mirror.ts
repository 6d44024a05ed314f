// Copies the stock of changed items into Vendure's counters, and tells its search index.

import { Injectable } from "@nestjs/common";
import {
  EventBus,
  type RequestContext,
  StockAdjustment,
  StockLevel,
  StockMovementEvent,
  TransactionalConnection,
} from "@vendure/core";
import type { Item } from "pygmy-client";

import { variantsOf, writeCounters } from "./counters.js";
import { SharedStock, stockOf } from "./stock.js";
import { Store } from "./store.js";

@Injectable()
export class Mirror {
  /** The saleable units of each variant at its last copy. Vendure moves the counters, too. */
  private readonly copied = new Map<unknown, number>();

  constructor(
    private readonly db: TransactionalConnection,
    private readonly events: EventBus,
    private readonly stock: SharedStock,
    private readonly store: Store,
  ) {}

  async copy(ctx: RequestContext, items: Item[], haveChanged = false): Promise<void> {
    const { manager } = this.db.getRepository(ctx, StockLevel);
    const linked = await variantsOf(manager, items);
    this.stock.remember(linked.map(([{ sku }, item]) => [sku, item]));
    const changes = [];
    for (const [productVariant, item] of linked) {
      const { stockOnHand, stockAllocated } = stockOf(item, this.store.settings.location);
      const isWritten =
        item.track_stock !== false &&
        (await writeCounters(manager, productVariant, stockOnHand, Math.max(stockAllocated, 0)));
      const saleable = stockOnHand - stockAllocated;
      const before = this.copied.get(productVariant.id);
      if (isWritten || (before === undefined ? haveChanged : saleable !== before)) {
        changes.push(new StockAdjustment({ productVariant, quantity: 0 }));
      }
      this.copied.set(productVariant.id, saleable);
    }
    if (changes.length > 0) await this.events.publish(new StockMovementEvent(ctx, changes));
  }
}
