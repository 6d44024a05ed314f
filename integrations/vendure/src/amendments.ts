// Books what has happened to an order since its sale: additions, refunds, parcels, cancellations.
//
// Each write follows from the difference between the two orders, and names the version of the sale
// that it has seen. So no write is applied twice, however late it is repeated.

import type { Order, OrderLine } from "@vendure/core";
import type { Order as Sale, WriteOptions } from "pygmy-client";

import type { Addition } from "./addition.js";
import type { History } from "./history.js";
import { isPacked, sum, unitsIn } from "./lines.js";
import { type Part, partsOf, type Receipt } from "./receipt.js";
import { bookAt, newest } from "./shared/times.js";
import { log, type Store } from "./store.js";

/** Vendure moves goods and money in separate steps. */
const GOODS_ONLY = { refund_cents: 0 };
const UNPAID = ["Cancelled", "Declined", "Error"];

const sold = (part: Part): number => part.quantity;
const unshipped = (part: Part): number => part.to_ship ?? 0;
const kept = (part: Part): number => part.quantity - (part.cancelled ?? 0) - (part.returned ?? 0);
const gone = (part: Part): number => kept(part) - unshipped(part);
const toReturn = (line: OrderLine, parts: Part[]): number => sum(parts.map(gone)) - line.quantity;

export class Amendments {
  constructor(
    private readonly store: Store,
    private readonly order: Order,
    private readonly receipt: Receipt,
    private readonly history: History,
    private sale: Sale,
  ) {}

