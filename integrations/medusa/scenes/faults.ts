// Scenes in which a process dies, or Pygmy cannot serve the shop.

import assert from "node:assert/strict";

import { ask, eventually } from "../../vendure/scenes/script.js";
import { audit } from "./audit.js";
import type { Business } from "./business.js";
import { Cart, UNAVAILABLE } from "./cart.js";
import { crowd, customerOf, rush } from "./rush.js";

export async function killedLeader(business: Business): Promise<void> {
  const { west } = business;
  await business.offer("ticket", 10);
  const customers = await crowd(Array.from({ length: 40 }), 4, () => customerOf(west, "ticket"));
  await rush(customers, 10, [west.wire]);
}

/** The shop dies with one sale that Pygmy has not heard of, and one order without its payment. */
export async function killedShop(business: Business): Promise<void> {
  const { west } = business;
  await business.offer("drum", 2);
  west.wire.before = (request) => !/^PUT \/v1\/channel-orders\/[^/]+$/.test(request);
  await Cart.paid(west, { drum: 1 });
  const cart = await Cart.held(west, { drum: 1 });
  west.stripe.beforeStatus = () => ask("kill-shop", "west");
  await assert.rejects(cart.complete(), /fetch failed/);
  west.stripe.beforeStatus = undefined;
  west.wire.mend();
  await west.start();
  await west.idle();
  assert.equal((await business.item("drum")).committed, 1);
  await cart.pay().completeByWebhook();
}

export async function outage(business: Business): Promise<void> {
  const { west } = business;
  await business.offer("kite", 5);
  const packed = await Cart.paid(west, { kite: 1 });
  const [first, second] = [await Cart.held(west, { kite: 1 }), await Cart.held(west, { kite: 1 })];
  await ask("kill-facade");
  await Promise.all([
    assert.rejects(Cart.held(west, { kite: 1 }), UNAVAILABLE),
    assert.rejects(west.enterStock("kite", 9), /The stock of kite .* Pygmy .* not answer/),
    assert.rejects(business.till("sell kite kite=1"), { code: 3 }),
    first.pay().completeByWebhook(),
    second.pay("requires_capture").completeByWebhook(),
    packed.ship({ kite: 1 }),
    west.offer("string", 3),
  ]);
  business.arrive("string", 3);
  await ask("start-facade");
  await business.till("sync");
}

export async function restore(business: Business): Promise<void> {
  const { west } = business;
  await business.offer("rug", 3);
  await west.enterStock("rug", 4);
  const early = await Cart.paid(west, { rug: 2 });
  await west.idle();
  await ask("back-up");
  await west.enterStock("rug", 6);
  business.arrive("rug", 3);
  await business.offer("mat", 4);
  await early.ship({ rug: 2 });
  await (await Cart.paid(west, { rug: 1, mat: 2 })).ship({ mat: 1 });
  await west.changeVariant("mat", { sku: "matting" });
  await business.till("sell rug rug=1");
  await audit(business);
  await ask("restore");
  await business.till("resend");
  await eventually(async () => assert.deepEqual((await business.item("mat")).codes, ["matting"]));
}
