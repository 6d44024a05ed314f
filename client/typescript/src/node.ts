// TLS with an authority of your own, for which the `fetch` of Node.js has no option.

import type { IncomingMessage } from "node:http";
import { Agent, request } from "node:https";
import { text } from "node:stream/consumers";

import type { Fetch } from "./core.js";

/** An idle connection is closed earlier than a server closes it. */
const IDLE_MS = 20_000;

/**
 * A `fetch` for the client that trusts only the authorities in this content of a PEM file. It means
 * TLS, so an address with `http://` is an error.
 */
export function trusting(ca: string | Uint8Array): Fetch {
  const agent = new Agent({ ca: Buffer.from(ca), keepAlive: true, timeout: IDLE_MS });
  const send: Fetch = async (url, { method, headers, body, signal }) => {
    const reply = await new Promise<IncomingMessage>((resolve, reject) => {
      const length = { "Content-Length": Buffer.byteLength(body ?? "") };
      const options = { method, headers: { ...headers, ...(body && length) }, signal, agent };
      request(url, options, resolve).on("error", reject).end(body);
    });
    const fields = Object.entries(reply.headers).map(
      ([name, value]): [string, string] => [name, String(value)],
    );
    return new Response((await text(reply)) || null, { status: reply.statusCode, headers: fields });
  };
  return Object.assign(send, { needsTls: true });
}
