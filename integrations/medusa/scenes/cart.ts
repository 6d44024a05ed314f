// One purchase in Medusa: what its customer does, and what a clerk does with its order.

import assert from "node:assert/strict";

import { eventually } from "../../vendure/scenes/script.js";
import { type Medusa, type Place, PROVIDER, type Units } from "./medusa.js";
import type { Intent } from "./stripe.js";

export const SOLD_OUT = /Sold out: \w/;
export const UNAVAILABLE = /The stock cannot be checked right now/;
export const ADDRESS = { first_name: "Ada", address_1: "Ring 1", city: "Bonn", country_code: "de" };

type Named<Name extends string, Fields = unknown> = Record<Name, { id: string } & Fields>;

export class Cart {
  intent!: Intent;
  order = "";

  private constructor(
    readonly shop: Medusa,
    readonly id: string,
    private readonly collection: string,
  ) {}

  /** A cart whose customer has only the payment left. */
  static async full(shop: Medusa, units: Units, from: Place = shop.ids): Promise<Cart> {
    const { cart } = await shop.call<Named<"cart">>("/store/carts?fields=id", {
      region_id: shop.ids.region,
      email: `${crypto.randomUUID()}@example.com`,
      shipping_address: ADDRESS,
      items: shop.linesOf(units),
    });
    const method = { option_id: from.shipping };
    await shop.call(`/store/carts/${cart.id}/shipping-methods?fields=id`, method);
    const made = await shop.call<Named<"payment_collection">>("/store/payment-collections", {
      cart_id: cart.id,
    });
    return new Cart(shop, cart.id, made.payment_collection.id);
  }

  static async held(shop: Medusa, units: Units, from?: Place): Promise<Cart> {
    const cart = await Cart.full(shop, units, from);
    await cart.beginPayment();
    return cart;
  }

  static async paid(shop: Medusa, units: Units, from?: Place): Promise<Cart> {
    const cart = await Cart.held(shop, units, from);
    await cart.pay().complete();
    return cart;
  }

  async beginPayment(): Promise<void> {
    type Reply = Named<"payment_collection", { payment_sessions: [Named<"data">] }>;
    const path = `/store/payment-collections/${this.collection}/payment-sessions`;
    const { payment_collection } = await this.shop.call<Reply>(path, { provider_id: PROVIDER });
    const intent = this.shop.stripe.intents.get(payment_collection.payment_sessions[0].data.id);
    assert(intent);
    this.intent = intent;
  }

  /** Medusa removes a line with 0 units. */
  async change(sku: string, quantity: number): Promise<void> {
    type Reply = Named<"cart", { items: { id: string; variant_sku: string }[] }>;
    const { cart } = await this.shop.call<Reply>(`/store/carts/${this.id}`);
    const line = cart.items.find(({ variant_sku }) => variant_sku === sku);
    await this.shop.call(`/store/carts/${this.id}/line-items/${line?.id}?fields=id`, { quantity });
  }

  /** In the browser, where the shop cannot stop it. */
  pay(status: Intent["status"] = "succeeded"): this {
    Object.assign(this.intent, { status, balance: this.intent.amount });
    return this;
  }

  /** The storefront reports the payment. */
  async complete(): Promise<void> {
    const path = `/store/carts/${this.id}/complete?fields=id`;
    this.order = (await this.shop.call<Named<"order">>(path, {})).order.id;
  }

  callWebhook(): Promise<void> {
    return this.shop.stripe.callWebhook(this.shop.url, this.intent);
  }

  /** Stripe reports the payment, and Medusa places the order in the background. */
  async completeByWebhook(): Promise<void> {
    await this.callWebhook();
    this.order = await eventually(async () => {
      const [link] = await this.shop.sql<{ order_id: string }>(
        `SELECT order_id FROM order_cart, payment WHERE order_cart.deleted_at IS NULL
         AND cart_id = '${this.id}' AND payment_collection_id = '${this.collection}'`,
      );
      assert(link, `${this.id} has no paid order`);
      return link.order_id;
    });
  }

  /** Returns the path of the fulfillment. */
  async pack(units: Units): Promise<string> {
    const path = `orders/${this.order}/fulfillments`;
    const { order } = await this.shop.call<Named<"order", { fulfillments: { id: string }[] }>>(
      `/admin/${path}?fields=fulfillments.id`,
      { items: await this.lines(units) },
    );
    return `${path}/${order.fulfillments.map(({ id }) => id).sort().at(-1)}`;
  }

  async ship(units: Units): Promise<void> {
    await this.shop.post(`${await this.pack(units)}/shipments`, { items: await this.lines(units) });
  }

  /** Sets the units of lines and adds other lines. Returns the path that confirms it. */
  async edit(set: Units, add: Units): Promise<string> {
    const path = `order-edits/${this.order}`;
    await this.shop.post("order-edits", { order_id: this.order });
    for (const { id, quantity } of await this.lines(set)) {
      await this.shop.post(`${path}/items/item/${id}`, { quantity });
    }
    await this.shop.post(`${path}/items`, { items: this.shop.linesOf(add) });
    await this.shop.post(`${path}/request`);
    return `${path}/confirm`;
  }

  /** Returns the path of the exchange or the claim, which is not requested yet. */
  async replace(kind: "exchanges" | "claims", back: Units, out: Units): Promise<string> {
    const type = kind === "claims" ? "replace" : undefined;
    const path = `${kind}/${(await this.shop.post(kind, { order_id: this.order, type })).id}`;
    const items = await this.lines(back);
    if (type) await this.shop.post(`${path}/claim-items`, { items });
    else await this.shop.post(`${path}/inbound/items`, { items });
    await this.shop.post(`${path}/outbound/items`, { items: this.shop.linesOf(out) });
    const method = { shipping_option_id: this.shop.ids.shipping };
    await this.shop.post(`${path}/outbound/shipping-method`, method);
    return path;
  }

  async takeBack(sku: string, good: number, damaged = 0, at?: string): Promise<void> {
    const { shop } = this;
    const body = { order_id: this.order, location_id: at ?? shop.ids.location };
    const path = `returns/${(await shop.post("returns", body)).id}`;
    const units = async (count: number) => ({ items: await this.lines({ [sku]: count }) });
    await shop.post(`${path}/request-items`, await units(good + damaged));
    await shop.post(`${path}/request`);
    await shop.post(`${path}/receive`);
    await shop.post(`${path}/receive-items`, await units(good));
    if (damaged > 0) await shop.post(`${path}/dismiss-items`, await units(damaged));
    await shop.post(`${path}/receive/confirm`);
  }

  private async lines(units: Units): Promise<{ id: string; quantity: number }[]> {
    type Reply = Named<"order", { items: { id: string; variant_sku: string }[] }>;
    const { order } = await this.shop.call<Reply>(`/admin/orders/${this.order}?fields=*items`);
    return order.items.flatMap(({ id, variant_sku }) => {
      const quantity = units[variant_sku];
      return quantity === undefined ? [] : [{ id, quantity }];
    });
  }
}
