// A form books what it shows: corrections, forgotten drafts, and what a form proposes.

import assert from "node:assert/strict";
import {
  act,
  api,
  drop,
  fill,
  follow,
  open,
  openForm,
  page,
  press,
  scan,
  see,
  settle,
} from "../browser.mjs";
import {
  PORT,
  TOWN,
  book,
  choosePlace,
  enter,
  expectShelves,
  lineOf,
  newItem,
  paper,
  preview,
  report,
} from "../chain.mjs";

const minutesAgo = (minutes) => new Date(Date.now() - minutes * 60_000).toISOString();
const chosen = (name) => page.locator(`dialog select[name=${name}]`).inputValue();

/** After a reload, the page is drawn again when the locations arrive. */
export async function pageKnowsTheBranches() {
  await open(page, "/");
  await page.reload();
  await page.locator("select[name=location]", { hasText: PORT }).waitFor();
}

export async function replacedTransferKeepsItsPaper() {
  const vase = await newItem("VASE", { main: 20 });
  await paper("transfers", "T-9", vase, 5, { from: "main", to: "town" });
  await open(page, "/transfers?reference=T-9");
  await follow(page, /^Replace$/);
  await see(page, ".sheet", "VASE");
  await choosePlace(page, "to", "port");
  await preview(page);
  await press(page, /^Book/);
  await settle(page, `“T-9” is booked from main to ${PORT}`);
  await expectShelves(vase, { main: 15, port: 5 });
}

export async function orderStaysOrderAtOtherLocation() {
  const pan = await newItem("PAN");
  await open(page, "/receive");
  await fill(page, { Reference: "PO-8" });
  await page.getByLabel("Type").selectOption("Is on order");
  await choosePlace(page, "location", "town");
  await enter(page, "pan", 8);
  await preview(page);
  await see(page, "th", "Ordered");
  await press(page, /^Book/);
  await settle(page, `“PO-8” is booked at ${TOWN}`);
  await expectShelves(pan, {});
}

export async function forgottenDraftIsAQuestion() {
  const [knife, fork] = [await newItem("KNIFE"), await newItem("FORK")];
  await paper("deliveries", "DN-400", knife, 12);
  await paper("deliveries", "PO-10", fork, 3, { expected: true });
  await open(page, "/deliveries?reference=DN-400");
  await follow(page, /^Replace$/);
  await see(page, ".sheet", "KNIFE");
  await open(page, "/deliveries?reference=PO-10");
  await follow(page, /^Receive$/);
  await see(page, ".note", "still has 1 line of the correction of “DN-400”");
  await press(page, "Discard its lines");
  await fill(page, { Reference: "DN-401" });
  await enter(page, "FORK", 3);
  await book(page, "“DN-401” is booked at main");
  await expectShelves(knife, { main: 12 });
  await expectShelves(fork, { main: 3 });
}

export async function receivedOrderLeadsToItsDelivery() {
  await open(page, "/deliveries");
  await fill(page, { Find: "po-10" });
  await see(page, "tbody tr:only-child", /PO-10.*Received/);
  await follow(page, "PO-10");
  await see(page, "p", "Received with DN-401");
  assert.equal(await page.getByRole("button", { name: "Undo" }).count(), 0);
}

export async function droppedLineIsAQuestion() {
  const [cup, jar] = [await newItem("CUP"), await newItem("JAR")];
  await api("POST", "/v1/deliveries", {
    reference: "DN-5",
    lines: [lineOf(cup, 4), lineOf(jar, 6)],
  });
  await open(page, "/deliveries?reference=DN-5");
  await follow(page, /^Replace$/);
  await page.getByRole("spinbutton", { name: "The CUP" }).fill("3");
  await book(page, "” is booked");
  await expectShelves(cup, { main: 3 });
  await expectShelves(jar, { main: 6 });
  await open(page, "/receive?reference=DN-5&steps=replace");
  await enter(page, "CUP", 2);
  await preview(page, "also has JAR. Are these lines to be removed?");
  await press(page, "Book, and remove 1 line");
  await settle(page, "” is booked");
  await expectShelves(jar, {});
}

export async function rebookedNoteHasItsFirstTime() {
  const bowl = await newItem("BOWL");
  await paper("deliveries", "DN-6", bowl, 6, { happened_at: minutesAgo(30) });
  await paper("counts", "C-6", bowl, 6, { location: "town", happened_at: minutesAgo(10) });
  await open(page, "/deliveries?reference=DN-6");
  await act(page, "Undo", {}, "is done at main");
  await open(page, "/receive?location=town");
  await fill(page, { Reference: "DN-6" });
  await enter(page, "BOWL", 6);
  await preview(page, "has the time of that booking");
  await press(page, /^Book/);
  await settle(page, "” is booked");
  await expectShelves(bowl, { town: 6 });
}

