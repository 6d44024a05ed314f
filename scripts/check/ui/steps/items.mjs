// The catalog and the stock, with 20,000 items.

import assert from "node:assert/strict";
import {
  act,
  api,
  audit,
  fill,
  open,
  origin,
  page,
  phone,
  press,
  scan,
  see,
  settle,
  stat,
  until,
} from "../browser.mjs";

export async function stockIsManaged() {
  await page.getByRole("link", { name: "Why theory" }).click();
  await act(page, "Receive", { units: "40", Reference: "delivery-7" }, "140 units on hand");
  await act(page, "Write off", { units: "5" }, "135 units on hand");
  await act(page, "Set price", { price: "14,9" }, "costs €14.90");
  await stat(page, "Price", "€14.90");
  await act(page, "Reserve", { Quantity: "60" }, "Reservation 1 is held");
  await act(page, "Sell: reservation 1", {}, "Order 3 is placed");
  await act(page, "Count", { units: "72" }, "72 units on hand");
  await act(page, "Reserve", { Quantity: "2", Customer: "grace" }, "Reservation 2 is held");
  await stat(page, "Available", 70);
  await page.getByRole("img", { name: "Unsold units: between 72 and 140, last 72." }).waitFor();
  await page.getByRole("img", { name: "Price: between €14.90 and €17.25" }).waitFor();
  await audit(page);
  await act(page, "Release: reservation 2", {}, "Reservation 2 is released");
}

export async function importTeas() {
  const row = (_, n) => `${n + 100},Green tea ${n},Shelf ${n % 67},${500 + (n % 900)},100,TEA-${n}`;
  const body = [
    "id,title,topic,price_cents,stock,sku",
    ...Array.from({ length: 20_000 }, row),
  ].join("\n");
  const headers = { "Content-Type": "text/csv", "Idempotency-Key": "large-catalog" };
  await until(
    "the import",
    async () => (await fetch(`${origin}/v1/import`, { method: "POST", headers, body })).ok,
  );
}

export async function largeCatalogIsSearched() {
  await importTeas();
  await open(phone, "/stock");
  await see(phone, "[role=status]", "48 items shown");
  await phone.getByLabel("Search").fill("tea-1999");
  await see(phone, "[role=status]", "11 items shown");
  for (const text of ["TEA-19999", "20098", "green 19997"]) {
    await phone.getByLabel("Search").fill(text);
    await see(phone, "tbody tr:only-child", text === "20098" ? "19998" : text.split(" ").at(-1));
  }
  await audit(phone);
}

export async function backButtonKeepsRowsAndPosition() {
  await open(page, "/stock?topic=Shelf+3");
  await press(page, "Show more");
  await see(page, "[role=status]", "96 items shown");
  const last = page.locator("tbody a").last();
  await last.focus();
  const position = await page.evaluate(() => scrollY);
  await last.press("Enter");
  await see(page, "h2", "Ledger");
  await page.goBack();
  await see(page, "[role=status]", "96 items shown");
  assert.equal(await page.evaluate(() => scrollY), position);
}

export async function itemIsCreatedEditedAndDeactivated() {
  await open(phone, "/stock");
  const values = { Title: "Teapot", Category: "Pots", SKU: "4006381333931", Price: "24,9" };
  await act(phone, "New item", { ...values, "Units on hand": "12" }, "Teapot is created");
  await phone.locator(".notice a").tap();
  await stat(phone, "Price", "€24.90");
  const path = `/v1/items/${phone.url().split("/").at(-1)}`;
  await press(phone, "Edit");
  await fill(phone, { Title: "Iron teapot" });
  await audit(phone);
  await api("PATCH", path, { price_cents: 2590 });
  await press(phone, "Save");
  await settle(phone, "“Iron teapot” is saved");
  await act(phone, "Deactivate", {}, "is not for sale");
  const { price_cents, stock, active } = await api("GET", path);
  assert.deepEqual([price_cents, stock, active], [2590, 12, false]);
  await act(phone, /^Activate/, {}, "is for sale");

  await open(phone, "/items/20099");
  await see(phone, "h1", "Green tea 19999");
  await act(phone, "Deactivate", {}, "is not for sale");
  await act(phone, "Delete", {}, "is deleted");
  await see(phone, ".heading", "This item does not exist");
}

export async function scannerOpensItems() {
  await open(page, "/stock");
  await page.getByLabel("Search").focus();
  await scan(page, "4006381333931");
  await see(page, "h1", "Iron teapot");
  await page.getByRole("button", { name: "Buy" }).focus();
  await scan(page, "TEA-404-X");
  await see(page, ".notice.bad", "“TEA-404-X” is ignored. No item has this SKU");
  assert.equal(await page.locator("dialog").count(), 0, "the code pressed no button");
  await press(page, "Dismiss");
  await scan(page, "TEA-7");
  await see(page, "h1", /^Green tea 7$/);
}

export async function countUndoesNoSale() {
  await press(page, "Count");
  await see(page, "dialog", "100 on hand");
  // A code that is scanned by mistake is not sent as the count.
  await scan(page, "96385074");
  await api("POST", "/v1/orders", { lines: [{ sku: "TEA-7", quantity: 5 }] });
  assert.equal(await page.textContent("dialog [role=alert]"), "");
  await see(page, "dialog", "The count is as of");
  await fill(page, { "Counted units": "99" });
  await page.keyboard.press("Enter");
  await settle(page, "94 units on hand");
}

export async function reorderPointShowsLowStock() {
  await open(page, "/items/170");
  await see(page, "h1", "Green tea 70");
  for (const [text, stored] of [
    ["0", 0],
    ["", undefined],
    ["100", 100],
  ]) {
    await act(page, "Edit", { "Reorder point": text }, "is saved");
    assert.equal((await api("GET", "/v1/items/170")).reorder_point, stored);
    await see(page, ".stats", new RegExp(`Available100${text && `Reorder point${text}`}$`));
  }
  await open(page, "/");
  await page.getByRole("link", { name: "To reorder: 1 item" }).click();
  await see(page, "tbody tr:only-child", "TEA-70");
  await see(page, "[data-title='Reorder at']", /^100$/);
}
