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
  second,
  see,
  settle,
  until,
} from "../browser.mjs";

export async function droppedSpreadsheetIsImported() {
  await open(second, "/shop?q=matcha");
  await open(page, "/stock");
  await page.getByRole("link", { name: "Import and export" }).click();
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
}
