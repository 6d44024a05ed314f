// Requests to the REST API of the server that served this page.

import { setToken, token } from "./token.js";

const TIMEOUT_MS = 20_000;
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

const readJson = async (response) => parse(await response.text());

async function request(path, { secret = token?.secret, read = readJson, ...options }) {
  const headers = { ...options.headers, ...(secret && { Authorization: `Bearer ${secret}` }) };
  let response, body;
  try {
    response = await fetch(path, { cache: "no-store", ...options, headers });
    body = await (response.ok ? read : readJson)(response);
  } catch {
    throw new Problem({});
  }
  if (response.status === 401 && secret === token?.secret) setToken(null);
  if (!response.ok) throw new Problem({ ...body });
  return body;
}

/** The name and the scopes of a token. */
export const identify = (secret) =>
  request("/v1/identity", { secret, signal: AbortSignal.timeout(TIMEOUT_MS) });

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

/** Returns a function that sends a write, each time with the same idempotency key. */
export function prepare(method, path, body) {
  // `crypto.randomUUID` exists only with TLS and on loopback.
  const headers = {
    "Idempotency-Key": `ui-${crypto.getRandomValues(new Uint32Array(4)).join("-")}`,
  };
  if (body)
    headers["Content-Type"] =
      method === "PATCH" ? "application/merge-patch+json" : "application/json";
  const options = { method, headers, body: stringify(body) };
  return () => request(path, { ...options, signal: AbortSignal.timeout(TIMEOUT_MS) });
}

/** Imports a file. The store recognizes the form of a table by its content. */
export function upload(file, parameters) {
  const type = /\.(ndjson|jsonl)(\.gz)?$/i.test(file.name) ? "application/x-ndjson" : "text/csv";
  return request(url("/v1/import", parameters), {
    method: "POST",
    headers: { "Content-Type": type },
    body: file,
  });
}
