// Rewords a refusal of the API for a clerk: with the labels of the form, and in its currency.

import { labelOf } from "./dom.js";
import { money } from "./format.js";

/** A sentence of advice that names a field or a route of the API. */
const FOR_PROGRAMS = /(?<=\.) [^.]*(`\w+`|\/v1\/|_cents)[^.]*\./g;
const CENTS = /(\d+) cents/g;
const TOO_LONG = /must be \d+ to (\d+) bytes .*, but has \d+ bytes/;
/** The advice for a delivery note that is booked with another quantity. */
const FOR_COMMAND_LINE = /A further delivery .* `replace`\./;

export const furtherPallet = (reference) =>
  `A further pallet needs its own reference, such as “${reference.trim()}/2”.`;

/** An input has the name of its field in the API, and that of an amount is without `_cents`. */
function inputOf(pointer, form, lines) {
  const [, line, name] = /^(?:\/lines\/(\d+))?\/(\w+?)(?:_cents)?$/.exec(pointer) ?? [];
  return name && (lines[line]?.element ?? form).elements.namedItem(name);
}

/** `lines` has the `item` and the form `element` of each line that has a form of its own. */
export function reword(problem, form, lines = []) {
  const currency = [...form.elements].find((input) => input.currency)?.currency;
  const amount = (text, cents) => (currency ? money(cents, currency) : text);
  const title = (text, id) => {
    const line = lines.find(({ item }) => String(item.id) === id);
    return line ? `“${line.item.title}”` : text;
  };
  const plain = (text) => text.replace(CENTS, amount).replace(/\bitem (\d+)/gi, title);

  function describe({ pointer, detail }) {
    const input = inputOf(pointer, form, lines);
    if (!input) return null;
    const name = [labelOf(input), input.form.ariaLabel].filter(Boolean).join("” of “");
    const advice = input.currency && !input.value ? " Enter the amount." : "";
    if (!detail.startsWith("must ")) return `“${name}”: ${plain(detail)}.${advice}`;
    const rule = input.currency
      ? detail.replace(/(\d+)/g, amount)
      : detail.replace(TOO_LONG, "is too long: it takes $1 letters, or fewer with accents");
    return `“${name}” ${rule}.`;
  }

  const named = (problem.errors ?? []).map(describe).filter(Boolean);
  const forClerk = () =>
    `${furtherPallet(form.elements.reference.value)} If the first number was a mistake, enter ` +
    "all lines, and choose “Replaces the earlier one”.";
  const message = problem.message.replace(FOR_COMMAND_LINE, forClerk).replace(FOR_PROGRAMS, "");
  return named.join(" ") || plain(message);
}
