// @ts-check
// The sum from the units of an item that are on hand to those that are available.

import { get, url } from "./api.js";
import { button, card, h, link } from "./dom.js";
import { count, number, time } from "./format.js";
import { dismissWithheld } from "./item-locations.js";
import { titleOf } from "./locations.js";
import { plain } from "./plain-words.js";
import { countAt } from "./stock-actions.js";
import { can, canAt } from "./token.js";

/**
 * @typedef {object} Promised The units that one reservation or order has.
 * @property {number | string} id
 * @property {string} [reference]
 * @property {number} units
 */

/**
 * @typedef {object} Deduction
 * @property {string} kind
 * @property {number} units
 * @property {string} text What the units are. It follows their number.
 * @property {string} [location]
 * @property {string} [step] What frees the units.
 * @property {string[]} [count_at] The locations whose counts free the units.
 * @property {Promised[]} [reservations]
 * @property {Promised[]} [orders]
 */

/** @typedef {{ on_hand: number, deductions: Deduction[], available: number }} Sum */

/**
 * @typedef {object} WithholdingCount
 * @property {string} location
 * @property {string} happened_at
 * @property {number} units
 * @property {boolean} [with_earlier]
 */

/** @typedef {{ id: number | string, withheld_by?: WithholdingCount[] }} Item */

/**
 * Null if the item is gone, or if a node of an earlier version has replied.
 * @param {Item} item
 * @param {AbortSignal} signal
 * @returns {Promise<Sum | null>}
 */
async function readSum({ id }, signal) {
  try {
    return await get(`/v1/items/${id}/availability`, {}, signal);
  } catch (problem) {
    if (problem.status === 404) return null;
    throw problem;
  }
}

/**
 * The store lists only the newest reservations and orders.
 * @param {Deduction} deduction
 */
function promises({ units, reservations = [], orders = [] }) {
  /** @type {(path: string, noun: string, promised: Promised) => Element} */
  const entry = (path, noun, promised) => {
    const name = [`${noun} ${promised.id}`, promised.reference].filter(Boolean).join(" · ");
    return h("li", link(path, name), `: ${count(promised.units, "unit")}`);
  };
  const entries = [
    ...reservations.map((one) => entry(url("/reservations", { q: one.id }), "Reservation", one)),
    ...orders.map((one) => entry(`/orders/${one.id}`, "Order", one)),
  ];
  if (!entries.length) return null;
  const others = [...reservations, ...orders].reduce((rest, one) => rest - one.units, units);
  return h("ul", entries, others > 0 && h("li.muted", `Older ones: ${count(others, "unit")}`));
}

/**
 * @param {Item} item
 * @param {Deduction} deduction
 */
function countButtons(item, { count_at = [] }) {
  const buttons = count_at
    .filter((name) => canAt("stock", name))
    .map((name) => button(`Count at ${titleOf(name)}`, () => countAt(item, name)));
  return buttons.length > 0 && h("div.row", buttons);
}

/**
 * @param {Item} item
 * @param {WithholdingCount} [one] Missing if the store does not know the counts.
 */
function dismissal(item, one) {
  const about = one && `${count(one.units, "unit")} at ${titleOf(one.location)}`;
  const when = one?.with_earlier ? "from several counts up to" : "counted";
  return h(
    "div.row",
    one && h("span", `${about}, ${when} ${time(one.happened_at)}`),
    can("stock") && button("Offer again", () => dismissWithheld(item, one), { about }),
  );
}

/**
 * @param {string} key
 * @param {string} units
 * @param {string} text
 * @param {...unknown} details
 */
const term = (key, units, text, ...details) =>
  h("li", { key }, h("strong", units), " ", h("div", h("p", text), details));

/**
 * @param {Item} item
 * @param {Deduction} deduction
 */
function deductionTerm(item, deduction) {
  const { kind, location, units, text, step } = deduction;
  return term(
    `${kind} ${location}`,
    `− ${number(units)}`,
    text.replace(/(?<= at |, | and )[\w-]+(?=,| and |$)/g, titleOf),
    promises(deduction),
    step && h("p.muted", plain(step)),
    countButtons(item, deduction),
    kind === "withheld" && (item.withheld_by ?? [undefined]).map((one) => dismissal(item, one)),
  );
}

/**
 * The card with the sum, unless all units on hand are available.
 * @param {Item} item
 * @param {AbortSignal} signal
 */
export async function availabilityOf(item, signal) {
  const sum = await readSum(item, signal);
  if (!sum?.deductions.length) return null;
  const lacking = sum.deductions.reduce((all, { units }) => all + units, 0) - sum.on_hand;
  return card(
    "What is available",
    h(
      "ol.sum",
      term("on hand", number(sum.on_hand), "on hand"),
      sum.deductions.map((deduction) => deductionTerm(item, deduction)),
      term(
        "available",
        `= ${number(sum.available)}`,
        "available",
        lacking > 0 && h("p.muted", `The deductions exceed the stock by ${number(lacking)}.`),
      ),
    ),
  );
}
