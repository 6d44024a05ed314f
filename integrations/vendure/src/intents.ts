// Holds an order's units before the plugin of Stripe or Mollie makes a payment intent.
//
// Vendure has no hook for that moment, so the mutations are known by name. The order keeps its
// state, because Mollie's plugin accepts an authorized payment only in `AddingItems`.

import {
  type CallHandler,
  type ExecutionContext,
  Injectable,
  type NestInterceptor,
} from "@nestjs/common";
import {
  ActiveOrderService,
  type ID,
  IllegalOperationError,
  internal_getRequestContext,
  OrderService,
  parseContext,
  type RequestContext,
} from "@vendure/core";
import { type Observable, of } from "rxjs";

import { Holds } from "./holds.js";

@Injectable()
export class Intents implements NestInterceptor {
  constructor(
    private readonly activeOrders: ActiveOrderService,
    private readonly orders: OrderService,
    private readonly holds: Holds,
  ) {}

  intercept(
    call: ExecutionContext,
    next: CallHandler,
  ): Observable<unknown> | Promise<Observable<unknown>> {
    const { req, info } = parseContext(call);
    switch (info?.fieldName) {
      case "createStripePaymentIntent":
        return this.stripe(internal_getRequestContext(req, call), next);
      case "createMolliePaymentIntent": {
        const { input } = call.getArgByIndex<{ input: { orderId?: ID } }>(1);
        return this.mollie(internal_getRequestContext(req, call), input.orderId, next);
      }
      default:
        return next.handle();
    }
  }

  private async stripe(ctx: RequestContext, next: CallHandler): Promise<Observable<unknown>> {
    const order = await this.activeOrders.getActiveOrder(ctx, undefined);
    const refusal = order && (await this.holds.secure(ctx, order));
    if (refusal) throw new IllegalOperationError(refusal);
    return next.handle();
  }

  /** In an earlier state, Mollie's plugin rehearses the transition, and that makes the hold. */
  private async mollie(
    ctx: RequestContext,
    id: ID | undefined,
    next: CallHandler,
  ): Promise<Observable<unknown>> {
    const order = await (id
      ? this.orders.findOne(ctx, id)
      : this.activeOrders.getActiveOrder(ctx, undefined));
    const message = order?.state === "ArrangingPayment" && (await this.holds.secure(ctx, order));
    return message ? of({ errorCode: "ORDER_PAYMENT_STATE_ERROR", message }) : next.handle();
  }
}
