// Keeps a clerk from packing units that are not on the shelf for this order.

import { type FulfillmentProcess, Logger, Order, TransactionalConnection } from "@vendure/core";
import type { OrderLine } from "@vendure/core";
import { type Order as Sale, PygmyError } from "pygmy-client";

import { PygmyBooking } from "./booking.js";
import { isPacked, linesOf, sum, unitsIn } from "./lines.js";
import { partsOf } from "./receipt.js";
import { LOG_CONTEXT, Store } from "./store.js";

/** How many of a line's units are on the shelf and not packed yet. */
function readyUnits(order: Order, line: OrderLine, { receipt }: PygmyBooking, sale: Sale): number {
  const { sku } = line.productVariant;
  // An adopted order has one line for each SKU in Pygmy.
  const isAdopted = "baseline" in receipt;
  const lines = isAdopted ? order.lines.filter((one) => one.productVariant.sku === sku) : [line];
  const parts = isAdopted
    ? sale.lines.filter((sold) => sold.sku === sku)
    : (partsOf(order, receipt, sale).find(([one]) => one === line)?.[1] ?? []);
  const booked = sum(parts.map(({ quantity, cancelled }) => quantity - (cancelled ?? 0)));
  // Added units that are not booked yet are held.
  const sold = Math.max(booked, sum(lines.map(({ quantity }) => quantity)));
  const packed = sum(lines.map((one) => unitsIn(order.fulfillments.filter(isPacked), one)));
  return sold - packed - sum(parts.map(({ backordered }) => backordered ?? 0));
}

export function packingProcess(): FulfillmentProcess<never> {
  let store: Store;
  let db: TransactionalConnection;

  /** The warehouse keeps working while Pygmy is out of reach. */
  async function saleOf(order: Order): Promise<Sale | undefined> {
    try {
      return await store.gate.run(() => store.saleOf(order));
    } catch (error) {
      if (!(error instanceof PygmyError)) throw error;
      Logger.warn(`packing order ${order.code} unchecked: ${error.message}`, LOG_CONTEXT);
    }
  }

  return {
    // A refused fulfillment stays `Created`, and a clerk must be able to discard it.
    transitions: { Created: { to: ["Cancelled"] } },
    init(injector) {
      store = injector.get(Store);
      db = injector.get(TransactionalConnection);
    },
    async onTransitionStart(from, to, { ctx, fulfillment, orders }) {
      if ((from === "Created") === (to === "Cancelled")) return undefined;
      for (const { id } of orders) {
        const relations = ["lines.productVariant", "fulfillments.lines"];
        const order = await db.getEntityOrThrow(ctx, Order, id, { relations });
        const sale = to === "Cancelled" ? undefined : await saleOf(order);
        const booking = await db.getRepository(ctx, PygmyBooking).findOneBy({ orderId: id });
        for (const line of linesOf(order)) {
          const units = unitsIn([fulfillment], line);
          if (units === 0) continue;
          const { sku } = line.productVariant;
          const packed = unitsIn(order.fulfillments.filter(isPacked), line);
          // Vendure does not know from which of several parcels a unit has come back.
          const isUnclear = packed > Math.max(line.quantity, units);
          if (to === "Cancelled" && isUnclear && order.state !== "Cancelled") {
            return `Units of ${sku} were returned. Cancel the other units, not the fulfillment.`;
          }
          const ready = sale && booking ? readyUnits(order, line, booking, sale) : units;
          if (units > ready) {
            const shelf = `Pygmy has ${ready} of ${units} units of ${sku} for order ${order.code}.`;
            return `${shelf} Move this fulfillment to Pending when the rest has arrived.`;
          }
        }
      }
    },
  };
}
