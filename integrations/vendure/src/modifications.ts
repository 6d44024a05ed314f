// Holds the units that a clerk adds to a placed order, and records the addition for the outbox.
//
// Vendure's events do not tell a preview from a modification until its refund is paid, so the
// method itself is wrapped.

import { randomUUID } from "node:crypto";

import { Injectable, type OnModuleInit } from "@nestjs/common";
import {
  idsAreEqual,
  IllegalOperationError,
  type Order,
  OrderModifier,
  ProductVariant,
  type RequestContext,
  TransactionalConnection,
} from "@vendure/core";

import { additionOf, totalsOf } from "./addition.js";
import { holdMore } from "./adopted.js";
import { due, loadBooking, PygmyBooking } from "./booking.js";
import type { Units } from "./lines.js";
import type { Receipt } from "./receipt.js";
import { messageOf } from "./shared/settings.js";
import { SharedStock } from "./stock.js";
import { log, Store } from "./store.js";

type Modify = OrderModifier["modifyOrder"];
type Input = Parameters<Modify>[1];

const FAILED = "The order was not modified";
/** Pygmy's limit for one order. */
const ADDITIONS_MAX = 100;

@Injectable()
export class Modifications implements OnModuleInit {
  constructor(
    private readonly db: TransactionalConnection,
    private readonly modifier: OrderModifier,
    private readonly store: Store,
    private readonly stock: SharedStock,
  ) {}

  onModuleInit(): void {
    const modify = this.modifier.modifyOrder.bind(this.modifier);
    this.modifier.modifyOrder = (...call) => this.around(modify, ...call);
  }

  private async around(modify: Modify, ctx: RequestContext, input: Input, order: Order) {
    const table = this.db.getRepository(ctx, PygmyBooking);
    const row = { orderId: order.id };
    const isReal = !input.dryRun && order.state === "Modifying";
    // The update also locks the row, so two clerks cannot overwrite each other's addition.
    if (!isReal || !(await table.update(row, due())).affected) return modify(ctx, input, order);
    const booking = await loadBooking(table.manager, order.id);
    const { receipt } = booking;
    const reference = this.store.nameOf("addition", { id: randomUUID() });
    const units = await this.addedUnits(ctx, input, order);
    const hold = () => this.hold(booking, units, reference);
    let release = units.length > 0 ? await this.store.forClerk(FAILED, hold) : undefined;
    this.stock.unchecked.add(ctx);
    try {
      const before = totalsOf(booking.order);
      const result = await modify(ctx, input, order);
      if (!("modification" in result)) return result;
      const addition = additionOf(before, result.order, reference);
      if (addition && "lines" in receipt) {
        if (!release) await this.store.forClerk(FAILED, () => this.checkGrowth(order, receipt));
        const additions = [...(receipt.additions ?? []), addition];
        await table.update(row, { receipt: { ...receipt, additions } });
      }
      if (addition) release = undefined;
      return result;
    } finally {
      this.stock.unchecked.delete(ctx);
      await (release && this.store.gate.run(release))?.catch((error: unknown) => {
        log.warn(`leaving the hold of ${order.code} to expire: ${messageOf(error)}`);
      });
    }
  }

  private async addedUnits(ctx: RequestContext, input: Input, order: Order): Promise<Units[]> {
    const units = [];
    for (const { productVariantId, quantity } of input.addItems ?? []) {
      const { sku } = await this.db.getEntityOrThrow(ctx, ProductVariant, productVariantId);
      units.push({ sku, quantity });
    }
    for (const { orderLineId, quantity } of input.adjustOrderLines ?? []) {
      const line = order.lines.find(({ id }) => idsAreEqual(id, orderLineId));
      if (line) units.push({ sku: line.productVariant.sku, quantity: quantity - line.quantity });
    }
    return units.filter(({ quantity }) => quantity > 0);
  }

  /** Returns the call that frees the units again. */
  private async hold(
    { order, receipt }: PygmyBooking,
    lines: Units[],
    reference: string,
  ): Promise<() => Promise<unknown>> {
    if ("baseline" in receipt) {
      await holdMore(this.store, order, receipt, lines);
      return () => holdMore(this.store, order, receipt, []);
    }
    await this.checkGrowth(order, receipt);
    const { client, settings } = this.store;
    const terms = { customer: order.customer?.emailAddress, ttl_seconds: settings.holdSeconds };
    const { id } = await client.reserve({ lines, reference, ...terms });
    return () => client.release(id);
  }

  private async checkGrowth(order: Order, { additions = [] }: Receipt): Promise<void> {
    const refuse = (reason: string): never => {
      throw new IllegalOperationError(`${FAILED}, because ${reason}. Place a second order.`);
    };
    if (additions.length >= ADDITIONS_MAX) refuse(`it has grown ${ADDITIONS_MAX} times`);
    if ((await this.store.saleOf(order))?.status === "cancelled") refuse("Pygmy has it cancelled");
  }
}
