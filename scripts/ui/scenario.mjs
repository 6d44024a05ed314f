// The steps of scripts/ui-check.sh. They share one store, so their order matters. Lines of the
// output that begin with `@` are commands for that script.

import assert from "node:assert/strict";
import { readFileSync, readdirSync } from "node:fs";
import {
  act,
  api,
  audit,
  browser,
  drop,
  faults,
  newWindow,
  open,
  origin,
  picture,
  press,
  see,
  settle,
  until,
  work,
} from "./browser.mjs";

const COMPRESSED_BYTES_MAX = 200_000;
const page = await newWindow();
const second = await newWindow();

const stat = (page, name, value) => see(page, ".stats > div", new RegExp(`^${name}${value}$`));
// Unlike a locator, this checks in each frame, so that the printed times are exact.
const member = (page, name, state) =>
  page.waitForFunction(
    (pattern) => pattern.test(document.querySelector(".map").ariaLabel),
    new RegExp(`${name}: (${state})`),
  );

async function download(name) {
  const [file] = await Promise.all([
    page.waitForEvent("download"),
    page.getByRole("link", { name }).press("Enter"),
  ]);
  return (await file.failure()) ? "" : readFileSync(await file.path(), "latin1");
}

async function pagesAreSmall() {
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
      if (document.querySelector(".tile")) window.shownMs ??= performance.now();
    }).observe(document, { childList: true, subtree: true });
  });
  for (const visit of ["first", "second"]) {
    await page.goto(`${origin}/ui/`);
    await see(page, ".tile", "€19.95");
    const [loaded, shown] = await page.evaluate(() =>
      [performance.getEntriesByType("navigation")[0].loadEventStart, window.shownMs].map(
        Math.round,
      ),
    );
    console.log(`${visit} visit: loaded after ${loaded} ms, items shown after ${shown} ms`);
  }
  console.log(`all files: ${bytes} bytes compressed`);
  await picture(page, "shop");
  await audit(page);
}

async function keyboardSearchesAndBuys() {
  const hasFocus = (selector) => page.evaluate((s) => document.activeElement.matches(s), selector);
  const tabTo = (selector) =>
    until(`focus on ${selector}`, () => page.keyboard.press("Tab").then(() => hasFocus(selector)));
  await open(second, "/orders");
  await see(second, ".empty", "No orders yet");
  await tabTo("[type=search]");
  await page.keyboard.type("rpc");
  await see(page, "[role=status]", "1 item shown");
  await tabTo(".tile button");
  await page.keyboard.press("Enter");
  await audit(page);
  for (const text of ["3", "ada", "web-17"]) {
    await page.keyboard.type(text);
    await page.keyboard.press(text === "web-17" ? "Enter" : "Tab");
  }
  await settle(page, "Order 1 is placed, for €59.85");
  await see(second, "tr", "3 × RPCs for Dummies");
  await page.focus(".tile button");
  await api("POST", "/v1/items/2/stock", { delta: 10, reason: "received" });
  await see(page, ".tile", "1,007 available");
  assert(await hasFocus(".tile button"), "a live update keeps the focus");
}

async function refusalIsExplained() {
  await page.getByLabel("Search").fill("");
  await page.getByRole("button", { name: "Misc" }).click();
  await see(page, "[role=status]", "2 items shown");
  await act(page, "Buy: Spring", { Quantity: "6" }, "5 available. Nothing was changed.");
  await page.keyboard.press("Escape");
}

async function lostReplySellsOnce() {
  await page.route("**/v1/orders", async (route) => {
    await until("the order", async () => (await route.fetch()).ok());
    await route.abort();
  });
  await act(page, "Buy: Spring", {}, "The outcome is unknown");
  await audit(page);
  await page.unrouteAll();
  // The refusal of a retry must not be taken for that of the first attempt.
  const json = { status: 503, code: "no_leader", outcome: "not_applied", retryable: true };
  await page.route("**/v1/orders", (route) => route.fulfill({ status: 503, json }));
  await settle(page, "The outcome is still unknown");
  await page.unrouteAll();
  // Nor must one with the status of a recorded refusal.
  const level = { status: 409, code: "wrong_state", outcome: "not_applied", retryable: false };
  let since;
  await page.route("**/v1/orders", (route) => {
    since = route.request().headers()["pygmy-retry-since"];
    return route.fulfill({ status: 409, json: { ...level, title: "Wrong state" } });
  });
  await settle(page, "(Wrong state)");
  assert.ok(Number(since) > 0, `a retry names a log index, not ${since}`);
  await page.unrouteAll();
  await settle(page, "Order 2 is placed");
  assert.equal((await api("GET", "/v1/items/7")).stock, 4);
}

