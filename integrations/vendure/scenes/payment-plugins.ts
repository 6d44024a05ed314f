// Fits the real plugins of Stripe and Mollie into a shop of the scenes.

import { Agent } from "node:https";
import { connect } from "node:tls";

import type { INestApplication } from "@nestjs/common";
import { TransactionalConnection } from "@vendure/core";
import { MolliePlugin } from "@vendure/payments-plugin/package/mollie";
import { MollieService } from "@vendure/payments-plugin/package/mollie/mollie.service";
import { StripePlugin } from "@vendure/payments-plugin/package/stripe";

import { ca } from "./tls.js";

const LOOPBACK = "127.0.0.1";

/** Neither plugin has an option for its API's address, so all other hosts lead to this port. */
export function paymentPlugins(providersPort: number): [typeof StripePlugin, typeof MolliePlugin] {
  Agent.prototype.createConnection = ({ host, port, ca: trusted }) =>
    host === LOOPBACK
      ? connect({ host, port: Number(port), ca: trusted })
      : connect({ host: LOOPBACK, port: providersPort, ca });
  StripePlugin.init({});
  MolliePlugin.init({ vendureHost: `http://${LOOPBACK}` });
  return [StripePlugin, MolliePlugin];
}

/** Version 3.5.6 adds a payment outside a transaction, which Vendure 3.8 refuses. */
export function mendMollie(app: INestApplication): void {
  const service = app.get(MollieService);
  const add = service.addPayment.bind(service);
  service.addPayment = (outer, ...payment) =>
    app.get(TransactionalConnection).withTransaction(outer, (ctx) => add(ctx, ...payment));
}
