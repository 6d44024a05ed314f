// @ts-check
// What only the clerk knows: the order that a delivery fulfils, whether goods have moved before a
// count, and whether units that were entered earlier are to be dropped.

/** @import { StockPaper, StockReport } from "../../../client/typescript/src/openapi.js" */

import { identify, storeTime } from "./api.js";
import { button, h, valuesOf } from "./dom.js";
import { adviceIn } from "./doubled.js";
import { count, time } from "./format.js";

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
    /** @param {string} reference The order that the draft has, which another tab may change. */
    follow: (reference) => reference && reference !== value() && show([reference], reference),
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

const NAMED_MAX = 5;

/** @param {StockReport["lines"]} lines */
export function named(lines) {
  const names = lines.slice(0, NAMED_MAX).map(({ sku, title }) => sku ?? title);
  const others = lines.length - names.length;
  return names.join(", ") + (others ? ` and ${others} more` : "");
}

/**
 * The question for a booking that would drop units which someone has entered, or null. `consent`
 * is the text of the button that books it.
 * @param {StockReport[]} reports
 * @param {{ reference: string, part?: string, steps?: string }} details
 * @param {Set<string> | null} entered The items of the typed lines; null for a file.
 * @returns {{ text: string, consent: string, canKeepBoth?: boolean } | null}
 */
export function lossQuestion(reports, { reference, part, steps }, entered) {
  const lines = reports.flatMap((one) => one.lines);
  if (adviceIn(reports, "replaces_part").length) {
    const text = ` “${reference}” has a part “${part}” already. Do these lines add to it?`;
    return { text, consent: "Book in place of that part", canKeepBoth: true };
  }
  if (adviceIn(reports, "replaces_count").length) {
    const text =
      ` ${named(lines.filter(({ difference }) => difference < 0))}: a count of today has found ` +
      "more. Your numbers replace that count, and do not add to it. If you have counted only one " +
      "of several shelves, enter the sum of all.";
    return { text, consent: "Book in place of that count" };
  }
  const isDropped = ({ item, quantity }) => !quantity && !entered?.has(String(item));
  const dropped = steps?.includes("replace") ? lines.filter(isDropped) : [];
  if (!dropped.length) return null;
  const text = ` “${reference}” also has ${named(dropped)}. Are these lines to be removed?`;
  return { text, consent: `Book, and remove ${count(dropped.length, "line")}` };
}

/**
 * The lines of a part that comes after its count was finished, each with the units of that count.
 * They have its time, as they would have had as one of its parts.
 * @template {{ id: number | string, quantity: string, at: number }} Line
 * @param {StockPaper} finished
 * @param {Line[]} lines
 */
export function withFinishedCount(finished, lines) {
  const counted = new Map(finished.lines.map((line) => [String(line.item), line]));
  return lines.map((line) => {
    const { quantity: earlier = 0, happened_at } = counted.get(String(line.id)) ?? {};
    const quantity = Number(line.quantity) + earlier;
    return earlier ? { ...line, quantity, at: Date.parse(happened_at) + 1 } : line;
  });
}
