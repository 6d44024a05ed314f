// Today's work at a glance: how many orders and items need a clerk, with links to their lists.

import { hasFacts, hasWithheld, list } from "./api.js";
import { h, patch, stats } from "./dom.js";
import { count } from "./format.js";
import { poll } from "./live.js";
import { isClerk, token } from "./token.js";

const POLL_MS = 5000;
/** The API has no totals, so the page counts rows. */
const COUNTED_MAX = 100;
const WORK = [
  ["To ship", "order", { fulfillment: "ready" }, "#/orders?state=ready"],
  ["Waiting for stock", "order", { fulfillment: "waiting" }, "#/orders?state=waiting"],
  ["To reorder", "item", { reorder: true }, "#/stock?available_below=reorder"],
  ["Below zero", "item", { below_zero: true }, "#/stock?available_below=below_zero"],
];

/** The further work of the token's location. */
const workAt = (name) => [
  ["To collect", "order", { pickup_location: name }, `#/orders?pickup_location=${name}`],
  ["Put aside", "reservation", { pickup_location: name }, `#/reservations?pickup_location=${name}`],
];

export function today(page) {
  const all = token?.location ? [...WORK, ...workAt(token.location)] : WORK;
  const work = all.filter(([, noun]) => noun !== "order" || !isClerk());
  const unknown = Object.fromEntries(work.map(([name]) => [name, "…"]));
  const view = h("section", { "aria-label": "Today’s work" }, stats(unknown));
  poll(page, POLL_MS, async (signal) => {
    async function tile([name, noun, filter, href]) {
      if (filter.reorder && !(await hasFacts(signal))) return [name, null];
      const isNewer = filter.below_zero || filter.pickup_location;
      if (isNewer && !(await hasWithheld(signal))) return [name, null];
      const { rows, hasMore } = await list(`/v1/${noun}s`, `${noun}s`, filter, COUNTED_MAX, signal);
      const text = hasMore ? `${rows.length}+ ${noun}s` : count(rows.length, noun);
      return [name, h("a", { href, "aria-label": `${name}: ${text}` }, text)];
    }
    patch(view, stats(Object.fromEntries(await Promise.all(work.map(tile)))));
  });
  return view;
}
