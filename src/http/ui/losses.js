// @ts-check
// The units that were written off in a period, by reason and location.

/** @import { LossRow, Losses } from "../../../client/typescript/src/openapi.js" */

import { get } from "./api.js";
import { empty, h, heading, patch, stats, table } from "./dom.js";
import { count, number } from "./format.js";
import { poll } from "./live.js";
import { hasLocations, locationFilter, titleOf } from "./locations.js";
import { NO_PERIOD, periodForm } from "./period.js";
import { LOSSES } from "./reasons.js";
import { usedColumns } from "./source.js";

const POLL_MS = 30_000;

/** @type {[string, (row: LossRow) => unknown, string?][]} */
const COLUMNS = [
  ["Reason", ({ reason }) => LOSSES[reason] ?? reason, "wide"],
  ["Location", ({ location }) => hasLocations() && titleOf(location)],
  ["Write-offs", (row) => number(row.write_offs), "right"],
  ["Units", (row) => number(row.units), "right"],
];

/** @param {LossRow[]} rows */
function totals(rows) {
  const units = (reason) =>
    rows.filter((row) => row.reason === reason).reduce((sum, row) => sum + row.units, 0);
  const each = Object.entries(LOSSES).map(([name, text]) => [text, count(units(name), "unit")]);
  return stats(Object.fromEntries(each));
}

/** @param {{ query: URLSearchParams, signal: AbortSignal }} context */
export function page({ query, signal }) {
  const place = locationFilter(query);
  const period = periodForm(query, null, [place], () => refresh());
  const view = h("div.stack");
  const refresh = poll(signal, POLL_MS, async (signal) => {
    const say = (text) => patch(view, h("div.card", empty(text)));
    if (!period.isValid()) return say(NO_PERIOD);
    const parameters = { ...period.parameters(), location: place?.control.value };
    /** @type {Losses} */
    const { rows } = await get("/v1/losses", parameters, signal);
    if (!rows.length) return say("Nothing was written off in this period.");
    patch(view, totals(rows), h("div.card", table("Losses", rows, usedColumns(rows, COLUMNS))));
  });
  const about = "What was written off. The differences of counts are under “Stock history”.";
  return [heading("Losses", about, period.buttons), period.form, view];
}
