// Entering, finding, shipping and refunding orders.

import assert from "node:assert/strict";
import {
  act,
  api,
  audit,
  fill,
  loseReplies,
  open,
  page,
  phone,
  picture,
  press,
  scan,
  second,
  see,
  settle,
  until,
} from "../browser.mjs";

/** The order that `orderIsEntered` places. */
let entered;

const line = (window, name) => window.getByRole("form", { name, exact: true });
const total = (window, amount) => see(window, ".sums", amount);

/** Places the draft, and returns the order. */
async function place(window, amount) {
  await total(window, amount);
  await press(window, "Place order");
  await settle(window, "is placed");
  const path = await window.locator(".notice.good a").getAttribute("href");
  return api("GET", `/v1${path.slice(1)}`);
}

async function openDraft(window) {
  await open(window, "/orders");
  await window.getByRole("link", { name: "New order" }).click();
  await window.locator("[type=search]:focus").waitFor();
}

async function expectOrders(window, ids) {
  const shown = () => window.locator("tbody td:first-child").allTextContents();
  const wanted = ids.map((id) => `Order ${id}`).join();
  await until(wanted, async () => (await shown()).join() === wanted);
}

export async function orderIsFoundReturnedAndCancelled() {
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

export async function orderIsEntered() {
  await api("PUT", "/v1/policy/stock", { commit_until_shipped: true });
  const postage = { title: "Gift wrap", topic: "Service", price_cents: 200, track_stock: false };
  await api("POST", "/v1/items", postage);
  await openDraft(page);
  for (const code of ["TEA-1", "nothing", "4006381333931", "TEA-1"]) await scan(page, code);
  await see(page, ".notice.bad", "“nothing” is ignored");
  await press(page, "Dismiss");
  await total(page, "€35.92");
  await page.getByLabel("Add an item").fill("gift");
  await press(page, "Gift wrap");
  await fill(line(page, "Iron teapot"), { Quantity: "2", Discount: "1,80" });
  await fill(page, { Customer: "lin", "Discount on the order": "5", Shipping: "4.90" });
  await picture(page, "new-order");
  await fill(line(page, "Iron teapot"), { Quantity: "13" });
  await api("PATCH", "/v1/items/101", { price_cents: 550 });
  await press(page, "Place order");
  await settle(page, "“Green tea 1” costs €5.50 now. “Iron teapot” has 12 available.");
  await audit(page);
  await fill(line(page, "Iron teapot"), { Quantity: "2" });
  entered = await place(page, "€62.90");
  assert.equal(entered.total_cents, 6290);
  const { lines, discount_cents, shipping_cents, customer } = entered;
  assert.deepEqual(
    [lines.map((line) => line.total_cents), discount_cents, shipping_cents, customer],
    [[1100, 5000, 200], 500, 490, "lin"],
  );
  await see(page, ".empty", "No lines yet");
}

export async function readyOrdersAreShipped() {
  await openDraft(phone);
  await scan(phone, "TEA-2");
  await fill(phone, { "Discount on the order": "0.02" });
  const later = await place(phone, "€5.00");
  await open(phone, "/orders");
  await phone.getByRole("link", { name: "Ready to ship" }).tap();
  await expectOrders(phone, [entered.id, later.id]);
  await audit(phone);
  await act(phone, `Ship: order ${entered.id}`, { "Iron teapot": "1" }, "is partly shipped");
  await act(phone, `Ship: order ${later.id}`, {}, `Order ${later.id} is shipped`);
  await expectOrders(phone, [entered.id]);
  await press(phone, "Ship: ");
  await see(phone, ".packing", /^Iron teapot · 4006381333931$/);
  await audit(phone);
  await scan(phone, "DE-4711");
  await press(phone, "Use as “Tracking number”");
  await phone.keyboard.press("Enter");
  await settle(phone, `Order ${entered.id} is shipped`);
  await see(phone, ".empty", "No order matches");
}

export async function waitingOrderIsPartlyShipped() {
  await api("PATCH", "/v1/items/104", { backorder_limit: 5 });
  const { id } = await api("POST", "/v1/orders", { lines: [{ item: 104, quantity: 103 }] });
  await open(page, "/stock?q=TEA-4");
  await see(page, "tr", /TEA-4.*3 back-ordered/);
  await open(page, `/orders/${id}`);
  await see(page, ".badge", "Waiting for stock");
  assert.equal(await page.getByRole("button", { name: "Return" }).count(), 0);
  await act(page, /^Ship/, {}, "is partly shipped");
  await see(page, ".timeline", "100 × Green tea 4");
}

export async function lostReplyEmptiesDraft() {
  await openDraft(page);
  await scan(page, "TEA-5");
  await total(page, "€5.05");
  await loseReplies(page, "**/v1/orders");
  await press(page, "Place order");
  await settle(page, "The outcome is unknown");
  await see(page, ".empty", "No lines yet");
  await page.unrouteAll();
  await settle(page, "is placed, for €5.05");
  assert.equal((await api("GET", "/v1/items/105")).available, 99);
}

export async function orderIsReturnedRefundedAndLabelled() {
  await open(phone, `/orders/${entered.id}`);
  await act(phone, "Return: Iron teapot", { Refund: "20" }, "return is recorded: refund €20.00");
  await act(phone, /^Refund/, { Amount: "4,90", Reason: "late" }, "refunds of the order: €24.90");
  await act(phone, "Edit", { Label: "paid" }, "is saved");
  await see(phone, ".timeline", /Shipped.*Shipped.*DE-4711.*Returned.*Refunded.*€4\.90 · late/);
  await audit(phone);
}

export async function ordersAreFiltered() {
  // The window is in Tokyo, whose date differs from that of UTC for nine hours a day.
  const date = (days) => {
    const time = Date.parse(entered.placed_at) + (9 + 24 * days) * 3_600_000;
    return new Date(time).toISOString().slice(0, 10);
  };
  await open(phone, "/orders");
  await press(phone, "Filters");
  await phone.getByLabel("State").selectOption("Cancelled");
  await expectOrders(phone, [1]);
  await phone.getByLabel("State").selectOption("Any");
  for (const [values, ids] of [
    [{ Label: "paid" }, [entered.id]],
    [{ "Sold from": date(1) }, []],
    [{ "Sold from": date(0), "Sold until": date(0) }, [entered.id]],
    [{ "Sold from": "", "Sold until": date(-1) }, []],
    [{ Label: "", "Sold until": "", Find: "TEA-1" }, [entered.id]],
  ]) {
    for (const [name, value] of Object.entries(values)) {
      await phone.getByLabel(name, { exact: true }).fill(value);
    }
    await expectOrders(phone, ids);
  }
}

export async function importedOrderIsMarked() {
  const lines = [{ title: "Chai", quantity: 1, unit_price_cents: 1800 }];
  const orders = [{ number: "10248", placed_at: "1996-07-04T12:00:00Z", lines }];
  const { first_order: id } = await api("POST", "/v1/orders/import", { orders });
  await open(page, `/orders/${id}`);
  await see(page, ".heading .badge", "Imported");
  await see(page, "main", "1996");
  assert.equal(await page.locator("td a").count(), 0);
}

/** The decimals of a store with items cannot change, so only the page is told of other ones. */
export async function amountsFollowTheDecimals() {
  for (const [currency, decimals, price, shipping, amount, cents] of [
    ["JPY", 0, "503", "300", "JP¥803", 803],
    ["KWD", 3, "0.503", "1,25", "KWD\u00a01.753", 1753],
  ]) {
    const json = { currency, decimals };
    await page.route("**/v1/policy/money", (route) => route.fulfill({ json }));
    await openDraft(page);
    await scan(page, "TEA-3");
    assert.equal(await page.getByLabel("Price", { exact: true }).inputValue(), price);
    await fill(page, { Shipping: "1.2345" });
    await total(page, "–");
    await fill(page, { Shipping: shipping });
    assert.equal((await place(page, amount)).total_cents, cents);
    await page.unrouteAll();
  }
}

export async function customerIsFoundByPartOfName() {
  const sell = async (customer) =>
    (await api("POST", "/v1/orders", { lines: [{ item: 150, quantity: 1 }], customer })).id;
  const [ada, zoe] = [await sell("Ada Lovelace"), await sell("Zoë Glover")];
  await open(page, "/orders");
  for (const [Find, ids] of [
    ["Lovelace", [ada]],
    ["LOVE", [zoe, ada]],
    ["ada lovelace", [ada]],
    ["zoe", [zoe]],
  ]) {
    await fill(page, { Find });
    await expectOrders(page, ids);
  }
  // As in a long history, the first request ends before it has found an order.
  const { next_cursor } = await api("GET", "/v1/orders?sort=-id&limit=1");
  await page.route(
    ({ searchParams }) => searchParams.has("customer_contains") && !searchParams.has("cursor"),
    (route) => route.fulfill({ json: { orders: [], next_cursor } }),
  );
  await fill(page, { Find: "lace" });
  await see(page, ".card", /No match so far.*Not all orders were searched/);
  await audit(page);
  await press(page, "Show more");
  await expectOrders(page, [ada]);
  assert.equal(await page.locator(".card .note").count(), 0);
  await page.unrouteAll();
}
