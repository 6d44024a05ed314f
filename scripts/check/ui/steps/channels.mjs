// A stock that several systems sell: parts of orders, recorded sales and short reservations.

import assert from "node:assert/strict";
import {
  act,
  api,
  audit,
  download,
  fill,
  hideTimeouts,
  open,
  openForm,
  page,
  press,
  scan,
  see,
  settle,
  until,
} from "../browser.mjs";

const [VASE, PRINT, WRAP, LAMP] = [30_001, 30_002, 30_003, 30_004];
const line = (item, quantity, more) => ({ item, quantity, ...more });
const create = (id, title, more) =>
  api("PUT", `/v1/items/${id}`, { title, topic: "Home", price_cents: 1000, ...more });
const countButtons = (name) => page.getByRole("button", { name }).count();

/** Opens a new order, and returns its path in the API. */
async function openOrder(order) {
  const { id } = await api("POST", "/v1/orders", order);
  await open(page, `/orders/${id}`);
  await see(page, "h1", `Order ${id}`);
  return `/v1/orders/${id}`;
}

async function send(dialog, expected) {
  await dialog.locator(".primary").press("Enter");
  await settle(page, expected);
}

export async function uncountedGoodsArePacked() {
  await create(PRINT, "Print", { track_stock: false });
  await create(WRAP, "Wrap", { track_stock: false });
  await open(page, `/items/${PRINT}`);
  const edit = await openForm(page, "Edit");
  await edit.getByLabel("Is packed").selectOption("Always");
  await send(edit, "is saved");
  await openOrder({ lines: [line(PRINT, 2), line(WRAP, 1)] });
  const ship = await openForm(page, /^Ship/);
  await see(page, ".packing", /^Print$/);
  await send(ship, "is shipped");
  await act(page, "Take back", {}, "is taken back");
  await see(page, ".timeline", /Shipped.*Shipment taken back.*2 × Print/);
  await see(page, ".badge", "Ready to ship");
  assert.equal(await countButtons(/Take back|Return: Print/), 0);
}

export async function unitsAreCancelledAndRefunded() {
  await hideTimeouts(page);
  await create(VASE, "Vase", { stock: 4, backorder_limit: 9 });
  const lines = [line(VASE, 5, { tax_cents: 950 }), line(PRINT, 1)];
  const path = await openOrder({ lines, shipping_cents: 500 });
  const cancel = await openForm(page, "Cancel units");
  await send(cancel, "Enter at least one unit to cancel");
  await fill(cancel, { Vase: "2", Print: "1" });
  await send(cancel, "cancellation is recorded: refund €33.80");
  await see(page, ".heading", /Ready to ship.*Partly cancelled/);
  const ship = await openForm(page, /^Ship/);
  assert.equal(await ship.locator(".packing input").inputValue(), "3");
  await send(ship, "is shipped");
  const refund = await openForm(page, /^Refund/);
  await refund.getByLabel("Shipping").check();
  await fill(refund, { Vase: "1" });
  await refund.getByLabel("Refund further units").check();
  await send(refund, "refund €16.90");
  assert.equal((await api("GET", path)).returns[1].tax_cents, 190);
  await see(page, ".timeline", /Units cancelled.*2 × Vase · 1 × Print.*1 × Vase · shipping/);
  assert.equal(await countButtons(/Cancel|Return: Print/), 0);
  await audit(page);
}

export async function recordedSaleLeavesReservationShort() {
  await create(LAMP, "Lamp", { stock: 2, sku: "LAMP-1" });
  for (const reference of ["cart-1", "cart-2"]) {
    await api("POST", "/v1/reservations", { lines: [line(LAMP, 1)], reference });
  }
  await open(page, "/orders/new");
  await page.locator("[type=search]:focus").waitFor();
  await scan(page, "LAMP-1");
  await see(page, ".sums", "€10.00");
  await page.getByLabel("Kind of sale").selectOption("handed");
  await press(page, "Place order");
  await settle(page, "is placed");
  await open(page, `/items/${LAMP}`);
  await see(page, "tr", /cart-2.*1 short/);
  assert.equal((await api("GET", `/v1/items/${LAMP}`)).stock, 1);
  await open(page, "/orders");
  await page.getByRole("link", { name: "Reservations" }).click();
  await see(page, "tr", "cart-1");
  await page.getByLabel("State").selectOption("Short of units");
  await see(page, "tbody tr:only-child", /cart-2.*1 short/);
  await audit(page);
  await openForm(page, "Sell");
  await see(page, "dialog", "will wait for 1 × Lamp");
  await press(page, "Close");
}

