// A call with its retries, and the state that the calls of a client share.

import { Attempts, type LogDate, Reply } from "./attempts.js";
import { ATTEMPT_MIN_MS, checkTimeout, Deadline } from "./deadline.js";
import { isMisdirected, mark } from "./echo.js";
import {
  KEY_FORGOTTEN,
  OutcomeUnknown,
  ownProblem,
  type PendingWrite,
  Refused,
  ResultLost,
  Unavailable,
  UnexpectedReply,
} from "./errors.js";
import type { Consistency, NewOrderBatch, Problem } from "./openapi.js";
import { required } from "./values.js";

/** Longer than the deadline of a facade, which can then wait for the end of an election. */
const ATTEMPT_MS = 12_000;
/** All attempts together while no address accepts a connection. */
const UNREACHABLE_MS = 2000;
const PAUSE_MIN_MS = 50;
const PAUSE_MAX_MS = 1000;
const LIVENESS_MS = 2000;
/** The wait for a reply before its server is checked, and then the time for the check. */
const SILENCE_MS = 1000;
const STATUS_MS = 500;
/** Further time for a host name. A lookup takes 5 s if the first name server is silent. */
const LOOKUP_MS = 6000;
const CHECK_INTERVAL_MS = 5000;
/** With an older index, the store may refuse a retry although it has all keys that matter. */
const RECENT_MS = 60_000;
const KEYS_MAX = 4096;
/** A key does not make these writes safe to repeat. */
const WITHOUT_KEY = /^\/v1\/cluster\/(members|join-tokens|secret)/;
/**
 * The codes of Node.js for a refused certificate and a connection that took too long. Other errors
 * of TLS, such as `ERR_SSL_WRONG_VERSION_NUMBER`, can also follow the request.
 */
const NOT_CONNECTED = /CERT|^UNABLE_TO_|^UND_ERR_CONNECT_TIMEOUT$/;

/** The part of `fetch` that a client uses. It must not retry a request or follow a redirect. */
export type Fetch = (
  url: string,
  init: {
    method: string;
    headers: Record<string, string>;
    body: string | undefined;
    redirect: "manual";
    signal: AbortSignal;
  },
) => Promise<Response>;

export interface ClientOptions {
  /** The secret of an access token. */
  token?: string | undefined;
  /** The time for all attempts of a call together; by default 15,000. */
  timeoutMs?: number | undefined;
  /** The level of reads; by default `linearizable`, and `stale` for stock. */
  consistency?: Consistency | undefined;
  /** In place of the global `fetch`: for example `trusting` of `pygmy-client/node`. */
  fetch?: Fetch | undefined;
}

/** A request without the address of a store. Every method but GET is a write. */
export interface Call {
  method: string;
  path: string;
  body?: string | undefined;
  key?: string | undefined;
  ifVersion?: number | undefined;
  headers?: Record<string, string>;
  signal?: AbortSignal | undefined;
  /** The time for which the store delays its reply on purpose. */
  waitMs?: number;
  /** In place of the time limit of the client. */
  deadline?: Deadline | undefined;
}

/** No connection, a lost one, or a timeout. */
interface NoReply {
  reason: string;
  wasSent: boolean;
}

const TIMED_OUT: NoReply = { reason: "no reply in time", wasSent: true };
const MISDIRECTED: NoReply = { reason: "the reply belongs to another request", wasSent: true };

type Write = Call & { key: string };

/** The result of one attempt. */
type Result = Reply | NoReply;

export class Core {
  sessionIndex = 0;
  readonly #urls: string[];
  readonly #headers: Record<string, string> = { Accept: "application/json" };
  readonly #timeoutMs: number;
  readonly #fetch: Fetch;
  #current = 0;
  #hasMoved = true;
  #checkedAt = -Infinity;
  #date: LogDate = { since: 0, cluster: null };
  #datedAt = -Infinity;
  /** For each key with an unknown outcome, a date from before its first attempt. */
  readonly #unsettled = new Map<string, LogDate>();