export async function locationFollowsToTheItem() {
  const rug = await newItem("RUG", { town: 4 });
  await open(page, "/stock?location=town&q=RUG");
  await follow(page, "The RUG");
  await see(page, "h1", "The RUG");
  const dialog = await openForm(page, /^Count/);
  assert.equal(await chosen("location"), "town");
  await fill(dialog, { Counted: "3" });
  await see(dialog, ".effect", `On hand at ${TOWN}: 4 → 3`);
  await press(dialog, "Count");
  await settle(page, `3 units on hand at ${TOWN}`);
  await expectShelves(rug, { town: 3 });
}

export async function shipmentAndRefundShowTheirEffect() {
  const lamp = await newItem("LAMP", { port: 5 });
  const { id } = await api("POST", "/v1/orders", { lines: [lineOf(lamp, 2)] });
  await open(page, `/orders/${id}`);
  let dialog = await openForm(page, /^Ship/);
  await see(dialog, "li", `5 at ${PORT}`);
  await see(dialog, ".effect", `Leaves the shelf at ${PORT}: 2 × The LAMP`);
  await press(dialog, "Ship");
  await settle(page, `is shipped from ${PORT}`);
  dialog = await openForm(page, /^Return/);
  assert.equal(await chosen("location"), "port");
  await see(dialog, ".effect", /Refund: .*49\.99/);
  await press(dialog, "Return");
  await settle(page, `on the shelf at ${PORT}`);
  dialog = await openForm(page, /^Refund/);
  await fill(dialog, { "The LAMP": "1" });
  await see(dialog, ".note.warn", "Refunded already: 1 unit of The LAMP");
  await press(dialog, "Refund");
  await dialog.locator("[name=further]:invalid").waitFor();
  await press(dialog, "Close");
  assert.equal((await api("GET", `/v1/orders/${id}`)).refunded_cents, 4999);
}

export async function pendingWriteStaysInView() {
  const { id } = await newItem("PEN", { main: 9 });
  const { promise: released, resolve: release } = Promise.withResolvers();
  await page.route("**/v1/orders", (route) => released.then(() => route.continue()));
  await open(page, `/items/${id}`);
  for (const isSecond of [false, true]) {
    const dialog = await openForm(page, "Buy");
    if (isSecond) await see(dialog, ".note.warn", "has no result yet");
    await press(dialog, "Buy");
    await press(dialog, "Close");
    await see(page, ".notice", "is being sent");
  }
  release();
  await settle(page, "is placed", ".notice.good ~ .notice.good");
}

export async function unknownSkuNeedsAChoice() {
  const tall = await newItem("GLASS-TALL", { main: 9 });
  await newItem("GLASS-SHORT", { main: 9 });
  await report("till:77", 1, [{ sku: "GL-X", quantity: 2, shipped: 2 }]);
  await open(page, "/sales");
  await see(page, ".note.warn", "lack the units of unknown SKUs");
  await open(page, "/channels");
  const dialog = await openForm(page, "Give it to an item: GL-X");
  await fill(dialog, { "Find by": "the glass" });
  await see(dialog, "label.check", "GLASS-SHORT");
  await dialog.getByLabel("Find by").press("Enter");
  await dialog.getByRole("radio", { name: /GLASS-TALL/ }).check();
  await see(dialog, ".effect", "9 → 7");
  await press(dialog, "Add code");
  await settle(page, "“The GLASS-TALL” has the code");
  assert.deepEqual((await api("GET", `/v1/items/${tall.id}`)).codes, ["GL-X"]);
}

export async function scannedBarcodesStayApart() {
  await open(page, "/stock?location=port");
  const dialog = await openForm(page, "New item");
  await fill(dialog, { Title: "Soap", Category: "Chain", Price: "2", SKU: "SOAP" });
  await fill(dialog, { "Units on hand": "4" });
  await dialog.getByLabel("Barcodes").focus();
  for (const code of ["036000291452", "96385074"]) await scan(page, code);
  await press(dialog, "Create");
  await settle(page, "is created");
  const [soap] = (await api("GET", "/v1/items?sku=SOAP")).items;
  assert.equal(soap.codes.length, 2);
  await expectShelves(soap, { port: 4 });
}

