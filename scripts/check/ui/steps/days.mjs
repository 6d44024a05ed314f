// A branch's day and the office's morning, mistakes included, each with its own token and while
// tills and a web shop sell. Both run on a phone and on a laptop.

import assert from "node:assert/strict";
import {
  LAPTOP,
  PHONE,
  act,
  api,
  audit,
  drop,
  fill,
  follow,
  newWindow,
  open,
  openForm,
  origin,
  press,
  see,
  settle,
  stat,
} from "../browser.mjs";
import {
  PORT,
  book,
  choosePlace,
  enter,
  expectNothingCutOff,
  expectShelves,
  lineOf,
  newItem,
  newToken,
  preview,
  report,
} from "../chain.mjs";

const SALES_PAUSE_MS = 100;
const WIDTHS = [PHONE, LAPTOP];

/** Runs `work` while a till at the depot sells an item of its own. */
async function whileSelling(name, work) {
  const { sku } = await newItem(`BUSY-${name}`, { main: 100_000 });
  let isDone = false;
  async function sell() {
    for (let receipt = 1; !isDone; receipt++) {
      await report(`busy-${name}:R${receipt}`, 1, [{ sku, quantity: 1, shipped: 1 }]);
      await new Promise((resolve) => setTimeout(resolve, SALES_PAUSE_MS));
    }
  }
  await Promise.all([sell(), work().finally(() => (isDone = true))]);
}

async function signedIn(viewport, fields) {
  const [page, { secret }] = [await newWindow({ viewport }), await newToken("staff", fields)];
  await page.goto(`${origin}/ui/#/sign-in`);
  await fill(page, { Token: secret });
  await press(page, /^Sign in/);
  await see(page, "#token", "Sign out");
  return page;
}

const navigation = (page) => page.locator("header nav a:visible").allTextContents();

/** The office makes a link, which signs one phone in. */
async function signPhoneIn(office, viewport, name) {
  await open(office, "/devices");
  const dialog = await openForm(office, "Sign in a phone");
  await fill(dialog, { Name: name });
  await dialog.locator("select[name=location]").selectOption("port");
  await press(dialog, "Create link");
  await settle(office, "is ready");
  await office.getByRole("img", { name: "QR code" }).waitFor();
  const link = await office.getByLabel("Link").inputValue();
  await audit(office);

  const [phone, other] = [await newWindow({ viewport }), await newWindow({ viewport })];
  for (const page of [phone, other]) {
    await page.goto(link);
    await press(page, "Sign this device in");
    assert.doesNotMatch(page.url(), /pygmy_/);
    await see(page, "#token, .note.bad", page === phone ? name : "has been used");
  }
  await other.close();
  // A new tab has no session.
  await phone.evaluate(() => sessionStorage.clear());
  await phone.reload();
  await see(phone, "#token", name);
  assert.deepEqual(await navigation(phone), ["Stock", "Orders", "Sales"]);
  return phone;
}

async function receiveCountAndMove(phone, coat, tag) {
  await follow(phone, "Receive a delivery");
  await see(phone, "select[name=location]", PORT);
  await fill(phone, { Reference: `DN-${tag}` });
  await enter(phone, coat.sku.toLowerCase(), 60);
  await book(phone, `is booked at ${PORT}`);
  await follow(phone, "Stock history");
  await follow(phone, `DN-${tag}`);
  await follow(phone, /^Replace$/);
  await phone.getByRole("spinbutton", { name: coat.title }).fill("6");
  await book(phone, `is booked at ${PORT}`);

  await open(phone, "/move");
  await choosePlace(phone, "location", "main");
  await choosePlace(phone, "to", "port");
  await fill(phone, { Reference: `T-${tag}` });
  await enter(phone, coat.sku, 2);
  await book(phone, `from main to ${PORT}`);
  await follow(phone, "Stock history");
  await follow(phone, `T-${tag}`);
  await see(phone, "h2", "2 units of 1 item");

  await open(phone, "/count");
  await fill(phone, { Reference: `C-${tag}` });
  await enter(phone, coat.sku, 9);
  await preview(phone);
  await expectNothingCutOff(phone, "a count");
  await press(phone, /^Book/);
  await settle(phone, `is booked at ${PORT}`);
  await expectShelves(coat, { main: 8, town: 2, port: 9 });
}

