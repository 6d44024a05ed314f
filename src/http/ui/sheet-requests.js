// @ts-check
// The requests that preview or book what a sheet shows.

import { prepare, prepareFile, url } from "./api.js";
import { paged, stepsOf } from "./sheet-steps.js";

/**
 * @typedef {object} Input
 * @property {Record<string, string>} values The details of the paper.
 * @property {{ id: string, quantity: number | string, at: number }[]} lines
 * @property {{ file: File, savedAt: number, form: object } | null} file It replaces the lines.
 * @property {{ goods: object, order: string, movedAt?: string }} answers
 */

/** @param {string | number | false | undefined} at */
const stamp = (at) => (at ? new Date(at).toISOString() : undefined);

/**
 * A request has one time, so lines that were counted at different times need several.
 * @param {{ path: string, isCount?: boolean, isTransfer?: boolean, isSetting?: boolean }} kind
 * @param {{ fields: object }} place
 * @param {Input} input
 * @param {boolean} dry_run
 */
export function requestsOf(kind, place, { values, lines, file, answers }, dry_run) {
  const steps = stepsOf(values);
  // A count since the scans has seen the delivery. One time keeps the delivery in one request.
  const isArrival = !file && !kind.isTransfer && !kind.isSetting && !values.steps;
  const arrivedAt = isArrival && Math.max(...lines.map(({ at }) => at));
  /** @param {number} [own] */
  const timeOf = (own) =>
    stamp(values.happened_at || answers.movedAt || (kind.isCount ? own : arrivedAt));
  const terms = {
    reference: values.reference.trim() || undefined,
    ...steps,
    ...place.fields,
    ...(!steps.part && answers.goods),
    order: answers.order || undefined,
  };
  if (file) {
    const saved_at = kind.isCount ? stamp(file.savedAt) : undefined;
    const parameters = { ...terms, happened_at: timeOf(), saved_at, ...file.form, dry_run };
    return [paged((cursor) => prepareFile(kind.path, file.file, { ...parameters, cursor }))];
  }
  const sender = (body) =>
    paged((cursor) => prepare("POST", url(kind.path, { dry_run }), { ...body, cursor }));
  const lineOf = ({ id, quantity }) => ({ item: BigInt(id), quantity: +quantity });
  if (steps.part || steps.full) {
    const dated = lines.map((one) => ({ ...lineOf(one), happened_at: timeOf(one.at) }));
    return [sender({ ...terms, lines: dated })];
  }
  return [...Map.groupBy(lines, ({ at }) => timeOf(at))].map(([happened_at, own]) =>
    sender({ ...terms, happened_at, lines: own.map(lineOf) }),
  );
}
