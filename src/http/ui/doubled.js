// @ts-check
// The store's warnings that units may enter the books twice, and the answer that they are new.
//
// The answer is a checkbox, because a scanner's Enter would confirm a dialog of the browser.

import { checkbox } from "./dom.js";

/** The texts that a report has for the advice `wanted`. */
export const adviceIn = (reports, wanted) => {
  const all = reports.flatMap(({ advice = [] }) => advice);
  return [...new Set(all.filter(({ code }) => code === wanted).map(({ text }) => text))];
};

/** The page's words for the refusal of a delivery that the books seem to have. */
export const SPLIT =
  "Do not enter the same goods again. Those that were passed on from another location need only " +
  "their transfer, and the office can correct or move the first entry with “Replace” under " +
  "“Stock history”, or take it back there. Give further goods or a share their own reference.";

export const newGoodsBox = () =>
  checkbox("These goods are new, and not from another location", "new_goods");

/** The field of a request for the values of a form with that box. Without a tick there is none. */
export const newGoodsOf = (values) => (values.new_goods ? { new_goods: true } : {});
