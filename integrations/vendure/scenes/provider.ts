// What the stand-ins for the payment providers have in common.

import assert from "node:assert/strict";
import { text } from "node:stream/consumers";

import type { Purchase } from "./purchase.js";
import { TIMEOUT_MS } from "./script.js";
import { listen } from "./tls.js";

/** A payment that the customer can make at the provider, where the shop cannot stop it. */
export interface Intent {
  /** Moves the money, and calls the webhook. */
  pay(): Promise<void>;
  /** Calls the webhook again. */
  report(): Promise<void>;
}

export interface Provider {
  name: string;
  /** Answers a request to the provider's API, such as `POST /v1/refunds`. */
  answer(request: string, body: string): object;
  /** Asks the shop for a payment intent, as a storefront does. */
  begin(purchase: Purchase): Promise<Intent>;
}

/** Returns the port of all APIs. An unknown request ends the scenes. */
export function serveProviders(providers: Provider[]): Promise<number> {
  return listen((request, reply) => {
    void text(request).then((body) => {
      const provider = providers.find(({ name }) => request.headers.host === `api.${name}.com`);
      assert(provider, `a shop has called ${request.headers.host}`);
      const answer = provider.answer(`${request.method} ${request.url}`, body);
      reply.writeHead(200, { "Content-Type": "application/json" }).end(JSON.stringify(answer));
    });
  });
}

export async function callWebhook(
  url: string,
  body: string | URLSearchParams,
  headers: Record<string, string> = {},
): Promise<void> {
  const reply = await fetch(url, {
    method: "POST",
    headers: { ...headers, Connection: "close" },
    body,
    signal: AbortSignal.timeout(TIMEOUT_MS),
  });
  assert(reply.ok, `the webhook got ${reply.status}: ${await reply.text()}`);
}
