// A stand-in for the part of Stripe that its plugin uses.

import assert from "node:assert/strict";
import { createHmac } from "node:crypto";

import { transfer } from "./bank.js";
import { callWebhook, type Intent, type Provider } from "./provider.js";

/** The form that has made each intent, by the intent's id. */
const forms = new Map<string, URLSearchParams>();
/** The order of each paid intent. */
const references = new Map<string, string>();

export const stripe: Provider = {
  name: "stripe",

  answer(request, body) {
    const form = new URLSearchParams(body);
    if (request === "POST /v1/payment_intents") {
      const id = `pi_${forms.size}`;
      forms.set(id, form);
      return { id, client_secret: `${id}_secret` };
    }
    assert.equal(request, "POST /v1/refunds");
    const reference = references.get(form.get("payment_intent") ?? "");
    assert(reference, "a refund without a payment");
    transfer({ reference, cents: -Number(form.get("amount")) });
    return { status: "succeeded" };
  },

  async begin({ customer, reference, shop }) {
    const secret = await customer.call<string>("mutation { createStripePaymentIntent }");
    const id = secret.replace("_secret", "");
    const form = forms.get(id);
    assert(form);
    const metadata = [...form].flatMap(([key, value]) => {
      const name = /^metadata\[(.+)\]$/.exec(key)?.[1];
      return name ? [[name, value] as const] : [];
    });
    const cents = Number(form.get("amount"));
    const object = { id, amount_received: cents, metadata: Object.fromEntries(metadata) };
    const event = JSON.stringify({ type: "payment_intent.succeeded", data: { object } });
    const intent: Intent = {
      pay() {
        references.set(id, reference);
        transfer({ reference, cents });
        return intent.report();
      },
      report() {
        const time = Math.floor(Date.now() / 1000);
        const hmac = createHmac("sha256", shop.name).update(`${time}.${event}`).digest("hex");
        return callWebhook(`${shop.url}/payments/stripe`, event, {
          "Content-Type": "application/json",
          "Stripe-Signature": `t=${time},v1=${hmac}`,
        });
      },
    };
    return intent;
  },
};
