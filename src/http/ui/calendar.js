// Dates such as "2026-12-18" and months such as "2026-12", and the time zone in which they begin.

import { get } from "./api.js";

const DAY_MS = 86_400_000;

const pad = (value, digits) => String(value).padStart(digits, "0");

let storeZone = null;

/** The zone of the store, or that of the browser if the store has none. */
export const timeZone = () => storeZone ?? Intl.DateTimeFormat().resolvedOptions().timeZone;

/** Returns whether the zone has changed. After a failure, the next page asks again. */
export async function loadTimeZone(signal) {
  const before = timeZone();
  const reply = await get("/v1/policy/time-zone", {}, signal).catch(() => null);
  if (reply) storeZone = reply.time_zone;
  return timeZone() !== before;
}

/** The first moment of a date in the browser's zone, or of the date that is some days later. */
export function startOf(date, daysLater = 0) {
  const start = new Date(`${date}T00:00`);
  start.setDate(start.getDate() + daysLater);
  return start;
}

const monthOf = (time) => `${pad(time.getFullYear(), 4)}-${pad(time.getMonth() + 1, 2)}`;

export const thisMonth = () => today().slice(0, 7);
export const isMonth = (text) => /^[1-9]\d{3}-(0[1-9]|1[0-2])$/.test(text);

function addMonths(month, months) {
  const start = startOf(`${month}-01`);
  start.setMonth(start.getMonth() + months);
  return monthOf(start);
}

export function addDays(date, days) {
  const start = startOf(date, days);
  return `${monthOf(start)}-${pad(start.getDate(), 2)}`;
}

/** A period is its first and its last date. */
export const periodOf = (month) => ({
  from: `${month}-01`,
  to: addDays(`${addMonths(month, 1)}-01`, -1),
});

export const lengthOf = ({ from, to }) => Math.round((startOf(to, 1) - startOf(from)) / DAY_MS);

/** The next period, or with -1 the previous one: a month after a month, or as many days. */
export function shift({ from, to }, direction) {
  const month = from.slice(0, 7);
  const whole = periodOf(month);
  if (from === whole.from && to === whole.to) return periodOf(addMonths(month, direction));
  const days = direction * lengthOf({ from, to });
  return { from: addDays(from, days), to: addDays(to, days) };
}

/** The date in the store's zone. */
export const today = () => new Date().toLocaleDateString("sv", { timeZone: timeZone() });

/** Monday to Sunday. */
export function lastWeek() {
  const sunday = addDays(today(), -(startOf(today()).getDay() || 7));
  return { from: addDays(sunday, -6), to: sunday };
}
