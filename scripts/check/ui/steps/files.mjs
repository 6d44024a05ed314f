// Imports and exports.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import {
  api,
  audit,
  download,
  drop,
  open,
  page,
  picture,
  press,
  scan,
  second,
  see,
  settle,
  until,
} from "../browser.mjs";

export async function droppedSpreadsheetIsImported() {
  await open(second, "/shop?q=matcha");
  await open(page, "/stock");
  await press(page, "Import and export", "link");
  await see(page, "h1", "Import and export");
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
  await until("the export", async () =>
    (await download(page, "Export items")).includes("Matcha-Set"),
  );
}

export async function columnsAreChosen() {
  const column = (name) => page.getByRole("combobox", { name });
  await open(page, "/files");
  await see(page, "h1", "Import and export");
  const table = "sku,Cost,Laden,Regal\nTEA-10,2.00,5.20,Green\nTEA-11,3.00,51.10,Green\n";
  await drop(page, "prices.csv", Buffer.from(table));
  await settle(page, "Choose the columns above");
  assert.equal(await column("sku").inputValue(), "sku");
  await column("Cost").selectOption("Price");
  await settle(page, "This is a preview");
  await column("Laden").selectOption("Price");
  await settle(page, "This is a preview");
  assert.equal(await column("Cost").inputValue(), "", "a field has one column");
  await see(page, "[aria-label=Changes] tbody tr:first-child", /TEA-11.*Price5\.1151\.10$/);
  await audit(page);
  await picture(page, "import");
  await press(page, "Import 2 rows");
  await settle(page, "Imported 2 rows");
  const { price_cents, topic } = await api("GET", "/v1/items/110");
  assert.deepEqual([price_cents, topic], [520, "Shelf 10"]);

  await drop(page, "stock.csv", Buffer.from("sku,stock,Cost\nTEA-10,7,2.00\n"));
  await settle(page, "Choose the columns above");
  await press(page, "Use these columns");
  await settle(page, "This is a preview");

  await drop(page, "new.csv", Buffer.from("SKU,Name,Price\nNEW-1,Tray,7\n"));
  await press(page, "Create new items without a category");
  await see(page, "p.muted", "new items get Uncategorized");
}

async function preview(table) {
  await open(page, "/files");
  await see(page, "h1", "Import and export");
  await drop(page, "count.csv", Buffer.from(table));
  await settle(page, "This is a preview");
}

export async function previewShowsResultingStock() {
  await preview("SKU,Stock\nTEA-40,40\n");
  await see(page, "[aria-label='First rows'] tbody tr", /TEA-40.*100$/);
  await see(page, ".note.warn", "use Receive a delivery");
  await page.focus("select[name=Stock]");
  await scan(page, "SKU-1");
  await press(page, "Dismiss");
  assert.equal(await page.inputValue("select[name=SKU]"), "sku", "a scan chooses no column");
  await press(page, "Import 1 row");
  await settle(page, "Imported 1 row. The stock in the file is not used for 1 existing item");
}

export async function importUndoesNoSale() {
  const stock = async (id) => (await api("GET", `/v1/items/${id}`)).stock;
  await preview("SKU,Stock\nTEA-41,99\nTEA-42,40\n");
  await page.getByLabel("Stock in the file").selectOption("For all items");
  await settle(page, "This is a preview");
  await see(page, "[aria-label=Changes] tr", /TEA-41.*10099$/);
  // The sale is after all that the page can check.
  const isImport = (url) => url.pathname === "/v1/import" && !url.searchParams.has("dry_run");
  async function sellFirst(route) {
    const { id } = await api("POST", "/v1/orders", { lines: [{ item: 141, quantity: 5 }] });
    await api("POST", `/v1/orders/${id}/ship`, {});
    await route.continue();
  }
  await page.route(isImport, sellFirst, { times: 1 });
  await press(page, "Import 2 rows");
  await settle(page, "On hand after import", "th");
  assert.deepEqual([await stock(141), await stock(142)], [95, 40]);
  await see(page, ".note.warn", "not the stock of 1 item");
  await see(page, "[aria-label=Changes] tbody tr:only-child", /TEA-41.*9599$/);
  await audit(page);
  await press(page, "Import 2 rows");
  await settle(page, "Imported 2 rows.");
  assert.equal(await stock(141), 99);
}

export async function importAsksAgainAfterNewPrice() {
  await preview("SKU,Price\nTEA-43,6.00\n");
  await api("PATCH", "/v1/items/143", { price_cents: 700 });
  await press(page, "Import 1 row");
  await settle(page, "Items have changed since the preview");
  await see(page, "[aria-label=Changes] tr", /7\.006\.00$/);
  // A sale does not delay a price list.
  const order = await api("POST", "/v1/orders", { lines: [{ item: 143, quantity: 1 }] });
  assert.equal(order.total_cents, 700);
  await press(page, "Import 1 row");
  await settle(page, "Imported 1 row.");
}
