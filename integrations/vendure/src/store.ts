// The connection to Pygmy, and the names that this shop's objects have there.

import { type ID, IllegalOperationError, Logger, type Order } from "@vendure/core";
import { isRefused, PygmyError } from "pygmy-client";
import type { Client, Order as Sale, Reservation } from "pygmy-client";
import type { DataSourceOptions } from "typeorm";

import { Gate } from "./gate.js";
import type { Settings } from "./options.js";
import { identityOf } from "./shared/access.js";
import { connect, type Log } from "./shared/settings.js";
import { StockEditFailed } from "./shared/stock-edits.js";

export const LOG_CONTEXT = "PygmyPlugin";
const PAGE_TIMEOUT_MS = 3000;
/** The default of the drivers for PostgreSQL and MariaDB. */
const POOL_SIZE = 10;

export const log: Log = {
  info: (message) => Logger.info(message, LOG_CONTEXT),
  warn: (message) => Logger.warn(message, LOG_CONTEXT),
  error: (message) => Logger.error(message, LOG_CONTEXT),
};

export function isSqlite({ type }: DataSourceOptions): boolean {
  return /sqlite|sqljs/.test(type);
}

type Kind = "addition" | "count" | "fulfillment" | "refund" | "voided";

export class Store {
  readonly client: Client;
  readonly gate: Gate;
  /** For the pages of the shop. Any replica may answer, so they need no leader. */
  readonly pages: Client;
  readonly pagesGate: Gate;
  private readonly unknownSkus = new Set<string>();

  constructor(
    readonly settings: Settings,
    database: DataSourceOptions,
  ) {
    this.client = connect(settings);
    this.pages = connect(settings, { timeoutMs: PAGE_TIMEOUT_MS, consistency: "stale" });
    const third = Math.max(Math.floor((database.poolSize ?? POOL_SIZE) / 3), 1);
    [this.gate, this.pagesGate] = [new Gate(third), new Gate(third)];
  }

  /** Runs calls in a clerk's transaction, and shows the clerk why they have failed. */
  async forClerk<T>(failed: string, calls: () => Promise<T>): Promise<T> {
    return this.gate.run(calls).catch((error: unknown) => {
      if (error instanceof StockEditFailed) throw new IllegalOperationError(error.message);
      if (!(error instanceof PygmyError)) throw error;
      const reason = isRefused(error) ? "refuses it" : "does not answer. Try again in a moment";
      throw new IllegalOperationError(`${failed}, because Pygmy ${reason}. (${error.message})`);
    });
  }

  async mayWriteStock(): Promise<boolean> {
    return (await identityOf(this.client)).scopes.includes("stock");
  }

  /** Warns once for each SKU. */
  warnOfUnknown(sku: string): void {
    if (this.unknownSkus.has(sku)) return;
    this.unknownSkus.add(sku);
    log.warn(`cannot sell the SKU "${sku}": Pygmy has no such item; run \`pygmy-vendure adopt\``);
  }

  referenceOf(order: Order): string {
    return `${this.settings.shop}:${order.code}`;
  }

  nameOf(kind: Kind, { id }: { id: ID }): string {
    return `${this.settings.shop}:${kind}-${id}`;
  }

  /** Pygmy's order for Vendure's, if it is booked. */
  async saleOf(order: Order): Promise<Sale | undefined> {
    const found = await this.client.listOrders({ reference: this.referenceOf(order) }).next();
    // An erasure that has left no prefix has also hidden which changes are booked.
    return found.done || found.value.reference?.startsWith("erased-") ? undefined : found.value;
  }

  /** The holds of an order or a reference in this state, the newest first. */
  async holdsOf(
    order: Order | string,
    status: "held" | "expired",
    client = this.client,
  ): Promise<Reservation[]> {
    const holds = [];
    const reference = typeof order === "string" ? order : this.referenceOf(order);
    for await (const hold of client.listReservations({ reference, status })) {
      holds.unshift(hold);
    }
    return holds;
  }
}
