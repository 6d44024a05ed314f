// What an order had and cost when it was placed. Vendure overwrites both at a cancellation.

import type { Order, OrderLine } from "@vendure/core";
import type { Order as Sale, OrderLine as SoldLine } from "pygmy-client";

import type { Addition } from "./addition.js";
import { linesOf, sum, type Units, unitsOf } from "./lines.js";

/** So many characters fit into a value of Pygmy's metadata, in any script. */
const METADATA_CHARACTERS_MAX = 125;

export interface Receipt {
  lines: (Units & { unit_price_cents: number; total_cents: number; tax_cents?: number })[];
  shipping_cents: number;
  discount_cents: number;
  tax_cents: number;
  tax_included: true;
  expected_total_cents: number;
  metadata: Record<string, string>;
  /** What modifications have added since, the oldest first. */
  additions?: Addition[];
}

export function receiptOf(order: Order): Receipt {
  const sold = linesOf(order);
  const tax = Math.max(order.totalWithTax - order.total, 0);
  // A negative surcharge, or rounding for the whole order, can leave less than the lines have.
  const hasLineTaxes = sum(sold.map((line) => line.proratedLineTax)) <= tax;
  const lines = sold.map((line) => ({
    ...unitsOf(line),
    unit_price_cents: line.unitPriceWithTax,
    total_cents: Math.max(line.proratedLinePriceWithTax, 0),
    ...(hasLineTaxes && { tax_cents: Math.max(line.proratedLineTax, 0) }),
  }));
  const goods = sum(lines.map((line) => line.total_cents));
  const discount = Math.min(Math.max(goods - order.subTotalWithTax, 0), goods);
  const payments = order.payments.filter(({ state }) => ["Authorized", "Settled"].includes(state));
  const ids = payments.flatMap(({ transactionId }) => transactionId || []).join(" ");
  return {
    lines,
    // With the surcharges.
    shipping_cents: order.totalWithTax - goods + discount,
    discount_cents: discount,
    tax_cents: tax,
    tax_included: true,
    expected_total_cents: order.totalWithTax,
    metadata: ids ? { payment: [...ids].slice(0, METADATA_CHARACTERS_MAX).join("") } : {},
  };
}

/** A line of a sale, with its position. */
export type Part = SoldLine & { line: number };

/** Pygmy's lines for each of Vendure's: the placed units, and those of each booked addition. */
export function partsOf(order: Order, receipt: Receipt, sale: Sale): [OrderLine, Part[]][] {
  const placed = linesOf(order).filter((line) => line.orderPlacedQuantity > 0);
  const owners: (string | undefined)[] = placed.map(({ id }) => String(id));
  for (const { reference, lineIds } of receipt.additions ?? []) {
    const booked = sale.additions?.find((one) => one.reference === reference);
    booked?.lines.forEach((position, at) => (owners[position] = lineIds[at]));
  }
  const parts = sale.lines.map((sold, line) => ({ ...sold, line }));
  return order.lines.map((one) => [one, parts.filter(({ line }) => owners[line] === `${one.id}`)]);
}
