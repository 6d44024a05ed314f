// A till breaks, and the operator learns it from Prometheus and from the view of the channels.

import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";

import { ask, eventually } from "../../vendure/scenes/script.js";
import type { Business } from "./business.js";
import { DIR } from "./medusa.js";
import { freePort } from "./ports.js";

/** Starts Prometheus with the shipped rules, which here wait seconds in place of minutes. */
async function watch({ store }: Business): Promise<() => Promise<string[]>> {
  const rules = readFileSync(process.env.ALERTS ?? "", "utf8");
  writeFileSync(`${DIR}/alerts.yml`, rules.replaceAll("for: 15m", "for: 5s"));
  const { members } = await store.request("GET", "/v1/cluster", {});
  const job = {
    job_name: "pygmy",
    scheme: "https",
    tls_config: { ca_file: process.env.PYGMY_CA_FILE },
    authorization: { credentials_file: `${DIR}/prometheus.token` },
    static_configs: [{ targets: members.map(({ api }) => api.replace("https://", "")) }],
  };
  const global = { scrape_interval: "1s", evaluation_interval: "1s" };
  const config = { global, rule_files: ["alerts.yml"], scrape_configs: [job] };
  writeFileSync(`${DIR}/prometheus.yml`, JSON.stringify(config));
  const port = await freePort();
  await ask("start-prometheus", port);
  return async () => {
    const reply = await fetch(`http://127.0.0.1:${port}/api/v1/alerts`);
    type Alert = { state: string; labels: Record<string, string> };
    const { alerts } = ((await reply.json()) as { data: { alerts: Alert[] } }).data;
    const firing = alerts.filter(({ state, labels }) => state === "firing" && labels.token);
    return firing.map(({ labels }) => `${labels.alertname} ${labels.token}`).sort();
  };
}

/** The till sells a mistyped SKU, and then goes on with a revoked token. */
export async function brokenTill(business: Business): Promise<void> {
  const { store } = business;
  const firing = await watch(business);
  const own = readFileSync(`${DIR}/till.token`);
  const body = { name: "broken", channel_only: true, channel: "till", location: "any" };
  writeFileSync(`${DIR}/till.token`, (await store.request("POST", "/v1/tokens", { body })).secret);
  await business.till("sell 5 lmap=1");
  await store.request("DELETE", "/v1/tokens/{name}", { path: { name: "broken" } });
  await assert.rejects(business.till("sell 6 lamp=1"), { code: 1 });
  await eventually(async () => {
    await assert.rejects(business.till("sync"), { code: 1 });
    assert.deepEqual(await firing(), ["PygmyChannelRefused broken", "PygmyUnknownSkus broken"]);
  });

  const view = async () => {
    const { channels } = await store.request("GET", "/v1/channels", {});
    return channels.map(({ token, last_report_at, refusals, unknown_skus }) => {
      return [token, last_report_at, refusals.map(({ code }) => code), unknown_skus];
    });
  };
  const before = await view();
  await ask("kill-leader");
  assert.deepEqual(await view(), before);
  await ask("start-killed-node");

  writeFileSync(`${DIR}/till.token`, own);
  await business.till("sync");
  await store.addItemCodes((await business.item("lamp")).id, { codes: ["lmap"] });
  await eventually(async () => assert.deepEqual(await firing(), ["PygmyChannelRefused broken"]));
  // The audit does not know the code.
  business.arrive("lamp", -1);
}
