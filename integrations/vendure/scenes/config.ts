// The configuration of the shop in the variable SHOP, for its server and for `pygmy-vendure`.

import { readFileSync } from "node:fs";

import * as v from "@vendure/core";
import { PygmyPlugin } from "pygmy-vendure-plugin";

import { transfer } from "./bank.js";
import { paymentPlugins } from "./payment-plugins.js";
import type { Setup } from "./shop.js";
import { ca } from "./tls.js";

export const shop = process.env.SHOP ?? "";
export const setup = JSON.parse(readFileSync(`${shop}.setup.json`, "utf8")) as Setup;
const { url, password, location, whenSoldOut, poolSize = 60, alias = shop } = setup;
const token = setup.hasToken ? readFileSync(`${shop}.token`, "utf8").trim() : undefined;
const access = { url, shop: alias, token, ca };
const pygmy = PygmyPlugin.init({ ...access, location, holdSeconds: 1200, whenSoldOut });

export const bank = new v.PaymentMethodHandler({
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

export const config: v.VendureConfig = {
  apiOptions: { hostname: "127.0.0.1", port: 0, cors: false },
  authOptions: { tokenMethod: "bearer", superadminCredentials: { identifier: "clerk", password } },
  dbConnectionOptions: { type: "postgres", database: shop, synchronize: true, poolSize },
  customFields: { ProductVariant: [{ name: "barcode", type: "string" }] },
  paymentOptions: { paymentMethodHandlers: [bank] },
  plugins: [
    ...paymentPlugins(setup.providersPort),
    ...(setup.hasSearch ? [v.DefaultSearchPlugin.init({ indexStockStatus: true })] : []),
    ...(setup.hasPlugin ? [pygmy] : []),
  ],
};
