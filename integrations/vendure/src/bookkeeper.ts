// Makes Pygmy agree with one placed order. Any process may do so, at any time and repeatedly.

import { isDeepStrictEqual } from "node:util";

import { Injectable } from "@nestjs/common";
import { Logger, Order, TransactionalConnection } from "@vendure/core";
import { isRefused, type Order as Sale, type Reservation } from "pygmy-client";

import { type Adopted, progressOf, report } from "./adopted.js";
import { Amendments } from "./amendments.js";
import { ADOPTED, DORMANT, loadBooking, PygmyBooking } from "./booking.js";
import { History, readCreatedMs } from "./history.js";
import { Holds } from "./holds.js";
import { holdsExactly, isPacked } from "./lines.js";
import { Policies } from "./policies.js";
import type { Receipt } from "./receipt.js";
import { timeOf } from "./shared/times.js";
import { SoldOut } from "./sold-out.js";
import { LOG_CONTEXT, Store } from "./store.js";

const GONE = [
  "refund_required",
  "out_of_stock",
  "not_for_sale",
  "customer_limit_exceeded",
] as const;

/** Whether an item of the order was deleted, so that not even a back-order is possible. */
function lacksItem(error: unknown): boolean {
  return isRefused(error, "not_found") && error.problem.line !== undefined;
}

/** A sale stands if Pygmy has accepted it before, or if a clerk has acted on it. */
function stands({ sale }: PygmyBooking, order: Order): boolean {
  return sale !== null || order.state === "Cancelled" || order.fulfillments.some(isPacked);
}

@Injectable()
export class Bookkeeper {
  constructor(
    private readonly db: TransactionalConnection,
    private readonly store: Store,
    private readonly holds: Holds,
    private readonly policies: Policies,
    private readonly soldOut: SoldOut,
  ) {}

  async book(booking: PygmyBooking): Promise<void> {
    const { order, receipt } = await loadBooking(this.db.rawConnection.manager, booking.orderId);
    if ("baseline" in receipt) return this.report(booking, order, receipt);
    let sale = await this.store.saleOf(order);
    if (!sale) {
      if (booking.isSoldOut) return;
      if (await this.wasRenamed(booking)) {
        const advice = "its reference was erased or changed in Pygmy; repeat the change there";
        return Logger.error(`cannot book order ${order.code}: ${advice}`, LOG_CONTEXT);
      }
      if (await this.policies.isForeign(order.currencyCode)) {
        const reason = `Pygmy cannot book an order in ${order.currencyCode}.`;
        if (stands(booking, order)) throw new Error(reason);
        await this.holds.release(order);
        return this.soldOut.refund(booking, reason);
      }
      sale = await this.sell(booking, order, receipt);
      // Two clicks at once can have made two holds.
      await this.holds.release(order);
      if (!sale) return this.soldOut.refund(booking);
    }
    const table = this.db.rawConnection.getRepository(PygmyBooking);
    await table.update({ id: booking.id }, { sale: String(sale.id), soldAt: sale.placed_at });
    // The order is read after the sale, so it is not older than what another process has booked.
    const present = await this.loadWithPayments(booking);
    const history = await History.read(table.manager, present.order);
    const grown = present.receipt as Receipt;
    await new Amendments(this.store, present.order, grown, history, sale).book();
  }

  private async report(booking: PygmyBooking, order: Order, adopted: Adopted): Promise<void> {
    const { id, revision, soldAt } = booking;
    if (soldAt === DORMANT && isDeepStrictEqual(progressOf(order), adopted.baseline)) return;
    const table = this.db.rawConnection.getRepository(PygmyBooking);
    adopted.createdAt ??= timeOf(await readCreatedMs(table.manager, order));
    await table.update({ id }, { soldAt: ADOPTED, receipt: adopted });
    const history = await History.read(table.manager, order);
    const booked = await report(this.store, order, adopted, history, revision);
    adopted.reported = progressOf(order);
    await table.update({ id }, { sale: String(booked.order), receipt: adopted });
  }

  private async loadWithPayments({ orderId }: PygmyBooking): Promise<PygmyBooking> {
    const { manager } = this.db.rawConnection;
    const booking = await loadBooking(manager, orderId);
    const { payments } = await manager
      .createQueryBuilder(Order, "order")
      .where({ id: orderId })
      .leftJoinAndSelect("order.payments", "payment")
      .leftJoinAndSelect("payment.refunds", "refund")
      .leftJoinAndSelect("refund.lines", "refunded")
      .getOneOrFail();
    booking.order.payments = payments;
    return booking;
  }

  /** A booked sale has lost its reference, or is gone after a restore and needs a new booking. */
  private async wasRenamed({ sale, soldAt }: PygmyBooking): Promise<boolean> {
    if (sale === null) return false;
    try {
      return (await this.store.client.getOrder(Number(sale))).placed_at === soldAt;
    } catch (error) {
      if (isRefused(error, "not_found")) return false;
      throw error;
    }
  }

  /** Returns nothing if the units are gone and the customer must get the money back. */
  private async sell(
    booking: PygmyBooking,
    order: Order,
    receipt: Receipt,
  ): Promise<Sale | undefined> {
    const { client, settings } = this.store;
    const body = {
      ...receipt,
      additions: undefined,
      customer: order.customer?.emailAddress,
      reference: this.store.referenceOf(order),
      unique_reference: true,
    };
    const place = (already_sold: boolean): Promise<Sale> =>
      client.placeOrder({ ...body, separate_lines: true, already_sold });
    const lines = receipt.lines.map(({ unit_price_cents, total_cents, tax_cents }, line) => {
      return { line, unit_price_cents, total_cents, tax_cents };
    });
    try {
      // Only a sale that has happened takes a parcel from before its booking, as after an outage.
      const hasParcel = order.fulfillments.some(isPacked);
      const hold = hasParcel ? undefined : await this.holdFor(order, receipt);
      if (hold && !hold.lines.some(({ short }) => short)) {
        const unchanged = { ifVersion: hold.version };
        return await client.confirm(hold.id, { ...body, lines, after_expiry: true }, unchanged);
      }
      await this.holds.release(order);
      return await place(hasParcel);
    } catch (error) {
      // Another attempt was faster.
      if (isRefused(error) && error.problem.order) return error.problem.order;
      if (!isRefused(error, ...GONE) && !lacksItem(error)) throw error;
    }
    const isFinal = stands(booking, order);
    if (!isFinal && settings.whenSoldOut === "refund") return undefined;
    await this.holds.release(order);
    return place(true).catch((error: unknown) => {
      if (isFinal || !lacksItem(error)) throw error;
      return undefined;
    });
  }

  /** The store forgets old holds, so a very late payment may have none. */
  private async holdFor(order: Order, { lines }: Receipt): Promise<Reservation | undefined> {
    for (const status of ["held", "expired"] as const) {
      const holds = await this.store.holdsOf(order, status);
      const hold = holds.find((one) => holdsExactly(one, lines));
      if (hold) return hold;
      // The cart has changed since its last payment intent.
      if (status === "held" && holds[0]) {
        const units = lines.map(({ sku, quantity }) => ({ sku, quantity }));
        return this.store.client.replaceLines(holds[0].id, { lines: units, separate_lines: true });
      }
    }
  }
}
