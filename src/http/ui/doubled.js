// @ts-check
// Asks before a booking that may put the same units into the books twice.
//
// The answer is a checkbox, because a scanner's Enter would confirm a dialog of the browser.

import { Problem, prepare, url } from "./api.js";
import { h, patch } from "./dom.js";
import { hasLocations } from "./locations.js";

/** The warnings about such units in the reports of a sheet. */
export function doubledIn(reports) {
  const all = reports.flatMap(({ advice = [] }) => advice);
  return [...new Set(all.filter(({ code }) => code === "doubled").map(({ text }) => text))];
}

/** The box that overrules these warnings, if there are any. */
export function consent(warnings, required) {
  const box = h("input", { type: "checkbox", name: "further", required });
  return warnings.length > 0 && h("label.check", box, "These goods are really new");
}

/** Whether an element has no required box that is empty. Otherwise the browser points to it. */
export const mayBook = (element) =>
  element.querySelector("[name=further]")?.reportValidity() ?? true;

/**
 * Lets `send` wait for the preview of the same booking as a `sheet`, and asks in the element
 * `question` of its form. If the store refuses the preview, the write gets the refusal in its own
 * words. A retry does not ask again.
 */
export function unlessDoubled(question, path, sheet, send) {
  const refuse = (detail) => Promise.reject(new Problem({ detail, outcome: "not_applied" }));
  async function check() {
    const preview = prepare("POST", url(path, { dry_run: true }), sheet);
    const report = await preview().catch(({ status, message }) => status < 500 || refuse(message));
    const warnings = doubledIn([report]);
    patch(question, consent(warnings, false));
    if (warnings.length && !question.querySelector(":checked")) await refuse(warnings.join(" "));
  }
  let checked;
  return hasLocations() ? () => (checked ??= check()).then(send) : send;
}