  constructor(urls: string | readonly string[], options: ClientOptions) {
    const { token, timeoutMs = 15_000 } = options;
    const needsTls = "needsTls" in (options.fetch ?? {});
    const listed = typeof urls === "string" ? urls.split(",") : urls;
    this.#urls = listed.map((url) => parseAddress(url, needsTls));
    if (new Set(this.#urls.map((url) => url.split(":")[0])).size !== 1) {
      throw new TypeError("name at least one address; all or none must begin with https://");
    }
    checkTimeout(timeoutMs);
    if (token !== undefined) {
      if (!/^[!-~]+$/.test(token.trim())) {
        throw new TypeError("the token must consist of visible ASCII characters");
      }
      this.#headers.Authorization = `Bearer ${token.trim()}`;
    }
    this.#timeoutMs = timeoutMs;
    this.#fetch = options.fetch ?? ((url, init) => fetch(url, init));
  }

  /** Sends a call until it has a final reply or its time is over. `since` makes it a retry. */
  async call(call: Call, since?: LogDate): Promise<Reply> {
    const deadline = call.deadline ?? new Deadline(this.#timeoutMs + (call.waitMs ?? 0));
    if (call.method === "GET") {
      checkPath(call.path);
      const conflict = await this.#compareClusters(deadline, call.signal);
      if (conflict) {
        throw new Refused(conflict);
      }
      return this.#retry(call, undefined, deadline);
    }
    const write = checkedWrite(call);
    if (since) {
      this.#remember(write.key, since);
    }
    return this.#write(write, call.key != null || hasOrderKeys(call), deadline, since);
  }

  /** Dates a write without sending it. */
  async prepare(call: Call): Promise<PendingWrite> {
    const [write, deadline] = [checkedWrite(call), new Deadline(this.#timeoutMs)];
    const conflict = await this.#compareClusters(deadline, call.signal);
    if (conflict) {
      throw new Refused(conflict);
    }
    // The known date may be from before a restore, and a retry cannot renew it.
    await this.#requestDate(deadline, call.signal);
    call.signal?.throwIfAborted();
    if (this.#datedAt === -Infinity) {
      throw new Unavailable(`the store at ${this.#urls[0]} did not answer with a log index`);
    }
    return pendingOf(write, this.#unsettled.get(write.key) ?? this.#date);
  }

  /** Moves to the next address unless the current one reaches a leader. */
  async leaveIfCutOff(signal: AbortSignal | undefined): Promise<void> {
    if (this.#urls.length > 1) {
      const [address, call] = [this.#current, { method: "HEAD", path: "/clusterz", signal }];
      const reply = await this.#send(address, call, LIVENESS_MS);
      if (!(reply instanceof Reply && reply.status === 200)) {
        this.#leave(address);
      }
    }
  }

  /** Moves from an address to the next one, unless another call has done so. */
  #leave(address: number): void {
    this.#hasMoved = true;
    if (address === this.#current) {
      this.#current = (address + 1) % this.#urls.length;
    }
  }

  async #write(
    call: Write,
    isShared: boolean,
    deadline: Deadline,
    given?: LogDate,
  ): Promise<Reply> {
    const conflict = await this.#compareClusters(deadline, call.signal);
    // Other calls may have removed or replaced the remembered date by now.
    const since = given ? this.#earliest(call.key, given) : this.#unsettled.get(call.key);
    if (!conflict && !since && performance.now() - this.#datedAt >= RECENT_MS) {
      await this.#requestDate(deadline, call.signal);
    }
    const attempts = new Attempts(since ?? this.#date, since !== undefined, isShared);
    if (conflict) {
      throw unsettled(call, attempts, conflict.detail, conflict) ?? new Refused(conflict);
    }
    try {
      return await this.#retry(call, attempts, deadline);
    } finally {
      if (attempts.isOpen) {
        this.#remember(call.key, attempts);
      } else if (since !== undefined) {
        this.#unsettled.delete(call.key);
      }
    }
  }

  async #retry(call: Call, attempts: Attempts | undefined, deadline: Deadline): Promise<Reply> {
    const headers = { ...this.#headers, ...headersOf(call) };
    let limit = Math.min(deadline.at, performance.now() + UNREACHABLE_MS);
    let pause = PAUSE_MIN_MS;
    for (let untried = this.#urls.length - 1; !call.signal?.aborted; untried -= 1) {
      const address = this.#current;
      const dated = { ...call, headers: { ...headers, ...attempts?.begin() } };
      const timeoutMs = deadline.within(ATTEMPT_MS + (call.waitMs ?? 0), untried > 0 ? 2 : 1);
      const last = await this.#attempt(address, untried, dated, timeoutMs);
      const reply = last instanceof Reply ? last : undefined;
      if (last instanceof Reply) {
        this.#note(last);
        if (attempts?.answered(last)) {
          // The known index may be that of a store before its restore.
          this.#date = { since: attempts.since, cluster: attempts.cluster };
          continue;
        }
        if (last.isSuccess) {
          return last;
        }
      } else if (!last.wasSent) {
        attempts?.notSent();
      }
      if (!mayPass(last)) {
        throw this.#error(call, attempts, address, last);
      }
      if (call.signal?.aborted) {
        break;
      }
      if (last instanceof Reply || last.wasSent) {
        limit = deadline.at;
      }
      if (!(reply?.status === 429 && reply.problem)) {
        this.#leave(address);
      }
      const after = Math.min(1000 * (reply?.number("Retry-After") ?? 0), PAUSE_MAX_MS);
      const left = (untried > 0 ? deadline.at : limit) - performance.now();
      if (left <= Math.max(after, pause) + ATTEMPT_MIN_MS) {
        throw this.#error(call, attempts, address, last);
      }
      await sleep(Math.max(after, pause * (0.5 + Math.random() / 2)), call.signal);
      pause = Math.min(2 * pause, PAUSE_MAX_MS);
    }
    throw (attempts && unsettled(call, attempts, "the call was aborted")) ?? call.signal.reason;
  }

  /**
   * Sends one attempt. `fetch` has no timeout for the connection alone. So while other addresses
   * are untried, a late reply leads to a check of its server, and a silent server ends the attempt.
   */
  async #attempt(address: number, untried: number, call: Call, timeoutMs: number): Promise<Result> {
    const marks = mark(call.method, `${this.#urls[address]}${call.path}`);
    const attempt = new AbortController();
    const check = async (): Promise<void> => {
      const ms = SILENCE_MS + this.#laterLookupMs(address, untried);
      const livez = { method: "HEAD", path: "/livez", signal: attempt.signal };
      if ((await this.#send(address, livez, ms)) === TIMED_OUT) {
        attempt.abort();
      }
    };
    const timer = untried > 0 ? setTimeout(() => void check(), SILENCE_MS) : undefined;
    const marked = { ...call, headers: { ...call.headers, ...marks } };
    const last = await this.#send(address, marked, timeoutMs, attempt);
    clearTimeout(timer);
    const isWrong = last instanceof Reply && isMisdirected(call.method, marks, last.headers);
    return isWrong ? MISDIRECTED : last;
  }

  async #send(
    address: number,
    call: Call,
    timeoutMs: number,
    controller = new AbortController(),
  ): Promise<Result> {
    const { method, path, headers = {}, body } = call;
    const { signal } = controller;
    const abort = (): void => controller.abort();
    const timer = setTimeout(abort, timeoutMs);
    call.signal?.addEventListener("abort", abort);
    try {
      // A redirect could lead the token to another host.
      const init = { method, headers, body, redirect: "manual", signal } as const;
      const response = await this.#fetch(`${this.#urls[address]}${path}`, init);
      return new Reply(response, await response.text());
    } catch (error) {
      return signal.aborted ? TIMED_OUT : lost(error);
    } finally {
      clearTimeout(timer);
      call.signal?.removeEventListener("abort", abort);
    }
  }

  #error(call: Call, attempts: Attempts | undefined, address: number, last: Result): Error {
    const url = this.#urls[address];
    const problem = last instanceof Reply ? last.problem : undefined;
    const reason =
      last instanceof Reply ? (problem?.detail ?? `status ${last.status}`) : last.reason;
    const error = attempts && unsettled(call, attempts, reason, problem);
    if (error) {
      return error;
    }
    if (mayPass(last)) {
      return new Unavailable(`the store at ${url} did not answer: ${reason}`, problem);
    }
    if (!problem) {
      return new UnexpectedReply(`${url} does not answer like a store: ${reason}`);
    }
    if (problem.code === "index_ahead" && call.headers?.["Pygmy-Min-Index"]) {
      // A restore has shortened the log. The next read begins a new session.
      this.sessionIndex = 0;
    }
    return new Refused(problem);
  }

  #note(reply: Reply): void {
    const index = reply.number("Pygmy-Index");
    if (index !== undefined) {
      this.sessionIndex = Math.max(this.sessionIndex, index);
      const cluster = reply.headers.get("Pygmy-Cluster-Id") ?? this.#date.cluster;
      const known = cluster === this.#date.cluster ? this.#date.since : 0;
      this.#date = { since: Math.max(known, index), cluster };
      this.#datedAt = performance.now();
    }
  }

  #remember(key: string, date: LogDate): void {
    const keys = this.#unsettled;
    if (keys.size >= KEYS_MAX && !keys.has(key)) {
      const oldest = [...keys].reduce((one, next) => (next[1].since < one[1].since ? next : one));
      keys.delete(oldest[0]);
    }
    keys.set(key, this.#earliest(key, date));
  }

  /** Combines a date with the remembered one. Calls with one key may be concurrent. */
  #earliest(key: string, date: LogDate): LogDate {
    const { since, cluster } = this.#unsettled.get(key) ?? date;
    return { since: Math.min(date.since, since), cluster: date.cluster ?? cluster };
  }

  /** Requests a log index from the first address that is reachable. */
  async #requestDate(deadline: Deadline, signal: AbortSignal | undefined): Promise<void> {
    for (let untried = this.#urls.length - 1; untried >= 0 && !signal?.aborted; untried -= 1) {
      const [address, now] = [this.#current, performance.now()];
      if (now >= deadline.at) {
        break;
      }
      // Without an index, a retry may be refused. So the last address gets more time.
      const lookupMs = this.#laterLookupMs(address, untried);
      const ms = deadline.within(untried > 0 ? LIVENESS_MS + lookupMs : (deadline.at - now) / 2, 2);
      const reply = await this.#send(address, { method: "HEAD", path: "/livez", signal }, ms);
      if (reply instanceof Reply && reply.status < 500) {
        this.#note(reply);
        break;
      }
      this.#leave(address);
    }
  }

  /** The first address of a call gets no time for a lookup, so it is left early if it hangs. */
  #laterLookupMs(address: number, untried: number): number {
    return untried < this.#urls.length - 1 ? this.#lookupMs(address) : 0;
  }

