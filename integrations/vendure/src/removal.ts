// Prepares a stopped shop for selling without the plugin.

import { Injectable } from "@nestjs/common";
import { PaymentMethod, TransactionalConnection } from "@vendure/core";
import { In, IsNull, Not } from "typeorm";

import { isOpen, progressOf, report } from "./adopted.js";
import { Adoption } from "./adoption.js";
import { PygmyBooking, withOrders } from "./booking.js";
import { HOLD_CHECKER } from "./checkout.js";
import { variantsOf, writeCounters } from "./counters.js";
import { History } from "./history.js";
import { FACTS, recall, remember } from "./memory.js";
import { Outbox } from "./outbox.js";
import { chunks, itemsBySku } from "./shared/items.js";
import { unsoldUnits } from "./shared/locations.js";
import { Store } from "./store.js";
import { readVariants, ROWS_PER_QUERY } from "./variants.js";

@Injectable()
export class Removal {
  constructor(
    private readonly db: TransactionalConnection,
    private readonly store: Store,
    private readonly outbox: Outbox,
    private readonly adoption: Adoption,
  ) {}

  async run(isDryRun: boolean, print: (line: string) => void): Promise<void> {
    const { manager } = this.db.rawConnection;
    if (!(await recall(manager, "cluster"))) return print("the shop is not connected");
    const all = await manager.find(PaymentMethod);
    const methods = all.filter(({ checker }) => checker?.code === HOLD_CHECKER);
    if (!isDryRun) {
      await this.outbox.useCluster((await this.store.client.position()).cluster);
      // No server may have run with the plugin since the adoption.
      await this.adoption.catchUp();
      await this.outbox.flush();
      await this.outbox.expectNoFailure();
    }
    const open = await this.openBookings();
    print(`payment methods that lose ${HOLD_CHECKER}: ${methods.length}`);
    print(`open orders whose units leave Pygmy's stock: ${open.length}`);
    if (isDryRun) return;
    await this.handBack(open);
    for (const booking of open) await this.close(booking);
    await manager.transaction(async (db) => {
      for (const { id } of methods) await db.update(PaymentMethod, { id }, { checker: null });
      for (const fact of FACTS) await remember(db, fact, undefined);
      await db.delete(PygmyBooking, { id: Not(IsNull()) });
    });
    print("the shop has its stock back; start it without the plugin");
  }

  private async openBookings(): Promise<PygmyBooking[]> {
    const { manager } = this.db.rawConnection;
    const ids = (await manager.find(PygmyBooking, { select: { id: true } })).map(({ id }) => id);
    const open = [];
    for (const chunk of chunks(ids, ROWS_PER_QUERY)) {
      const bookings = await withOrders(manager).where({ id: In(chunk) }).getMany();
      open.push(...bookings.filter(({ order }) => isOpen(progressOf(order))));
    }
    return open;
  }

  /** A variant gets the free units and those of this shop's orders, but none of another shop's. */
  private async handBack(open: PygmyBooking[]): Promise<void> {
    const { manager } = this.db.rawConnection;
    const owed = new Map<unknown, number>();
    for (const { order } of open) {
      const progress = progressOf(order);
      for (const { id, productVariantId } of order.lines) {
        const { quantity = 0, shipped = 0 } = progress[id] ?? {};
        owed.set(productVariantId, (owed.get(productVariantId) ?? 0) + quantity - shipped);
      }
    }
    const skus = (await readVariants(manager)).flatMap(({ sku }) => (sku.trim() ? [sku] : []));
    for (const chunk of chunks(skus, ROWS_PER_QUERY)) {
      const items = await itemsBySku(this.store.client, chunk);
      for (const [variant, item] of await variantsOf(manager, [...items.values()])) {
        if (item.track_stock === false) continue;
        const own = owed.get(variant.id) ?? 0;
        const free = unsoldUnits(item) - item.reserved;
        await writeCounters(manager, variant, Math.max(free + own, 0), own);
      }
    }
  }

  /** Pygmy will hear of no further parcel, so it gets the open units as shipped. */
  private async close({ order, receipt, revision }: PygmyBooking): Promise<void> {
    if ("baseline" in receipt) {
      const progress = progressOf(order);
      for (const units of Object.values(progress)) units.shipped = units.quantity;
      const history = await History.read(this.db.rawConnection.manager, order);
      await report(this.store, order, receipt, history, revision, progress);
      return;
    }
    const sale = await this.store.saleOf(order);
    const lines = sale?.lines.flatMap(({ to_ship: quantity }, line) => {
      return quantity ? [{ line, quantity }] : [];
    });
    if (!sale || !lines?.length) return;
    const body = { lines, location: this.store.settings.location, already_shipped: true };
    await this.store.client.ship(sale.id, body, { ifVersion: sale.version });
  }
}
