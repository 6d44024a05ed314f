// A stand-in for the part of Mollie that its plugin uses.

import assert from "node:assert/strict";

import { transfer } from "./bank.js";
import { callWebhook, type Provider } from "./provider.js";
import type { Purchase } from "./purchase.js";
import { ERROR } from "./session.js";

interface Payment {
  amount: { value: string };
  webhookUrl: string;
  status: "open" | "authorized" | "paid";
  /** The order, once it is paid. */
  reference?: string;
}

const PAGE = "http://127.0.0.1/";
const payments = new Map<string, Payment>();

const centsOf = ({ amount }: Payment): number => Math.round(Number(amount.value) * 100);

export const mollie = {
  name: "mollie",

  answer(request: string, body: string): object {
    if (request === "POST /v2/payments") {
      const id = `tr_${payments.size}`;
      const fields = { resource: "payment", id, _links: { checkout: { href: PAGE + id } } };
      const payment: Payment = { ...(JSON.parse(body) as Payment), ...fields, status: "open" };
      payments.set(id, payment);
      return payment;
    }
    const id = request.split("/")[3] ?? "";
    const payment = payments.get(id);
    if (payment && request === `GET /v2/payments/${id}`) return payment;
    assert.equal(request, `POST /v2/payments/${id}/refunds`);
    assert(payment?.reference, "a refund without a payment");
    transfer({ reference: payment.reference, cents: -centsOf(JSON.parse(body) as Payment) });
    return { resource: "refund", id: `re_${id}`, status: "pending", _links: {} };
  },

  async begin({ customer, reference, shop }: Purchase, input: object = {}) {
    const address = { streetLine1: "1 Elm St", city: "Troy", postalCode: "1", countryCode: "US" };
    await customer.mutate("setOrderBillingAddress", "CreateAddressInput", address);
    const { url } = await customer.mutate<{ url: string }>(
      "createMolliePaymentIntent",
      "MolliePaymentIntentInput",
      input,
      `${ERROR} ... on MolliePaymentIntent { url }`,
    );
    const id = url.slice(PAGE.length);
    const payment = payments.get(id);
    assert(payment);
    const { pathname } = new URL(payment.webhookUrl);
    const report = () => callWebhook(shop.url + pathname, new URLSearchParams({ id }));
    return {
      report,
      authorize() {
        payment.status = "authorized";
        return report();
      },
      pay() {
        Object.assign(payment, { status: "paid", reference });
        transfer({ reference, cents: centsOf(payment) });
        return report();
      },
    };
  },
} satisfies Provider;