  async book(): Promise<void> {
    for (const addition of this.receipt.additions ?? []) {
      await this.add(addition);
      await this.credit(addition);
    }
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

  /** The clerk has promised the units, so they are sold even if their hold has ended. */
  private async add({ reference, edit }: Addition): Promise<void> {
    if (this.sale.additions?.some((booked) => booked.reference === reference)) return;
    const { client } = this.store;
    const [hold] = await this.store.holdsOf(reference, "held");
    const body = { ...edit, reference, reservation: hold?.id, already_sold: true };
    this.sale = await client.editOrder(this.sale.id, body, this.unchanged);
    for (const { id } of await this.store.holdsOf(reference, "held")) await client.release(id);
  }

  private async credit({ reference, credit, removed }: Addition): Promise<void> {
    const isBooked = this.sale.returns?.some((booked) => booked.reference === reference);
    if (isBooked || credit.refund_cents === 0) return;
    const lines = this.select(({ id }) => removed[id] ?? 0, sold);
    const body = { ...credit, ...(lines.length > 0 && { lines }), reference };
    this.sale = await this.store.client.refundOrder(this.sale.id, body, this.unchanged);
  }

  private async refund(): Promise<void> {
    const refunds = this.order.payments
      .flatMap((payment) => payment.refunds)
      .filter(({ state, total }) => state === "Settled" && total > 0)
      .sort((a, b) => a.updatedAt.getTime() - b.updatedAt.getTime());
    // After a restore, an operator may have entered a refund again without its reference.
    const byHand = (this.sale.returns ?? [])
      .filter(({ reference }) => !reference?.startsWith(`${this.store.settings.shop}:`))
      .map(({ refund_cents }) => refund_cents);
    for (const refund of refunds) {
      const reference = this.store.nameOf("refund", refund);
      if (this.sale.returns?.some((booked) => booked.reference === reference)) continue;
      if (byHand.includes(refund.total)) {
        byHand.splice(byHand.indexOf(refund.total), 1);
        continue;
      }
      const lines = this.select((line) => unitsIn([refund], line), sold);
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
    const cashless = [reference, ...(this.receipt.additions ?? []).map((one) => one.reference)];
    const booked = returns.filter((one) => cashless.includes(one.reference ?? ""));
    const covered = sum([...paid.map((one) => one.amount), ...booked.map((r) => r.refund_cents)]);
    const body = { refund_cents: total_cents - Math.max(covered, refunded_cents ?? 0), reference };
    if (body.refund_cents > 0) {
      // A further payment can be voided. The version prevents a double booking.
      const rest = { ...body, unique_reference: false };
      this.sale = await this.store.client.refundOrder(id, rest, this.unchanged);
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

  /** Names only unshipped units, because Pygmy would add cancelled ones to the sale again. */
  private async ship(): Promise<void> {
    const { client, settings } = this.store;
    for (const fulfillment of this.order.fulfillments.filter(isPacked)) {
      const reference = this.store.nameOf("fulfillment", fulfillment);
      if (this.sale.shipments?.some((booked) => booked.reference === reference)) continue;
      // Vendure also fulfills downloads, which need no shipment in Pygmy.
      const lines = this.select((line) => unitsIn([fulfillment], line), unshipped);
      if (lines.length > 0) {
        const body = { lines, reference, location: settings.location, already_shipped: true };
        // A fulfillment whose shipment was taken back can be packed again.
        const parcel = { ...body, unique_reference: false };
        await this.move(this.history.packedMs(fulfillment), (happened_at) =>
          client.ship(this.sale.id, { ...parcel, happened_at }, this.unchanged),
        );
      }
    }
  }

  /** Vendure has one step for both: it cancels unshipped units, and takes back shipped ones. */
  private async cancel(): Promise<void> {
    const { client } = this.store;
    // A sale without units could not grow again.
    if (this.order.state === "Modifying" && !this.order.lines.some((one) => one.quantity)) return;
    await this.takeBack();
    const lines = this.select((line, parts) => sum(parts.map(kept)) - line.quantity, unshipped);
    if (this.order.state === "Cancelled") {
      this.sale = await client.cancelOrder(this.sale.id, GOODS_ONLY, this.unchanged);
    } else if (lines.length > 0) {
      this.sale = await client.cancelOrder(this.sale.id, { ...GOODS_ONLY, lines }, this.unchanged);
    }
  }

  /** Books the oldest return first, so the missing ones are the newest after a failure, too. */
  private async takeBack(): Promise<void> {
    const { client, settings } = this.store;
    const missing = partsOf(this.order, this.receipt, this.sale).flatMap(([line, parts]) => {
      const returns = newest(this.history.cancellationsOf(line), toReturn(line, parts));
      return returns.map((one) => ({ ...one, line }));
    });
    const times = new Set(missing.map(({ atMs }) => atMs).sort((a, b) => a - b));
    // A shop's own code can take units back without an entry in the history.
    for (const atMs of [undefined, ...times]) {
      const later = missing.filter((one) => one.atMs > (atMs ?? 0));
      const laterUnits = (line: OrderLine): number =>
        sum(later.map((one) => (one.line === line ? one.units : 0)));
      const lines = this.select((line, parts) => toReturn(line, parts) - laterUnits(line), gone);
      if (lines.length === 0) continue;
      const body = { ...GOODS_ONLY, lines, restock: true, location: settings.location };
      await this.move(atMs, (happened_at) =>
        client.returnOrder(this.sale.id, { ...body, happened_at }, this.unchanged),
      );
    }
  }

  private async move(
    atMs: number | undefined,
    book: (time: string | undefined) => Promise<Sale>,
  ): Promise<void> {
    this.sale = await bookAt(log, this.store.referenceOf(this.order), atMs, book);
  }

  /** The lines of a request. Divides the units of each line among its parts that have room. */
  private select(
    units: (line: OrderLine, parts: Part[]) => number,
    room: (part: Part) => number,
  ): { line: number; quantity: number }[] {
    return partsOf(this.order, this.receipt, this.sale).flatMap(([line, parts]) => {
      let rest = Math.max(units(line, parts), 0);
      return parts.flatMap((part) => {
        const quantity = Math.min(rest, room(part));
        rest -= quantity;
        return quantity > 0 ? [{ line: part.line, quantity }] : [];
      });
    });
  }
}
