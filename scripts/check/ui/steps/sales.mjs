// The sales of a period, its journal, and the filters for a channel.

import assert from "node:assert/strict";
import { api, audit, download, open, page, phone, press, see, stat, until } from "../browser.mjs";

export async function salesAreChartedAndExported() {
  const { days } = await api("GET", "/v1/journal/days?time_zone=Asia/Tokyo");
  const month = days.at(-1).date.slice(0, 7);
  const ofMonth = days.filter(({ date }) => date.startsWith(month));
  const { rows: sold } = await api("GET", "/v1/sales?by=day&time_zone=Asia/Tokyo");
  const isShown = ({ date, currency }) => date.startsWith(month) && currency === "EUR";
  const euros = sold.filter(isShown).map((day) => day.sales_cents);
  const format = new Intl.NumberFormat("en-GB", { style: "currency", currency: "EUR" }).format;
  await open(phone, `/sales?month=${month}`);
  await stat(phone, "Sales", format(euros.reduce((sum, cents) => sum + cents) / 100));
  await phone.getByRole("img", { name: `: ${format(Math.max(...euros) / 100)}.` }).waitFor();
  await audit(phone);

  const exportedRows = async () => {
    let text;
    await until("the export", async () => (text = await download(phone, "Export journal")));
    return text.trim().split("\n").length - 1;
  };
  const rows = ofMonth.reduce((sum, day) => sum + day.sales + day.refunds, 0);
  assert.equal(await exportedRows(), rows);
  await press(phone, "Later");
  await see(phone, ".empty", "No sales or refunds in this period");
  assert.equal(await exportedRows(), 0);
}

export async function channelIsReportedAndFiltered() {
  const happened_at = new Date(Date.now() - 3 * 86_400_000).toISOString();
  const lines = [{ item: 165, quantity: 3 }];
  await api("POST", "/v1/orders", { lines, channel: "town", already_sold: true, happened_at });
  const date = happened_at.slice(0, 10);
  await open(page, `/sales?from=${date}&to=${date}`);
  await see(page, "[aria-label=Channels] tbody tr:only-child", "town3€16.95");
  await see(page, "[aria-label=Items] tbody tr:only-child", /TEA-653€16\.95.*97$/);
  await stat(page, "Orders", "1");
  await stat(page, "Total", "€16.95");
  const hasItem = async () => (await download(page, "Export sales by item")).includes("TEA-65");
  await until("the export", hasItem);
  await open(page, `/sales?from=${date}&to=${date}&channel=web`);
  await see(page, ".empty", "No sales");
  for (const [path, title] of [
    ["/orders", "Orders"],
    ["/items/165", "Green tea 65"],
  ]) {
    await open(page, path);
    await see(page, "h1", title);
    await page.locator("select[name=channel]").selectOption("town");
    await see(page, "tbody tr:only-child", "town");
  }
  await see(page, "thead", "ReferenceHappenedChannel");
}

/** A reload asks for the position of the feed, with a request that names none. */
export async function saleReloadsNoPapers() {
  const item = { title: "Mat", topic: "Mats", sku: "MAT-1", price_cents: 900, stock: 999 };
  await api("PUT", "/v1/items/40300", item);
  await open(page, "/deliveries");
  const isFeed = (message) => new URL(message.url()).pathname === "/v1/changes";
  const isFollowing = (request) => request.url().includes("after=");
  // The page also reloads after some time, which can meet one of the sales.
  await until("the page reads on after a sale", async () => {
    const waiting = await page.waitForRequest((request) => isFeed(request) && isFollowing(request));
    const next = page.waitForRequest(isFeed);
    await api("POST", "/v1/orders", { lines: [{ item: 40300, quantity: 1 }] });
    const hasSale = (await (await waiting.response())?.text())?.includes('"sold"');
    return isFollowing(await next) && hasSale;
  });
  const lines = [{ sku: "MAT-1", quantity: 6 }];
  await api("POST", "/v1/deliveries", { reference: "DN-300", lines });
  await see(page, "tbody tr", "DN-300");
}
