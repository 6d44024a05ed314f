// Scenes in which a clerk changes orders and stock.

import assert from "node:assert/strict";

import { audit } from "./audit.js";
import type { Business } from "./business.js";
import { ADDRESS, Cart, SOLD_OUT } from "./cart.js";

/** The step fails while the till holds the last unit, and passes afterwards. */
async function contest(business: Business, sku: string, path: string): Promise<void> {
  await business.till(`hold contest ${sku}=1`);
  await assert.rejects(business.west.post(path), SOLD_OUT);
  await business.till("hold contest");
  await business.west.post(path);
  await audit(business);
}

export async function swap(business: Business): Promise<void> {
  await business.offer("shirt-m", 2);
  await business.offer("shirt-l", 1);
  const cart = await Cart.paid(business.west, { "shirt-m": 2 });
  await contest(business, "shirt-l", await cart.edit({ "shirt-m": 1 }, { "shirt-l": 1 }));
  const parcel = await cart.pack({ "shirt-l": 1 });
  await audit(business);
  await business.west.post(`${parcel}/cancel`);
  await audit(business);
  await business.west.post(`orders/${cart.order}/cancel`);
}

export async function replacements(business: Business): Promise<void> {
  await business.offer("boot", 4);
  const cart = await Cart.paid(business.west, { boot: 3 });
  await cart.ship({ boot: 3 });
  for (const kind of ["exchanges", "claims"] as const) {
    const path = await cart.replace(kind, { boot: 1 }, { boot: 1 });
    await contest(business, "boot", `${path}/request`);
    await business.west.post(`${path}/cancel`);
    await audit(business);
    assert.equal((await business.item("boot")).available, 1);
  }
}

export async function damagedReturn(business: Business): Promise<void> {
  await business.offer("plate", 3);
  const cart = await Cart.paid(business.west, { plate: 3 });
  await cart.ship({ plate: 3 });
  await cart.takeBack("plate", 2, 1);
  await business.west.idle();
  assert.equal((await business.item("plate")).available, 2);
}

export async function draft(business: Business): Promise<void> {
  const { west } = business;
  await business.offer("desk", 1);
  const { id } = await west.post("draft-orders", {
    email: "ada@example.com",
    region_id: west.ids.region,
    sales_channel_id: west.ids.channel,
    shipping_address: ADDRESS,
    items: west.linesOf({ desk: 1 }),
  });
  await contest(business, "desk", `draft-orders/${id}/convert-to-order`);
}

export async function orderWithoutCart(business: Business): Promise<void> {
  const { west } = business;
  await business.offer("stool", 3);
  const [line] = west.linesOf({ stool: 2 });
  const { id, items } = await west.call<{ id: string; items: [{ id: string }] }>(
    "/admin/own-orders",
    { currency_code: "eur", items: [{ ...line, title: "-", variant_sku: "stool", unit_price: 1 }] },
  );
  await west.post("reservations", {
    line_item_id: items[0].id,
    inventory_item_id: west.items.get("stool"),
    location_id: west.ids.location,
    quantity: 2,
  });
  // Shortens the minute in which the plugin waits for a cart.
  await west.sql(`UPDATE "order" SET created_at = now() - interval '57 s' WHERE id = '${id}'`);
}

export async function stockEdits(business: Business): Promise<void> {
  const { west } = business;
  await business.offer("soap", 0);
  const inventory_item_id = west.items.get("soap");
  const item = `inventory-items/${inventory_item_id}`;
  const level = (stocked_quantity: number) => {
    return { location_id: west.ids.location, stocked_quantity };
  };
  await west.enterStock("soap", 5);
  await west.post(`${item}/location-levels/batch`, { update: [level(9)] });
  const update = [{ ...level(8), inventory_item_id }];
  await west.post("inventory-items/location-levels/batch", { update });
  const { id: location_id } = await west.post("stock-locations", { name: "Cellar" });
  await west.post(`stock-locations/${location_id}/sales-channels`, { add: [west.ids.channel] });
  await west.post(`${item}/location-levels`, { location_id, stocked_quantity: 4 });
  await assert.rejects(west.post(`${item}/location-levels`, level(99)), /already exists/);
  business.arrive("soap", 12);
  await audit(business);
  await business.till("hold soap soap=10");
  await assert.rejects(west.enterStock("soap", 0), /soap was not changed, because Pygmy refuses/);
  await business.till("sell soap soap=10");
}
