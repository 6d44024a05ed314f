// The rule for the outcome of a write. It is that of `WriteAttempts` in the Rust client.
//
// An attempt counts as possibly applied from the moment it begins. A refusal clears its own attempt
// and no other, unless it is the outcome that the store has recorded under the key of the write.

import { KEY_FORGOTTEN } from "./errors.js";
import type { Problem, WriteOutcome } from "./openapi.js";

/** These refusals depend on the token or the moment. */
const OF_MOMENT = [401, 403, 408, 429];

/** A log index, and its cluster if a server has named it. */
export interface LogDate {
  since: number;
  cluster: string | null;
}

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
  /** The cluster of that index. */
  cluster: string | null;
  /** Whether another process may have used the key. */
  #isShared: boolean;
  /** The attempts that may have reached a log. */
  #open: number;
  /** Whether a first attempt names `since`. */
  #isDated = true;
  #settled: WriteOutcome | undefined;

  constructor({ since, cluster }: LogDate, isRetry: boolean, isShared: boolean) {
    this.since = since;
    this.cluster = cluster;
    this.#open = isRetry ? 1 : 0;
    this.#isShared = isShared;
  }

  get outcome(): WriteOutcome {
    return this.#settled ?? (this.#open > 0 || this.#isShared ? "unknown" : "not_applied");
  }

  /** Whether one of the known attempts may have been applied. */
  get isOpen(): boolean {
    return this.#open > 0 && !this.#settled;
  }

  /** Begins an attempt, and returns the headers that date it. */
  begin(): Record<string, string> {
    this.#open += 1;
    const name = this.#open > 1 ? "Pygmy-Retry-Since" : this.#isDated && "Pygmy-Since";
    return {
      ...(name && { [name]: String(this.since) }),
      ...(this.cluster && { "Pygmy-Since-Cluster": this.cluster }),
    };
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
    const { status, headers, problem } = reply;
    // A proxy can send a page with any status after it has forwarded the write.
    if (!problem) {
      return false;
    }
    const cluster = headers.get("Pygmy-Cluster-Id");
    this.cluster ??= cluster;
    // Without an outcome and an echo, it may answer a proxy's request for its error page.
    const isRefusal = status >= 400 && status < 500 && headers.has("Pygmy-Echo");
    const outcome = problem.outcome ?? (isRefusal ? "not_applied" : "");
    const isRecorded = headers.get("Pygmy-Recorded") === "true";
    if (outcome === "applied" || (outcome === "not_applied" && isRecorded)) {
      this.#settled = outcome;
    } else if (outcome === "not_applied") {
      this.#open -= 1;
      // Any process would have got a refusal that is about the request itself.
      this.#isShared &&=
        status >= 500 || OF_MOMENT.includes(status) || problem.code === KEY_FORGOTTEN;
    }
    this.since = Math.min(this.since, reply.number("Pygmy-Retry-Since") ?? Infinity);
    const index = reply.number("Pygmy-Index");
    if (index === undefined || this.#open || !this.#isDated || problem.code !== KEY_FORGOTTEN) {
      return false;
    }
    // With few keys and many writes, the new index could be too old again.
    this.since = index;
    this.cluster = cluster ?? this.cluster;
    this.#isDated = false;
    return true;
  }
}
