// The values of a request as text. JavaScript would turn a bad one into another value: JSON has
// `null` for `NaN`, and the store reads `null` as "not given".

/** The JSON of a body. A field that is `undefined` is left out. */
export function toJson(body: unknown): string | undefined {
  return JSON.stringify(body, function (this: Record<string, unknown>, name, value: unknown) {
    const given = this[name];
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

function invalid(what: string, value: unknown): TypeError {
  const wanted = typeof value === "number" ? "a safe integer, and cents for amounts" : "plain data";
  return new TypeError(`${what} is ${String(value)}, so nothing was sent; use ${wanted}`);
}
