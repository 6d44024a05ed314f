// Holds the units of an order during its payment.

import { Injectable } from "@nestjs/common";
import { ConfigService, Logger, type Order } from "@vendure/core";
import { isRefused, PygmyError, type Reservation } from "pygmy-client";

import { holdsExactly, linesOf, unitsOf } from "./lines.js";
import { LOG_CONTEXT, Store } from "./store.js";

const POLICY_INTERVAL_MS = 60_000;
/** For customers, who must not see the addresses in an error of the client. */
const UNAVAILABLE = "The stock cannot be checked right now. Please try again in a moment.";

@Injectable()
export class Holds {
  private checked = { currency: "", until: 0 };
  private isOutOfReach = false;
  private waiting = 0;

  constructor(
    private readonly store: Store,
    private readonly config: ConfigService,
  ) {}

  /** Makes or prolongs the hold. If that fails, returns the reason in words for the customer. */
  async secure(order: Order): Promise<string | undefined> {
    const names = (positions: number[]): string =>
      linesOf(order)
        .filter((_, at) => positions.includes(at))
        .map(({ productVariant }) => productVariant.name ?? productVariant.sku)
        .join(", ");
    // A waiting checkout keeps a connection to the database, and the pages need those, too.
    if (this.isOutOfReach && this.waiting > 0) return UNAVAILABLE;
    let failure;
    let isAnswered = true;
    this.waiting += 1;
    try {
      failure = await this.checkPolicies(order.currencyCode);
      if (!failure) {
        const { lines } = await this.hold(order);
        const lost = lines.flatMap(({ short }, at) => (short ? [at] : []));
        return lost.length > 0 ? `Sold out: ${names(lost)}.` : undefined;
      }
    } catch (error) {
      if (isRefused(error, "out_of_stock", "not_for_sale", "customer_limit_exceeded")) {
        const why = error.code === "customer_limit_exceeded" ? "Over your limit" : "Sold out";
        const lines = error.lines.filter(({ code }) => code === error.code);
        return `${why}: ${names(lines.map(({ line }) => line))}.`;
      }
      if (!(error instanceof PygmyError)) throw error;
      failure = error.message;
      isAnswered = isRefused(error);
    } finally {
      this.waiting -= 1;
      this.isOutOfReach = !isAnswered;
    }
    Logger.error(`cannot hold the units of order ${order.code}: ${failure}`, LOG_CONTEXT);
    return UNAVAILABLE;
  }

  /** Frees the held units. If Pygmy cannot be reached, their hold expires by itself. */
  async release(order: Order): Promise<void> {
    try {
      for (const { id } of await this.store.holdsOf(order, "held")) {
        await this.store.client.release(id);
      }
    } catch (error) {
      if (!(error instanceof PygmyError)) throw error;
      Logger.warn(`leaving the hold of ${order.code} to expire: ${error.message}`, LOG_CONTEXT);
    }
  }

  private async hold(order: Order): Promise<Reservation> {
    const { client, settings } = this.store;
    const cart = { lines: linesOf(order).map(unitsOf), separate_lines: true };
    const ttl_seconds = settings.holdSeconds;
    const [held] = await this.store.holdsOf(order, "held");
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
    return client.reserve({ ...cart, ttl_seconds, customer, reference });
  }

  /** Returns why the store would book an order in this currency wrongly, if it would. */
  private async checkPolicies(currency: string): Promise<string | undefined> {
    if (this.checked.currency === currency && performance.now() < this.checked.until) return;
    const stock = await this.store.client.request("GET", "/v1/policy/stock", {});
    if (!stock.commit_until_shipped) {
      return "the store records no shipments; switch on its policy commit_until_shipped";
    }
    const money = await this.store.client.request("GET", "/v1/policy/money", {});
    const theirs = `${money.currency ?? "no currency"} with ${money.decimals ?? 2} decimals`;
    const decimals = this.config.entityOptions.moneyStrategy.precision ?? 2;
    const ours = `${currency} with ${decimals} decimals`;
    if (ours !== theirs) {
      return `the order has ${ours}, and the store has ${theirs}; give both the same currency`;
    }
    this.checked = { currency, until: performance.now() + POLICY_INTERVAL_MS };
  }
}
