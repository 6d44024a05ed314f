// What fits on the screen of a phone and of a laptop, in a store with several locations.

import assert from "node:assert/strict";
import { api, open, page, phone, press, scan, see } from "../browser.mjs";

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