async function stockIsManaged() {
  await page.getByRole("link", { name: "Why theory" }).click();
  await act(page, "Receive", { units: "40", Reference: "delivery-7" }, "140 units in stock");
  await act(page, "Write off", { units: "5" }, "135 units in stock");
  await act(page, "Set price", { price: "14,9" }, "costs €14.90");
  await stat(page, "Price", "€14.90");
  await act(page, "Reserve", { Quantity: "60" }, "Reservation 1 is held");
  await act(page, "Sell: reservation 1", {}, "Order 3 is placed");
  await act(page, "Count", { units: "72" }, "72 units in stock");
  await act(page, "Reserve", { Quantity: "2", Customer: "grace" }, "Reservation 2 is held");
  await stat(page, "Available", 70);
  await page.getByRole("img", { name: "Stock: between 72 and 140, last 72." }).waitFor();
  await page.getByRole("img", { name: "Price: between €14.90 and €17.25" }).waitFor();
  await audit(page);
  await picture(page, "item");
  await act(page, "Release: reservation 2", {}, "Reservation 2 is released");
}

async function orderIsFoundReturnedAndCancelled() {
  await open(page, "/orders");
  for (const [text, id] of [
    ["ada", 1],
    ["2", 2],
    ["web-17", 1],
  ]) {
    await page.getByLabel("Find").fill(text);
    await see(page, "tbody tr:only-child a", `Order ${id}`);
  }
  await audit(page);
  await page.getByRole("link", { name: "Order 1" }).click();
  await act(page, "Return", { Reason: "a double gift" }, "refunds of the order: €19.95");
  await act(page, "Cancel order", {}, "Order 1 is cancelled");
  await see(page, ".timeline", /Placed.*Returned.*a double gift.*Cancelled/);
  await see(second, "tr", "Cancelled");
  await audit(page);
}

async function markupAndLargeIdsSurvive() {
  const [id, title] = ["9223372036854775807", '<img src="x"><b>12345678901234567890</b>'];
  await api("PUT", `/v1/items/${id}`, { title, topic: "<b>Markup", price_cents: 1, stock: 9 });
  await open(page, "/shop");
  await page.getByRole("link", { name: title }).click();
  await see(page, ".heading", `${title}<b>Markup · Item ${id}`);
  await act(page, "Buy", {}, "Order 4 is placed");
  await see(page, "tr", /soldOrder 4.*8$/);
  await open(second, "/orders");
  await see(second, "tr", title);
  for (const window of [page, second])
    assert.equal(await window.locator("main :is(img, b)").count(), 0);
}

async function droppedSpreadsheetIsImported() {
  await open(second, "/shop?q=matcha");
  await open(page, "/stock");
  await see(page, "tr", "RPCs for Dummies");
  const table = "sku;title;topic;price\nT-1;Sencha;Tea;12,50\nT-2;Assam;Tea;free\n";
  await drop(page, "tea.csv", Buffer.from(table));
  await settle(page, "This is a preview");
  await see(page, "[aria-label='First rows']", /Sencha.*12\.50/);
  await see(page, "[aria-label='Refused rows']", "free");
  await audit(page);
  await drop(page, "new.xlsx", readFileSync("tests/e2e/shop_month/neuheiten.xlsx"));
  await settle(page, "This is a preview");
  assert.deepEqual((await api("GET", "/v1/items?q=matcha")).items, []);
  await see(second, ".empty", "No item matches");
  await press(page, "Import 2 rows");
  await settle(page, "Imported 2 rows");
  await see(second, ".tile", "Matcha-Set");
  await until("the export", async () => (await download("Export items")).includes("Matcha-Set"));
}

async function killedLeaderIsSeenAndReturns() {
  await open(page, "/cluster");
  await see(page, "tr", /[\d.]+ ms[-+\d,]+ ms(ok|low)/);
  const leader = await page.locator(".map .lead .name").textContent();
  let began = Date.now();
  console.log(`@kill ${leader}`);
  await member(page, leader, "Silent|Down");
  console.log(`the killed leader was seen after ${Date.now() - began} ms`);
  await see(page, "code", `"${leader}": 0`);
  await open(second, "/shop");
  await act(second, "Buy: RPCs", {}, "Order 5 is placed");
  await see(page, ".map", "Leader");
  await audit(page);
  await picture(page, "cluster", "dark");
  began = Date.now();
  console.log(`@start ${leader}`);
  await member(page, leader, "Follower|Leader");
  console.log(`its return was seen ${Date.now() - began} ms after its start`);
  await see(page, "code", `"${leader}": 1`);
}

