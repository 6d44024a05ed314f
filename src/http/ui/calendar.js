// Dates such as "2026-12-18" and months such as "2026-12", in the browser's time zone.

const pad = (value, digits) => String(value).padStart(digits, "0");

export const timeZone = () => Intl.DateTimeFormat().resolvedOptions().timeZone;

/** The first moment of a date, or of the date that is some days later. */
export function startOf(date, daysLater = 0) {
  const start = new Date(`${date}T00:00`);
  start.setDate(start.getDate() + daysLater);
  return start;
}

const monthOf = (time) => `${pad(time.getFullYear(), 4)}-${pad(time.getMonth() + 1, 2)}`;

export const thisMonth = () => monthOf(new Date());
export const isMonth = (text) => /^[1-9]\d{3}-(0[1-9]|1[0-2])$/.test(text);

export function addMonths(month, months) {
  const start = startOf(`${month}-01`);
  start.setMonth(start.getMonth() + months);
  return monthOf(start);
}

export function datesOf(month) {
  const length = startOf(`${addMonths(month, 1)}-01`, -1).getDate();
  return Array.from({ length }, (_, place) => `${month}-${pad(place + 1, 2)}`);
}
