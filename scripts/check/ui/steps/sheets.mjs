// Deliveries and counts while the shop sells.

import assert from "node:assert/strict";
import {
  act,
  api,
  audit,
  drop,
  fill,
  hideTimeouts,
  loseReplies,
  open,
  openForm,
  page,
  phone,
  picture,
  press,
  scan,
  see,
  settle,
  stat,
  until,
} from "../browser.mjs";

const AT_TILL = { already_sold: true, handed_over: true };
const sell = (item, quantity, kind) =>
  api("POST", "/v1/orders", { lines: [{ item, quantity }], ...kind });
const deliver = (reference, item, quantity) =>
  api("POST", "/v1/deliveries", { reference, lines: [{ item, quantity }] });
const writeOff = (item, units, reference) =>
  api("POST", `/v1/items/${item}/stock`, { delta: -units, reason: "damaged", reference });
const onHand = async (item) => (await api("GET", `/v1/items/${item}`)).on_hand;

/** A value for “Counted at” of about an hour ago. */
const earlier = (seconds = "") =>
  new Date(Date.now() - 3_600_000).toISOString().slice(0, 16) + seconds;
const lastRow = async (item) => (await api("GET", `/v1/items/${item}/ledger`)).rows[0];

async function preview(window, expected = "This is a preview") {
  await press(window, /^Preview/);
  await settle(window, expected);
}

/** Opens the page without the notices of earlier steps, and scans each code once. */
async function begin(path, Reference, ...codes) {
  await open(page, path);
  await page.reload();
  await hideTimeouts(page);
  await fill(page, { Reference });
  for (const code of codes) {
    await scan(page, code);
    await see(page, ".sheet", code);
  }
}

async function openItem(id) {
  await open(page, `/items/${id}`);
  await page.reload();
  await see(page, "h2", "Ledger");
}

async function book() {
  await press(page, /^Book/);
  await settle(page, "” is booked");
}

/** Delays the requests to this address until the returned function is called. */
async function hold(address) {
  let release;
  const released = new Promise((resolve) => (release = resolve));
  await page.route(address, async (route) => {
    await released;
    let response;
    await until(address, async () => (response = await route.fetch()).ok());
    await route.fulfill({ response });
  });
  return release;
}

export async function itemIsReceivedWhileItSells() {
  await hideTimeouts(page);
  await open(page, "/items/160");
  const values = { units: "12", Reference: "note-1" };
  const dialog = await openForm(page, "Receive");
  await fill(dialog, values);
  await sell(160, 1, AT_TILL);
  const sent = page.waitForRequest("**/stock");
  await press(dialog, "Receive");
  assert.equal((await sent).headers()["if-match"], undefined);
  await settle(page, "111 units on hand");
  await act(page, "Receive", values, "is booked already");
  await press(page, "Close");
}

export async function deliveryFileIsBookedOnce() {
  const { id } = await sell(161, 102, { already_sold: true });
  const dropRows = (text) => drop(page, "note.csv", Buffer.from(text));
  await open(page, "/receive");
  await fill(page, { "Reference of the delivery": "note-2" });
  await dropRows("SKU,Quantity\nTEA-61,5\nTEE-62,1\n");
  await settle(page, '"TEE-62" in row 3');
  await dropRows("SKU,Ordered,Anna\nTEA-61,9,5\nTEA-61,9,7\n");
  await settle(page, "Choose the columns above");
  await page.getByLabel("Anna").selectOption("Units");
  await settle(page, "This is a preview");
  await audit(page);
  await picture(page, "receive");
  await loseReplies(page, "**/v1/deliveries?*");
  await press(page, "Book 1 item");
  await settle(page, "none is booked twice");
  await page.unrouteAll();
  await settle(page, "“note-2” is booked");
  await see(page, ".note", `No longer waiting as a result: Order ${id}`);
  await fill(page, { Reference: "note-2", "SKU or title": "TEA-61", Units: "12" });
  await press(page, "Add");
  await preview(page, "Nothing is left to book");
  assert.equal(await onHand(161), 112);

  await open(page, "/count");
  await see(page, "h1", "Count");
  const saved = Date.now();
  await sell(166, 1, AT_TILL);
  await drop(page, "count.csv", Buffer.from("SKU,Counted\nTEA-66,98\nTEA-67,101\n"), saved);
  await settle(page, "fill in “Counted at”");
  await press(page, "Book 2 items");
  await settle(page, "” is booked");
  assert.equal(await onHand(166), 97);
}