  #lookupMs(address: number): number {
    const { hostname } = new URL(this.#urls[address] ?? "");
    return /^(\[|[\d.]+$)/.test(hostname) ? 0 : LOOKUP_MS;
  }

  /** Refuses addresses of different clusters, which may run side by side after a restore. */
  async #compareClusters(deadline: Deadline, signal?: AbortSignal): Promise<Problem | undefined> {
    const isDue = this.#hasMoved && performance.now() - this.#checkedAt >= CHECK_INTERVAL_MS;
    if (this.#urls.length === 1 || !isDue) {
      return undefined;
    }
    // The time for the others begins with the first reply, which may wait for a slow lookup.
    const others = new AbortController();
    const abort = (): void => others.abort();
    let timer: ReturnType<typeof setTimeout> | undefined;
    signal?.addEventListener("abort", abort);
    const headers = this.#headers;
    const call = { method: "GET", path: "/v1/cluster", headers, signal: others.signal };
    const reports = this.#urls.map(async (url, address) => {
      const ms = deadline.within(STATUS_MS + (signal?.aborted ? 0 : this.#lookupMs(address)), 4);
      const reply = await this.#send(address, call, ms);
      if (reply instanceof Reply) {
        timer ??= setTimeout(abort, STATUS_MS);
      }
      const cluster = reply instanceof Reply ? reply.document?.cluster_id : undefined;
      return typeof cluster === "string" && cluster ? [{ url, cluster }] : [];
    });
    const clusters = (await Promise.all(reports)).flat();
    clearTimeout(timer);
    signal?.removeEventListener("abort", abort);
    if (new Set(clusters.map(({ cluster }) => cluster)).size > 1) {
      const named = clusters.map(({ url, cluster }) => `${cluster} at ${url}`).join("; ");
      const detail = `the addresses belong to several clusters: ${named}. Use only those of one`;
      return ownProblem(409, "wrong_state", "Wrong state", detail);
    }
    if (!signal?.aborted) {
      this.#hasMoved = false;
      this.#checkedAt = performance.now();
    }
    return undefined;
  }
}

