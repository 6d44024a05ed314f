// Frees the held units that a customer has taken out of the cart.

import { readCart } from "./holds.js";
import { linkedItems } from "./links.js";
import { referenceOf, shop, sql } from "./shop.js";

/** Reads the hold first, and changes it only if it is the same, which protects a new payment. */
export async function shrinkHold(id: string): Promise<void> {
  const { client } = shop();
  const reference = referenceOf(id);
  const found = await client.listReservations({ reference, status: "held" }).next();
  if (found.done) return;
  const [held, wanted] = [found.value, await readCart(id)];
  // A completed cart has no wanted units, but its order needs the hold.
  const isOpen = await sql("SELECT FROM cart WHERE id = ? AND completed_at IS NULL", id);
  if (isOpen.length === 0) return;
  const items = await linkedItems(wanted.map((line) => line.id));
  const lines = held.lines.map(({ item, quantity }) => {
    const own = wanted.filter((line) => items.get(line.id)?.id === item);
    const units = own.reduce((sum, line) => sum + line.quantity, 0);
    return { item, quantity: Math.min(quantity, units) };
  });
  if (lines.every(({ quantity }, at) => quantity === held.lines[at]?.quantity)) return;
  // During an outage, the noted lines would stand for the hold.
  await sql("UPDATE pygmy.hold SET lines = '' WHERE cart_id = ?", id);
  const [rest, unchanged] = [lines.filter(({ quantity }) => quantity), { ifVersion: held.version }];
  if (rest.length === 0) await client.release(held.id, unchanged);
  else await client.replaceLines(held.id, { lines: rest }, unchanged);
}
