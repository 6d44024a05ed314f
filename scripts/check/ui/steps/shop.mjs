// Buying, and the outcomes of writes.

import assert from "node:assert/strict";
import {
  act,
  api,
  audit,
  loseReplies,
  open,
  page,
  press,
  second,
  see,
  settle,
  stat,
  type,
  until,
} from "../browser.mjs";

export async function keyboardSearchesAndBuys() {
  const hasFocus = (selector) => page.evaluate((s) => document.activeElement.matches(s), selector);
  const tabTo = (selector) =>
    until(`focus on ${selector}`, () => page.keyboard.press("Tab").then(() => hasFocus(selector)));
  await open(second, "/orders");
  await see(second, ".empty", "No orders yet");
  await tabTo("[type=search]");
  await type(page, "rpc");
  await see(page, "[role=status]", "1 item shown");
  await tabTo(".tile button");
  await page.keyboard.press("Enter");
  await audit(page);
  await type(page, ["3", "Tab", ..."ada", "Tab", ..."web-17", "Enter"]);
  await settle(page, "Order 1 is placed, for €59.85");
  await see(second, "tr", "3 × RPCs for Dummies");
  await page.focus(".tile button");
  await api("POST", "/v1/items/2/stock", { delta: 10, reason: "received" });
  await see(page, ".tile", "1,007 available");
  assert(await hasFocus(".tile button"), "a live update keeps the focus");
}

export async function refusalIsExplained() {
  await page.getByLabel("Search").fill("");
  await page.getByLabel("Category").selectOption("Misc");
  await see(page, "[role=status]", "2 items shown");
  await act(page, "Buy: Spring", { Quantity: "6" }, "5 available. Nothing was changed.");
  await page.keyboard.press("Escape");
}

export async function lostReplySellsOnce() {
  await loseReplies(page, "**/v1/orders");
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
  let since, cluster;
  await page.route("**/v1/orders", (route) => {
    since = route.request().headers()["pygmy-retry-since"];
    cluster = route.request().headers()["pygmy-since-cluster"];
    return route.fulfill({ status: 409, json: { ...level, title: "Wrong state" } });
  });
  await settle(page, "(Wrong state)");
  assert.ok(Number(since) > 0, `a retry names a log index, not ${since}`);
  assert.match(cluster, /^[0-9a-f]{32}$/, "a retry names its cluster");
  await page.unrouteAll();
  await settle(page, "Order 2 is placed");
  assert.equal((await api("GET", "/v1/items/7")).stock, 4);
}

export async function markupAndLargeIdsSurvive() {
  const [id, title] = ["9223372036854775807", '<img src="x"><b>12345678901234567890</b>'];
  await api("PUT", `/v1/items/${id}`, { title, topic: "<b>Markup", price_cents: 1, stock: 9 });
  await open(page, "/shop");
  await page.getByRole("link", { name: title }).click();
  await see(page, ".heading", `${title}<b>Markup · Item ${id}`);
  await act(page, "Buy", {}, "Order 4 is placed");
  await see(page, "tr", /sold-18Order 4/);
  await open(second, "/orders");
  await see(second, "tr", title);
  for (const window of [page, second])
    assert.equal(await window.locator("main :is(img, b)").count(), 0);
}

export async function heldEnterBuysNothing() {
  await open(page, "/items/3");
  await page.getByRole("button", { name: "Buy" }).focus();
  let orders = 0;
  const countOrder = (request) => (orders += request.method() === "POST");
  page.on("request", countOrder);
  // Each further `down` is a repeat.
  for (let repeats = 0; repeats < 30; repeats++) await page.keyboard.down("Enter");
  await page.keyboard.up("Enter");
  await page.locator("dialog[open] .primary").press("Enter");
  await see(page, ".notice", /is placed|unknown/);
  page.off("request", countOrder);
  assert.equal(orders, 1);
  await settle(page, "is placed");
}

export async function changedPriceIsOffered() {
  await press(page, "Buy");
  await api("PATCH", "/v1/items/3", { price_cents: 3000 });
  await page.locator("dialog[open] .primary").press("Enter");
  await settle(page, "The price has changed to €30.00 each");
  assert.equal(await page.locator(".notice.good").count(), 0, "the earlier success is gone");
  await settle(page, "is placed, for €30.00");
  await stat(page, "Lowest before the reduction", "€32.50");
  // As for an item whose retained prices cover less than 30 days.
  const json = { prices: [], lowest_30_days_cents: null };
  await page.route("**/v1/items/4/prices", (route) => route.fulfill({ json }));
  await open(page, "/items/4");
  await stat(page, "Price", "€14.00");
  assert.doesNotMatch(await page.textContent(".stats"), /Lowest/);
  await page.unrouteAll();
}
