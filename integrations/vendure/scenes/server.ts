// A Vendure server with the packed plugin: SHOP=NAME server.js

import { writeFileSync } from "node:fs";

import * as v from "@vendure/core";
import { PygmySoldOutEvent } from "pygmy-vendure-plugin";

import { bank, config, setup, shop } from "./config.js";
import { mendMollie } from "./payment-plugins.js";

const languageCode = v.LanguageCode.en;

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
    checker: setup.hasPlugin ? { code: "pygmy-hold", arguments: [] } : undefined,
    translations: [{ languageCode, name: "card" }],
  });
}

async function main(): Promise<void> {
  const app = await v.bootstrap(config);
  if (setup.hasSearch) await app.get(v.JobQueueService).start();
  mendMollie(app);
  await populate(app);
  app
    .get(v.EventBus)
    .ofType(PygmySoldOutEvent)
    .subscribe(({ order, isRefunded }) => writeFileSync(`${order.code}.mail`, String(isRefunded)));
  writeFileSync(`${shop}.json`, JSON.stringify({ url: await app.getUrl() }));
}

void main();
