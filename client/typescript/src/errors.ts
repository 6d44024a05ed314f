// The errors of a call, one for each thing that the caller can do next.

import type { LineProblem, Problem, WriteOutcome } from "./openapi.js";

export const KEY_FORGOTTEN = "idempotency_key_forgotten";

/** A write that any process can send or retry, as JSON. It has no address and no token. */
export interface PendingWrite {
  method: string;
  path: string;
  body: unknown;
  if_version: number | null;
  key: string;
  /** A log index from before the first attempt. */
  since: number;
  /** The only cluster that may apply the write. */
  cluster?: string | null;
}

/** The codes that a shop handles. `Refused.code` may be another one. */
export type RefusalCode =
  | "customer_limit_exceeded"
  | "forbidden"
  | "history_gone"
  | "idempotency_key_reused"
  | "index_ahead"
  | "invalid"
  | "malformed"
  | "not_for_sale"
  | "not_found"
  | "out_of_stock"
  | "price_changed"
  | "reference_reused"
  | "reference_taken"
  | "refund_required"
  | "revision_conflict"
  | "sku_taken"
  | "unauthenticated"
  | "version_mismatch"
  | "wrong_state";

/**
 * Makes `instanceof` true also for the errors of another copy of this package. A program has two if
 * it loads the package both with `import` and with `require`.
 */
function shareBetweenCopies(type: { prototype: object }, name: string): void {
  const mark = Symbol.for(`pygmy-client.${name}`);
  Object.defineProperty(type.prototype, mark, { value: true });
  Object.defineProperty(type, Symbol.hasInstance, {
    value(this: typeof type, value: object): boolean {
      // A program's own subclass inherits this function, but has no mark.
      return this === type
        ? mark in Object(value)
        : Object.prototype.isPrototypeOf.call(this.prototype, value);
    },
  });
}

/** The error of a call. */
export class PygmyError extends Error {
  static {
    shareBetweenCopies(this, "PygmyError");
  }

  /** Whether a write took effect, over all its attempts. */
  readonly outcome: WriteOutcome = "not_applied";
  /** The problem document of the last attempt, if it had one. */
  readonly problem: Problem | undefined;

  constructor(message: string, problem?: Problem) {
    super(message);
    this.problem = problem;
  }
}

/** The store was unreachable or could not reply until the deadline. Nothing was changed. */
export class Unavailable extends PygmyError {
  static {
    shareBetweenCopies(this, "Unavailable");
  }

  override readonly name = "Unavailable";
}

/** The reply to a read is not one of a store. */
export class UnexpectedReply extends PygmyError {
  static {
    shareBetweenCopies(this, "UnexpectedReply");
  }

  override readonly name = "UnexpectedReply";
}

/** The write was applied, but the store cannot show its result. Read the object. */
export class ResultLost extends PygmyError {
  static {
    shareBetweenCopies(this, "ResultLost");
  }

  override readonly name = "ResultLost";
  override readonly outcome = "applied";
}

/** The write may have been applied, or may yet be. Store `pending`, and pass it to `resume`. */
export class OutcomeUnknown extends PygmyError {
  static {
    shareBetweenCopies(this, "OutcomeUnknown");
  }

  override readonly name = "OutcomeUnknown";
  override readonly outcome = "unknown";
  readonly pending: PendingWrite;
  /** Whether no retry can settle the write, as after a restore. Look for its reference. */
  readonly isKeyForgotten: boolean;

  constructor(message: string, problem: Problem | undefined, pending: PendingWrite) {
    super(message, problem);
    this.pending = pending;
    this.isKeyForgotten = problem?.code === KEY_FORGOTTEN;
  }
}

/** The store refused the request. No attempt took effect, and none will. */
export class Refused extends PygmyError {
  static {
    shareBetweenCopies(this, "Refused");
  }

  override readonly name = "Refused";
  declare readonly problem: Problem;
  readonly code: RefusalCode | (string & {});
  /** Each refused line of an order or a reservation. `code` is that of the first one. */
  readonly lines: LineProblem[];
  /** The first SKU for which a hold is refused, as the call has written it. */
  readonly sku: string | undefined;

  constructor(problem: Problem) {
    super(problem.detail, problem);
    this.code = problem.code;
    this.sku = problem.sku ?? undefined;
    const isAboutLine = problem.line != null && problem.item != null;
    this.lines = problem.lines ?? (isAboutLine ? [problem as LineProblem] : []);
  }
}

/** Whether an error is a refusal, with one of these codes if any are given. */
export function isRefused(error: unknown, ...codes: RefusalCode[]): error is Refused {
  return error instanceof Refused && (!codes.length || codes.some((code) => code === error.code));
}

/** A refusal by this client, in the form of one by the store. */
export function ownProblem(status: number, code: string, title: string, detail: string): Problem {
  const type = `about:blank#${code}`;
  return { type, title, status, detail, code, outcome: "not_applied", retryable: false };
}