/** On a busy machine a member can be silent, which hides its button, or refuse a change. */
function changeMember(label, expected) {
  const attempt = ([label, expected]) => {
    if (document.querySelector(".notice.good")?.textContent.includes(expected)) return true;
    const form = document.querySelector("dialog[open] .primary");
    const retry = document.querySelector(".notice.warn .primary");
    (form ?? retry ?? document.querySelector(`td button[aria-label^="${label}"]`))?.click();
    return false;
  };
  return until(label, () => page.evaluate(attempt, [label, expected]));
}

async function operatorTransfersDrainsAndBacksUp() {
  const term = Number(/Term(\d+)/.exec(await page.textContent(".stats"))[1]);
  await changeMember("Make leader", "transferred");
  await until("a new term", async () => (await api("GET", "/v1/cluster")).term > term);
  await changeMember("Drain: node2", "node2 is drained");
  await member(page, "node2", "Drained");
  await changeMember("Resume: node2", "node2 is resumed");
  await member(page, "node2", "Follower|Leader");
  await until("the backup", () => download("Download a backup"));
}

async function tokenDecidesTheButtons() {
  const tokens = {};
  for (const scope of ["read", "order", "admin"]) {
    // A retry needs a new name, because the secret of a lost reply is gone.
    await until("a token", async () => {
      const body = { name: `${scope}-${Date.now()}`, scopes: [scope] };
      return (tokens[scope] = await api("POST", "/v1/tokens", body).catch(() => null));
    });
  }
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
  assert(await download("Download a backup"));
  assert.deepEqual(await page.context().storageState(), { cookies: [], origins: [] });
  const headers = { Authorization: `Bearer ${tokens.admin.secret}` };
  await until("the revocation", async () => {
    const url = `${secured}/v1/tokens/${tokens.admin.name}`;
    return (await fetch(url, { method: "DELETE", headers })).status < 500;
  });
  await see(page, "h1", "Sign in");
  console.log(`@kill ${node.name}`);
  console.log(`@start ${node.name}`);
  await until("the restart", async () => (await status("/")) === 200);
}

async function numbersShowTheLoad() {
  await until("a sample with orders", async () => {
    await api("POST", "/v1/orders", { lines: [{ item: 1, quantity: 1 }] });
    return (await api("GET", "/v1/metrics/orders")).samples.some((sample) => sample.per_second > 0);
  });
  await open(page, "/numbers");
  for (const name of ["Orders a second", "Requests a second", "p99"]) {
    await page.getByRole("img", { name: `${name}: between` }).waitFor();
  }
  await audit(page);
}

async function nodeServesPagesWithPolicy() {
  const { members } = await api("GET", "/v1/cluster");
  const response = await second.goto(`http://${members[0].api}/ui`);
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

async function facadeServesPagesWithoutNodes() {
  await open(page, "/cluster");
  await see(page, ".map", "Leader");
  for (const name of ["node1", "node2", "node3"]) console.log(`@kill ${name}`);
  await stat(page, "Leader", "Unknown");
  await page.reload();
  await see(page, "h1", "Cluster");
  await see(page, "#connection", "not up to date");
}

try {
  for (const step of [
    pagesAreSmall,
    keyboardSearchesAndBuys,
    refusalIsExplained,
    lostReplySellsOnce,
    stockIsManaged,
    orderIsFoundReturnedAndCancelled,
    droppedSpreadsheetIsImported,
    markupAndLargeIdsSurvive,
    killedLeaderIsSeenAndReturns,
    operatorTransfersDrainsAndBacksUp,
    numbersShowTheLoad,
    nodeServesPagesWithPolicy,
    tokenDecidesTheButtons,
    facadeServesPagesWithoutNodes,
  ]) {
    await step();
    assert.deepEqual(faults, []);
    console.log(`ok ${step.name}`);
  }
  console.log("@passed");
} catch (error) {
  console.error(error, faults);
  await page.screenshot({ path: `${work}/failure.png`, fullPage: true });
} finally {
  await browser.close();
}
