// @ts-check
// The reasons of the ledger in a clerk's words.

/** @type {Record<string, string>} */
export const LOSSES = {
  damaged: "Damaged",
  stolen: "Stolen",
  sent_back: "Sent back to the supplier",
  given_away: "Given away",
};

/** @type {Record<string, string>} */
const OTHERS = { unshipped: "shipment taken back", committed: "sold, not shipped" };

/** @param {string} reason */
export const reasonOf = (reason) => LOSSES[reason]?.toLowerCase() ?? OTHERS[reason] ?? reason;

/** @param {{ reason: string, delta: number }} row */
export const reasonOfRow = ({ reason, delta }) =>
  reason in LOSSES && delta > 0 ? "write-off taken back" : reasonOf(reason);
