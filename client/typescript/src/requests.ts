// The reads and writes of which the methods of the client consist.

import { type Call, type ClientOptions, Core } from "./core.js";
import type { Deadline } from "./deadline.js";
import type { Consistency } from "./openapi.js";
import type { Method } from "./routes.js";
import { toJson, toSegment, toText } from "./values.js";

export interface ReadOptions {
  /** Ends the call. A write that may have been applied then throws `OutcomeUnknown`. */
  signal?: AbortSignal | undefined;
}

export interface WriteOptions extends ReadOptions {
  /** The idempotency key. Without it, each call generates one. */
  key?: string | undefined;
  /** Changes the object only if it has this version. */
  ifVersion?: number | undefined;
}

export type Values = Record<string, string | number | boolean | Date | null | undefined>;
export type Rows<Row> = AsyncGenerator<Row, void>;

interface Parts extends WriteOptions {
  path?: Values;
  query?: Values;
  body?: unknown;
  deadline?: Deadline | undefined;
}

// The parameters that may be undefined. Any other one selects rows, so `undefined` is probably a
// missing value, such as the name of a guest.
const UNSET_PARAMETERS = new Set(
  "consistency cursor dry_run from limit max_staleness_ms min_index sort time_zone to".split(" "),
);

export class Requests {
  readonly core: Core;
  readonly #consistency: Consistency | undefined;

  constructor(urls: string | readonly string[], options: ClientOptions) {
    this.core = new Core(urls, options);
    this.#consistency = options.consistency;
  }

  async send<Reply>(method: Method, route: string, parts?: Parts): Promise<Reply> {
    return (await this.core.call(this.toCall(method, route, parts))).document as Reply;
  }

  toCall(method: Method, route: string, parts: Parts = {}): Call {
    const { key, ifVersion, signal, deadline } = parts;
    const { consistency = this.#consistency, ...query } = parts.query ?? {};
    const filled = route.replace(/{(\w+)}/g, (_, name: string) =>
      toSegment(name, parts.path?.[name]),
    );
    const headers: Record<string, string> = {};
    if (method === "GET" && consistency) {
      headers["Pygmy-Consistency"] = String(consistency);
      if (consistency === "session" && query.min_index == null) {
        headers["Pygmy-Min-Index"] = String(this.core.sessionIndex);
      }
    }
    const call = { method, path: withQuery(filled, query), headers, signal, deadline };
    const write = method !== "GET" && { body: toJson(parts.body), key, ifVersion };
    return { ...call, ...write };
  }
}

export function withQuery(path: string, query: Values): string {
  const given = new URLSearchParams();
  for (const [name, value] of Object.entries(query)) {
    if (value != null) {
      given.set(name, toText(name, value));
    } else if (!UNSET_PARAMETERS.has(name)) {
      throw new TypeError(
        `${name} is ${String(value)}, so nothing was sent: without this filter the store would ` +
          "return all rows. Give it a value, or leave the field out",
      );
    }
  }
  return given.size > 0 ? `${path}?${given.toString()}` : path;
}
