// @ts-check
// Today's work at a glance: how many orders and items need a clerk, with links to their lists.

/** @import { ChannelList, OpenOrders } from "../../../client/typescript/src/openapi.js" */

import { get, list, storeTime, url } from "./api.js";
import { h, patch, stats } from "./dom.js";
import { count } from "./format.js";
import { poll } from "./live.js";
import { hasLocations } from "./locations.js";
import { can, isClerk, sees, token } from "./token.js";

const POLL_MS = 5000;
/** The API has no totals of items and reservations, so the page counts their rows. */
const COUNTED_MAX = 100;
const REFUSED_MS = 86_400_000;
const ORDER_TILES = { to_ship: "To ship", to_collect: "To collect", waiting: "Waiting for stock" };

/** @typedef {[string, Element | null]} Tile */

/** @returns {Tile} */
function tile(name, text, path, isDone = false) {
  const attributes = { href: `#${path}`, "aria-label": `${name}: ${text}` };
  return [name, h(isDone ? "a.done" : "a", attributes, text)];
}

/**
 * @param {string | undefined} location
 * @param {AbortSignal} signal
 */
async function ofOrders(location, signal) {
  if (!sees.orders()) return [];
  /** @type {OpenOrders} */
  const { groups } = await get("/v1/open-orders", {}, signal);
  const here = groups.filter((group) => !location || group.fulfillment_location === location);
  const states = Object.entries(ORDER_TILES);
  return states
    .filter(([state]) => state !== "to_collect" || hasLocations())
    .map(([state, name]) => {
      const own = here.filter(({ fulfillment }) => fulfillment === state);
      const orders = own.reduce((sum, group) => sum + group.orders, 0);
      return tile(name, count(orders, "order"), url("/orders", { state, location }), !orders);
    });
}

/**
 * @param {string | undefined} location
 * @param {AbortSignal} signal
 */
function ofLists(location, signal) {
  async function counted(name, noun, filter, path) {
    const { rows, hasMore } = await list(`/v1/${noun}s`, `${noun}s`, filter, COUNTED_MAX, signal);
    const text = hasMore ? `${rows.length}+ ${noun}s` : count(rows.length, noun);
    return tile(name, text, path, !rows.length);
  }
  const items = (name, level, sort) => {
    const path = url("/stock", { location, available_below: level, sort });
    return counted(name, "item", { location, [level]: true }, path);
  };
  const aside = { pickup_location: location };
  return Promise.all([
    items(location ? "To refill" : "To reorder", "reorder"),
    // The items that will soon refuse customers come first.
    items("Needs a count", "below_zero", "available"),
    ...(location && sees.reservations()
      ? [counted("Put aside", "reservation", aside, url("/reservations", aside))]
      : []),
  ]);
}

/**
 * The tiles of the channels, which appear only while there is work.
 * @param {AbortSignal} signal
 */
async function ofChannels(signal) {
  if (!can("read")) return [];
  /** @type {ChannelList} */
  const { channels } = await get("/v1/channels", {}, signal);
  const refused = channels.filter(
    ({ refusals: [newest] }) => newest && storeTime() - Date.parse(newest.last_at) < REFUSED_MS,
  );
  const unknown = channels.reduce((sum, row) => sum + row.unknown_orders, 0);
  return [
    unknown > 0 && tile("Unknown SKUs", count(unknown, "order"), "/channels"),
    refused.length > 0 && tile("Refused", count(refused.length, "token"), "/channels"),
  ].filter(Boolean);
}

/**
 * @param {AbortSignal} page
 * @param {() => string | undefined} place The chosen location. A clerk's work is at the own one.
 */
export function today(page, place) {
  const element = h("section.today", { "aria-label": "Today’s work" }, stats({ Today: "…" }));
  const refresh = poll(page, POLL_MS, async (signal) => {
    const location = (isClerk() && hasLocations() ? token.location : place()) || undefined;
    const parts = [ofOrders(location, signal), ofLists(location, signal), ofChannels(signal)];
    patch(element, stats(Object.fromEntries((await Promise.all(parts)).flat())));
  });
  return { element, refresh };
}
