// A stand-in for the part of Stripe's API that Medusa's provider uses.

import assert from "node:assert/strict";
import { createHmac } from "node:crypto";
import { text } from "node:stream/consumers";

import { listen } from "../../vendure/scenes/tls.js";

export interface Intent {
  id: string;
  status: "requires_payment_method" | "requires_capture" | "succeeded" | "canceled";
  amount: number;
  currency: string;
  metadata: { session_id: string | null };
  /** The cents that the customer has paid and not got back. */
  balance: number;
}

export class Stripe {
  readonly intents = new Map<string, Intent>();
  /** Runs when the shop asks whether a customer has paid. */
  beforeStatus: (() => Promise<void>) | undefined;

  /** Returns the port. An unknown request ends the scenes. */
  open(): Promise<number> {
    return listen((request, reply) => {
      void text(request).then(async (body) => {
        assert.equal(request.headers.host, "api.stripe.com");
        if (request.method === "GET") await this.beforeStatus?.();
        const answer = this.answer(request.url ?? "", new URLSearchParams(body));
        reply.writeHead("error" in answer ? 400 : 200).end(JSON.stringify(answer));
      });
    });
  }

  async callWebhook(shop: string, intent: Intent): Promise<void> {
    const object = { ...intent, amount_received: intent.amount, amount_capturable: intent.amount };
    const event = intent.status === "succeeded" ? "succeeded" : "amount_capturable_updated";
    const body = JSON.stringify({ type: `payment_intent.${event}`, data: { object } });
    const time = Math.floor(Date.now() / 1000);
    const hmac = createHmac("sha256", "west").update(`${time}.${body}`).digest("hex");
    const signature = { "Stripe-Signature": `t=${time},v1=${hmac}` };
    const headers = { ...signature, "Content-Type": "application/json", Connection: "close" };
    const url = `${shop}/hooks/payment/stripe_stripe`;
    assert((await fetch(url, { method: "POST", headers, body })).ok);
  }

  private answer(path: string, form: URLSearchParams): object {
    const amount = Number(form.get("amount"));
    if (path === "/v1/payment_intents") {
      const id = `pi_${this.intents.size}`;
      const metadata = { session_id: form.get("metadata[session_id]") };
      const status = "requires_payment_method";
      const intent: Intent = { id, status, amount, currency: "eur", metadata, balance: 0 };
      this.intents.set(id, intent);
      return intent;
    }
    const [, id, action] = /^\/v1\/payment_intents\/(\w+)(\/\w+)?/.exec(path) ?? [];
    const intent = this.intents.get(id ?? form.get("payment_intent") ?? "");
    assert(intent, `the shop has called ${path}`);
    if (path === "/v1/refunds") intent.balance -= amount;
    if (!action) return intent;
    if (intent.status === "succeeded") {
      const code = "payment_intent_unexpected_state";
      return { error: { type: "invalid_request_error", code, payment_intent: intent } };
    }
    assert.equal(action, "/cancel");
    return Object.assign(intent, { status: "canceled", balance: 0 });
  }
}
