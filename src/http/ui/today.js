// @ts-check
// Today's work at a glance: how many orders and items need a clerk, with links to their lists.

import { get, list, storeTime } from "./api.js";
import { h, patch, stats } from "./dom.js";
import { count } from "./format.js";
import { poll } from "./live.js";
import { isClerk, isConfined, token } from "./token.js";

const POLL_MS = 5000;
/** The API has no totals, so the page counts rows. */
const COUNTED_MAX = 100;
const REFUSED_MS = 86_400_000;
const WORK = [
  ["To ship", "order", { fulfillment: "ready" }, "#/orders?state=ready"],
  ["Waiting for stock", "order", { fulfillment: "waiting" }, "#/orders?state=waiting"],
  ["To reorder", "item", { reorder: true }, "#/stock?available_below=reorder"],
  // The items that will soon refuse customers come first.
  ["Below zero", "item", { below_zero: true }, "#/stock?available_below=below_zero&sort=available"],
];

/** The further work of the token's location. */
const workAt = (name) => [
  ["To collect", "order", { pickup_location: name }, `#/orders?pickup_location=${name}`],
  ["Put aside", "reservation", { pickup_location: name }, `#/reservations?pickup_location=${name}`],
];

/** The tiles of the channels, which appear only while there is work. */
async function ofChannels(signal) {
  if (isConfined()) return [];
  const { channels } = await get("/v1/channels", {}, signal);
  const isRefused = ({ refusals: [newest] }) =>
    newest && storeTime() - Date.parse(newest.last_at) < REFUSED_MS;
  const unknown = channels.reduce((sum, row) => sum + row.unknown_orders, 0);
  return [
    ["Unknown SKUs", unknown, "order"],
    ["Refused", channels.filter(isRefused).length, "token"],
  ].map(([name, number, noun]) => [name, number ? linked(name, count(number, noun)) : null]);
}

const linked = (name, text, href = "#/channels", isDone = false) =>
  h(isDone ? "a.done" : "a", { href, "aria-label": `${name}: ${text}` }, text);

export function today(page) {
  const all = token?.location ? [...WORK, ...workAt(token.location)] : WORK;
  const work = all.filter(([, noun]) => noun !== "order" || !isClerk());
  const unknown = Object.fromEntries(work.map(([name]) => [name, "…"]));
  const view = h("section.today", { "aria-label": "Today’s work" }, stats(unknown));
  poll(page, POLL_MS, async (signal) => {
    async function tile([name, noun, filter, href]) {
      const { rows, hasMore } = await list(`/v1/${noun}s`, `${noun}s`, filter, COUNTED_MAX, signal);
      const text = hasMore ? `${rows.length}+ ${noun}s` : count(rows.length, noun);
      return [name, linked(name, text, href, !rows.length)];
    }
    const tiles = await Promise.all([Promise.all(work.map(tile)), ofChannels(signal)]);
    patch(view, stats(Object.fromEntries(tiles.flat())));
  });
  return view;
}
