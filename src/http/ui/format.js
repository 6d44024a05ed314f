// Numbers, amounts and times as text, in the browser's locale.

const formats = new Map();

/** Formats are slow to create, so each is created once, at its first use. */
function format(Format, options, value) {
  const key = JSON.stringify(options);
  if (!formats.has(key)) formats.set(key, new Format(undefined, options));
  return formats.get(key).format(value);
}

export const number = (value) => format(Intl.NumberFormat, { maximumFractionDigits: 2 }, value);
export const signed = (value) => (value > 0 ? "+" : "") + number(value);
export const count = (value, noun) => `${number(value)} ${noun}${value === 1 ? "" : "s"}`;
export const millis = (value) => `${number(value)} ms`;

export function money(cents, currency) {
  const unit = currency ? { style: "currency", currency } : {};
  // A string is formatted exactly, also beyond 2^53.
  return format(Intl.NumberFormat, { minimumFractionDigits: 2, ...unit }, `${cents}e-2`);
}

/** The amounts that `toCents` reads, as the `pattern` of an input. */
export const AMOUNT = "\\d{1,10}([.,]\\d{1,2})?";

export function toCents(amount) {
  const [whole, decimals = ""] = amount.split(/[.,]/);
  return Number(whole + decimals.padEnd(2, "0"));
}

/** The time of day, with the date unless it is today. */
export function time(value) {
  const date = new Date(value);
  const day = date.toDateString() === new Date().toDateString() ? {} : { dateStyle: "medium" };
  return format(Intl.DateTimeFormat, { timeStyle: "medium", ...day }, date);
}
