// A Vendure server with the packed plugin: server.js NAME PYGMY_URL WHEN_SOLD_OUT

import { randomUUID } from "node:crypto";
import { writeFileSync } from "node:fs";

import * as v from "@vendure/core";
import { type PygmyOptions, PygmyPlugin, PygmySoldOutEvent } from "pygmy-vendure-plugin";

import { transfer } from "./bank.js";

const [shop = "", url = "", policy] = process.argv.slice(2);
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
    // The money of a transfer has moved when Vendure hears of it, so it has no checker.
    paymentMethods: [{ name: "transfer", handler }],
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
  const app = await v.bootstrap({
    apiOptions: { hostname: "127.0.0.1", port: 0, cors: false },
    authOptions: {
      tokenMethod: "bearer",
      superadminCredentials: { identifier: "clerk", password },
    },
    dbConnectionOptions: { type: "postgres", database: shop, synchronize: true, poolSize: 60 },
    paymentOptions: { paymentMethodHandlers: [bank] },
    plugins: hasPlugin ? [PygmyPlugin.init({ url, shop, holdSeconds: 1200, whenSoldOut })] : [],
  });
  await populate(app);
  app
    .get(v.EventBus)
    .ofType(PygmySoldOutEvent)
    .subscribe(({ order, isRefunded }) => writeFileSync(`${order.code}.mail`, String(isRefunded)));
  writeFileSync(`${shop}.json`, JSON.stringify({ url: await app.getUrl(), password }));
}

void main();
