// @ts-check
// The period of a report: its first and its last day, and the buttons for the usual ones.

import {
  addDays,
  isMonth,
  lastWeek,
  lengthOf,
  periodOf,
  shift,
  thisMonth,
  timeZone,
  today,
} from "./calendar.js";
import { button, field, filters, valuesOf } from "./dom.js";
import { setQuery } from "./listing.js";

const DATE = { type: "date", min: "1970-01-02", max: "9998-12-31", required: true };

/** @typedef {{ from: string, to: string }} Period */

export const NO_PERIOD = "Choose the first and the last day of a period.";

/**
 * @param {URLSearchParams} query
 * @param {Period | null} usual Without it, the page begins with this month.
 * @param {Element[]} fields The further filters.
 * @param {() => void} onchange
 */
export function periodForm(query, usual, fields, onchange) {
  const named = isMonth(query.get("month")) && periodOf(query.get("month"));
  const first = named || usual || periodOf(thisMonth());
  const date = (label, name) =>
    field(label, name, { ...DATE, value: query.get(name) ?? first[name] });
  const form = filters(choose, date("From", "from"), date("To", "to"), fields);
  form.classList.add("even");

  /** @returns {Period} */
  const days = () => ({ from: form.elements.from.value, to: form.elements.to.value });
  const isValid = () => form.checkValidity() && lengthOf(days()) > 0;

  function choose() {
    setQuery(valuesOf(form));
    onchange();
  }

  /** @type {(text: string, periodNow: () => Period) => Element} */
  const step = (text, periodNow) =>
    button(text, () => {
      const { from, to } = periodNow();
      [form.elements.from.value, form.elements.to.value] = [from, to];
      choose();
    });

  const buttons = [
    step("Today", () => ({ from: today(), to: today() })),
    step("Last week", lastWeek),
    step("This month", () => periodOf(thisMonth())),
    step("Earlier", () => (isValid() ? shift(days(), -1) : first)),
    step("Later", () => (isValid() ? shift(days(), 1) : first)),
  ];
  const parameters = () => ({ ...days(), to: addDays(days().to, 1), time_zone: timeZone() });
  return { form, buttons, days, isValid, parameters };
}
