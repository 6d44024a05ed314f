// The time limit of a call, and the part of it that one request gets.

/** A retry with less time would probably end with an unknown outcome. */
export const ATTEMPT_MIN_MS = 100;

/** Refuses a limit that is no duration. */
export function checkTimeout(timeoutMs: number): void {
  if (!(timeoutMs > 0 && timeoutMs < Infinity)) {
    throw new TypeError(`timeoutMs is ${timeoutMs}; it must be a positive number`);
  }
}

/**
 * The end of a call. A limit that the caller has set for one call is too short to wait for a silent
 * server. So it is rationed: a request leaves a part of it to the addresses that are still untried.
 */
export class Deadline {
  readonly at: number;
  readonly #isRationed: boolean;

  constructor(timeoutMs: number, { isRationed = false } = {}) {
    checkTimeout(timeoutMs);
    this.at = performance.now() + timeoutMs;
    this.#isRationed = isRationed;
  }

  /** Shortens a timeout to the time that is left, or to one of its parts if it is rationed. */
  within(ms: number, parts: number): number {
    const left = this.at - performance.now();
    return Math.max(Math.min(ms, this.#isRationed ? left / parts : left), ATTEMPT_MIN_MS);
  }
}

/** Starts the limit that a caller has set for one call. Without one, the client's applies. */
export function deadlineOfCall(timeoutMs: number | undefined): Deadline | undefined {
  return timeoutMs === undefined ? undefined : new Deadline(timeoutMs, { isRationed: true });
}
