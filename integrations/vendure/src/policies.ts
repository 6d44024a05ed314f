// Compares the store's policies with what an order needs.

import { Injectable } from "@nestjs/common";
import { ConfigService } from "@vendure/core";

import { Store } from "./store.js";

const INTERVAL_MS = 60_000;

@Injectable()
export class Policies {
  private checked = { currency: "", until: 0 };

  constructor(
    private readonly store: Store,
    private readonly config: ConfigService,
  ) {}

  /** Returns why the store would book an order in this currency wrongly, if it would. */
  async check(currency: string): Promise<string | undefined> {
    if (this.checked.currency === currency && performance.now() < this.checked.until) return;
    const stock = await this.store.client.request("GET", "/v1/policy/stock", {});
    if (!stock.commit_until_shipped) {
      return "the store records no shipments; run `pygmy policy set commit_until_shipped=true`";
    }
    const money = await this.store.client.request("GET", "/v1/policy/money", {});
    const theirs = `${money.currency ?? "no currency"} with ${money.decimals ?? 2} decimals`;
    const decimals = this.config.entityOptions.moneyStrategy.precision ?? 2;
    const ours = `${currency} with ${decimals} decimals`;
    if (ours !== theirs) {
      return `the shop has ${ours}, and the store has ${theirs}; give both the same currency`;
    }
    this.checked = { currency, until: performance.now() + INTERVAL_MS };
  }

  /** Whether the store keeps its books in another currency. */
  async isForeign(currency: string): Promise<boolean> {
    if (this.checked.currency === currency) return false;
    const money = await this.store.client.request("GET", "/v1/policy/money", {});
    return (money.currency ?? currency) !== currency;
  }
}
