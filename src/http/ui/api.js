// Requests to the REST API of the server that served this page.

import { rememberTitles } from "./plain-words.js";
import { isClerk, sees, setToken, token } from "./token.js";

const TIMEOUT_MS = 20_000;
export const KEY_FORGOTTEN = "idempotency_key_forgotten";
const STRING_OR_NUMBER = /"(?:[^"\\]|\\.)*"|-?\d[\d.e+-]*/gi;

/** A failed request, with the fields of its problem document if the store sent one. */
export class Problem extends Error {
  constructor(fields) {
    super(fields.detail ?? "The store did not reply.");
    Object.assign(this, fields);
  }
}

/** Integers beyond 2^53 become strings, because JavaScript would round them. */
function parse(text) {
  const isLarge = (token) => /^-?\d+$/.test(token) && !Number.isSafeInteger(Number(token));
  return JSON.parse(
    text.replace(STRING_OR_NUMBER, (token) => (isLarge(token) ? `"${token}"` : token)),
  );
}

/** Writes a BigInt as a number, and leaves out undefined fields. */
function stringify(value) {
  if (typeof value === "bigint") return String(value);
  if (Array.isArray(value)) return `[${value.map(stringify)}]`;
  if (value === null || typeof value !== "object") return JSON.stringify(value);
  const fields = Object.entries(value).filter(([, field]) => field !== undefined);
  return `{${fields.map(([name, field]) => `${JSON.stringify(name)}:${stringify(field)}`)}}`;
}

/** A path with those parameters that have a value. */
export function url(path, parameters = {}) {
  const given = Object.entries(parameters).filter(([, value]) => (value ?? "") !== "");
  return given.length ? `${path}?${new URLSearchParams(given)}` : path;
}

/** The highest log index in a reply. A page keeps reading, so it is recent. */
let newestIndex = 0;
/** The cluster whose log has that index. A restore makes another one. */
let cluster = null;

let repliedAt;
/** The server's time of its last reply, in whole seconds. The browser's clock may be wrong. */
export const storeTime = () => repliedAt;
/** The time of an item that was read just now. Whole seconds could be before its last sale. */
export const readAt = (item) => Math.max(repliedAt, Date.parse(item.updated_at) + 1);

const indexOf = (response) => Number(response.headers.get("Pygmy-Index"));
const readJson = async (response) => parse(await response.text());

async function request(path, { secret = token?.secret, read = readJson, ...options }) {
  const headers = { ...options.headers, ...(secret && { Authorization: `Bearer ${secret}` }) };
  // The reply to a request with this header names its cluster.
  headers["Pygmy-Echo"] = headers["Idempotency-Key"] ?? "ui";
  let response, body;
  try {
    response = await fetch(path, { cache: "no-store", ...options, headers });
    if (response.status !== 204) body = await (response.ok ? read : readJson)(response);
  } catch {
    throw new Problem({});
  }
  repliedAt = Date.parse(response.headers.get("Date")) || Date.now();
  const index = indexOf(response);
  // After a restore, the index of this page may be higher than that of the store.
  const named = response.headers.get("Pygmy-Cluster-Id") ?? cluster;
  const isStale = body?.code === KEY_FORGOTTEN || named !== cluster;
  [cluster, newestIndex] = [named, isStale ? index : Math.max(newestIndex, index)];
  if (response.status === 401 && secret === token?.secret) setToken(null, { isRefused: true });
  const isRecorded = response.headers.get("Pygmy-Recorded") === "true";
  if (!response.ok) throw new Problem({ ...body, isRecorded });
  rememberTitles(body);
  return body;
}

/** The name and the scopes of a token. */
export const identify = (secret) =>
  request("/v1/identity", { secret, signal: AbortSignal.timeout(TIMEOUT_MS) });

/** The token with its lasting secret, for the secret of a link. */
export const exchangeLink = (secret) =>
  request("/v1/sign-in", { secret, method: "POST", signal: AbortSignal.timeout(TIMEOUT_MS) });

/** A reply as a file, with the name that the store gives it. */
export function getFile(path) {
  async function read(response) {
    const name = /filename="(.+?)"/.exec(response.headers.get("Content-Disposition"))?.[1];
    return new File([await response.blob()], name ?? "pygmy");
  }
  return request(path, { read });
}

export function get(path, parameters, signal) {
  const signals = [AbortSignal.timeout(TIMEOUT_MS), signal].filter(Boolean);
  return request(url(path, parameters), { signal: AbortSignal.any(signals) });
}

/** An object, or null if it does not exist. */
export async function find(path, signal) {
  try {
    return await get(path, {}, signal);
  } catch (problem) {
    if (problem.code === "not_found") return null;
    throw problem;
  }
}

