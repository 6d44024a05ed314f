// Barcode scans in each kind of field, and typing that must not be taken for one.

import assert from "node:assert/strict";
import {
  api,
  audit,
  fill,
  hideTimeouts,
  open,
  page,
  press,
  scan,
  see,
  settle,
  type,
} from "../browser.mjs";
import { importTeas } from "./items.mjs";

const valueOf = (label) => page.getByLabel(label, { exact: true }).first().inputValue();
const ignored = (code) => see(page, ".notice, .note", `The scan “${code}” is ignored`);

async function openDraft() {
  await open(page, "/orders/new");
  await page.reload();
  await hideTimeouts(page);
  await page.locator("[type=search]:focus").waitFor();
}

/** What the earlier steps leave behind, for a run without them. */
export async function storeIsFilled() {
  await api("PUT", "/v1/policy/currency", { currency: "EUR" });
  await api("PUT", "/v1/policy/stock", { commit_until_shipped: true });
  await importTeas();
}

export async function scanEditsNoFieldOfDraft() {
  await openDraft();
  await scan(page, "TEA-20");
  await fill(page, { Quantity: "2" });
  await scan(page, "TEA-21");
  assert.equal(await valueOf("Quantity"), "2");
  await see(page, ".sums", "€15.61");
  await page.locator("[name=quantity]:focus").waitFor();
  await page.getByLabel("Customer").focus();
  await type(page, [..."Bb", "ArrowLeft"]);
  // Other endings, and a slow scanner whose radio pauses.
  await type(page, [..."TEA-21", "Tab"], [1]);
  await type(page, [..."TEA-21", "Enter", "Enter"], [30, 30, 90, 20]);
  await type(page, "o");
  await see(page, ".sums", "€26.03");
  assert.equal(await valueOf("Customer"), "Bob");
  await page.getByRole("checkbox").focus();
  await scan(page, "A B");
  await ignored("A B");
  assert(await page.getByRole("checkbox").isChecked());
}

export async function scanMatchesSkusOnly() {
  await openDraft();
  for (const code of ["1042", "Dummies", "2"]) {
    await scan(page, code);
    await see(page, ".notice", `“${code}” is ignored. No item has this SKU`);
  }
  await see(page, ".empty", "No lines yet");
  await type(page, [..."1042", "Enter"]);
  await see(page, ".notice", "“Green tea 942” is added for “1042”");
}

export async function fastTypingIsKept() {
  await openDraft();
  await page.getByLabel("Customer").focus();
  // 200 words a minute, and the last keys almost at once.
  await type(page, [..."Ada King", "Tab"], [90, 90, 80, 90, 70, 90, 20, 20, 20]);
  await type(page, [..."12", "Enter"], [25]);
  assert.deepEqual([await valueOf("Customer"), await valueOf("Reference")], ["Ada King", "12"]);
  await scan(page, "-web");
  await press(page, "Use as “Reference”");
  assert.equal(await valueOf("Reference"), "12-web");
}

export async function scanChangesNoDialog() {
  await hideTimeouts(page);
  await open(page, "/items/122");
  await press(page, "Receive");
  await see(page, "dialog", "100 on hand");
  await scan(page, "96385074");
  await type(page, [..."96385074", "Enter"], [5, 5, 5, 5, 250, 5, 5, 5, 5]);
  assert.equal(await valueOf("Received units"), "");
  await ignored("96385074");
  assert.equal(await page.locator(".scans button").count(), 0, "a barcode is no quantity");
  await audit(page);
  await press(page, "Close");
  await press(page, "Buy");
  await type(page, [..."TEA-22", "Enter", "Enter"], [1]);
  await ignored("TEA-22");
  // The quantity 1 is still selected.
  await type(page, ["3", "Enter"]);
  await settle(page, "is placed, for €15.66");
  await page.locator(".notice.good a").click();
  await press(page, /^Ship/);
  await see(page, "dialog", "Tracking number");
  await scan(page, "TEA-22");
  await ignored("TEA-22");
  assert.equal(await valueOf("Tracking number (optional)"), "");
  assert.equal(await page.textContent("dialog [role=alert]"), "");
  assert.equal((await api("GET", "/v1/items/122")).committed, 3);
}

export async function scanChangesNoFilter() {
  await open(page, "/orders?from=2020-01-02");
  for (const [name, code, value] of [
    ["state", "Can", ""],
    ["from", "11122031", "2020-01-02"],
  ]) {
    await page.focus(`[name=${name}]`);
    await scan(page, code);
    assert.equal(await page.inputValue(`[name=${name}]`), value);
    await ignored(code);
    await press(page, "Dismiss");
  }
  assert.match(page.url(), /orders\?from=2020-01-02$/);
}

/** Outside a field, both characters would open the quick search of Firefox. */
export async function slashOpensNoSearch() {
  for (const [id, code] of [
    [123, "CUP/BLUE"],
    [124, "CUP'S"],
  ]) {
    await api("POST", `/v1/items/${id}/codes`, { codes: [code] });
  }
  await open(page, "/count");
  await page.getByRole("heading", { name: "Count the stock" }).click();
  for (const code of ["CUP/BLUE", "CUP'S", "TEA-25"]) await scan(page, code);
  await see(page, ".sheet", /TEA-25.*TEA-24.*TEA-23/);
  for (let line = 0; line < 3; line++) await press(page, "Remove");
}
