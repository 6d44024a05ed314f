// Signing in, and the buttons of each scope.

import assert from "node:assert/strict";
import { act, api, audit, download, origin, page, press, see, until } from "../browser.mjs";

export async function tokenDecidesTheButtons() {
  const tokens = {};
  for (const scope of ["read", "order", "admin"]) {
    // A retry needs a new name, because the secret of a lost reply is gone.
    await until("a token", async () => {
      const body = { name: `${scope}-${Date.now()}`, scopes: [scope], location: "any" };
      return (tokens[scope] = await api("POST", "/v1/tokens", body).catch(() => null));
    });
  }
  await until("a token", async () => {
    const till = { scopes: [], channel: "pier", channel_only: true, location: "any" };
    const body = { name: `till-${Date.now()}`, ...till };
    return (tokens.till = await api("POST", "/v1/tokens", body).catch(() => null));
  });
  await until("a token", async () => {
    const body = { name: `clerk-${Date.now()}`, scopes: ["clerk"], location: "main" };
    return (tokens.clerk = await api("POST", "/v1/tokens", body).catch(() => null));
  });
  const [, node] = (await api("GET", "/v1/cluster")).members;
  const secured = `http://${node.api}`;
  console.log(`@kill ${node.name}`);
  console.log(`@secure ${node.name}`);
  const status = async (path) => (await fetch(secured + path).catch(() => null))?.status;
  await until("the restart", async () => (await status("/")) === 401);
  await until("the recovery", async () => (await status("/clusterz")) === 200);
  const signIn = async (secret) => {
    await page.getByLabel("Token").fill(secret);
    await press(page, "Sign in");
  };
  const hasButton = async (name) => (await page.getByRole("button", { name }).count()) > 0;

  await page.goto(`${secured}/ui/#/items/1`);
  await signIn("pygmy_wrong");
  await see(page, ".note.bad", "token");
  await audit(page);
  await signIn(tokens.till.secret);
  await act(page, "Buy", {}, "is placed");
  await page.locator(".notice.good a").click();
  await see(page, ".timeline", `by ${tokens.till.name} · channel pier`);
  await page.goto(`${secured}/ui/#/orders`);
  await see(page, "tbody tr:only-child", tokens.till.name);
  await page.goto(`${secured}/ui/#/`);
  await see(page, ".stats", "To ship0 orders");
  await page.goto(`${secured}/ui/#/sales`);
  await see(page, ".heading", "Your access does not include it");
  await press(page, "Sign out");
  await signIn(tokens.clerk.secret);
  await see(page, ".heading", "Your access does not include it");
  assert.deepEqual(await page.locator("header a:visible").allTextContents(), ["Stock"]);
  await press(page, "Sign out");
  for (const [scope, expected] of [
    ["read", [false, false, false]],
    ["order", [true, false, false]],
    ["admin", [true, true, true]],
  ]) {
    await signIn(tokens[scope].secret);
    await see(page, "#token", scope);
    await page.goto(`${secured}/ui/#/items/1`);
    await page.reload();
    await see(page, "h2", "Ledger");
    const offered = [await hasButton("Buy"), await hasButton("Receive")];
    if (scope === "order") await act(page, "Buy", {}, "is placed");
    await page.goto(`${secured}/ui/#/cluster`);
    await see(page, "h2", "Members");
    assert.deepEqual([...offered, await hasButton("Drain")], expected, scope);
    if (scope !== "admin") await press(page, "Sign out");
  }
  await audit(page);
  assert(await download(page, "Download a backup"));
  assert.deepEqual(await page.context().storageState(), { cookies: [], origins: [] });
  const headers = { Authorization: `Bearer ${tokens.admin.secret}` };
  await until("the revocation", async () => {
    const url = `${secured}/v1/tokens/${tokens.admin.name}`;
    return (await fetch(url, { method: "DELETE", headers })).status < 500;
  });
  await see(page, ".note", `“${tokens.admin.name}” was revoked`);
  assert.equal(await page.locator(".notice").count(), 0);
  console.log(`@kill ${node.name}`);
  console.log(`@start ${node.name}`);
  await until("the restart", async () => (await status("/")) === 200);
  // The facade requires tokens until it has polled this node again.
  await until("the open facade", async () => (await fetch(`${origin}/v1/items/1`)).ok);
}
