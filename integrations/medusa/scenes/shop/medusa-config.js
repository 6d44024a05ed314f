// The shop of the scenes. They write west.json before each start.

const { existsSync, readFileSync } = require("node:fs");
const { Agent } = require("node:https");
const { env } = require("node:process");
const { connect } = require("node:tls");

const { defineConfig } = require("@medusajs/framework/utils");

const LOOPBACK = "127.0.0.1";
const socket = encodeURIComponent(env.PGHOST);
const file = `${env.SCENES_DIR}/west.json`;
const { pygmy, stripe } = existsSync(file) ? JSON.parse(readFileSync(file, "utf8")) : {};

// Stripe's provider has no option for the API's address, so all other hosts lead to the stand-in.
Agent.prototype.createConnection = ({ host, port, ca }) =>
  connect({ host: LOOPBACK, ...(host === LOOPBACK ? { port: Number(port), ca } : stripe) });

const provider = {
  resolve: "@medusajs/medusa/payment-stripe",
  id: "stripe",
  options: { apiKey: "sk_test_scenes", webhookSecret: "west", capture: true },
};

module.exports = defineConfig({
  projectConfig: {
    databaseUrl: `postgres://${env.PGUSER}@${socket}/postgres?sslmode=disable`,
    http: { jwtSecret: env.SCENES_DIR, cookieSecret: env.SCENES_DIR },
  },
  admin: { disable: true },
  modules: [
    { resolve: "@medusajs/medusa/payment", options: { webhook_delay: 1, providers: [provider] } },
  ],
  plugins: pygmy ? [{ resolve: "pygmy-medusa-plugin", options: pygmy }] : [],
});
