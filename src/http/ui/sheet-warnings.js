// @ts-check
// What a preview of a sheet says about lines that may not be booked as the clerk means.

import { h } from "./dom.js";
import { signed } from "./format.js";
import { furtherPallet } from "./refusal.js";
import { named } from "./sheet-questions.js";
import { stepsOf } from "./sheet-steps.js";

/** Only the clerk can know whether units have left a place before or after it was counted. */
export function movedWarning(lines) {
  const name = ({ sku, title, moved }) => `${sku ?? title} (${signed(moved)})`;
  const names = lines.filter((line) => line.moved).map(name);
  return (
    names.length > 0 &&
    ` The stock has changed between the scans of ${names.join(", ")}. If that happened at a ` +
      "place that you had not counted yet, remove the line and count the item again."
  );
}

/** The store cannot tell a repeated delivery from a further pallet with the same quantity. */
export function skippedWarning({ isCount }, reports, { reference, steps }) {
  const lines = reports.flatMap((one) => one.lines);
  const skipped = lines.filter((line) => line.status === "already_booked");
  const { replace, expected } = stepsOf({ steps });
  if (isCount || replace || expected || !skipped.length) return null;
  return [
    h("strong", " Not added, because booked already: ", named(skipped), ". "),
    furtherPallet(reference),
  ];
}
