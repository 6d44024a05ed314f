// Stock in several places. From here on, the store must keep `commit_until_shipped`.

import assert from "node:assert/strict";
import {
  act,
  api,
  audit,
  download,
  drop,
  fill,
  hideTimeouts,
  open,
  openForm,
  page,
  press,
  scan,
  see,
  settle,
} from "../browser.mjs";

const ITEM = "/items/40001";
const lamps = (quantity) => ({ lines: [{ sku: "ARC-1", quantity }] });
const choice = (scope, name = "location") => scope.locator(`select[name=${name}]`);

async function expectShelves(expected) {
  const { locations } = await api("GET", `/v1${ITEM}`);
  assert.deepEqual(Object.fromEntries(locations.map((at) => [at.location, at.on_hand])), expected);
}

/** Another place is another page. */
async function choosePlace(value, name) {
  await choice(page, name).selectOption(value);
  await choice(page, name).locator(`[value=${value}][selected]`).waitFor({ state: "attached" });
}

async function preview(Units, expected = "This is a preview") {
  await fill(page, { "SKU or title": "ARC-1", Units });
  await press(page, "Add");
  await see(page, ".sheet", "ARC-1");
  await press(page, /^Preview/);
  await settle(page, expected);
}

async function book(where) {
  await press(page, `Book 1 item ${where}`);
  await settle(page, "” is booked");
}

export async function onePlaceHasNoChoice() {
  await api("PUT", "/v1/policy/stock", { commit_until_shipped: true });
  const item = { title: "Arc lamp", topic: "Lamps", sku: "ARC-1", price_cents: 900, stock: 20 };
  await api("PUT", `/v1${ITEM}`, item);
  await open(page, ITEM);
  await page.reload();
  await openForm(page, "Count");
  assert.doesNotMatch(await page.locator("body").innerText(), /location|Move goods/i);
}

export async function goodsAreMoved() {
  await api("PUT", "/v1/locations/town", { pooled: true, title: "High Street" });
  await api("PUT", "/v1/locations/van", { pooled: false });
  await open(page, "/stock");
  await page.getByRole("link", { name: "Move goods" }).click();
  await choosePlace("town", "to");
  await fill(page, { Reference: "T-1" });
  await preview("21", "20");
  await press(page, "Remove");
  await preview("6");
  await audit(page);
  await book("from main to High Street");
  await choosePlace("van", "to");
  await fill(page, { Reference: "T-2" });
  await drop(page, "van.csv", Buffer.from("SKU,Quantity\nARC-1,2\n"));
  await settle(page, "This is a preview");
  await book("from main to van");
  await expectShelves({ main: 12, town: 6, van: 2 });
}

export async function draftMovesWithItsLocation() {
  await open(page, "/stock");
  await see(page, "h1", /^Stock/);
  await choice(page).selectOption("town");
  await see(page, "tbody tr:only-child [data-title='High Street']", /^6$/);
  await page.getByRole("link", { name: "Count the stock" }).click();
  await preview("5");
  await see(page, "[data-title=Difference]", /^-1$/);
  await choosePlace("main");
  await see(page, ".sheet", "ARC-1");
  await choosePlace("town");
  await press(page, /^Preview/);
  await settle(page, "This is a preview");
  await book("at High Street");
  await open(page, "/receive?location=town");
  await fill(page, { "Reference of the delivery": "DN-9" });
  await drop(page, "note.csv", Buffer.from("SKU,Quantity\nARC-1,3\n"));
  await settle(page, "This is a preview");
  await book("at High Street");
  await expectShelves({ main: 12, town: 8, van: 2 });
}

export async function itemShowsItsShelves() {
  await open(page, ITEM);
  await act(page, "Set safety stock: High", { "Safety stock": "2" }, "keeps 2 units back");
  await see(page, "[aria-label=Ledger] tr:first-child td.right.wraps", /^22$/);
  await choice(page).selectOption("town");
  await see(page, "tr:last-child", /transfer from main.*\+66\D/);
  await act(page, "Write off", { Lost: "1" }, "21 in all");
  await act(page, "Receive", { units: "2", Reference: "DN-10" }, "23 in all");
  await act(page, "Count", { Counted: "7" }, "21 in all");
  await expectShelves({ main: 12, town: 7, van: 2 });
  await audit(page);
}

export async function ordersNameTheirLocation() {
  await hideTimeouts(page);
  const { id } = await api("POST", "/v1/orders", lamps(2));
  await open(page, `/orders/${id}`);
  const dialog = await openForm(page, /^Ship/);
  assert.equal(await choice(dialog).inputValue(), "");
  await choice(dialog).selectOption("town");
  // The form is built again after this conflict, and must keep the choice.
  await api("PATCH", `/v1/orders/${id}`, { label: "paid" });
  await press(dialog, "Ship");
  await settle(page, "is shipped");
  await choice(await openForm(page, /^Return/)).selectOption("van");
  await press(dialog, "Return");
  await see(page, ".timeline", /Shipped.*at High Street.*Returned.*at van/);

  await open(page, "/orders/new");
  await page.getByLabel("Kind of sale").selectOption("handed");
  await choice(page).selectOption("town");
  await scan(page, "ARC-1");
  await see(page, ".line", "ARC-1");
  await press(page, "Place order");
  await settle(page, "is placed");
  await expectShelves({ main: 12, town: 4, van: 3 });
  await open(page, "/orders?location=town");
  await see(page, "tbody tr", "High Street");
  await open(page, "/sales?location=town");
  // 3 lamps have left town, and 1 of them has come back to the van.
  await see(page, "[aria-label=Locations] tr", /^High Street31€27/);
  await open(page, "/files?location=town");
  assert.match(await download(page, "Export stock"), /ARC-1.*town/);
}