async function serveCustomers(phone, coat, tag, [own, foreign]) {
  await open(phone, `/items/${coat.id}`);
  await act(phone, `Put aside: ${PORT}`, { Customer: `Zoë ${tag}` }, `put aside at ${PORT}`);
  const dialog = await openForm(phone, "Write off");
  await dialog.getByLabel("Reason").selectOption("Stolen");
  await fill(dialog, { "Lost units": "1" });
  await press(dialog, "Write off");
  await settle(phone, `8 units on hand at ${PORT}`);
  await see(phone, "[data-title=Reason]", "stolen");

  await open(phone, "/reservations");
  await fill(phone, { Find: `zoe ${tag}` });
  await see(phone, "tbody tr:only-child", /Zoë.*€49\.99/);
  await act(phone, /^Release/, {}, "is released");

  await open(phone, "/");
  await follow(phone, /^To collect: [1-9]/);
  await follow(phone, `Order ${own.id}`);
  // The list has this button, too, until the order's page replaces it.
  await see(phone, "h1", `Order ${own.id}`);
  await act(phone, /^Hand over/, {}, `is handed over at ${PORT}`);
  await act(phone, /^Take back/, {}, "is taken back");
  await act(phone, /^Hand over/, {}, `is handed over at ${PORT}`);
  assert.equal(await phone.getByRole("button", { name: /Refund|Return|Edit/ }).count(), 0);
  await open(phone, `/orders/${foreign.id}`);
  await see(phone, ".heading", "This order does not exist");

  await open(phone, "/sales");
  await see(phone, "td", coat.title);
  assert.doesNotMatch(await phone.textContent("#page"), /BUSY|Export/);
  await expectShelves(coat, { main: 8, town: 2, port: 7 });
}

export async function branchWorksAllDay() {
  for (const viewport of WIDTHS) {
    const tag = `B${viewport.width}`;
    const coat = await newItem(`PARKA-${tag}`, { main: 10, town: 2, port: 2 });
    const orders = [];
    for (const pickup_location of ["port", "town"]) {
      const order = {
        lines: [lineOf(coat, 1)],
        customer: `Ada ${pickup_location}`,
        pickup_location,
      };
      orders.push(await api("POST", "/v1/orders", order));
    }
    await whileSelling(tag, async () => {
      const office = await signedIn(viewport, { scopes: ["admin"] });
      const phone = await signPhoneIn(office, viewport, `phone-${tag}`);
      await receiveCountAndMove(phone, coat, tag);
      await serveCustomers(phone, coat, tag, orders);
      await act(office, `Revoke: phone-${tag}`, {}, "is revoked");
      await open(phone, "/");
      await see(phone, ".note", "was revoked");
      await Promise.all([office.close(), phone.close()]);
    });
  }
}

async function findWebOrders(office, kettle, channel) {
  await open(office, "/");
  await follow(office, /^To ship: [1-9]/);
  await see(office, ".counts", `Ready to ship · ${channel} · main: 1`);
  await follow(office, `Ready to ship · ${channel}`);
  await see(office, "tbody tr:only-child", `${channel}:81051`);
  await follow(office, "Pick list");
  await see(office, "[aria-label=Items] tbody tr:only-child", new RegExp(`${kettle.sku}.*3`));
  await see(office, "[data-title='On hand']", `main: 10, ${PORT}: 5`);
  await office.emulateMedia({ media: "print" });
  assert.equal(await office.locator("nav:visible, button:visible, select:visible").count(), 0);
  await office.emulateMedia({ media: "screen" });

  await open(office, `/orders?channel=${channel}&state=cancelled`);
  await see(office, "tbody tr:only-child", `${channel}:81052`);
  await fill(office, { Find: "81050" });
  await see(office, ".empty", "No order matches");
  await office.locator("select[name=state]").selectOption("");
  await follow(office, `${channel}:81050`);
  await see(office, "h1", `Order ${channel}:81050`);
  await see(office, ".timeline", new RegExp(`Left the shelf at ${PORT}.*Back on the shelf at`));

  const yesterday = new Date(Date.now() - 86_400_000).toISOString().slice(0, 10);
  await open(office, `/orders?channel=${channel}&from=2020-01-01&to=${yesterday}`);
  await see(office, "tbody tr:only-child", `${channel}:81050`);
}

