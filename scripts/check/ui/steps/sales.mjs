// The sales of a month, and its journal.

import assert from "node:assert/strict";
import { api, audit, download, open, phone, press, see, stat, until } from "../browser.mjs";

export async function salesAreChartedAndExported() {
  const { days } = await api("GET", "/v1/journal/days?time_zone=Asia/Tokyo");
  const month = days.at(-1).date.slice(0, 7);
  const ofMonth = days.filter(({ date }) => date.startsWith(month));
  const euros = ofMonth.filter(({ currency }) => currency === "EUR").map((day) => day.sales_cents);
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
  await see(phone, ".empty", "No sales or refunds in this month");
  assert.equal(await exportedRows(), 0);
}
