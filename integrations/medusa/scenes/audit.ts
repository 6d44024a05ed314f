// Compares the orders of the shop and the till with Pygmy's items and ledger, and with the stock
// that the shop shows. It shares no code with the plugin.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";

import { eventually } from "../../vendure/scenes/script.js";
import type { Business } from "./business.js";
import { DIR, type Medusa } from "./medusa.js";

export interface Goods {
  sku: string;
  quantity: number;
  shipped: number;
  restocked: number;
}

interface Order {
  status: string;
  items: {
    variant_sku: string;
    detail: Record<"quantity" | "fulfilled_quantity" | "return_received_quantity", number>;
  }[];
}

async function soldByMedusa(shop: Medusa): Promise<Goods[]> {
  const path = "/admin/orders?limit=1000&fields=status,*items,*items.detail";
  return (await shop.call<{ orders: Order[] }>(path)).orders
    .flatMap(({ status, items }) => (status === "canceled" ? [] : items))
    .flatMap(({ variant_sku, detail }) =>
      Object.entries(shop.variants.get(variant_sku)?.parts ?? {}).map(([sku, times]) => ({
        sku,
        quantity: times * detail.quantity,
        shipped: times * detail.fulfilled_quantity,
        restocked: times * detail.return_received_quantity,
      })),
    );
}

function soldByTill(): Goods[] {
  const rows = readFileSync(`${DIR}/till.jsonl`, { encoding: "utf8", flag: "a+" })
    .split("\n")
    .slice(0, -1)
    .map((row) => JSON.parse(row) as { receipt: string; lines: Goods[] });
  return [...new Map(rows.map(({ receipt, lines }) => [receipt, lines])).values()].flat();
}

/** `others` are the sales of further systems. No hold may be left. */
export async function audit(business: Business, others: Goods[] = []): Promise<void> {
  const { west, store, received } = business;
  const goods = [...(await soldByMedusa(west)), ...soldByTill(), ...others];
  await eventually(async () => {
    await west.idle();
    const shown = await west.saleable();
    for (const [sku, units] of received) {
      const sum = (field: Exclude<keyof Goods, "sku">): number =>
        goods.reduce((total, row) => total + (row.sku === sku ? row[field] : 0), 0);
      const shelf = units - sum("shipped") + sum("restocked");
      const open = sum("quantity") - sum("shipped");
      const { id, on_hand, committed, reserved } = await business.item(sku);
      const input = { path: { id }, query: { limit: 1000 } };
      const { rows } = await store.request("GET", "/v1/items/{id}/ledger", input);
      const ledger = rows.reduce((total, { delta }) => total + delta, 0);
      assert.deepEqual(
        { sku, on_hand, committed, reserved, ledger },
        { sku, on_hand: shelf, committed: open, reserved: 0, ledger: shelf - open },
      );
      if (west.items.has(sku)) assert.deepEqual([sku, shown[sku]], [sku, ledger]);
    }
  });
}
