// Today's work at a glance: how many orders and items need a clerk, with links to their lists.

import { hasFacts, hasWithheld, list } from "./api.js";
import { h, patch, stats } from "./dom.js";
import { count } from "./format.js";
import { poll } from "./live.js";

const POLL_MS = 5000;
/** The API has no totals, so the page counts rows. */
const COUNTED_MAX = 100;
const WORK = [
  ["To ship", "order", { fulfillment: "ready" }, "#/orders?state=ready"],
  ["Waiting for stock", "order", { fulfillment: "waiting" }, "#/orders?state=waiting"],
  ["To reorder", "item", { reorder: true }, "#/stock?available_below=reorder"],
  ["Below zero", "item", { below_zero: true }, "#/stock?available_below=below_zero"],
];

export function today(page) {
  const unknown = Object.fromEntries(WORK.map(([name]) => [name, "…"]));
  const view = h("section", { "aria-label": "Today’s work" }, stats(unknown));
  poll(page, POLL_MS, async (signal) => {
    async function tile([name, noun, filter, href]) {
      if (filter.reorder && !(await hasFacts(signal))) return [name, null];
      if (filter.below_zero && !(await hasWithheld(signal))) return [name, null];
      const { rows, hasMore } = await list(`/v1/${noun}s`, `${noun}s`, filter, COUNTED_MAX, signal);
      const text = hasMore ? `${rows.length}+ ${noun}s` : count(rows.length, noun);
      return [name, h("a", { href, "aria-label": `${name}: ${text}` }, text)];
    }
    patch(view, stats(Object.fromEntries(await Promise.all(WORK.map(tile)))));
  });
  return view;
}
