// The lines of a Vendure order, as Pygmy sees them.

import { type Fulfillment, type ID, idsAreEqual, type Order, type OrderLine } from "@vendure/core";
import type { Reservation } from "pygmy-client";

export interface Units {
  sku: string;
  quantity: number;
}

export function sum(numbers: number[]): number {
  return numbers.reduce((total, number) => total + number, 0);
}

/** The lines in the order of their positions in Pygmy, which must not depend on a query. */
export function linesOf(order: Order): OrderLine[] {
  return order.lines
    .filter((line) => line.quantity > 0 || line.orderPlacedQuantity > 0)
    .sort((a, b) => String(a.id).localeCompare(String(b.id), "en", { numeric: true }));
}

export function unitsOf({ productVariant, quantity }: OrderLine): Units {
  return { sku: productVariant.sku, quantity };
}

export function holdsExactly({ lines }: Reservation, wanted: Units[]): boolean {
  return (
    lines.length === wanted.length &&
    wanted.every(
      ({ sku, quantity }, at) => lines[at]?.sku === sku && lines[at].quantity === quantity,
    )
  );
}

/** Whether the units have left the shelf. Vendure counts them as gone from `Pending` on. */
export function isPacked({ state }: Fulfillment): boolean {
  return state !== "Created" && state !== "Cancelled";
}

/** How many units of a line these fulfillments or refunds have. */
export function unitsIn(
  parts: { lines: { orderLineId: ID; quantity: number }[] }[],
  line: OrderLine,
): number {
  const rows = parts.flatMap(({ lines }) => lines);
  return sum(rows.map((row) => (idsAreEqual(row.orderLineId, line.id) ? row.quantity : 0)));
}
