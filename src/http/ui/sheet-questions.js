// @ts-check
// What only the clerk knows: the order that a delivery fulfils, and whether goods have moved before
// a count.

import { identify, storeTime } from "./api.js";
import { button, h, valuesOf } from "./dom.js";
import { adviceIn } from "./doubled.js";
import { time } from "./format.js";

/** @typedef {{ open_orders?: string[] }} Report The reply to one request of a delivery. */

/**
 * The choice between the open orders and none. Its `value` is the reference of an order, empty for
 * none, or undefined until the clerk has chosen.
 * @param {string | null} given The order from which the clerk has come.
 * @param {() => void} onchange
 */
export function orderChoice(given, onchange) {
  const element = h("form", { hidden: true, onchange });
  /** @type {string[]} */
  let orders = [];
  /** @returns {string | undefined} */
  const value = () => /** @type {string} */ (valuesOf(element).order);

  /**
   * @param {string[]} references
   * @param {string} [chosen]
   */
  function show(references, chosen) {
    const hadFocus = element.contains(document.activeElement);
    /** @type {(value: string, text: string) => Element} */
    const option = (value, text) =>
      h(
        "label.check",
        h("input", { type: "radio", name: "order", value, checked: value === chosen }),
        text,
      );
    const options = references.map((reference) => option(reference, reference));
    const legend = h("legend", "Which order is this delivery for?");
    orders = references;
    element.hidden = !orders.length;
    element.replaceChildren(h("fieldset.choice", legend, options, option("", "No order")));
    if (hadFocus) element.querySelector(":checked")?.focus();
  }

  /**
   * Offers the orders that a preview names. A preview for an order leaves out the other orders of
   * the same items, so those stay. "No order" holds only for the orders that the clerk has seen.
   * @param {Report[]} reports
   */
  function offer(reports) {
    // Without this advice, the feature level does not let a delivery name its order.
    const canName = adviceIn(reports, "open_order").length > 0;
    const open = canName ? reports.flatMap(({ open_orders = [] }) => open_orders) : [];
    const chosen = value();
    const isKnown = open.every((reference) => orders.includes(reference));
    const references = [...new Set(chosen ? [...orders, ...open] : open)];
    show(references, chosen || (isKnown ? chosen : undefined));
  }

  show(given ? [given] : [], given ?? undefined);
  return {
    element,
    value,
    offer,
    isMissing: () => orders.length > 0 && value() === undefined,
    reset: () => show([]),
  };
}

/**
 * The question for a transfer that a count may have seen, or null for another refusal.
 * @param {{ advice?: { code: string, text: string }[] }} problem
 * @param {(happenedAt: string, words: string) => void} answer Gets the time of the transfer.
 * @returns {{ message: string, buttons: Element } | null}
 */
export function countQuestion(problem, answer) {
  const [before] = adviceIn([problem], "before_count");
  if (!before) return null;
  const countedAt = Date.parse(before) + 1;
  const theCount = `the count of ${time(countedAt)}`;
  async function since() {
    // Without a reply, the time of the refusal serves, because the goods had moved before it.
    await identify().catch(() => {});
    // The store's time has whole seconds, so it can be before a count of this second.
    const now = Math.max(storeTime(), countedAt + 1);
    answer(new Date(now).toISOString(), `since ${theCount}`);
  }
  return {
    message:
      `Some of these goods were counted at one end of this transfer (${time(countedAt)}), so ` +
      "that count may include the move already. Did the goods move before that count, or since? " +
      "If you know the time, fill in “Already moved at”. Nothing is booked yet.",
    buttons: h(
      "div.row",
      button("Before that count", () => answer(before, `before ${theCount}`)),
      button("Since that count", since),
    ),
  };
}
