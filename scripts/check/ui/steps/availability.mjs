// Why units are not available, and the questions of a sheet. It needs the locations of
// locations.mjs.

import assert from "node:assert/strict";
import {
  act,
  api,
  audit,
  drop,
  fill,
  open,
  openForm,
  origin,
  page,
  press,
  see,
  settle,
} from "../browser.mjs";

const read = (id) => api("GET", `/v1/items/${id}`);
const create = (id, sku, stock) =>
  api("PUT", `/v1/items/${id}`, { title: sku, topic: "Vases", sku, price_cents: 900, stock });
const sheet = (sku, quantity) => Buffer.from(`SKU,Quantity\n${sku},${quantity}\n`);
const countIn = (location, sku, quantity) =>
  api("POST", "/v1/counts", { reference: `C-${sku}`, location, lines: [{ sku, quantity }] });

async function expectShelves(id, expected) {
  const { locations } = await read(id);
  const used = locations.filter((at) => at.on_hand);
  assert.deepEqual(Object.fromEntries(used.map((at) => [at.location, at.on_hand])), expected);
}

async function openSheet(path, title) {
  await open(page, "/stock");
  await see(page, "h1", /^Stock/);
  await open(page, path);
  await see(page, "h1", title);
}

async function addLine(sku, Units) {
  await fill(page, { "SKU or title": sku, Units });
  await press(page, "Add");
  await see(page, ".sheet", sku);
  await press(page, /^Preview/);
}

async function book() {
  await press(page, /^Book 1 item/);
  await settle(page, "” is booked");
}

export async function itemShowsItsSum() {
  await create(40201, "VASE-1", 9);
  await open(page, "/items/40201");
  await see(page, "h1", "VASE-1");
  assert.equal(await page.locator(".sum").count(), 0);

  const lines = (quantity) => [{ sku: "VASE-1", quantity }];
  await api("POST", "/v1/reservations", { reference: "<b>cart</b>", lines: lines(2) });
  const order = await api("POST", "/v1/orders", { reference: "WEB-5", lines: lines(1) });
  await countIn("town", "VASE-1", 3);
  await see(page, ".sum", /^12 on hand.*− 2 reserved.*− 1 sold.*− 3 withheld.*= 6 available$/);
  await see(page, ".sum .muted", "Count this item at main");
  await see(page, `.sum a[href='#/orders/${order.id}']`, "WEB-5");
  await audit(page);
  await act(page, "Count at main", { Counted: "6" }, "9 in all");
  await see(page, ".sum", /^9 on hand.*= 6 available$/);
  await page.getByRole("link", { name: /^Reservation \d+ · <b>cart<\/b>$/ }).click();
  await see(page, "h1", "Reservations");
  await see(page, "tbody tr:only-child", "2 × VASE-1");

  // A node of an earlier version replies as this one does to a route that it lacks.
  const response = await page.request.get(`${origin}/v1/items/40201/unknown`);
  assert.equal(response.status(), 404);
  await page.route("**/availability", (route) => route.fulfill({ response }));
  await open(page, "/items/40201");
  await see(page, "h1", "VASE-1");
  assert.equal(await page.locator(".sum, #connection .note").count(), 0);
}

export async function belowZeroBeginsWithFewestUnits() {
  const sale = { already_sold: true, handed_over: true, location: "town" };
  for (const [id, sku, stock] of [
    [40202, "VASE-2", 9],
    [40203, "VASE-3", 2],
    [40204, "VASE-4", 5],
  ]) {
    await create(id, sku, stock);
    await api("POST", "/v1/orders", { ...sale, lines: [{ sku, quantity: 1 }] });
  }
  await open(page, "/");
  await page.getByRole("link", { name: /^Needs a count: [1-9]/ }).click();
  await page.locator("[name=sort] [value=available][selected]").waitFor({ state: "attached" });
  await see(page, "tbody", /VASE-3.*1 available.*VASE-4.*4 available.*VASE-2.*8 available/);
}

