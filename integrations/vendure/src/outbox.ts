// Marks each changed order in the transaction of its change, and books it until Pygmy agrees.
//
// Vendure's job queue cannot do this: a job in SQL stays `RUNNING` for ever if its process is
// killed, and the other queues are outside the transaction.

import { setTimeout } from "node:timers/promises";

import { Injectable, type OnModuleInit } from "@nestjs/common";
import {
  EventBus,
  Fulfillment,
  FulfillmentStateTransitionEvent,
  Logger,
  type Order,
  OrderLineEvent,
  OrderPlacedEvent,
  OrderStateTransitionEvent,
  PaymentStateTransitionEvent,
  RefundStateTransitionEvent,
  type RequestContext,
  TransactionalConnection,
  type VendureEvent,
} from "@vendure/core";
import { IsNull, LessThanOrEqual, Not } from "typeorm";

import { due, PygmyBooking } from "./booking.js";
import { Bookkeeper } from "./bookkeeper.js";
import { recall, remember } from "./memory.js";
import { receiptOf } from "./receipt.js";
import { LOG_CONTEXT } from "./store.js";

const POLL_MS = 500;
const CONCURRENT_ORDERS = 4;
const RETRY_MIN_MS = 5000;
const RETRY_MAX_MS = 60_000;

@Injectable()
export class Outbox implements OnModuleInit {
  constructor(
    private readonly db: TransactionalConnection,
    private readonly events: EventBus,
    private readonly bookkeeper: Bookkeeper,
  ) {}

  onModuleInit(): void {
    const id = "pygmy-outbox";
    this.events.registerBlockingEventHandler({
      id,
      event: OrderPlacedEvent,
      handler: async ({ ctx, order }) => {
        const row = { orderId: order.id, receipt: receiptOf(order), dueAt: new Date() };
        await this.db.getRepository(ctx, PygmyBooking).insert(row);
      },
    });
    this.events.registerBlockingEventHandler<VendureEvent & { ctx: RequestContext; order: Order }>({
      id,
      event: [
        OrderStateTransitionEvent,
        OrderLineEvent,
        PaymentStateTransitionEvent,
        RefundStateTransitionEvent,
      ],
      handler: ({ ctx, order }) => this.mark(ctx, order),
    });
    this.events.registerBlockingEventHandler({
      id,
      event: FulfillmentStateTransitionEvent,
      handler: async ({ ctx, fulfillment }) => {
        const options = { relations: ["orders"] };
        const found = await this.db.getEntityOrThrow(ctx, Fulfillment, fulfillment.id, options);
        for (const order of found.orders) await this.mark(ctx, order);
      },
    });
  }

  /** A restore gives the cluster a new id. All orders are then compared, after new changes. */
  async useCluster(id: string): Promise<void> {
    const { manager } = this.db.rawConnection;
    const known = await recall(manager, "cluster");
    if (known === id) return;
    if (known) {
      Logger.warn("the store was restored, so its lost orders are booked again", LOG_CONTEXT);
      await manager.update(PygmyBooking, { sale: Not(IsNull()) }, { ...due(), attempts: 1 });
    }
    await remember(manager, "cluster", id);
  }

  /** Returns when each order that is due now is booked, or has failed once more. */
  async flush(): Promise<void> {
    const table = this.db.rawConnection.getRepository(PygmyBooking);
    const unbooked = { dueAt: Not(IsNull()) };
    await table.update({ ...unbooked, error: Not(IsNull()) }, due());
    for (const { id } of await table.find({ where: unbooked, select: { id: true } })) {
      while (await table.existsBy({ id, ...unbooked, error: IsNull() })) {
        if (!(await this.bookSome())) await setTimeout(POLL_MS);
      }
    }
  }

  async expectNoFailure(): Promise<void> {
    const table = this.db.rawConnection.getRepository(PygmyBooking);
    const failed = await table.findOneBy({ error: Not(IsNull()) });
    if (!failed) return;
    const advice = "mend that, and repeat the command";
    throw new Error(`cannot book order ${failed.orderId}: ${failed.error}; ${advice}`);
  }

  async run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      try {
        if (await this.bookSome()) continue;
      } catch (error) {
        Logger.error(`cannot use the table pygmy_booking: ${String(error)}`, LOG_CONTEXT);
      }
      await setTimeout(POLL_MS);
    }
  }

  private async mark(ctx: RequestContext, order: Order): Promise<void> {
    if (!order.orderPlacedAt) return;
    await this.db.getRepository(ctx, PygmyBooking).update({ orderId: order.id }, due());
  }

  /** Returns false if nothing is due. */
  private async bookSome(): Promise<boolean> {
    const bookings = await this.db.rawConnection.getRepository(PygmyBooking).find({
      where: { dueAt: LessThanOrEqual(new Date()) },
      // A restore loses the newest orders.
      order: { attempts: "ASC", dueAt: "ASC", createdAt: "DESC" },
      take: CONCURRENT_ORDERS,
    });
    await Promise.all(bookings.map((booking) => this.attempt(booking)));
    return bookings.length > 0;
  }

  /** Schedules the retry first, so that a killed process leaves nothing to repair. */
  private async attempt(booking: PygmyBooking): Promise<void> {
    const table = this.db.rawConnection.getRepository(PygmyBooking);
    const { id, revision, attempts } = booking;
    const dueAt = new Date(Date.now() + Math.min(RETRY_MIN_MS * 2 ** attempts, RETRY_MAX_MS));
    const claim = { revision: revision + 1, attempts: attempts + 1, dueAt };
    if ((await table.update({ id, revision }, claim)).affected === 0) return;
    const unchanged = { id, revision: claim.revision };
    try {
      await this.bookkeeper.book(booking);
      await table.update(unchanged, { dueAt: null, attempts: 0, error: null });
    } catch (error) {
      const why = String(error);
      Logger.error(`cannot book order ${booking.orderId}, and will retry: ${why}`, LOG_CONTEXT);
      await table.update(unchanged, { error: why });
    }
  }
}