function checkPath(path: string): void {
  if (!/^\/v1\/[!-~]*$/.test(path)) {
    throw new TypeError(`the path "${path}" must begin with /v1/ and be URL-encoded`);
  }
}

/** A write with its key. */
function checkedWrite(call: Call): Write {
  checkPath(call.path);
  if (call.method === "GET") {
    throw new TypeError("GET is not the method of a write");
  }
  if (WITHOUT_KEY.test(call.path)) {
    throw new TypeError(`a retry could repeat ${call.path}; use \`pygmy cluster\` for it`);
  }
  if (call.ifVersion !== undefined) {
    required("ifVersion", call.ifVersion);
  }
  const key = required("the idempotency key", call.key ?? crypto.randomUUID());
  if (!/^[!-~]{1,255}$/.test(key)) {
    throw new TypeError("the idempotency key must be 1 to 255 visible ASCII characters");
  }
  return { ...call, key };
}

function parseAddress(text: string, needsTls: boolean): string {
  const scheme = needsTls ? "https" : "http";
  const full = text.includes("://") ? text.trim() : `${scheme}://${text.trim()}`;
  if (!/^https?:\/\/[^@?#]+$/i.test(full) || !URL.canParse(full)) {
    // The text may have a password.
    throw new TypeError("an address is invalid; use one like http://127.0.0.1:8080");
  }
  if (needsTls && !/^https/i.test(full)) {
    throw new TypeError("a CA file is given, but http:// is not encrypted; use https://");
  }
  return new URL(full).href.replace(/\/+$/, "");
}

/** Ends early if the signal is aborted. */
function sleep(ms: number, signal: AbortSignal | undefined): Promise<void> {
  return new Promise((resolve) => {
    const end = (): void => {
      clearTimeout(timer);
      signal?.removeEventListener("abort", end);
      resolve();
    };
    const timer = setTimeout(end, ms);
    signal?.addEventListener("abort", end);
  });
}

function hasOrderKeys({ path, body }: Call): boolean {
  const batch = path === "/v1/orders/batch" && body ? (JSON.parse(body) as NewOrderBatch) : null;
  return batch?.orders?.some((order) => order.idempotency_key) ?? false;
}

function headersOf(call: Call): Record<string, string> {
  const { body, key, ifVersion, headers } = call;
  return {
    ...headers,
    ...(key !== undefined && { "Idempotency-Key": key }),
    ...(ifVersion !== undefined && { "If-Match": `"${ifVersion}"` }),
    ...(body !== undefined && { "Content-Type": "application/json" }),
    // The keys of the orders have precedence over that of the request.
    ...(hasOrderKeys(call) && { "Pygmy-Key-Made": "true" }),
  };
}

/** Reads an error of `fetch`. A request counts as sent unless its cause proves the opposite. */
function lost(error: unknown): NoReply {
  // Under Jest, the errors of Node.js are no instances of the global `Error`.
  const { cause, errors } = (error ?? {}) as { cause?: unknown; errors?: unknown };
  if (cause) {
    return lost(cause);
  }
  if (Array.isArray(errors) && errors.length > 0) {
    // A host name has several addresses.
    return errors.map(lost).reduce((one, other) => (one.wasSent ? one : other));
  }
  const { message, code = "", syscall } = (error ?? {}) as Record<string, string | undefined>;
  const isUnsent = syscall === "connect" || syscall === "getaddrinfo" || NOT_CONNECTED.test(code);
  return { reason: message ?? String(error), wasSent: !isUnsent };
}

/** Whether another attempt may succeed. */
function mayPass(last: Result): boolean {
  if (!(last instanceof Reply)) {
    return true;
  }
  return (last.status >= 500 || last.status === 429) && (last.problem?.retryable ?? true);
}

/** The error of a write that may have taken effect. */
function unsettled(
  call: Call,
  attempts: Attempts,
  reason: string,
  problem?: Problem,
): Error | undefined {
  const [{ key }, { outcome }] = [call, attempts];
  if (outcome === "applied") {
    return new ResultLost(reason, problem);
  }
  if (outcome === "not_applied" || key === undefined) {
    return undefined;
  }
  // These sentences hold for one attempt only, or name headers that the client sets.
  const sentences = reason.split(/(?<=\.) /);
  const detail = sentences.filter((one) => !/^Nothing was |Retry-Since/.test(one)).join(" ");
  let message = `the write with the key ${key} may have been applied: ${detail}`;
  if (problem?.code !== KEY_FORGOTTEN) {
    const advice = attempts.isOpen
      ? "Pass `pending` of this error to `resume`"
      : "Only an earlier call with this key can have applied it. Repeat the call";
    message = `${message.replace(/\.$/, "")}. ${advice}`;
  }
  const pending = pendingOf({ ...call, key }, attempts);
  return new OutcomeUnknown(message, problem && { ...problem, detail, outcome }, pending);
}

function pendingOf(write: Write, { since, cluster }: LogDate): PendingWrite {
  const { method, path, ifVersion, key } = write;
  const body: unknown = JSON.parse(write.body ?? "null");
  return { method, path, body, if_version: ifVersion ?? null, key, since, cluster };
}
