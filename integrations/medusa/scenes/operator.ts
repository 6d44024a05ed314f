// Scenes in which the operator connects a shop that already sells, and disconnects it.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { rootCertificates } from "node:tls";

import { eventually } from "../../vendure/scenes/script.js";
import { audit } from "./audit.js";
import type { Business } from "./business.js";
import { Cart } from "./cart.js";
import { latePayments } from "./checkout.js";
import { DIR } from "./medusa.js";

export async function adoption(business: Business): Promise<void> {
  const { west, store } = business;
  await store.createItem({ sku: "mug", title: "Mug", topic: "North", price_cents: 1, stock: 7 });
  await west.offer("mug", 50);
  await west.offer("lamp", 10);
  await west.offer("nameless", 5, null);
  await west.changeVariant("lamp", { ean: "2000000000015" });
  business.arrive("mug", 7);
  business.arrive("lamp", 10);
  const old = await Cart.paid(west, { lamp: 2 });
  await old.ship({ lamp: 2 });
  const open = await Cart.paid(west, { lamp: 3, mug: 1, nameless: 2 });
  await open.ship({ lamp: 1, nameless: 1 });
  await west.changeVariant("nameless", { sku: null });

  await west.restart({});
  await Cart.paid(west, { lamp: 1 });
  const plan = await west.run("dry-run");
  assert.match(plan, /to create: 1, with 7 units.*mug has 7 .*empty SKU: "nameless.*orders: 2/s);
  assert.deepEqual(await store.getItemsBySku(["lamp"]), []);
  assert.match(await west.run("adopt"), /created: 1, with 7 units.*open orders: 2/s);
  const { price_cents, codes } = await business.item("lamp");
  assert.deepEqual({ price_cents, codes }, { price_cents: 1190, codes: ["2000000000015"] });
  await audit(business);

  await old.takeBack("lamp", 1);
  await west.changeVariant("nameless", { sku: "nameless" });
  await eventually(() => business.item("nameless"));
  await west.post(`inventory-items/${west.items.get("nameless")}`, { sku: "nameless" });
  business.arrive("nameless", 5);
  await audit(business);
  await open.ship({ lamp: 2, nameless: 1 });
}

export async function secondAdoption({ west }: Business): Promise<void> {
  assert.match(await west.run("adopt"), /created: 0/);
}

export async function wrongAccess({ west }: Business): Promise<void> {
  west.configure({ token: readFileSync(`${DIR}/facade.token`, "utf8") });
  await assert.rejects(west.run("dry-run"), { stdout: /token lacks the scope order and stock/ });
  west.configure({ shop: "east" });
  await assert.rejects(west.run("dry-run"), { stdout: /token is for the shop west, and not east/ });
  west.configure({ ca: rootCertificates[0] });
  await assert.rejects(west.run("dry-run"), { stdout: /cannot use Pygmy: .*certificate.*`ca`/ });
  west.configure({});
}

/** The shop comes back at the end, now with a hook of its own. */
export async function removal(business: Business): Promise<void> {
  const { west } = business;
  await business.offer("fan", 5);
  const cart = await Cart.paid(west, { fan: 2 });
  assert.match(await west.run("remove"), /the shop is disconnected/);
  const { on_hand, committed } = await business.item("fan");
  assert.deepEqual({ on_hand, committed }, { on_hand: 3, committed: 0 });
  assert.deepEqual(await west.sql("SELECT FROM pg_trigger WHERE tgname = 'pygmy'"), []);
  await west.restart(undefined);
  await cart.ship({ fan: 1 });
  await Cart.paid(west, { fan: 1 });
  await west.restart({ hasOwnValidateHook: true });
  await west.run("adopt");
  await west.idle();
  await latePayments(business, "gong");
  // Its earlier reports lack a shipment from before its SKU, so it needs the README's count.
  business.received.delete("nameless");
}