export async function scannedCountKeepsSales() {
  // From the reload on, the phone's clock is wrong. That of Playwright would also stamp the keys.
  await phone.addInitScript(() => (Date.now = () => new Date().getTime() + 3_600_000));
  const { id } = await sell(164, 95);
  await open(phone, "/count");
  await see(phone, "h1", "Count");
  await scan(phone, "TEA-63");
  await phone.getByRole("spinbutton", { name: "TEA-63" }).fill("97");
  // One item sells after it was counted, and the other one before.
  for (const item of [163, 164]) await sell(item, 2, AT_TILL);
  await phone.reload();
  await see(phone, ".sheet", "TEA-63");
  for (const code of ["TEA-63", "TEA-64"]) await scan(phone, code);
  await phone.getByRole("spinbutton", { name: "TEA-64" }).fill("90");
  await preview(phone);
  await audit(phone);
  await press(phone, "Book 2 items");
  await settle(phone, "” is booked");
  await stat(phone, "Units missing", 10);
  await see(phone, ".note", `Waiting for stock as a result: Order ${id}`);
  assert.deepEqual([await onHand(163), await onHand(164)], [96, 90]);
  assert.equal(await phone.evaluate(() => localStorage.length), 0);
}

export async function bookingEmptiesDraftOfLeftPage() {
  await begin("/receive", "note-3", "TEA-300");
  await preview(page);
  const release = await hold("**/v1/deliveries?*");
  await press(page, /^Book/);
  await open(page, "/count");
  await see(page, "h1", "Count");
  await open(page, "/receive");
  await see(page, "h1", "Receive");
  await scan(page, "TEA-301");
  await see(page, ".sheet", "TEA-301");
  release();
  await see(page, ".notice", "“note-3” is booked");
  await fill(page, { Reference: "note-4" });
  await preview(page);
  await press(page, /^Book/);
  await settle(page, "“note-4” is booked");
  assert.deepEqual([await onHand(400), await onHand(401)], [101, 101]);
}

export async function unknownBookingSurvivesReload() {
  await begin("/receive", "note-5", "TEA-302");
  await preview(page);
  await loseReplies(page, "**/v1/deliveries?*");
  await press(page, /^Book/);
  await see(page, ".note", "none is booked twice");
  await page.unrouteAll();
  await begin("/receive", "note-6");
  await see(page, ".note.warn", "sent as “note-5”");
  await preview(page);
  await see(page, ".note.warn", "sent as “note-5”");
  await press(page, "Remove");
  await see(page, ".note", "Nothing is booked yet");
}

export async function countedDeliveryIsNotAddedAgain() {
  await begin("/receive", "note-7", "TEA-303");
  await api("POST", "/v1/counts", { reference: "aisle-1", lines: [{ item: 403, quantity: 101 }] });
  await preview(page);
  await book();
  assert.equal(await onHand(403), 101);
}

export async function bookingWaitsForSlowScan() {
  await begin("/count", "aisle-2", "TEA-304");
  await preview(page);
  const release = await hold("**/v1/items?*");
  await scan(page, "TEA-304");
  const leave = () => dispatchEvent(new Event("beforeunload", { cancelable: true }));
  const leavesUnasked = await page.evaluate(leave);
  await press(page, /^Book/);
  release();
  await settle(page, "This is a preview");
  await book();
  assert.deepEqual([await onHand(404), leavesUnasked], [2, false]);
}

export async function correctedFileKeepsItsTime() {
  await begin("/count", "aisle-3");
  await drop(page, "count.csv", Buffer.from("SKU,Counted\nTEA-305,99\nTEE-306,100\n"));
  await settle(page, '"TEE-306" in row 3');
  await sell(405, 2, AT_TILL);
  // The time of a file has whole seconds.
  await page.waitForTimeout(2000);
  await drop(page, "count.csv", Buffer.from("SKU,Counted\nTEA-305,99\nTEA-306,100\n"));
  await settle(page, "This is a preview");
  await book();
  assert.equal(await onHand(405), 97);
}

export async function saleBetweenScansIsNamed() {
  await begin("/count", "aisle-4", "TEA-307", "TEA-308");
  for (const item of [407, 408]) await sell(item, 1, AT_TILL);
  await scan(page, "TEA-307");
  await see(page, ".sheet > :first-child", "TEA-307");
  await preview(page);
  await see(page, ".note.warn", "between the scans of TEA-307 (-1).");
  await book();
}

export async function ignoredScansShareOneNote() {
  await begin("/receive", "note-8");
  for (let unit = 0; unit < 3; unit++) await scan(page, "TEE-1");
  await see(page, ".notice:only-child", "“TEE-1” is ignored 3 times");
  await press(page, "Dismiss");
}

export async function timeOfCountHasSeconds() {
  await begin("/count", "aisle-5", "TEA-310");
  const at = earlier(":37");
  await fill(page, { "Counted at": at });
  await preview(page);
  await book();
  assert.equal(Date.parse((await lastRow(410)).happened_at), Date.parse(`${at}Z`));
}

export async function fileIsReadInGivenEncoding() {
  await begin("/count", "aisle-5");
  await drop(page, "count.csv", Buffer.from("SKU,Counted,Name\nTEA-311,90,Thé vert\n", "latin1"));
  await settle(page, "Line 2 is not UTF-8");
  await fill(page, { Encoding: "windows-1252" });
  await page.keyboard.press("Tab");
  await settle(page, "This is a preview");
  await press(page, "Discard");
}

