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
