// The values of a request as text. JavaScript would turn a bad one into another value: JSON has
// `null` for `NaN`, and the store reads `null` as "not given".

/** A body in which each time, and the revision, can also be a `Date`. */
export type WithDates<Body> = {
  [Name in keyof Body]: Name extends `${string}_at` | "revision"
    ? Body[Name] | (NonNullable<Body[Name]> extends string | number ? Date : never)
    : WithDates<Body[Name]>;
};

/** The JSON of a body. A field that is `undefined` is left out. */
export function toJson(body: unknown): string | undefined {
  return JSON.stringify(body, function (this: Record<string, unknown>, name, value: unknown) {
    const given = this[name];
    if (this === body && name === "revision" && isDate(given)) {
      value = 1000 * given.getTime();
    }
    const isLost =
      typeof value === "function" ||
      typeof value === "symbol" ||
      (typeof value === "number" && !Number.isSafeInteger(value)) ||
      // An invalid date.
      (value === null && given !== null) ||
      (value === undefined && Array.isArray(this)) ||
      [Map, Set, Promise, Number].some((type) => value instanceof type);
    if (isLost) {
      throw invalid(name || "the body", given);
    }
    return value;
  });
}

/** A value for a URL or a header. */
export function toText(what: string, value: unknown): string {
  if (isDate(value)) {
    if (Number.isNaN(value.getTime())) {
      throw invalid(what, value);
    }
    return value.toISOString();
  }
  const text = String(value);
  const isBadNumber = typeof value === "number" && !Number.isSafeInteger(value);
  if (value == null || isBadNumber || (typeof value === "object" && text.startsWith("[object "))) {
    throw invalid(what, value);
  }
  return text;
}

/** The same for a value that must not be empty. */
export function required(what: string, value: unknown): string {
  const text = toText(what, value);
  if (!text.trim()) {
    throw new TypeError(`${what} is empty; it needs a value`);
  }
  return text;
}

/** The same for a part of a path. */
export function toSegment(what: string, value: unknown): string {
  if (value === "." || value === "..") {
    throw new TypeError(`${what} has only dots, which would name another route`);
  }
  return encodeURIComponent(required(what, value));
}

/** A SKU for a list that is separated by commas. */
export function toListed(sku: string): string {
  return sku.replace(/[%,]/g, encodeURIComponent);
}

/** Unlike `instanceof`, this also holds for a date from outside the sandbox of a test. */
function isDate(value: unknown): value is Date {
  return Object.prototype.toString.call(value) === "[object Date]";
}

function invalid(what: string, value: unknown): TypeError {
  const wanted = typeof value === "number" ? "a safe integer, and cents for amounts" : "plain data";
  return new TypeError(`${what} is ${String(value)}, so nothing was sent; use ${wanted}`);
}