async function refillAndReport(office, kettle, tag) {
  await open(office, "/stock?location=port");
  await follow(office, "Set minimums");
  await see(office, "h1", "Set minimums");
  await drop(office, "minimums.csv", Buffer.from(`SKU;Minimum\n${kettle.sku};30\n`));
  await settle(office, "This is a preview");
  await press(office, /^Book/);
  await settle(office, `The minimums are set at ${PORT}`);
  await follow(office, /^Stock$/);
  await follow(office, /^To refill: [1-9]/);
  await office.getByLabel("Search").fill(kettle.sku);
  if (office.viewportSize().width === PHONE.width) await press(office, "Filters");
  await office.locator("select[name=refill_from]").selectOption("*");
  await see(office, "tbody tr:only-child [data-title='Can be sent']", "from main");
  await follow(office, "Transfer from main");
  await see(office, ".sheet", kettle.sku);
  await fill(office, { Reference: `T-${tag}` });
  await book(office, `from main to ${PORT}`);
  await expectShelves(kettle, { main: 1, port: 14 });

  await open(office, "/losses?location=port");
  await press(office, "Today");
  await stat(office, "Stolen", "\\d+ units");
  await open(office, "/sales");
  await press(office, "Last week");
  const monday = new Date(await office.getByLabel("From").inputValue());
  assert.equal(monday.getUTCDay(), 1);
}

export async function officeWorksAllMorning() {
  for (const viewport of WIDTHS) {
    const tag = `O${viewport.width}`;
    const channel = `web${viewport.width}`;
    const kettle = await newItem(`KETTLE-${tag}`, { main: 10, port: 6 });
    const shipped = { sku: kettle.sku, quantity: 2, shipped: 2, location: "port" };
    const happened_at = new Date(Date.now() - 3 * 86_400_000).toISOString();
    const shop = await newToken(channel, { shop: true, channel, location: "any" });
    const send = (number, revision, lines, fields) =>
      report(`${channel}:${number}`, revision, lines, fields, shop);
    await send(81050, 1, [shipped], { happened_at });
    await send(81050, 2, [{ ...shipped, restocked: 1 }]);
    await send(81051, 1, [lineOf(kettle, 3)]);
    await send(81052, 1, [lineOf(kettle, 1)]);
    await send(81052, 2, []);
    await whileSelling(tag, async () => {
      const office = await signedIn(viewport, { scopes: ["order", "stock"], location: "any" });
      await findWebOrders(office, kettle, channel);
      await refillAndReport(office, kettle, tag);
      await office.close();
    });
  }
}

export async function eachTokenGetsWorkingPages() {
  for (const [fields, expected] of [
    [{ narrow_scopes: ["catalog"] }, ["Stock", "Shop"]],
    [{ narrow_scopes: ["checkout"] }, ["Stock", "Shop"]],
    [{ narrow_scopes: ["backup"] }, ["Cluster"]],
    [{ narrow_scopes: ["monitoring"] }, ["Cluster", "Performance"]],
    [{ clerk: true, location: "port" }, ["Stock"]],
    [{ channel_only: true, channel: "pier", location: "port" }, ["Stock", "Orders", "Shop"]],
  ]) {
    const page = await signedIn(LAPTOP, fields);
    const refused = [];
    page.on("response", (reply) => reply.status() === 403 && refused.push(reply.url()));
    await page.reload();
    await see(page, "tbody tr");
    assert.deepEqual(await navigation(page), expected);
    for (const name of expected) {
      await follow(page, new RegExp(`^${name}$`));
      await see(page, "h1", name);
      await see(page, "tbody tr, .tile, .chart, .empty");
    }
    assert.deepEqual(refused, []);
    await page.close();
  }
}

export async function refusedButtonsAreNotOffered() {
  const hat = await newItem("HAT", { port: 1 });
  await api("POST", "/v1/reservations", { lines: [lineOf(hat, 1)], pickup_location: "port" });
  const till = await signedIn(LAPTOP, { channel_only: true, channel: "pier", location: "port" });
  await open(till, "/reservations?pickup_location=port&q=");
  await see(till, "td", "The HAT");
  assert.equal(await till.locator("tbody button").count(), 0);
  await open(till, `/items/${hat.id}`);
  await see(till, "h1", "The HAT");
  assert.equal(await till.getByRole("button", { name: "Buy" }).count(), 0);
  await open(till, "/stock?q=HAT");
  await see(till, `[data-title='${PORT}']`, "1 put aside");
  await till.close();
}

export async function branchReleasesAllButHolds() {
  const cap = await newItem("CAP", { port: 2 });
  const promise = { lines: [lineOf(cap, 1)], pickup_location: "port" };
  const aside = await api("POST", "/v1/reservations", { ...promise, reference: "call 7" });
  await api("PUT", "/v1/channel-orders/web:cap/hold", promise);
  const phone = await signedIn(LAPTOP, { branch: true, location: "port" });
  await open(phone, `/items/${cap.id}`);
  await see(phone, "td", "web:cap");
  assert.equal(await phone.locator("[aria-label=Reservations] tbody button").count(), 1);
  await act(phone, `Release: reservation ${aside.id}`, {}, "is released");
  await phone.close();
}
