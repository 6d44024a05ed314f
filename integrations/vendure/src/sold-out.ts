// Cancels and refunds an order whose payment came after its units were gone.

import { Injectable } from "@nestjs/common";
import {
  ChannelService,
  EventBus,
  idsAreEqual,
  isGraphQlErrorResult,
  Logger,
  Order,
  OrderService,
  type Payment,
  PaymentMethodService,
  type RequestContext,
  RequestContextService,
  TransactionalConnection,
  VendureEvent,
} from "@vendure/core";
import { IsNull } from "typeorm";

import { PygmyBooking } from "./booking.js";
import { sum } from "./lines.js";
import { LOG_CONTEXT } from "./store.js";

const REASON = "The units were sold out when the payment arrived.";

/** The plugin has cancelled a paid order, because its units were gone. Tell the customer. */
export class PygmySoldOutEvent extends VendureEvent {
  constructor(
    readonly ctx: RequestContext,
    readonly order: Order,
    /** False if a clerk has to pay the money back, or the payment provider has yet to. */
    readonly isRefunded: boolean,
  ) {
    super();
  }
}

@Injectable()
export class SoldOut {
  constructor(
    private readonly db: TransactionalConnection,
    private readonly contexts: RequestContextService,
    private readonly channels: ChannelService,
    private readonly orders: OrderService,
    private readonly methods: PaymentMethodService,
    private readonly events: EventBus,
  ) {}

  /**
   * The cancellation is committed before any money moves, so no retry can pay twice, or sell an
   * order that is refunded. Its note stands in for a refund that a killed process has left undone.
   */
  async refund({ id, orderId }: PygmyBooking, reason = REASON): Promise<void> {
    const outer = await this.contextOf(orderId);
    const order = await this.db.withTransaction(outer, async (ctx) => {
      const claim = await this.db
        .getRepository(ctx, PygmyBooking)
        .update({ id, isSoldOut: false, sale: IsNull() }, { isSoldOut: true });
      if (claim.affected === 0) return undefined;
      const note = `${reason} Pay the money back, unless a settled refund follows this note.`;
      await this.orders.addNoteToOrder(ctx, { id: orderId, note, isPublic: false });
      const input = { orderId, cancelShipping: true, reason };
      const result = await this.orders.cancelOrder(ctx, input);
      if (isGraphQlErrorResult(result)) throw new Error(`cannot cancel it: ${result.message}`);
      return result;
    });
    if (!order) return;
    let isRefunded = true;
    for (const payment of await this.orders.getOrderPayments(outer, orderId)) {
      const paying = this.db.withTransaction(outer, (ctx) => this.payBack(ctx, payment, reason));
      const failure = await paying.catch(String);
      if (failure) {
        isRefunded = false;
        const text = `order ${order.code} is sold out, and a clerk must see to its refund`;
        Logger.error(`${text}: ${failure}`, LOG_CONTEXT);
      }
    }
    await this.events.publish(new PygmySoldOutEvent(outer, order, isRefunded));
  }

  /** Returns the reason if the customer does not have the money yet. */
  private async payBack(
    ctx: RequestContext,
    payment: Payment,
    reason: string,
  ): Promise<string | undefined> {
    if (payment.state === "Authorized") {
      const result = await this.orders.cancelPayment(ctx, payment.id);
      if (isGraphQlErrorResult(result)) return result.message;
      // Mollie's plugin does not pass a cancellation on.
      const { handler } = await this.methods.getMethodAndOperations(ctx, payment.method);
      const isKept = handler.code === "mollie-payment-handler";
      return isKept ? "release the authorization at Mollie" : undefined;
    }
    const refunds = payment.refunds.filter(({ state }) => state !== "Failed");
    const amount = payment.amount - sum(refunds.map(({ total }) => total));
    if (payment.state !== "Settled" || amount <= 0) return undefined;
    const input = { paymentId: payment.id, amount, reason };
    const result = await this.orders.refundOrder(ctx, input);
    if (isGraphQlErrorResult(result)) return result.message;
    return result.state === "Settled" ? undefined : `the refund is ${result.state}`;
  }

  /** Payment methods belong to the channel of the checkout. Each order is in the default one. */
  private async contextOf(id: Order["id"]): Promise<RequestContext> {
    const { channels } = await this.db.rawConnection
      .getRepository(Order)
      .findOneOrFail({ where: { id }, relations: { channels: true } });
    const standard = await this.channels.getDefaultChannel();
    const own = channels.find((channel) => !idsAreEqual(channel.id, standard.id)) ?? standard;
    return this.contexts.create({ apiType: "admin", channelOrToken: own.token });
  }
}
