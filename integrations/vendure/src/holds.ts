// Holds the units of an order during its payment.

import { Injectable } from "@nestjs/common";
import { assertFound, Logger, type Order, OrderService, type RequestContext } from "@vendure/core";
import { isRefused, PygmyError, type Reservation } from "pygmy-client";

import { holdsExactly, linesOf, unitsOf } from "./lines.js";
import { Policies } from "./policies.js";
import { LOG_CONTEXT, Store } from "./store.js";

/** For customers, who must not see the addresses in an error of the client. */
const UNAVAILABLE = "The stock cannot be checked right now. Please try again in a moment.";

@Injectable()
export class Holds {
  constructor(
    private readonly store: Store,
    private readonly policies: Policies,
    private readonly orders: OrderService,
  ) {}

  /** Makes or prolongs the hold. If that fails, returns the reason in words for the customer. */
  async secure(
    ctx: RequestContext,
    cart: Order,
    soldOut = (names: string) => `Sold out: ${names}.`,
  ): Promise<string | undefined> {
    // Vendure's active order comes without its relations.
    const isLoaded = cart.customer && cart.lines?.every((line) => line.productVariant);
    const order = isLoaded ? cart : await assertFound(this.orders.findOne(ctx, cart.id));
    if (order.orderPlacedAt || linesOf(order).length === 0) return undefined;
    const names = (positions: number[]): string =>
      linesOf(order)
        .filter((_, at) => positions.includes(at))
        .map(({ productVariant }) => productVariant.name ?? productVariant.sku)
        .join(", ");
    const nameless = linesOf(order).findIndex(({ productVariant }) => !productVariant.sku.trim());
    if (nameless >= 0) {
      this.store.warnOfUnknown("");
      return soldOut(names([nameless]));
    }
    let failure;
    try {
      const held = await this.store.gate.run(
        async () => (await this.policies.check(order.currencyCode)) ?? this.hold(order),
      );
      if (typeof held !== "string") {
        const lost = held.lines.flatMap(({ short }, at) => (short ? [at] : []));
        return lost.length > 0 ? soldOut(names(lost)) : undefined;
      }
      failure = held;
    } catch (error) {
      if (isRefused(error, "out_of_stock", "not_for_sale", "customer_limit_exceeded")) {
        const lines = error.lines.filter(({ code }) => code === error.code);
        const goods = names(lines.map(({ line }) => line));
        const isOverLimit = error.code === "customer_limit_exceeded";
        return isOverLimit ? `Over your limit: ${goods}.` : soldOut(goods);
      }
      if (isRefused(error, "not_found") && typeof error.problem.line === "number") {
        Logger.error(`cannot hold the units of order ${order.code}: ${error.message}`, LOG_CONTEXT);
        return soldOut(names([error.problem.line]));
      }
      if (!(error instanceof PygmyError)) throw error;
      failure = error.message;
    }
    Logger.error(`cannot hold the units of order ${order.code}: ${failure}`, LOG_CONTEXT);
    return UNAVAILABLE;
  }

  /** Frees the held units. If Pygmy cannot be reached, their hold expires by itself. */
  async release(order: Order, { inTransaction = false } = {}): Promise<void> {
    const release = async (): Promise<void> => {
      for (const { id } of await this.store.holdsOf(order, "held")) {
        await this.store.client.release(id);
      }
    };
    try {
      await (inTransaction ? this.store.gate.run(release) : release());
    } catch (error) {
      if (!(error instanceof PygmyError)) throw error;
      Logger.warn(`leaving the hold of ${order.code} to expire: ${error.message}`, LOG_CONTEXT);
    }
  }

  private async hold(order: Order): Promise<Reservation> {
    const { client, settings } = this.store;
    const cart = { lines: linesOf(order).map(unitsOf), separate_lines: true };
    const ttl_seconds = settings.holdSeconds;
    const held = (await this.store.holdsOf(order, "held")).at(-1);
    if (held) {
      try {
        if (!holdsExactly(held, cart.lines)) await client.replaceLines(held.id, cart);
        return await client.extend(held.id, { ttl_seconds });
      } catch (error) {
        // The hold has just expired.
        if (!isRefused(error, "wrong_state")) throw error;
      }
    }
    const customer = order.customer?.emailAddress;
    const reference = this.store.referenceOf(order);
    const made = await client
      .reserve({ ...cart, ttl_seconds, customer, reference })
      .catch((error: unknown) => {
        if (isRefused(error)) return error;
        throw error;
      });
    // Another request for this order may have been faster, and then its hold serves both.
    const oldest = (await this.store.holdsOf(order, "held")).at(-1);
    if (oldest && holdsExactly(oldest, cart.lines)) {
      if (!isRefused(made) && made.id !== oldest.id) await client.release(made.id);
      return oldest;
    }
    if (isRefused(made)) throw made;
    return made;
  }
}
