// The size of the pages, their content security policy, and the servers that serve them.

import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { act, api, audit, open, origin, page, phone, second, see, stat } from "../browser.mjs";

const COMPRESSED_BYTES_MAX = 200_000;

export async function pagesAreSmall() {
  await api("PUT", "/v1/policy/currency", { currency: "EUR" });
  await api("PUT", "/v1/items/8", {
    title: "Raft in Rhymes",
    topic: "Poetry",
    price_cents: 1250,
    stock: 0,
  });
  let bytes = 0;
  for (const file of readdirSync("src/http/ui").filter((file) => file !== "mod.rs")) {
    const response = await fetch(`${origin}/ui/${file}`);
    await response.text();
    assert.equal(response.headers.get("content-encoding"), "gzip", file);
    bytes += Number(response.headers.get("content-length") ?? NaN);
  }
  assert(bytes < COMPRESSED_BYTES_MAX, `${bytes} bytes`);
  await page.addInitScript(() => {
    new MutationObserver(() => {
      if (document.querySelector("tbody tr")) window.shownMs ??= performance.now();
    }).observe(document, { childList: true, subtree: true });
  });
  for (const visit of ["first", "second"]) {
    await page.goto(`${origin}/ui/`);
    await see(page, "tbody tr", "€19.95");
    const [loaded, shown] = await page.evaluate(() =>
      [performance.getEntriesByType("navigation")[0].loadEventStart, window.shownMs].map(
        Math.round,
      ),
    );
    console.log(`${visit} visit: loaded after ${loaded} ms, items shown after ${shown} ms`);
  }
  console.log(`all files: ${bytes} bytes compressed`);
  await audit(page);
  await open(page, "/shop");
  await see(page, ".tile", "€19.95");
  await audit(page);
}

export async function nodeServesPagesWithPolicy() {
  const { members } = await api("GET", "/v1/cluster");
  const response = await second.goto(`http://${members[0].api}/ui#/shop`);
  assert.match(
    response.headers()["content-security-policy"],
    /^default-src 'none'; script-src 'self';/,
  );
  await act(second, "Buy: RPCs", {}, "is placed");
  second.removeAllListeners("console");
  await assert.rejects(
    second.evaluate(() => (document.body.innerHTML = "<b>")),
    /TrustedHTML/,
  );
}

export async function outageIsOneBanner() {
  await open(page, "/cluster");
  await see(page, ".map", "Leader");
  await open(second, "/numbers");
  await stat(second, "Orders a second", "[\\d.]+");
  await open(phone, "/shop?topic=Long");
  await phone.locator(".tile").last().scrollIntoViewIfNeeded();
  const began = Date.now();
  for (const name of ["node1", "node2"]) console.log(`@kill ${name}`);
  await see(phone, "#connection", "Sales have stopped");
  console.log(`the outage was in view after ${Date.now() - began} ms`);
  assert((await phone.locator("#connection .note").boundingBox()).y >= 0);
  await stat(second, "Orders a second", "–");
  await see(page, "#connection", "Sales have stopped");
  await page.locator(".map", { hasNotText: /Follower|Leader/ }).waitFor();
  await page.getByRole("link", { name: "Download a backup" }).click();
  await see(page, ".notice", "the store cannot send it now");
}

export async function facadeServesPagesWithoutNodes() {
  console.log("@kill node3");
  await stat(page, "Leader", "Unknown");
  await page.reload();
  await see(page, "h1", "Cluster");
  await see(page, "#connection", "not up to date");
}
