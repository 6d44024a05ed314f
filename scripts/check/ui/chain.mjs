// A depot with the branches town and port, and what the steps of their daily work share.

import assert from "node:assert/strict";
import { api, fill, press, see, settle, until } from "./browser.mjs";

export const TOWN = "High Street";
export const PORT = "Harbour";

/** The requests of this file work in a store of the earlier steps, and in a new one. */
export async function chainIsSetUp() {
  await api("PUT", "/v1/policy/stock", { commit_until_shipped: true });
  await api("PUT", "/v1/policy/money", { currency: "EUR", decimals: 2 }).catch(() => {});
  await api("PUT", "/v1/locations/town", { pooled: true, title: TOWN });
  await api("PUT", "/v1/locations/port", { pooled: true, title: PORT });
}

/** Creates an item that is named like its SKU, with the units of `stock_at`. */
export function newItem(sku, stock_at, fields) {
  const stock = stock_at ? { stock_at } : { stock: 0 };
  const item = { sku, title: `The ${sku}`, topic: "Chain", price_cents: 4999, ...fields };
  return api("POST", "/v1/items", { ...item, ...stock });
}

/** The units on hand by location, without empty shelves. */
export async function shelves({ id }) {
  const { stock, locations = [{ location: "main", on_hand: stock }] } = await api(
    "GET",
    `/v1/items/${id}`,
  );
  const filled = locations.filter(({ on_hand }) => on_hand);
  return Object.fromEntries(filled.map(({ location, on_hand }) => [location, on_hand]));
}

export const expectShelves = async (item, expected) =>
  assert.deepEqual(await shelves(item), expected);

export const lineOf = ({ sku }, quantity) => ({ sku, quantity });

/** A paper of one line. `kind` is the last part of its path. */
export const paper = (kind, reference, item, quantity, fields) =>
  api("POST", `/v1/${kind}`, { reference, lines: [lineOf(item, quantity)], ...fields });

export const report = (reference, revision, lines, fields, token) =>
  api("PUT", `/v1/channel-orders/${reference}`, { revision, lines, ...fields }, token);

/** A retry needs a new name, because the secret of a lost reply is gone. */
export async function newToken(name, fields) {
  let created;
  await until("a token", async () => {
    const body = { name: `${name}-${Date.now()}`, ...fields };
    return (created = await api("POST", "/v1/tokens", body).catch(() => null));
  });
  return created;
}

/** Types a line into a sheet. */
export async function enter(page, text, units) {
  await fill(page, { "SKU or title": text, Units: String(units) });
  await press(page, /^Add$/);
  await see(page, ".sheet", new RegExp(text, "i"));
}

export async function preview(page, expected = "This is a preview") {
  await press(page, /^Preview/);
  await settle(page, expected);
}

export async function book(page, expected) {
  await preview(page);
  await press(page, /^Book/);
  await settle(page, expected);
}

/** Chooses a place of a sheet, and waits for the page of that place. */
export async function choosePlace(page, name, location) {
  await page.evaluate(() => document.querySelector("#page > div").classList.add("left"));
  await page.locator(`#page select[name=${name}]`).selectOption(location);
  await page.locator("#page > div:not(.left)").waitFor();
}

/** Nothing lies beyond the right edge of the window, or of a table. */
export async function expectNothingCutOff(page, what) {
  const hidden = await page.evaluate(() => {
    const all = [document.documentElement, ...document.querySelectorAll(".scroll, .row, .filters")];
    const cut = all.filter((one) => one.scrollWidth > one.clientWidth + 1);
    return cut.map((one) => `${one.ariaLabel ?? one.className}: ${one.scrollWidth} px`);
  });
  assert.deepEqual(hidden, [], `${what} at ${page.viewportSize().width} px`);
}
