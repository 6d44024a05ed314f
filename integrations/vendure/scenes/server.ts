// A Vendure server with the packed plugin: server.js NAME PYGMY_URL PROVIDERS_PORT WHEN_SOLD_OUT

import { randomUUID } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";

import * as v from "@vendure/core";
import { type PygmyOptions, PygmyPlugin, PygmySoldOutEvent } from "pygmy-vendure-plugin";

import { transfer } from "./bank.js";
import { mendMollie, paymentPlugins } from "./payment-plugins.js";
import { ca } from "./tls.js";

const [shop = "", url = "", providersPort, policy] = process.argv.slice(2);
const whenSoldOut = policy as PygmyOptions["whenSoldOut"];
const hasPlugin = process.env.WITH_PLUGIN === "true";
const languageCode = v.LanguageCode.en;
const password = randomUUID();

const bank = new v.PaymentMethodHandler({
  code: "bank",
  description: [],
  args: {},
  createPayment(_ctx, { code }, amount, _args, metadata) {
    if (metadata.authorizeOnly) return { amount, state: "Authorized" };
    transfer({ reference: `${shop}:${code}`, cents: amount });
    return { amount, state: "Settled", transactionId: `paid-${code}` };
  },
  settlePayment: () => ({ success: true }),
  cancelPayment: () => ({ success: true }),
  createRefund(_ctx, _input, amount, { code }) {
    transfer({ reference: `${shop}:${code}`, cents: -amount });
    return { state: "Settled" };
  },
});

function method(name: string, code: string, values: Record<string, string>) {
  const args = Object.entries(values).map(([name, value]) => ({ name, value }));
  return { name, handler: { code, arguments: args } };
}

async function populate(app: Awaited<ReturnType<typeof v.bootstrap>>): Promise<void> {
  const ctx = await app.get(v.RequestContextService).create({ apiType: "admin" });
  if (ctx.channel.defaultTaxZone) return;
  const handler = { code: bank.code, arguments: [] };
  await app.get(v.Populator).populateInitialData({
    defaultLanguage: languageCode,
    defaultZone: "Home",
    countries: [{ code: "US", name: "United States", zone: "Home" }],
    taxRates: [{ name: "Standard", percentage: 19 }],
    shippingMethods: [{ name: "Post", price: 500 }],
    // The money of these methods has moved when Vendure hears of it, so they have no checker.
    paymentMethods: [
      { name: "transfer", handler },
      method("stripe", "stripe", { apiKey: "sk_test_scenes", webhookSecret: shop }),
      method("mollie", "mollie-payment-handler", { apiKey: "test_scenes", redirectUrl: "/thanks" }),
    ],
    collections: [],
  });
  await app.get(v.PaymentMethodService).create(ctx, {
    code: "card",
    enabled: true,
    handler,
    checker: hasPlugin ? { code: "pygmy-hold", arguments: [] } : undefined,
    translations: [{ languageCode, name: "card" }],
  });
}

async function main(): Promise<void> {
  const token = readFileSync(`${shop}.token`, "utf8").trim();
  const pygmy = PygmyPlugin.init({ url, shop, token, ca, holdSeconds: 1200, whenSoldOut });
  const app = await v.bootstrap({
    apiOptions: { hostname: "127.0.0.1", port: 0, cors: false },
    authOptions: {
      tokenMethod: "bearer",
      superadminCredentials: { identifier: "clerk", password },
    },
    dbConnectionOptions: { type: "postgres", database: shop, synchronize: true, poolSize: 60 },
    paymentOptions: { paymentMethodHandlers: [bank] },
    plugins: [...paymentPlugins(Number(providersPort)), ...(hasPlugin ? [pygmy] : [])],
  });
  mendMollie(app);
  await populate(app);
  app
    .get(v.EventBus)
    .ofType(PygmySoldOutEvent)
    .subscribe(({ order, isRefunded }) => writeFileSync(`${order.code}.mail`, String(isRefunded)));
  writeFileSync(`${shop}.json`, JSON.stringify({ url: await app.getUrl(), password }));
}

void main();