export async function noPartOfCountIsLost() {
  const sock = await newItem("SOCK", { port: 20 });
  async function countPart(part, units) {
    await open(page, "/count?location=port&reference=winter");
    await enter(page, "SOCK", units);
    await fill(page, { "Part of": part });
  }
  await countPart("Anna", 10);
  await book(page, "“Anna” is kept");
  await countPart("Anna", 2);
  await preview(page, "has a part “Anna” already");
  await press(page, "Keep both parts");
  await press(page, /^Book 1 item/);
  await settle(page, "“Anna (2)” is kept");
  await open(page, "/counts?location=port&reference=winter");
  await act(page, /^Finish$/, {}, "is done");
  await see(page, "[data-title=Difference]", "-8");
  await countPart("Ben", 4);
  await preview(page, "is finished already");
  await press(page, "Add to that count");
  await press(page, /^Book 1 item/);
  await settle(page, "“winter/Ben” is booked");
  await expectShelves(sock, { port: 16 });
}

export async function notesHaveNoWordsOfTheApi() {
  const [mug, tray] = [await newItem("MUG"), await newItem("TRAY")];
  const lines = [lineOf(mug, 5), lineOf(tray, 5)];
  await api("POST", "/v1/deliveries", { reference: "PO-11", expected: true, lines });
  await open(page, "/receive?order=PO-11");
  await fill(page, { Reference: "DN-11" });
  await enter(page, "MUG", 7);
  await preview(page);
  await see(page, ".note.warn", "Beyond the order");
  await see(page, "p", "PO-11 still lacks 5 of TRAY");
  assert.doesNotMatch(await page.textContent("#page"), /`|--\w/);
  await press(page, /^Book/);
  await settle(page, "” is booked");
  await drop(page, "note.csv", Buffer.from("SKU,Location,Quantity\nTRAY,port,3\n"));
  await settle(page, "The rows of the file are for other locations");
  await fill(page, { Reference: "DN-12" });
  await choosePlace(page, "location", "port");
  await page.getByRole("radio", { name: "No order" }).check();
  await press(page, /^Book/);
  await settle(page, `“DN-12” is booked at ${PORT}`);
}

export async function transferShowsBothEnds() {
  await newItem("BIN", { main: 9, port: 1 });
  await open(page, "/move?location=main&to=port");
  await enter(page, "the bin", 2);
  await preview(page);
  await see(page, `[data-title='On hand at ${PORT}']`, /^3$/);
  await press(page, "Remove");
}

export async function mistypedWriteOffIsTakenBack() {
  const vase = await newItem("URN", { town: 40 });
  await open(page, `/items/${vase.id}`);
  await api("POST", `/v1/items/${vase.id}/stock`, {
    delta: -30,
    reason: "given_away",
    location: "town",
  });
  const lost = { "Units really lost": "3" };
  await act(page, "Undo: 30 units given away", lost, `has 37 units on hand at ${TOWN}`);
  await see(page, "td", "write-off taken back");
  assert.equal(await page.locator("[aria-label=Ledger] button").count(), 0);
}

export async function countNamesShortReservations() {
  const jug = await newItem("EWER", { port: 1 });
  const promise = { lines: [lineOf(jug, 1)], pickup_location: "port" };
  const { id } = await api("POST", "/v1/reservations", promise);
  await open(page, "/count?location=port");
  await enter(page, "EWER", 0);
  await preview(page);
  await see(page, ".note.warn", `reservation ${id} lacks 1 of EWER`);
  await press(page, "Remove");
}

export async function oneItemNamesBrokenPromises() {
  const flask = await newItem("FLASK", { port: 2 });
  const promise = { lines: [lineOf(flask, 1)], pickup_location: "port" };
  const order = await api("POST", "/v1/orders", promise);
  const { id } = await api("POST", "/v1/reservations", promise);
  await open(page, `/items/${flask.id}?location=port`);
  await act(page, "Write off", { Lost: "1" }, `reservation ${id} lacks 1 of FLASK`);
  await act(page, "Count", { Counted: "0" }, `as a result: order ${order.id}.`);
  await api("POST", `/v1/orders/${order.id}/cancel`, {});
  await api("DELETE", `/v1/reservations/${id}`);
}

export async function minimumsFollowTheirFile() {
  await newItem("LADLE", { main: 1 });
  await open(page, "/minimums?location=main");
  await drop(page, "minimums.csv", Buffer.from("SKU;Location;Minimum\nLADLE;port;3\n"));
  await settle(page, "This is a preview");
  await press(page, /^Book/);
  await settle(page, `The minimums are set at ${PORT}`);
}

export async function numberWithHashIsThatOfTheShop() {
  const line = lineOf(await newItem("SIEVE", { main: 2 }), 1);
  const { id } = await api("POST", "/v1/orders", { lines: [line] });
  await report(`shop:${id}`, 1, [line]);
  await open(page, `/orders?q=%23${id}`);
  await see(page, "tbody tr:first-child", `shop:${id}`);
  assert.equal(await page.getByRole("link", { name: `Order ${id}`, exact: true }).count(), 0);
}
