// @ts-check
// Words a refusal for a clerk: with the labels of the form, and in its currency.
//
// The store's sentences may change, so they are shown, but only its fields decide anything.

import { labelOf } from "./dom.js";
import { SPLIT } from "./doubled.js";
import { money, number, toCents } from "./format.js";
import { plain } from "./plain-words.js";

/** What is wrong with a line of an order, by its code. */
const LINE_FAULTS = {
  out_of_stock: ({ requested, available }) =>
    `is out of stock: ${number(requested)} requested, ${number(available)} available`,
  customer_limit_exceeded: ({ available }) =>
    `has a limit, and this customer can buy ${number(available)} more`,
  not_for_sale: () => "is not for sale",
  not_found: () => "no longer exists",
};

export const furtherPallet = (reference) =>
  `A further pallet needs its own reference, such as “${reference.trim()}/2”.`;

/** Whether a problem or the report of an import has this advice. */
export const advises = ({ advice = [] }, wanted) => advice.some(({ code }) => code === wanted);

/** The message of a problem, with the page's own words for each advice that `words` has. */
export function messageOf({ message, advice = [] }, words = {}) {
  const own = { for_programs: "", ...words };
  const known = advice.filter(({ code }) => code in own);
  return plain(known.reduce((all, { code, text }) => all.replace(text, () => own[code]), message));
}

/** The allowed range of a field that is outside it. */
export const limitOf = ({ limits = [] }, wanted) =>
  limits.find(({ pointer }) => pointer === wanted);

/** An input has the name of its field in the API, and that of an amount is without `_cents`. */
function inputOf(pointer, form, lines) {
  const [, line, name] = /^(?:\/lines\/(\d+))?\/(\w+?)(?:_cents)?$/.exec(pointer) ?? [];
  return name && (lines[line]?.element ?? form).elements.namedItem(name);
}

function ruleOf({ currency, type, value }, { min, max }) {
  if (!currency && type !== "number") {
    return value ? `is too long: it takes ${max} letters, or fewer with accents` : "is missing";
  }
  const shown = (limit) => (currency ? money(limit, currency) : number(limit));
  if (!value) return `is unclear. Enter the amount, from ${shown(min)} to ${shown(max)}`;
  const entered = currency ? toCents(value, currency) : Number(value);
  return entered < min ? `must be at least ${shown(min)}` : `must be at most ${shown(max)}`;
}

/** `lines` has the `item` and the form `element` of each line that has a form of its own. */
export function reword(problem, form, lines = []) {
  function describeField({ pointer, detail }) {
    const [input, limit] = [inputOf(pointer, form, lines), limitOf(problem, pointer)];
    if (!input) return null;
    const name = [labelOf(input), input.form.ariaLabel].filter(Boolean).join("” of “");
    return limit ? `“${name}” ${ruleOf(input, limit)}.` : `“${name}”: ${plain(detail)}.`;
  }

  function describeLine(fault) {
    const [line, describe] = [lines[fault.line], LINE_FAULTS[fault.code]];
    return line && describe && `“${line.item.title}” ${describe(fault)}.`;
  }

  const fields = (problem.errors ?? []).map(describeField).filter(Boolean);
  const faults = (problem.lines ?? [problem]).map(describeLine);
  const replace_delivery =
    `${furtherPallet(form.elements.reference?.value ?? "")} If the first number was a mistake, ` +
    "enter all lines, and choose “Replaces the earlier one”.";
  if (fields.length) return fields.join(" ");
  if (faults.every(Boolean)) return faults.join(" ");
  return messageOf(problem, { replace_delivery, doubled: SPLIT });
}
