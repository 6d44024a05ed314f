// @ts-check
// Keeps the same units out of the books of two locations, unless a count says that they are new.
//
// The answer is a checkbox, because a scanner's Enter would confirm a dialog of the browser.

import { hasWithheld } from "./api.js";
import { checkbox } from "./dom.js";
import { hasLocations } from "./locations.js";

/** The texts that a report has for the advice `wanted`. */
export const adviceIn = (reports, wanted) => {
  const all = reports.flatMap(({ advice = [] }) => advice);
  return [...new Set(all.filter(({ code }) => code === wanted).map(({ text }) => text))];
};

/** The page's words for the refusal of a delivery that another location has. */
export const SPLIT =
  "Goods that were passed on from there need only their transfer. If they have never been there, " +
  "the office must move the delivery with “Replace” under “Papers”. If the supplier has split " +
  "it, give this share its own reference.";

/** Whether the store has several locations, and takes `new_goods`. */
export const asksForNewGoods = async (signal) => hasLocations() && (await hasWithheld(signal));

export const newGoodsBox = () =>
  checkbox("These goods are new, and not from another location", "new_goods");

/** The field of a request for the value of that box, if the page `asks`. */
export const answer = (asks, value = false) => (asks ? { new_goods: Boolean(value) } : {});
