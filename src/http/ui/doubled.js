// @ts-check
// Keeps the same units from entering the books twice, unless a count says that they are new.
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

/** The page's words for the refusal of a delivery that the books seem to have. */
export const SPLIT =
  "Do not enter the same goods again. Those that were passed on from another location need only " +
  "their transfer, and the office can correct or move the first entry with “Replace” under " +
  "“Papers”, or take it back there. Give further goods or a share a reference of their own.";

/** Whether the store takes `new_goods`. For a count, that matters only with several locations. */
export const asksForNewGoods = async (isCount, signal) =>
  (!isCount || hasLocations()) && (await hasWithheld(signal));

export const newGoodsBox = () =>
  checkbox("These goods are new, and not from another location", "new_goods");

/** The field of a request for the value of that box, if the page `asks`. */
export const answer = (asks, value = false) => (asks ? { new_goods: Boolean(value) } : {});
