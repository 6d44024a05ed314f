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
/**
 * The name of an item, or of a line of an order.
 * @param {{ title: string, sku?: string }} named
 */
export const withSku = ({ title, sku }) => (sku && sku !== title ? `${title} (${sku})` : title);
export const millis = (value) => `${number(value)} ms`;

// A `currency` below is an object with the optional fields `currency` and `currency_decimals`: an
// order, a reservation, the report of an import, or the result of `storeCurrency`.

const decimalsOf = (currency) => currency.currency_decimals ?? 2;

/** The currency of the catalog, from the reply of `/v1/policy/money`. */
export const storeCurrency = ({ currency, decimals }) => ({
  currency,
  currency_decimals: decimals,
});

export function money(cents, currency) {
  const decimals = decimalsOf(currency);
  const digits = { minimumFractionDigits: decimals, maximumFractionDigits: decimals };
  const unit = currency.currency ? { style: "currency", currency: currency.currency } : {};
  // A string is formatted exactly, also beyond 2^53.
  return format(Intl.NumberFormat, { ...digits, ...unit }, `${cents}e-${decimals}`);
}

/** The attributes of an input for the amounts that `toCents` reads. */
export function amountInput(currency) {
  const decimals = decimalsOf(currency);
  return {
    inputmode: "decimal",
    pattern: `\\d{1,${12 - decimals}}${decimals ? `([.,]\\d{1,${decimals}})?` : ""}`,
    title: `An amount such as ${fromCents(1250, currency)}`,
  };
}

/** Undefined for an empty input. */
export function toCents(amount, currency) {
  if (!amount) return undefined;
  const [whole, part = ""] = amount.split(/[.,]/);
  return Number(whole + part.padEnd(decimalsOf(currency), "0"));
}

/** The value of an input. */
export const fromCents = (cents, currency) =>
  (cents / 10 ** decimalsOf(currency)).toFixed(decimalsOf(currency));

export const day = (date) =>
  format(Intl.DateTimeFormat, { weekday: "short", day: "numeric", month: "short" }, date);

/** The time of day, with the date unless it is today. */
export function time(value) {
  const date = new Date(value);
  const day = date.toDateString() === new Date().toDateString() ? {} : { dateStyle: "medium" };
  return format(Intl.DateTimeFormat, { timeStyle: "medium", ...day }, date);
}

/** The same without seconds, and with the year only if it is another one. */
export function shortTime(value) {
  const [date, now] = [new Date(value), new Date()];
  const year = date.getFullYear() === now.getFullYear() ? undefined : "2-digit";
  const isToday = date.toDateString() === now.toDateString();
  const day = isToday ? {} : { day: "numeric", month: "short", year };
  return format(Intl.DateTimeFormat, { hour: "2-digit", minute: "2-digit", ...day }, date);
}
