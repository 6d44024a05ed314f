// The rule for the outcome of a write. It is that of `WriteAttempts` in the Rust client.
//
// An attempt counts as possibly applied from the moment it begins. A refusal clears its own attempt
// and no other, unless it is the outcome that the store has recorded under the key of the write.

import { KEY_FORGOTTEN } from "./errors.js";
import type { Problem, WriteOutcome } from "./openapi.js";

/** A complete reply. */
export class Reply {
  readonly status: number;
  readonly headers: Headers;
  /** The body, if it is a JSON object. */
  readonly document: Record<string, unknown> | undefined;
  /** The body, if it is a problem document. */
  readonly problem: Problem | undefined;
  /** Whether a store has accepted the request. Any server can send a status and JSON. */
  readonly isSuccess: boolean;

  constructor({ status, headers, ok }: Response, body: string) {
    const fields = parseObject(body);
    const isProblem = typeof fields?.code === "string" && typeof fields.detail === "string";
    this.status = status;
    this.headers = headers;
    this.document = fields;
    this.problem = isProblem && "retryable" in fields ? (fields as Problem) : undefined;
    const isOfStore = [...headers.keys()].some((name) => name.startsWith("pygmy-"));
    this.isSuccess = isOfStore && (status === 204 || (ok && fields !== undefined));
  }

  /** The value of a header, if it is a number. */
  number(header: string): number | undefined {
    const text = this.headers.get(header) ?? "";
    return /^\d+$/.test(text) ? Number(text) : undefined;
  }
}

function parseObject(text: string): Record<string, unknown> | undefined {
  try {
    return text.trimStart().startsWith("{")
      ? (JSON.parse(text) as Record<string, unknown>)
      : undefined;
  } catch {
    return undefined;
  }
}

/** What is known about all attempts of one write. */
export class Attempts {
  /** A log index from before each attempt that may have been applied. */
  since: number;
  /** The attempts that may have reached a log. */
  #open: number;
  /** Whether a first attempt names `since`. */
  #isDated = true;
  #settled: WriteOutcome | undefined;

  constructor(since: number, isRetry: boolean) {
    this.since = since;
    this.#open = isRetry ? 1 : 0;
  }

  get outcome(): WriteOutcome {
    return this.#settled ?? (this.#open > 0 ? "unknown" : "not_applied");
  }

  /** Begins an attempt, and returns the header that dates it. */
  begin(): Record<string, string> {
    this.#open += 1;
    if (this.#open > 1) {
      return { "Pygmy-Retry-Since": String(this.since) };
    }
    return this.#isDated ? { "Pygmy-Since": String(this.since) } : {};
  }

  /** Ends an attempt of which no byte was sent. */
  notSent(): void {
    this.#open -= 1;
  }

  /** Ends an attempt. Returns whether only its index was too old, so that the next can pass. */
  answered(reply: Reply): boolean {
    if (reply.isSuccess) {
      this.#settled = "applied";
      return false;
    }
    const { status, headers, document } = reply;
    // A proxy that refuses a request does not forward it.
    const outcome = document?.outcome ?? (status >= 400 && status < 500 ? "not_applied" : "");
    // Earlier versions mark a recorded refusal only when they repeat it.
    const marks = [headers.get("Pygmy-Recorded"), headers.get("Idempotent-Replayed")];
    if (outcome === "applied" || (outcome === "not_applied" && marks.includes("true"))) {
      this.#settled = outcome;
    } else if (outcome === "not_applied") {
      this.#open -= 1;
    }
    this.since = Math.min(this.since, reply.number("Pygmy-Retry-Since") ?? Infinity);
    const index = reply.number("Pygmy-Index");
    if (index === undefined || this.#open || !this.#isDated || document?.code !== KEY_FORGOTTEN) {
      return false;
    }
    // With few keys and many writes, the new index could be too old again.
    this.since = index;
    this.#isDated = false;
    return true;
  }
}
