// A branch's own work. It needs the locations of locations.mjs.

import assert from "node:assert/strict";
import {
  act,
  api,
  audit,
  fill,
  hideTimeouts,
  open,
  openForm,
  page,
  press,
  see,
  settle,
} from "../browser.mjs";

const ITEM = "/items/40003";
const choice = (scope, name) => scope.locator(`select[name=${name}]`);

async function town() {
  const { locations } = await api("GET", `/v1${ITEM}`);
  const { on_hand, bound = 0, available } = locations.find((at) => at.location === "town");
  return [on_hand, bound, available];
}

export async function soldOutListBecomesTransfer() {
  const item = { title: "Rain coat", topic: "Coats", sku: "COAT-1", price_cents: 900, stock: 5 };
  await api("PUT", `/v1${ITEM}`, item);
  await api("POST", "/v1/minimums", { location: "town", lines: [{ sku: "COAT-1", quantity: 2 }] });
  await open(page, "/stock?location=town&topic=Coats&available_below=1");
  await see(page, "tbody tr", /Rain coat.*Sold out/);
  await choice(page, "available_below").selectOption("reorder");
  await choice(page, "refill_from").selectOption("*");
  await see(page, "[data-title='Can be sent']", "2 from main");
  await audit(page);
  await page.getByRole("link", { name: "Transfer from main" }).click();
  await see(page, ".sheet", "COAT-1");
  await fill(page, { Reference: "T-4" });
  await press(page, /^Preview/);
  await settle(page, "This is a preview");
  await press(page, "Book 1 item from main to High Street");
  await settle(page, "” is booked");
  assert.deepEqual(await town(), [2, 0, 2]);
}

export async function unitIsPutAside() {
  await open(page, ITEM);
  await act(page, "Put aside: High", { Customer: "Ada" }, "is put aside at High Street until");
  assert.deepEqual(await town(), [2, 1, 1]);
  await open(page, "/reservations?pickup_location=town");
  await see(page, "tbody tr:only-child", /Rain coat.*Ada.*High Street/);
  await audit(page);
}

export async function orderIsMovedAndCollected() {
  await hideTimeouts(page);
  const { id } = await api("POST", "/v1/orders", { lines: [{ sku: "COAT-1", quantity: 1 }] });
  await open(page, `/orders/${id}`);
  const dialog = await openForm(page, "Change pickup");
  await choice(dialog, "pickup_location").selectOption("town");
  await press(dialog, "Change pickup");
  await settle(page, "is to be collected at High Street");
  await open(page, "/orders?state=to_collect&location=town");
  await see(page, "tbody tr:only-child", "To collect at High Street");
  await act(page, /^Hand over/, {}, "is handed over at High Street");
  assert.deepEqual(await town(), [1, 1, 0]);
}
