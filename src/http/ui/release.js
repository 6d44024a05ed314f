// @ts-check
// Releases the units that a booked count withholds, by sending that count again as new goods.

import { ask } from "./dialog.js";
import { button, h } from "./dom.js";
import { adviceIn } from "./doubled.js";
import { count } from "./format.js";
import { describe } from "./sheet-report.js";

/** @typedef {{ lines: { status: string }[] }} Report The reply to one request of a count. */

/**
 * @typedef {object} Repetition The requests of a count, with `new_goods`.
 * @property {() => Promise<Report[]>} preview
 * @property {() => Promise<Report[]>} send
 */

/** @param {Report[]} reports */
const releasedLines = (reports) =>
  reports.flatMap(({ lines }) => lines).filter(({ status }) => status === "released");

/**
 * Returns the button that releases the units, or null if the count withholds none. A count also
 * warns of units that it offers, so a dry run decides. If that fails, the item's page is the way.
 * @param {string} reference
 * @param {Report[]} reports The replies to the booked count.
 * @param {Repetition} again
 * @param {(reports: Report[]) => void} [onreleased]
 * @returns {Promise<Element | null>}
 */
export async function releaseButton(reference, reports, again, onreleased) {
  if (!adviceIn(reports, "doubled").length) return null;
  const previews = await again.preview().catch(() => []);
  const lines = releasedLines(previews);
  if (!lines.length) return null;
  const released = { lines, notes: [], waiting_orders: [], ready_orders: [] };
  const form = {
    action: "Release",
    subject: `withheld units of ${reference}`,
    hint:
      "Do this only if the goods are new, and did not come from another location, or missing " +
      "units will be sold.",
    state: h("div.stack", describe([released], { unitsLabel: "Counted", isTransfer: false })),
    request: () => again.send,
    /** @param {Report[]} replies */
    done(replies) {
      onreleased?.(replies);
      return `“${reference}” has released ${count(releasedLines(replies).length, "item")}.`;
    },
  };
  return button("Release as new goods", () => ask(form));
}
