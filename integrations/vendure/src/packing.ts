// Keeps a clerk from packing units that are not on the shelf for this order.

import { type FulfillmentProcess, Logger, Order, TransactionalConnection } from "@vendure/core";
import { type Order as Sale, PygmyError } from "pygmy-client";

import { isPacked, linesOf, unitsIn } from "./lines.js";
import { LOG_CONTEXT, Store } from "./store.js";

export function packingProcess(): FulfillmentProcess<never> {
  let store: Store;
  let db: TransactionalConnection;

  /** The warehouse keeps working while Pygmy is out of reach. */
  async function saleOf(order: Order): Promise<Sale | undefined> {
    try {
      return await store.saleOf(order);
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
        for (const [at, line] of linesOf(order).entries()) {
          const units = unitsIn([fulfillment], line);
          if (units === 0) continue;
          const { sku } = line.productVariant;
          const packed = unitsIn(order.fulfillments.filter(isPacked), line);
          // Vendure does not know from which of several parcels a unit has come back.
          const isUnclear = packed > Math.max(line.quantity, units);
          if (to === "Cancelled" && isUnclear && order.state !== "Cancelled") {
            return `Units of ${sku} were returned. Cancel the other units, not the fulfillment.`;
          }
          const sold = sale?.lines[at];
          if (!sold) continue;
          const ready = sold.quantity - (sold.cancelled ?? 0) - (sold.backordered ?? 0) - packed;
          if (units > ready) {
            const shelf = `Pygmy has ${ready} of ${units} units of ${sku} for order ${order.code}.`;
            return `${shelf} Move this fulfillment to Pending when the rest has arrived.`;
          }
        }
      }
    },
  };
}