/** The currency of the catalog, with its decimals. */
export const getMoney = (signal) => get("/v1/policy/money", {}, signal);

/** Whether sold units stay on hand until they are shipped. */
export const hasShipments = async (signal) =>
  (await get("/v1/policy/stock", {}, signal)).commit_until_shipped;

const NAMED_ORDERS_LEVEL = 17;
let level = 0;

/** Whether a delivery can name its order. A clerk cannot read the level, so the store decides. */
export async function hasNamedOrders(signal) {
  if (!sees.cluster()) return isClerk();
  // A level never falls.
  if (level < NAMED_ORDERS_LEVEL) level = (await get("/v1/cluster", {}, signal)).level;
  return level >= NAMED_ORDERS_LEVEL;
}

/** Up to `count` rows of a listing, whose pages can be short or empty. */
export async function list(path, field, parameters, count, signal) {
  const rows = [];
  let cursor;
  do {
    const limit = Math.min(count - rows.length, 1000);
    const page = await get(path, { ...parameters, limit, cursor }, signal);
    rows.push(...page[field]);
    cursor = page.next_cursor;
  } while (cursor && rows.length < count);
  return { rows, hasMore: Boolean(cursor) };
}

/**
 * Returns a function that makes one attempt of a write, each with the same idempotency key. `send`
 * gets the headers. The `outcome` of a problem is that of all attempts: once one may have been
 * applied, only a recorded refusal settles it.
 */
function attempts(send) {
  // `crypto.randomUUID` exists only with TLS and on loopback.
  const key = `ui-${crypto.getRandomValues(new Uint32Array(4)).join("-")}`;
  let since, sinceCluster;
  let isUnknown = false;
  async function attempt(isDated) {
    if (!isUnknown) [since, sinceCluster] = [newestIndex, cluster];
    const date = isUnknown ? "Pygmy-Retry-Since" : isDated && "Pygmy-Since";
    const place = date && sinceCluster && { "Pygmy-Since-Cluster": sinceCluster };
    try {
      return await send({ "Idempotency-Key": key, ...(date && { [date]: since }), ...place });
    } catch (problem) {
      const isRefused = problem.outcome === "not_applied" && (!isUnknown || problem.isRecorded);
      // Only the index was too old.
      if (isRefused && isDated && problem.code === KEY_FORGOTTEN) return attempt(false);
      if (isRefused || problem.outcome === "applied") throw problem;
      isUnknown = true;
      // The detail may say that nothing was changed, which holds for this attempt only.
      const detail = problem.title && `${problem.title}.`;
      throw new Problem({ ...problem, detail, outcome: "unknown" });
    }
  }
  return () => attempt(true);
}

/** Each sale makes a new version, so movements, dated counts and catalog fields need none. */
function needsVersion(method, path, body) {
  const [, kind] = /^\/v1\/(items|skus|orders|reservations)\//.exec(path) ?? [];
  const isMovement = Boolean(body?.delta || body?.undo);
  if (kind === "items" && (isMovement || body?.happened_at)) return false;
  if (/\/(withheld|codes)(\?|$)/.test(path)) return false;
  const isPatch = kind === "items" && method === "PATCH";
  return isPatch ? "stock" in body || "on_hand" in body : Boolean(kind);
}

/**
 * Returns a function that sends a write, only for the version of the object that was `shown`. Its
 * `preview` sends a dry run, which only the changes of an order and the papers have.
 */
export function prepare(method, path, body, shown) {
  if (!shown && needsVersion(method, path, body)) {
    throw new Error(`${method} ${path} needs the version that its form showed; use askAbout.`);
  }
  const version = shown?.version;
  const type = method === "PATCH" ? "application/merge-patch+json" : "application/json";
  const send = (address, headers) =>
    request(address, {
      method,
      headers: {
        ...headers,
        ...(body && { "Content-Type": type }),
        ...(version && { "If-Match": `"${version}"` }),
      },
      body: stringify(body),
      signal: AbortSignal.timeout(TIMEOUT_MS),
    });
  const preview = () => send(url(path, { dry_run: true }), {});
  return Object.assign(
    attempts((headers) => send(path, headers)),
    { preview },
  );
}

/** Returns a function that sends a file. The store recognizes a table's form by its content. */
export function prepareFile(path, file, parameters) {
  const type = /\.(ndjson|jsonl)(\.gz)?$/i.test(file.name) ? "application/x-ndjson" : "text/csv";
  return attempts((headers) =>
    request(url(path, parameters), {
      method: "POST",
      headers: { ...headers, "Content-Type": type },
      body: file,
      read: async (reply) => ({ ...(await readJson(reply)), index: indexOf(reply) }),
    }),
  );
}
