// What an order had and cost when it was placed. Vendure overwrites both at a cancellation.

import type { Order } from "@vendure/core";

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