export async function bookedCountIsReleased() {
  await create(40205, "VASE-5", 6);
  const sent = [];
  await page.route(/\/v1\/counts/, (route) => {
    sent.push(route.request().url() + route.request().postData());
    return route.continue();
  });
  await openSheet("/count?location=town", "Count the stock");
  await drop(page, "count.csv", sheet("VASE-5", 2));
  await settle(page, "This is a preview");
  await book();
  assert.doesNotMatch(sent.join(), /new_goods(=|":)false/);
  assert.equal((await read(40205)).available, 6);
  await act(page, "Release as new goods", {}, "has released 1 item");
  await see(page, "main [data-title=Note]", "now offered as new goods");
  assert.equal((await read(40205)).available, 8);

  await create(40206, "VASE-6", 6);
  const part = { reference: "C-78", location: "town", part: "aisle" };
  await api("POST", "/v1/counts", { ...part, lines: [{ sku: "VASE-6", quantity: 2 }] });
  await open(page, "/counts?location=town&reference=C-78");
  await act(page, /^Finish$/, {}, "Some units are withheld");
  await act(page, "Release as new goods", {}, "has released 1 item");
  assert.equal((await read(40206)).available, 8);

  await open(page, "/items/40206?location=town");
  await act(page, /^Count:/, { Counted: "3" }, "1 withheld");
  await act(page, "Release as new goods", {}, "9 units available");
}

export async function deliveryFindsItsOrder() {
  await create(40207, "VASE-7", 0);
  const lines = [{ sku: "VASE-7", quantity: 10 }];
  for (const reference of ["PO-20", "PO-21"]) {
    await api("POST", "/v1/deliveries", { reference, expected: true, lines });
  }
  const incoming = async (reference) =>
    (await api("GET", `/v1/deliveries?reference=${reference}`)).papers[0].incoming;
  const choose = (name) => page.getByRole("radio", { name }).check();
  const expectNoAdvice = async () =>
    assert.doesNotMatch(await page.locator("main").innerText(), /pygmy receive|same lines/);

  await openSheet("/receive", "Receive a delivery");
  await fill(page, { "Reference of the delivery": "DN-20" });
  await addLine("VASE-7", "4");
  await settle(page, "Choose the order");
  assert.equal(await page.getByRole("radio", { checked: false }).count(), 3);
  assert.equal(await page.getByRole("button", { name: /^Book/ }).count(), 0);
  await expectNoAdvice();
  await audit(page);
  await choose("PO-21");
  await see(page, "[data-title=Incoming]", /^6$/);
  await book();
  await see(page, ".note.good", "“DN-20” is booked");
  assert.deepEqual([await incoming("PO-20"), await incoming("PO-21")], [10, 6]);

  await fill(page, { "Reference of the delivery": "DN-21" });
  await drop(page, "note.csv", sheet("VASE-7", 3));
  await settle(page, "Choose the order");
  await choose("No order");
  await book();
  await expectNoAdvice();
  assert.deepEqual([await incoming("PO-20"), await incoming("PO-21")], [10, 6]);

  await fill(page, { "Reference of the delivery": "DN-21" });
  await drop(page, "note.csv", sheet("VASE-7", 3));
  await settle(page, "Nothing is left to book");
  await choose("PO-20");
  await see(page, "[data-title=Note]", "now counts for the order");
  await book();
  assert.deepEqual([await incoming("PO-20"), (await read(40207)).stock], [7, 7]);
}

export async function pastTransferAsksAboutCount() {
  for (const [id, sku, answer, shelves] of [
    [40208, "VASE-8", "Before", { main: 4, town: 2 }],
    [40209, "VASE-9", "Since", { main: 4, town: 4 }],
  ]) {
    await create(id, sku, 6);
    await countIn("town", sku, 2);
    await openSheet("/move?location=main&to=town", "Move goods");
    await fill(page, { Reference: `T-${sku}` });
    await page.getByLabel("Type").selectOption("Has already happened");
    await addLine(sku, "2");
    await settle(page, "before that count, or since?");
    assert.doesNotMatch(await page.locator("main").innerText(), /happened.at/);
    await audit(page);
    await press(page, `${answer} that count`);
    await settle(page, `have moved ${answer.toLowerCase()} the count`);
    await book();
    await expectShelves(id, shelves);
    assert.equal((await read(id)).available, 6);
  }
}

export async function countListsItemsToCountAgain() {
  await api("PUT", "/v1/locations/yard", { pooled: true });
  await create(40210, "URN-1", 0);
  await create(40211, "URN-2", 0);
  const place = { location: "yard" };
  const delivery = (reference, sku) =>
    api("POST", "/v1/deliveries", { ...place, reference, lines: [{ sku, quantity: 4 }] });
  await delivery("DN-30", "URN-1");
  await delivery("DN-31", "URN-2");
  const count = { ...place, reference: "C-80" };
  const lines = [{ sku: "URN-1", quantity: 4 }];
  await api("POST", "/v1/counts", { ...count, part: "aisle", lines });
  await delivery("DN-32", "URN-2");
  await api("POST", "/v1/counts", { ...count, finish: true, full: true });
  await open(page, "/counts?location=yard&reference=C-80");
  await page.reload();
  await see(page, "[aria-label='Count again'] tr", /URN-2.*yard8/);
  await audit(page);
  const dialog = await openForm(page, "Count: URN-2");
  await fill(dialog, { Counted: "8" });
  await press(dialog, "Count");
  await settle(page, "8 units on hand");
  await page.locator("[aria-label='Count again']").waitFor({ state: "detached" });
}

export async function unrelatedReplacementShowsReason() {
  await openSheet("/receive?location=town&reference=DN-30&steps=replace", "Receive a delivery");
  await drop(page, "note.csv", sheet("URN-2", 1));
  await see(page, ".note.bad", /would also remove URN-1 at yard.*quantity of 0/);
  await press(page, "Discard");
}
