// Barcodes, papers and counts in parts. It needs the locations of locations.mjs.

import assert from "node:assert/strict";
import {
  act,
  api,
  audit,
  fill,
  open,
  openForm,
  page,
  press,
  scan,
  see,
  settle,
} from "../browser.mjs";

const ITEM = "/v1/items/40004";
const EAN = "2000000000015";
const inTown = async () => {
  const { locations = [] } = await api("GET", ITEM);
  return locations.find((at) => at.location === "town")?.on_hand ?? 0;
};

/** After a reload, the page is drawn again when the locations arrive. */
const seeLocations = () => see(page, "select[name=location]");

async function book(expected) {
  await press(page, /^Preview/);
  await settle(page, "This is a preview");
  await press(page, /^Book/);
  await settle(page, expected);
}

export async function unknownScanGetsItsItem() {
  await api("PUT", ITEM, { title: "Glass jug", topic: "Home", sku: "JUG-1", price_cents: 900 });
  const lines = [{ sku: "JUG-1", quantity: 5 }];
  await api("POST", "/v1/deliveries", {
    reference: "PO-9",
    location: "town",
    expected: true,
    lines,
  });
  await open(page, "/deliveries?reference=PO-9");
  await page.reload();
  await page.getByRole("link", { name: "Receive", exact: true }).click();
  await see(page, "h1", "Receive a delivery");
  await seeLocations();
  assert(await page.getByRole("radio", { name: "PO-9" }).isChecked());
  await fill(page, { "Reference of the delivery": "DN-90" });
  await scan(page, EAN);
  await scan(page, EAN);
  await see(page, ".notice", "ignored 2 times");
  await press(page, "Give it to an item");
  const dialog = page.getByRole("dialog");
  await dialog.getByLabel("Find by").fill("glass jug");
  await dialog.getByRole("radio", { name: /JUG-1/ }).check();
  await press(dialog, "Add code");
  await see(page, ".sheet", "JUG-1");
  await book("” is booked");
  const { codes, incoming } = await api("GET", ITEM);
  assert.deepEqual([codes, incoming, await inTown()], [[EAN], 3, 2]);
  await open(page, "/items/140");
  await fill(await openForm(page, "Edit"), { SKU: EAN });
  await see(page, "dialog .note", "this text sells “Glass jug”");
  await press(page, "Save");
  await see(page, "dialog", "belongs to JUG-1");
  await press(page, "Close");
}

export async function deliveryIsClosedAndUndone() {
  await open(page, "/deliveries?reference=PO-9");
  await see(page, "[data-title=Short]", "3");
  await audit(page);
  await act(page, "Close short", {}, "is done");
  assert.equal((await api("GET", ITEM)).incoming, undefined);
  await open(page, "/deliveries");
  await page.getByRole("link", { name: "DN-90" }).click();
  await act(page, "Undo", {}, "is done");
  assert.equal(await inTown(), 0);
}

export async function partsOfCountAddUp() {
  await open(page, "/count?location=town&reference=spring");
  for (const part of ["window", "aisle"]) {
    await scan(page, EAN);
    await see(page, ".sheet", "JUG-1");
    await fill(page, { "Part of": part });
    await page.reload();
    await seeLocations();
    await book(`“${part}” is kept`);
  }
  await open(page, "/counts?location=town&reference=spring");
  await see(page, "h2", "2 units of 1 item");
  await audit(page);
  await act(page, "Finish", {}, "is done");
  assert.equal(await inTown(), 2);
}
