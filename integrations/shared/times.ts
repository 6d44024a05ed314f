// Tells Pygmy when units have moved, so that a late parcel is not taken from a counted shelf again.
// A fact matters more than its time, so each call goes again without what the store has refused.

import type { ChannelOrder, ChannelReport, Client } from "pygmy-client";
import { isRefused } from "pygmy-client";

import { type Log, messageOf } from "./settings.js";

/** Pygmy's limit for one report. */
const LINES_MAX = 1000;

type Lines = ChannelReport["lines"];

/** The units of one line in one parcel or return. */
export interface Movement {
  units: number;
  atMs: number;
  /** If the shop knows the shelf. */
  location?: string | undefined;
}

/** The present numbers of a line, and the movements that the shop knows of. */
export interface LineStory extends Record<"quantity" | "shipped" | "restocked", number> {
  sku: string;
  parcels: Movement[];
  returns: Movement[];
}

export function timeOf(ms: number | undefined): string | undefined {
  return ms === undefined ? undefined : new Date(ms).toISOString();
}

/** The newest movements, cut off at this number of units. */
export function newest(movements: Movement[], limit: number): Movement[] {
  return movements.toSorted((a, b) => b.atMs - a.atMs).flatMap((movement) => {
    const units = Math.min(movement.units, limit);
    limit -= units;
    return units > 0 ? [{ ...movement, units }] : [];
  });
}

/** A line for each parcel and return, as far as they fit. All other units have no time. */
export function datedLines(stories: LineStory[]): Lines {
  const rests: Lines = [];
  const moves = stories.flatMap(({ parcels, returns, ...rest }) => {
    rests.push(rest);
    return [
      ...newest(parcels, rest.shipped).map((one) => ({ ...one, rest, isReturn: false })),
      ...newest(returns, rest.restocked).map((one) => ({ ...one, rest, isReturn: true })),
    ];
  });
  moves.sort((a, b) => b.atMs - a.atMs).splice(Math.max(LINES_MAX - rests.length, 0));
  const dated = moves.reverse().map(({ units, atMs, location, rest, isReturn }) => {
    const [shipped, restocked] = isReturn ? [0, units] : [units, 0];
    rest.quantity -= shipped;
    rest.shipped -= shipped;
    rest.restocked -= restocked;
    const happened_at = timeOf(atMs);
    return { sku: rest.sku, quantity: shipped, shipped, restocked, location, happened_at };
  });
  return [...rests.filter(({ quantity, restocked }) => quantity || restocked), ...dated];
}

function isTimeRefused(error: unknown): boolean {
  if (!isRefused(error, "invalid")) return false;
  return error.problem.errors?.some(({ pointer }) => pointer?.endsWith("/happened_at")) ?? false;
}

function warnOfTime(log: Log, reference: string, error: unknown): void {
  const advice = "check the shop's clock, and repeat any count of its items since then";
  log.warn(`booking a change of ${reference} without its time; ${advice}: ${messageOf(error)}`);
}

/** Books a parcel or a return of an ordinary order. */
export async function bookAt<T>(
  log: Log,
  reference: string,
  atMs: number | undefined,
  book: (time: string | undefined) => Promise<T>,
): Promise<T> {
  return book(timeOf(atMs)).catch((error: unknown) => {
    if (!isTimeRefused(error)) throw error;
    warnOfTime(log, reference, error);
    return book(undefined);
  });
}

export async function sendReport(
  client: Client,
  log: Log,
  reference: string,
  report: ChannelReport,
): Promise<ChannelOrder> {
  return client.reportChannelOrder(reference, report).catch((error: unknown) => {
    const isDated = report.lines.some(({ happened_at }) => happened_at);
    const lines = report.lines.map((line) => ({ ...line, happened_at: undefined }));
    if (!isTimeRefused(error) || !(isDated || report.happened_at)) throw error;
    warnOfTime(log, reference, error);
    return sendReport(client, log, reference, { ...report, lines, happened_at: undefined });
  });
}
