// The connection to Pygmy, and the names that this shop's objects have there.

import type { ID, Order } from "@vendure/core";
import { Client, type Order as Sale, type Reservation } from "pygmy-client";
import { trusting } from "pygmy-client/node";

import type { Settings } from "./options.js";

export const LOG_CONTEXT = "PygmyPlugin";
const PAGE_TIMEOUT_MS = 3000;

export class Store {
  readonly client: Client;
  /** For the pages of the shop. Any replica may answer, so they need no leader. */
  readonly pages: Client;

  constructor(readonly settings: Settings) {
    const { url, token, ca, timeoutMs } = settings;
    const access = { token, fetch: ca === undefined ? undefined : trusting(ca) };
    this.client = new Client(url, { ...access, timeoutMs });
    this.pages = new Client(url, { ...access, timeoutMs: PAGE_TIMEOUT_MS, consistency: "stale" });
  }

  referenceOf(order: Order): string {
    return `${this.settings.shop}:${order.code}`;
  }

  nameOf(kind: "fulfillment" | "refund" | "voided", { id }: { id: ID }): string {
    return `${this.settings.shop}:${kind}-${id}`;
  }

  /** Pygmy's order for Vendure's, if it is booked. */
  async saleOf(order: Order): Promise<Sale | undefined> {
    const found = await this.client.listOrders({ reference: this.referenceOf(order) }).next();
    return found.done ? undefined : found.value;
  }

  /** The holds of an order in this state, the newest first. */
  async holdsOf(
    order: Order,
    status: "held" | "expired",
    client = this.client,
  ): Promise<Reservation[]> {
    const holds = [];
    const reference = this.referenceOf(order);
    for await (const hold of client.listReservations({ reference, status })) {
      holds.unshift(hold);
    }
    return holds;
  }
}
