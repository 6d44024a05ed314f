// What a modification has added to an order. Vendure keeps only the net change of the total.

import type { Order } from "@vendure/core";

import { sum } from "./lines.js";
import type { Receipt } from "./receipt.js";

export interface Addition {
  /** Names its hold, its edit and its credit in Pygmy. */
  reference: string;
  /** The id of Vendure's line for each line of `edit.add`. */
  lineIds: string[];
  edit: { add: Receipt["lines"]; shipping_cents: number; tax_cents: number };
  /** The part that removed units or a discount have paid for. Vendure has no refund for it. */
  credit: { refund_cents: number; tax_cents: number };
  /** The removed units, by the id of their line. */
  removed: Record<string, number>;
}

export interface Totals {
  cents: number;
  tax: number;
  units: Map<string, number>;
}

export function totalsOf({ total, totalWithTax, lines }: Order): Totals {
  const units = new Map(lines.map(({ id, quantity }) => [String(id), quantity]));
  return { cents: totalWithTax, tax: totalWithTax - total, units };
}

const clamp = (value: number, min: number, max: number) => Math.min(Math.max(value, min), max);

export function additionOf(before: Totals, order: Order, reference: string): Addition | undefined {
  const changes = order.lines.map((line) => {
    const id = String(line.id);
    return { id, line, units: line.quantity - (before.units.get(id) ?? 0) };
  });
  const grown = changes.filter(({ units }) => units > 0);
  const after = totalsOf(order);
  const [rise, taxRise] = [after.cents - before.cents, after.tax - before.tax];
  if (grown.length === 0 && rise <= 0) return undefined;

  const add = grown.map(({ line, units }) => {
    const share = (cents: number) => Math.max(Math.round((cents * units) / line.quantity), 0);
    return {
      sku: line.productVariant.sku,
      quantity: units,
      unit_price_cents: line.unitPriceWithTax,
      total_cents: share(line.proratedLinePriceWithTax),
      tax_cents: share(line.proratedLineTax),
    };
  });
  const goods = sum(add.map((line) => line.total_cents));
  const goodsTax = sum(add.map((line) => line.tax_cents));
  const fee = Math.max(rise - goods, 0);
  const credit = goods + fee - Math.max(rise, 0);
  const creditTax = credit && Math.round(((goodsTax - taxRise) * credit) / (goods - rise));
  const shrunk = changes.filter(({ units }) => units < 0);
  return {
    reference,
    lineIds: grown.map(({ id }) => id),
    edit: { add, shipping_cents: fee, tax_cents: clamp(taxRise, goodsTax, goodsTax + fee) },
    credit: { refund_cents: credit, tax_cents: clamp(creditTax, 0, credit) },
    removed: Object.fromEntries(shrunk.map(({ id, units }) => [id, -units])),
  };
}
