// Forms whose object a colleague changes, and the wording of refusals.

import assert from "node:assert/strict";
import {
  act,
  api,
  audit,
  fill,
  hideTimeouts,
  loseReplies,
  open,
  page,
  press,
  scan,
  see,
  settle,
} from "../browser.mjs";

const CONFLICT = "has changed since this form was opened";
const dialog = page.locator("dialog[open]");
const units = (quantity, item = 130) => ({ lines: [{ item, quantity }] });

/** Opens a new order of €21.20, and returns its path in the API. */
async function openOrder() {
  const { id } = await api("POST", "/v1/orders", units(4));
  await open(page, `/orders/${id}`);
  await see(page, "h1", `Order ${id}`);
  return `/v1/orders/${id}`;
}

/** Sends a form after the request of a colleague. The form must change nothing, and show `news`. */
async function collide(path, name, values, [method, below, body], news) {
  await page.keyboard.press("Escape");
  await dialog.waitFor({ state: "detached" });
  await press(page, name);
  await dialog.waitFor();
  await fill(dialog, values);
  const { version } = await api(method, path + below, body);
  await dialog.locator(".primary").press("Enter");
  await settle(page, CONFLICT);
  await see(page, "dialog", news);
  await page.locator("dialog [role=alert]:focus").waitFor();
  assert.equal((await api("GET", path)).version, version, name);
}

async function sendAgain(expected) {
  await dialog.locator(".primary").press("Enter");
  await settle(page, expected);
}

export async function orderFormsSendTheirVersion() {
  await hideTimeouts(page);
  const path = await openOrder();
  const refund = ["POST", "/return", { refund_cents: 490, reason: "postage" }];
  await collide(path, /^Refund/, { Amount: "4.90" }, refund, "refund €4.90 · postage");
  assert.equal(await dialog.getByLabel("Amount").inputValue(), "");
  await audit(page);
  const ship = ["POST", "/ship", units(1)];
  await collide(path, "Cancel order", {}, ship, /Shipped.*1 × Green tea 30/);
  const back = ["POST", "/return", { ...units(1), restock: true }];
  await collide(path, "Return", {}, back, "No units are left to return");
  assert(await dialog.locator(".primary").isHidden());
  await collide(path, /^Ship/, {}, ship, /Returned.*Shipped/);
  assert.equal(await dialog.getByLabel("Green tea").inputValue(), "2");
  await collide(path, "Edit", { Label: "gift" }, ["PATCH", "", { customer: "kim" }], "kim");
  await sendAgain("is saved");
  const { label, customer } = await api("GET", path);
  assert.deepEqual([label, customer], ["gift", "kim"]);
}

export async function stockFormsSendTheirVersion() {
  await hideTimeouts(page);
  const path = "/v1/items/131";
  await open(page, "/items/131");
  const delivery = (reference) => ({ delta: 10, reason: "received", reference });
  await api("POST", `${path}/stock`, delivery("note-9"));
  const loss = ["POST", "/stock", { delta: -1, reason: "damaged" }];
  await collide(path, "Write off", { units: "2" }, loss, /109 on hand.*note-9.*written off 1 unit/);
  await sendAgain("107 units on hand");
  const { id } = await api("POST", "/v1/reservations", { ...units(1, 131), ttl_seconds: 3600 });
  const held = `/v1/reservations/${id}`;
  await collide(held, "Sell", {}, ["PUT", "/lines", units(2, 131)], "2 × Green tea 31");
  await collide(held, "Release", {}, ["PUT", "/lines", units(3, 131)], "3 × Green tea 31");
  await sendAgain("is released");
  await act(page, "Deactivate", {}, "is not for sale");
  await collide(path, "Delete", {}, ["POST", "/stock", delivery("note-10")], "117 units on hand");
  const forget = async () => (await import("/ui/api.js")).prepare("POST", "/v1/orders/1/cancel");
  await assert.rejects(page.evaluate(forget), /needs the version/);
}

export async function retryKeepsItsVersion() {
  const path = await openOrder();
  await loseReplies(page, "**/return");
  await act(page, /^Refund/, { Amount: "1" }, "The outcome is unknown");
  await page.unrouteAll();
  await settle(page, "All refunds of the order: €1.00");
  await page.route("**/return", (route) => route.abort());
  await act(page, /^Refund/, { Amount: "2" }, "The outcome is unknown");
  await page.unrouteAll();
  await api("POST", `${path}/return`, { refund_cents: 200 });
  await see(page, ".facts", "Refunded€3.00");
  await settle(page, CONFLICT);
  await press(page, "Dismiss");
  assert.equal((await api("GET", path)).refunded_cents, 300);
}

export async function refusalsUseLabelsAndCurrency() {
  await hideTimeouts(page);
  async function refuse(name, values, expected) {
    await act(page, name, values, `${expected}. Nothing was changed.`);
    await press(page, "Close");
  }
  const tooHigh = "“Amount” must be at most €21.20";
  await openOrder();
  await refuse(/^Refund/, { Amount: "99" }, tooHigh);
  await refuse(/^Refund/, { Amount: "0" }, "Enter at least €0.01");
  await refuse(/^Ship/, { "Green tea": "0" }, "Enter at least one unit to ship");
  await act(page, /^Ship/, { Tracking: "x".repeat(999) }, "“Tracking number” is too long");
  await open(page, "/items/132");
  await refuse("Write off", { units: "101" }, "at most 100. If more are missing, use “Count”");
  await refuse("Reserve", { Minutes: "525600" }, "“Minutes” must be at most 1,440");
  await press(page, "Receive");
  await fill(dialog, { units: "4012345678901" });
  await dialog.locator("input:out-of-range").waitFor();
  await open(page, "/orders/new");
  await page.locator("[type=search]:focus").waitFor();
  await scan(page, "TEA-32");
  await fill(page.locator(".line"), { Discount: "6" });
  await fill(page, { Shipping: "5" });
  await press(page, "Place order");
  await settle(page, "The discount on “Green tea 32” exceeds its price.");
}

export async function unclearRefundIsEntered() {
  await hideTimeouts(page);
  const path = await openOrder();
  await api("POST", `${path}/ship`, units(2));
  await api("POST", `${path}/refund`, units(1));
  await act(page, "Cancel order", {}, "Enter the amount");
  await see(page, "dialog .note", "from €5.30 to €10.60");
  await fill(dialog, { Refund: "5.30" });
  await sendAgain("is cancelled: refund €5.30");
}
