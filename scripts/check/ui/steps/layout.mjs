// What fits on the screen of a phone and of a laptop, in a store with several locations.

import assert from "node:assert/strict";
import {
  LAPTOP,
  PHONE,
  api,
  newWindow,
  open,
  origin,
  page,
  phone,
  press,
  scan,
  see,
  work,
} from "../browser.mjs";
import { expectNothingCutOff, lineOf, paper, report } from "../chain.mjs";

/** How many of these elements are on the first screen as a whole. */
const onFirstScreen = (page, selector) =>
  page.locator(selector).evaluateAll((all) => {
    const fits = (one) => one.getBoundingClientRect().bottom + scrollY <= innerHeight;
    return all.filter(fits).length;
  });

export async function phoneShowsSixItems() {
  await open(phone, "/");
  await phone.reload();
  await see(phone, "[data-title='High Street']");
  await see(phone, ".today a");
  const items = await onFirstScreen(phone, "tbody tr");
  assert(items >= 6, `${items} items`);
}

export async function phoneShowsScannedLines() {
  await open(phone, "/count");
  // The stock, which is still shown for a moment, also has a choice of locations.
  await see(phone, "[name=code]");
  await see(phone, "select[name=location]");
  for (const code of ["TEA-1", "TEA-2", "TEA-3"]) await scan(phone, code);
  await see(phone, ".sheet", "TEA-3");
  assert.equal(await onFirstScreen(phone, "[name=code], .sheet .packing"), 4);
  for (let line = 0; line < 3; line++) await press(phone, "Remove");
}

export async function tablesFitLaptop() {
  const lines = [{ sku: "TEA-90", quantity: 1, shipped: 1, location: "town" }];
  const happened_at = new Date(Date.now() - 2 * 86_400_000).toISOString();
  const report = { revision: 1, happened_at, lines };
  await api("PUT", "/v1/channel-orders/till:3fa9c1d2e4b7:501", report);
  for (const path of ["/", "/items/190", "/orders"]) {
    await open(page, path);
    await page.reload();
    await see(page, "table", "High Street");
    const hidden = await page
      .locator(".scroll")
      .evaluateAll((all) => all.map((one) => one.scrollWidth - one.clientWidth));
    assert.equal(Math.max(...hidden), 0, path);
  }
  const { height } = await page.locator("tbody tr").first().boundingBox();
  assert(height < 50, `an order takes ${height} px`);
}

const LONG_ITEMS = 500;
const LONG_TITLE = "Hand-thrown stoneware teapot with bamboo handle and stainless strainer, glazed";
const LONG_NAME = "Maximiliane Featherstonehaugh-Cholmondeley von Hohenzollern";

/** Long texts in each table. Returns the paths of an item and of an order. */
async function fillWithLongTexts() {
  const items = Array.from({ length: LONG_ITEMS }, (_, place) => ({
    sku: `STONEWARE-TEAPOT-GLAZED-${place}`,
    title: `${LONG_TITLE} no. ${place}`,
    topic: "Long",
    price_cents: 123_456,
    reorder_point: 5,
    stock_at: { main: 12_345, town: 4, port: 3 },
  }));
  await api("POST", "/v1/items/batch", { items });
  const [first, second] = items;
  const promise = { customer: LONG_NAME, lines: [lineOf(first, 1), lineOf(second, 2)] };
  const reference = "marketplace:405-1234567-7654321";
  const order = await api("POST", "/v1/orders", { ...promise, reference, channel: "marketplace" });
  await api("POST", "/v1/orders", { ...promise, pickup_location: "town", reference: LONG_NAME });
  await api("POST", "/v1/reservations", { ...promise, pickup_location: "port" });
  await report("till-at-the-harbour:2027-000123", 1, [{ ...lineOf(second, 9), shipped: 9 }], {
    location: "port",
  });
  await paper("deliveries", `DN of ${LONG_NAME}`, first, 7, { location: "town" });
  await paper("transfers", `T of ${LONG_NAME}`, first, 1, { from: "main", to: "port" });
  await paper("counts", `C of ${LONG_NAME}`, first, 2, { location: "port" });
  return [`/items/${order.lines[0].item}`, `/orders/${order.id}`];
}

/** The pictures in the directory `pages` are for a look at each page. */
export async function longTextsAreNotCutOff() {
  const paths = [
    ...(await fillWithLongTexts()),
    ...["/stock?topic=Long", "/stock?topic=Long&location=port", "/shop?topic=Long"],
    ...["/orders", "/orders?state=open", "/pick-list", "/reservations?q=maximiliane"],
    ...["/deliveries", "/transfers", `/counts?reference=C of ${LONG_NAME}`],
    ...["/orders/new", "/receive", "/count", "/move?to=port", "/minimums", "/losses", "/files"],
    ...["/channels", "/sales", "/devices", "/cluster", "/numbers"],
  ];
  for (const viewport of [LAPTOP, PHONE]) {
    const window = await newWindow({ viewport });
    await open(window, "/");
    await see(window, "select[name=location]");
    for (const [place, path] of paths.entries()) {
      await open(window, path);
      await see(window, "tbody tr, .tile, .chart, .drop, .empty");
      const picture = `${work}/pages/${viewport.width}-${String(place).padStart(2, "0")}.png`;
      await window.screenshot({ path: picture });
      await expectNothingCutOff(window, path);
      const buttons = await window.locator("tbody tr:first-child button:visible").count();
      assert(buttons <= (await window.locator("tbody").count()), `${path}: ${buttons} buttons`);
    }
    await window.goto(`${origin}/docs`);
    await window.locator("meta[name=viewport]").waitFor({ state: "attached" });
    await window.close();
  }
}
