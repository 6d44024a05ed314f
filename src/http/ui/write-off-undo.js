// @ts-check
// The button that takes a write-off back, in the ledger of an item.

/** @import { Item, LedgerRow } from "../../../client/typescript/src/openapi.js" */

import { prepare } from "./api.js";
import { ask, units } from "./dialog.js";
import { button } from "./dom.js";
import { count, time, withSku } from "./format.js";
import { MAIN, atLocation, hasLocations, onHandAt } from "./locations.js";
import { LOSSES, reasonOf } from "./reasons.js";
import { canAt } from "./token.js";

const AFTER_COUNT =
  "The other units leave Losses, and return to the shelf. If the shelf was counted since, that " +
  "count holds.";

/**
 * @param {Item} item
 * @param {LedgerRow} row
 */
function form(item, { index, reason, delta, at, location = MAIN }) {
  const place = hasLocations() ? location : undefined;
  /** @param {Item} stored */
  const onHand = (stored) =>
    `${count(onHandAt(stored, place), "unit")} on hand${atLocation(place)}`;
  return {
    action: "Undo",
    subject: `the write-off of ${withSku(item)}`,
    hint: `${count(-delta, "unit")}${atLocation(place)}, ${reasonOf(reason)}, at ${time(at)}.`,
    fields: [units("Units really lost", "lost", { value: 0, min: 0, max: -delta - 1 })],
    effect: () => AFTER_COUNT,
    /** @param {{ lost: string }} values */
    request: ({ lost }) =>
      prepare("POST", `/v1/items/${item.id}/stock`, { undo: index, reason, delta: -lost || 0 }),
    /** @param {Item} stored */
    done: (stored) => `The write-off is corrected. “${stored.title}” has ${onHand(stored)}.`,
  };
}

/**
 * The column of a ledger with these buttons. An undo is newer than its write-off, so the `rows`
 * have it, too.
 * @param {Item} item
 * @param {LedgerRow[]} rows
 */
export function undoColumn(item, rows) {
  const references = new Set(rows.map(({ reference }) => reference));
  /** @param {LedgerRow} row */
  function action(row) {
    const isWriteOff = row.reason in LOSSES && row.delta < 0 && !row.order;
    const isUndone = references.has(`undo of write-off ${row.index}`);
    if (!isWriteOff || isUndone || !canAt("stock")) return null;
    const about = `${count(-row.delta, "unit")} ${reasonOf(row.reason)}`;
    return button("Undo", () => ask(form(item, row)), { about });
  }
  return ["Actions", action, "actions"];
}