export async function questionAboutRowsHasButtons() {
  await begin("/receive", "note-31");
  const rows = "SKU,Qty,Status\nTEA-311,2,Shipped\nTEA-61,3,Cancelled\n";
  await drop(page, "note.csv", Buffer.from(rows));
  await settle(page, "the first on line 3");
  await press(page, "These rows are to be left out");
  await settle(page, "This is a preview");
  await see(page, "button", "Book 1 item");
  await press(page, "Discard");
}

export async function secondTabLeavesDetailsOfFile() {
  await begin("/count", "aisle-6");
  const at = earlier();
  await fill(page, { "Counted at": at });
  const opened = page.waitForEvent("popup");
  await page.evaluate(() => void window.open(location.href));
  const tab = await opened;
  async function addInTab() {
    await fill(tab, { Reference: "aisle-7", "SKU or title": "TEA-312" });
    await press(tab, "Add");
    await see(tab, ".sheet", "TEA-312");
  }
  // The other tab counts before the file is dropped, and again afterwards.
  await addInTab();
  await see(page, ".sheet", "TEA-312");
  await press(tab, "Remove");
  await page.locator(".drop").waitFor();
  await drop(page, "count.csv", Buffer.from("SKU,Counted\nTEA-311,90\n"));
  await settle(page, "This is a preview");
  await addInTab();
  assert.equal(await page.getByLabel("Reference").inputValue(), "aisle-6");
  await fill(page, { Reference: "aisle-6b" });
  await preview(page);
  await book();
  const { reference, happened_at } = await lastRow(411);
  assert.deepEqual([reference, Date.parse(happened_at)], ["aisle-6b", Date.parse(`${at}Z`)]);
  for (const one of [page, tab]) {
    assert.equal(await one.getByLabel("Reference").inputValue(), "aisle-7");
    assert.equal(await one.getByLabel("Counted at").inputValue(), "");
  }
  await tab.close();
  await press(page, "Remove");
}

export async function skippedPalletIsNamed() {
  await deliver("DN-1", 413, 1);
  await begin("/receive", "DN-1", "TEA-313", "TEA-314");
  await preview(page);
  await see(page, ".note.warn", /preview.*booked already: TEA-313\. .*“DN-1\/2”/);
  await book();
  await see(page, ".note.warn", /is booked.*booked already: TEA-313\./);
}

export async function otherQuantityIsExplained() {
  await deliver("DN-2", 415, 24);
  await begin("/receive", "DN-2", "TEA-315");
  await preview(page, "such as “DN-2/2”");
  assert.doesNotMatch(await page.textContent(".note.bad"), /pygmy|--/);
  await fill(page, { Reference: "DN-2/2" });
  await preview(page);
  await book();
  assert.equal(await onHand(415), 125);
}

export async function refusedLinesAreNotMarkedAsSent() {
  await begin("/receive", "DN-3", "TEA-316");
  await preview(page);
  await deliver("DN-3", 416, 24);
  await press(page, /^Book/);
  await settle(page, "Nothing was changed");
  await fill(page, { Reference: "DN-3/2" });
  await see(page, ".note", "Nothing is booked yet");
  await press(page, "Remove");
}

export async function ledgerLeavesOutSales() {
  await writeOff(417, 3, "dropped");
  for (let sale = 0; sale < 3; sale++) await sell(417, 1, AT_TILL);
  await openItem(417);
  for (const name of ["Receive", "Write off"]) {
    await see(await openForm(page, name), ".timeline", "-3 damaged");
    await press(page, "Close");
  }
  await page.getByLabel("Without sales").check();
  await see(page, "tbody tr:first-child", "dropped");
  await page.reload();
  await see(page, "tbody tr:first-child", "dropped");
  assert.equal(await page.locator("th", { hasText: "committed" }).count(), 0);
}

export async function itemIsWrittenOffOnceWhileItSells() {
  await openItem(418);
  const dialog = await openForm(page, "Write off");
  await fill(dialog, { units: "3" });
  // No unit is left available.
  await sell(418, 100);
  await loseReplies(page, "**/stock");
  await dialog.locator(".primary").dblclick();
  await settle(page, "The outcome is unknown");
  await page.unrouteAll();
  await settle(page, "97 units on hand. Customers wait for 3.");
  await hideTimeouts(page);
  const values = { units: "1", Reference: "leak" };
  await act(page, "Write off", values, "96 units on hand");
  await act(page, "Write off", values, "is written off already");
  await press(page, "Close");
  assert.equal(await onHand(418), 96);
}

export async function writeOffBeforeRetryIsNamed() {
  await openItem(422);
  await page.route("**/stock", (route) => route.abort());
  await act(page, "Write off", { units: "3" }, "The outcome is unknown");
  await page.unrouteAll();
  await writeOff(422, 3);
  await hideTimeouts(page);
  await settle(page, "94 units on hand");
  await press(page.locator(".notice", { hasText: "a new write-off" }), "Dismiss");
}
