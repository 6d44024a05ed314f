// Books what has happened to an order since its sale: refunds, fulfillments and cancellations.
//
// Each write follows from the difference between the two orders, and names the version of the sale
// that it has seen. So no write is applied twice, however late it is repeated.

import type { Order, OrderLine } from "@vendure/core";
import type { Order as Sale, OrderLine as SoldLine, WriteOptions } from "pygmy-client";

import { isPacked, linesOf, sum, unitsIn } from "./lines.js";
import type { Store } from "./store.js";

/** Vendure moves goods and money in separate steps. */
const GOODS_ONLY = { refund_cents: 0 };
const UNPAID = ["Cancelled", "Declined", "Error"];

export class Amendments {
  constructor(
    private readonly store: Store,
    private readonly order: Order,
    private sale: Sale,
  ) {}

  async book(): Promise<void> {
    await this.refund();
    await this.refundVoided();
    if (this.sale.status === "cancelled") return;
    await this.unship();
    await this.ship();
    await this.cancel();
  }

  private get unchanged(): WriteOptions {
    return { ifVersion: this.sale.version };
  }

  private async refund(): Promise<void> {
    const refunds = this.order.payments
      .flatMap((payment) => payment.refunds)
      .filter(({ state, total }) => state === "Settled" && total > 0)
      .sort((a, b) => a.updatedAt.getTime() - b.updatedAt.getTime());
    for (const refund of refunds) {
      const reference = this.store.nameOf("refund", refund);
      if (this.sale.returns?.some((booked) => booked.reference === reference)) continue;
      const lines = this.select((line, sold) => Math.min(unitsIn([refund], line), sold.quantity));
      const body = {
        ...(lines.length > 0 && { lines }),
        ...(refund.shipping > 0 && { shipping: true }),
        refund_cents: refund.total,
        reference,
      };
      this.sale = await this.store.client.refundOrder(this.sale.id, body, this.unchanged);
    }
  }

  /** Vendure has no refund for a voided payment. Until the order is cancelled, another may come. */
  private async refundVoided(): Promise<void> {
    if (this.order.state !== "Cancelled") return;
    const { id, total_cents, refunded_cents, returns = [] } = this.sale;
    const reference = this.store.nameOf("voided", this.order);
    const paid = this.order.payments.filter(({ state }) => !UNPAID.includes(state));
    const booked = returns.filter((one) => one.reference === reference);
    const covered = sum([...paid.map((one) => one.amount), ...booked.map((r) => r.refund_cents)]);
    const body = { refund_cents: total_cents - Math.max(covered, refunded_cents ?? 0), reference };
    if (body.refund_cents > 0) {
      this.sale = await this.store.client.refundOrder(id, body, this.unchanged);
    }
  }

  private async unship(): Promise<void> {
    for (const fulfillment of this.order.fulfillments.filter((one) => !isPacked(one))) {
      const name = this.store.nameOf("fulfillment", fulfillment);
      const shipment = this.sale.shipments?.find(({ reference }) => reference === name);
      if (shipment) {
        const body = { shipment: shipment.index };
        this.sale = await this.store.client.unship(this.sale.id, body, this.unchanged);
      }
    }
  }

  private async ship(): Promise<void> {
    for (const fulfillment of this.order.fulfillments.filter(isPacked)) {
      const reference = this.store.nameOf("fulfillment", fulfillment);
      if (this.sale.shipments?.some((booked) => booked.reference === reference)) continue;
      // Vendure also fulfills downloads, which need no shipment in Pygmy.
      const lines = this.select((line, sold) => (sold.to_ship ? unitsIn([fulfillment], line) : 0));
      if (lines.length > 0) {
        const body = { lines, reference, already_shipped: true };
        this.sale = await this.store.client.ship(this.sale.id, body, this.unchanged);
      }
    }
  }

  /** Vendure has one step for both: it cancels unshipped units, and takes back shipped ones. */
  private async cancel(): Promise<void> {
    const { client } = this.store;
    const dropped = (line: OrderLine, sold: SoldLine): number =>
      sold.quantity - (sold.cancelled ?? 0) - (sold.returned ?? 0) - line.quantity;
    const returned = this.select((line, sold) => dropped(line, sold) - (sold.to_ship ?? 0));
    if (returned.length > 0) {
      const body = { ...GOODS_ONLY, lines: returned, restock: true };
      this.sale = await client.returnOrder(this.sale.id, body, this.unchanged);
    }
    const lines = this.select(dropped);
    if (this.order.state === "Cancelled") {
      this.sale = await client.cancelOrder(this.sale.id, GOODS_ONLY, this.unchanged);
    } else if (lines.length > 0) {
      this.sale = await client.cancelOrder(this.sale.id, { ...GOODS_ONLY, lines }, this.unchanged);
    }
  }

  /** The lines of a request, without those that have no units. */
  private select(
    units: (line: OrderLine, sold: SoldLine) => number,
  ): { line: number; quantity: number }[] {
    return linesOf(this.order).flatMap((ordered, line) => {
      const sold = this.sale.lines[line];
      const quantity = sold ? units(ordered, sold) : 0;
      return quantity > 0 ? [{ line, quantity }] : [];
    });
  }
}
