// @ts-check
// The lines with which a sheet begins: those that this browser has kept, or those of a paper.

/** @import { StockPaperPage } from "../../../client/typescript/src/openapi.js" */

import { get } from "./api.js";
import { button, h } from "./dom.js";
import { count, time } from "./format.js";

/** Older lines are no longer what the clerk was doing just now. */
const FORGOTTEN_MS = 12 * 3_600_000;

/**
 * @typedef {object} Draft What was entered into a sheet.
 * @property {string} [reference]
 * @property {string} [steps]
 * @property {string} [order]
 * @property {number} [savedAt]
 * @property {object[]} [lines]
 */

/**
 * Whether the kept lines are those of another paper than the one that a link means. A link without
 * any paper means a new one, which continues plain lines of today.
 * @param {Draft | null} kept
 * @param {Draft & { brings?: boolean }} meant `brings` says that it has lines of its own.
 */
export function isOtherPaper(kept, meant) {
  if (!kept?.lines?.length) return false;
  const differs = (name) => (kept[name] ?? "").trim() !== (meant[name] ?? "").trim();
  if (meant.brings || differs("steps") || differs("order")) return true;
  return meant.reference ? differs("reference") : Date.now() - kept.savedAt > FORGOTTEN_MS;
}

/**
 * @param {Draft} kept
 * @param {string} where
 * @param {{ resume: () => void, discard: () => void }} answers
 */
export function otherPaperQuestion({ lines, reference, steps, order, savedAt }, where, answers) {
  const name = reference?.trim() ? `“${reference}”` : "a paper without a reference";
  const paper = steps?.includes("replace") ? `the correction of ${name}` : name;
  const text =
    `This browser still has ${count(lines.length, "line")} of ${paper}${where}` +
    `${order ? `, for the order ${order}` : ""}${savedAt ? `, from ${time(savedAt)}` : ""}. ` +
    "Finish that paper first, or discard its lines.";
  return h(
    "div.card",
    h("p.note.warn", { role: "alert" }, text),
    h(
      "div.row",
      button("Continue that paper", answers.resume, { primary: true }),
      button("Discard its lines", answers.discard),
    ),
  );
}

/**
 * The paper with a reference, at one location or as a whole.
 * @param {string} path
 * @param {{ reference: string, location?: string }} parameters
 * @param {AbortSignal} [signal]
 */
export async function readPaper(path, parameters, signal) {
  /** @type {StockPaperPage} */
  const { papers } = await get(path, parameters, signal);
  return papers.at(0);
}

/**
 * The lines that a correction replaces, so that the clerk changes only the wrong one.
 * @param {string} path
 * @param {Draft} meant
 * @param {AbortSignal} signal
 */
export async function linesToCorrect(path, { reference, steps }, signal) {
  const paper = await readPaper(path, { reference }, signal);
  const { lines = [], locations = [], to = [] } = paper ?? {};
  if (locations.length > 1 || to.length > 1) {
    throw new Error("It has lines at several locations, so correct it with a file.");
  }
  const all = lines.map(({ item, title, sku, quantity, expected }) => ({
    id: item,
    title,
    sku,
    quantity: steps.includes("expected") ? expected : quantity,
  }));
  return all.filter(({ quantity }) => quantity);
}
