// Books in Pygmy what a clerk enters as stock in a shop.

import { type Client, isRefused, PygmyError } from "pygmy-client";

import { checkLocation } from "./locations.js";

/** A count (`set`), or units that are added or removed (`delta`). */
export type StockEdit = ({ set: number } | { delta: number }) & {
  sku: string;
  location: string | undefined;
  /** Names this edit, so that it is booked once, however often it is sent. */
  reference: string;
  /** For an edit that is sent later than it was made. */
  happened_at?: string;
};

const BAD_OPTION = "was not changed. The plugin's option location must be";
const LIES_ELSEWHERE =
  "was not changed, because this number is the sum of several locations. Count it in Pygmy, or " +
  "give the plugin the option location.";

/** Its message is meant for the clerk. */
export class StockEditFailed extends Error {}

/** With `isShipping`, the edit's location is the option `location`, and must still be pooled. */
export async function forwardStockEdit(
  client: Client,
  edit: StockEdit,
  isShipping = true,
): Promise<void> {
  const { sku, ...change } = edit;
  const reason = "set" in change ? "count" : "correction";
  try {
    // The location may have changed since the start, and a start during an outage checks nothing.
    const rule = isShipping && (await checkLocation(client, edit.location));
    if (rule) throw new StockEditFailed(`The stock of ${sku} ${BAD_OPTION} ${rule}.`);
    const body = { ...change, reason, unique_reference: true };
    await client.request("POST", "/v1/skus/{sku}/stock", { path: { sku }, body });
  } catch (error) {
    if (!(error instanceof PygmyError)) throw error;
    if (isRefused(error, "reference_taken") || error.outcome === "applied") return;
    const lacksPlace = "set" in change && !change.location && isRefused(error, "wrong_state");
    const text = lacksPlace ? LIES_ELSEWHERE : explain(error);
    throw new StockEditFailed(`The stock of ${sku} ${text}`, { cause: error });
  }
}

export function explain(error: PygmyError): string {
  if (isRefused(error, "forbidden")) {
    return "was not changed, because this shop's token lacks the scope stock. Change it in Pygmy.";
  }
  if (isRefused(error)) return `was not changed, because Pygmy refuses it: ${error.message}`;
  return error.outcome === "unknown"
    ? "may have been changed, but Pygmy has not answered. Check the stock before you try again."
    : "was not changed, because Pygmy does not answer. Try again in a moment.";
}