export async function expiredReservationIsSold() {
  const cart = { lines: [line(VASE, 1)], reference: "cart-3", ttl_seconds: 1 };
  await api("POST", "/v1/reservations", cart);
  await page.getByLabel("State").selectOption("");
  await fill(page, { Find: "cart-3" });
  await see(page, "tbody tr:only-child", /cart-3.*expired/);
  await act(page, "Sell", {}, "is placed");
  await see(page, "tr", /cart-3.*Order \d+/);
}

export async function ledgerIsExported() {
  const { rows } = await api("GET", `/v1/items/${LAMP}/ledger`);
  await open(page, `/sales?month=${rows[0].at.slice(0, 7)}`);
  const hasSale = async () => (await download(page, "Export ledger")).includes("LAMP-1,-1,sold");
  await until("the export", hasSale);
}

export async function sizeIsSwapped() {
  const [SMALL, LARGE] = [30_011, 30_012];
  await create(SMALL, "Tunic M", { sku: "TUNIC-M", stock: 1 });
  await create(LARGE, "Tunic L", { sku: "TUNIC-L", stock: 1 });
  const path = await openOrder({ lines: [line(SMALL, 1)], discount_cents: 100 });
  const swap = await openForm(page, "Add or swap");
  await swap.getByLabel("Item to add").fill("tunic");
  await swap.locator("option[value=TUNIC-L]").waitFor({ state: "attached" });
  await fill(swap, { "Item to add": "TUNIC-L", "Quantity to add": "2", "Tunic M": "1" });
  await send(swap, "available");
  await fill(swap, { "Quantity to add": "1" });
  await send(swap, "nothing to pay");
  await see(page, "main", /After refunds\s*€9.00/);
  await see(page, ".timeline", /Units cancelled.*Added.*1 × Tunic L.*€9.00/);
  await api("POST", `${path}/ship`, {});
}

export async function channelOrderHasNoActions() {
  const lines = [{ sku: "TUNIC-M", quantity: 1, shipped: 1 }];
  const { order } = await api("PUT", "/v1/channel-orders/north:1", { revision: 1, lines });
  await open(page, `/orders/${order}`);
  await see(page, ".heading", "Completed");
  await see(page, ".note", "change this order in the system that has sold it");
  assert.equal(await countButtons(/Return|Cancel|swap/), 0);
}

export async function unknownSkuIsGivenToItem() {
  const item = "/v1/items/40009";
  await api("PUT", item, { title: "Tin cup", topic: "Home", price_cents: 300, stock: 9 });
  const lines = [{ sku: "CUP1", quantity: 2, shipped: 2 }];
  await api("PUT", "/v1/channel-orders/north:2", { revision: 1, lines });
  await open(page, "/");
  await page.getByRole("link", { name: "Unknown SKUs: 1 order" }).click();
  await page.locator("[data-title=Orders] a").click();
  await see(page, "tr", /CUP1.*Unknown SKU.*Unpriced/);
  await page.getByRole("link", { name: "Channels" }).click();
  await see(page, "h2", "Unknown SKUs");
  await audit(page);
  await press(page, "Give it to an item");
  const dialog = page.getByRole("dialog");
  await dialog.getByLabel("Find by").fill("tin cup");
  await dialog.getByRole("radio", { name: /Tin cup/ }).check();
  await press(dialog, "Add code");
  await until("the sale is booked", async () => (await api("GET", item)).stock === 7);
  const gift = { revision: 1, lines: [{ sku: "GIFT-7", quantity: 1, shipped: 1 }] };
  await api("PUT", "/v1/channel-orders/north:gift", gift);
  await see(page, "tr", "GIFT-7");
  await press(page, /Dismiss.*GIFT-7/);
  await press(dialog, "Dismiss");
  await see(page, ".notice", "1 order no longer wait");
  await open(page, "/sales");
  await see(page, ".note", "No amount includes channel orders");
  await see(page, ".stats", /^Units sold.*Of them channel orders2$/);
}
