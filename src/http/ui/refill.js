// What is sold out or low at a location while another one can send it, and its way into a transfer.

import { list, url } from "./api.js";
import { parametersOf } from "./catalog.js";
import { linkButton } from "./dom.js";
import { number } from "./format.js";
import { shelfOf, shelvesOf, titleOf } from "./locations.js";
import { canAt } from "./token.js";

/** The most lines that a transfer gets in this way. The next transfer gets further ones. */
const LINES_MAX = 1000;

const senders = (item) => shelvesOf(item).filter(({ refill }) => refill);

export const refillColumn = [
  "Can be sent",
  (item) =>
    senders(item)
      .map(({ location, refill }) => `${number(refill)} from ${titleOf(location)}`)
      .join(", or "),
  "wraps",
];

/** A link for each location that can send some of these items. `filter` has listed them. */
export function transferLinks(items, { location: to, q, topic, available_below }) {
  const sources = new Set(items.flatMap(senders).map(({ location }) => location));
  const mayMove = (from) => canAt("stock", from) || canAt("stock", to);
  return [...sources]
    .filter(mayMove)
    .map((location) =>
      linkButton(
        url("/move", { location, to, refill: true, q, topic, available_below }),
        `Transfer from ${titleOf(location)}`,
      ),
    );
}

/** Returns each item that such a link means, with its units. */
export async function refillLines(query, signal) {
  const { location: from, to, q, topic, available_below } = Object.fromEntries(query);
  const filter = parametersOf({ location: to, refill_from: from, q, topic, available_below });
  const { rows } = await list("/v1/items", "items", filter, LINES_MAX, signal);
  return rows.map((item) => [item, shelfOf(item, from).refill]).filter(([, units]) => units);
}