export async function reservationsHaveNoLocation() {
  await open(page, "/reservations");
  await see(page, "h1", "Reservations");
  assert.equal(await choice(page).count(), 0);
}

export async function scanWithoutDestinationIsIgnored() {
  await open(page, "/move");
  await see(page, ".heading", "This needs two locations");
  await scan(page, "ARC-1");
  await see(page, ".notice", "Choose two locations first");
  await press(page.locator(".notice", { hasText: "Choose two" }), "Dismiss");
}

export async function arrowKeysReachEachLocation() {
  await open(page, "/count");
  await see(page, "h1", "Count the stock");
  await choice(page).focus();
  for (const name of ["town", "van"]) {
    await page.keyboard.press("ArrowDown");
    await page.locator(`select:focus [value=${name}][selected]`).waitFor({ state: "attached" });
  }
}

export async function refusedShipmentStatesOutcomeOnce() {
  await hideTimeouts(page);
  const { id } = await api("POST", "/v1/orders", lamps(5));
  await open(page, `/orders/${id}`);
  const dialog = await openForm(page, /^Ship/);
  await choice(dialog).selectOption("town");
  await press(dialog, "Ship");
  const refusal = await dialog.locator(".note.bad").innerText();
  assert.equal(refusal.match(/Nothing was changed/g).length, 1, refusal);
  await press(dialog, "Close");
}

export async function shelfNumbersCanBeLeftOut() {
  await open(page, "/move?to=van");
  await fill(page, { Reference: "T-3" });
  await drop(page, "picks.csv", Buffer.from("SKU,Quantity,Lagerort\nARC-1,1,A-3\n"));
  await settle(page, "Choose the columns above");
  await page.getByLabel("Lagerort").selectOption("");
  await settle(page, "This is a preview");
  await book("from main to van");
}

export async function shelfBelowZeroHasRemedies() {
  const item = { title: "Wall lamp", topic: "Lamps", price_cents: 900, stock: 5 };
  await api("PUT", "/v1/items/40002", item);
  const sale = { already_sold: true, handed_over: true, location: "town" };
  await api("POST", "/v1/orders", { ...sale, lines: [{ item: 40002, quantity: 2 }] });
  await open(page, "/");
  await page.getByRole("link", { name: /^Needs a count: [1-9]/ }).click();
  await see(page, "tbody tr", /Wall lamp.*3 available.*2 sold beyond the books/);
  await page.getByRole("link", { name: "Wall lamp" }).click();
  await see(page, ".sum li", /− 2 below zero at High Street.*the transfer.*Count at High Street/);
  await api("POST", "/v1/items/40002/stock", { set: 0, reason: "count", location: "town" });
  await see(page, ".sum li", "− 2 withheld after a count at High Street");
  await see(page, "[aria-label=Ledger] tr:first-child td.right.wraps", /^5$/);
  await see(page, ".row", "2 units at High Street, counted");
  await audit(page);
  await act(page, "Offer again", {}, "5 units available");
}

export async function doubledUnitsNeedConsent() {
  const [first, second] = [40008, 40108];
  for (const [id, sku] of [
    [first, "DESK-1"],
    [second, "DESK-2"],
  ]) {
    const item = { title: "Desk lamp", topic: "Lamps", sku, price_cents: 900, stock: 0 };
    await api("PUT", `/v1/items/${id}`, item);
    await api("POST", "/v1/deliveries", { reference: "DN-77", lines: [{ sku, quantity: 6 }] });
  }
  const available = async (id) => (await api("GET", `/v1/items/${id}`)).available;
  const consent = page.getByLabel("These goods are new");
  const refusal = /to main already\. That was on \d+ \w+ \d{4}.* their own reference\./;
  await open(page, `/items/${first}?location=town`);
  const delivery = await openForm(page, "Receive");
  await fill(delivery, { "Received units": "6", Reference: "DN-77" });
  await press(delivery, "Receive");
  await see(delivery, ".note.bad", refusal);
  await press(delivery, "Close");
  await act(page, "Count", { Counted: "2" }, "2 withheld");
  assert.equal(await available(first), 6);
  const recount = await openForm(page, "Count");
  await fill(recount, { Counted: "3" });
  await consent.check();
  await press(recount, "Count");
  await settle(page, "9 in all");
  assert.equal(await available(first), 7);

  await open(page, "/receive?location=town");
  await fill(page, { "Reference of the delivery": "DN-77" });
  await drop(page, "note.csv", Buffer.from("SKU,Quantity\nDESK-1,6\n"));
  await see(page, ".note.bad", refusal);

  await open(page, "/count?location=town");
  await drop(page, "count.csv", Buffer.from("SKU,Counted\nDESK-2,2\n"));
  await see(page, ".note.warn", "Units of DESK-2 are withheld");
  await audit(page);
  await consent.check();
  await see(page, "[data-title='Available in all']", /^8$/);
  await book("at High Street");
  assert.equal(await available(second), 8);
  await consent.waitFor({ state: "hidden" });

  const part = { reference: "C-77", location: "town", part: "aisle" };
  await api("POST", "/v1/counts", { ...part, lines: [{ sku: "DESK-2", quantity: 5 }] });
  await open(page, "/counts?location=town&reference=C-77");
  const finish = await openForm(page, /^Finish$/);
  await consent.check();
  await press(finish, "Finish");
  await settle(page, "“C-77” is done");
  assert.equal(await available(second), 11);
}
