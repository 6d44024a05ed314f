// The sales of a period: its units and its money by the day of the sale, and its exports.

import { get, list, url } from "./api.js";
import { addDays, lengthOf, startOf, timeZone, today } from "./calendar.js";
import { bars } from "./chart.js";
import { button, card, empty, h, heading, link, patch, stats, table } from "./dom.js";
import { exporter } from "./export.js";
import { count, day, money, number } from "./format.js";
import { poll } from "./live.js";
import { hasLocations } from "./locations.js";
import { NO_PERIOD, periodForm } from "./period.js";
import { byChannel, byItem, byLocation, hasMoney, hasUnpriced } from "./sales-report.js";
import { sourceFilter } from "./source.js";
import { can, isBranch } from "./token.js";

/** Each sale changes this page, so it does not follow the changes. */
const POLL_MS = 30_000;
const FIRST_ITEMS = 20;
const CHANNELS_MAX = 1000;
/** The chart of a longer period leaves out the days without sales. */
const CHART_DAYS_MAX = 1000;
const EXPORTS = [
  { what: "sales", by: "item", name: "sales by item" },
  { what: "sales", by: "channel", name: "sales by channel" },
  { what: "sales", by: "location", name: "sales by location" },
  { what: "journal" },
  { what: "ledger" },
];

const UNPRICED =
  "No amount includes channel orders, because their own systems keep their money. " +
  "Their units are marked as unpriced.";

/** A bar for each day of the period. `values` has those with sales. */
function dayBars(name, period, values, format) {
  const length = lengthOf(period);
  const dateAt = (_, place) => addDays(period.from, place);
  const dates = length > CHART_DAYS_MAX ? [...values.keys()] : Array.from({ length }, dateAt);
  const point = (date) => [day(startOf(date)), values.get(date) ?? 0];
  return bars(name, dates.map(point), format);
}

/** The units of all channels, and the orders of both kinds. */
function renderUnits(period, { totals, channel_orders }, days) {
  const sum = (rows, name) => rows.reduce((sum, row) => sum + (row[name] ?? 0), 0);
  const ofDays = [...Map.groupBy(days, ({ date }) => date)];
  const sold = new Map(ofDays.map(([date, rows]) => [date, sum(rows, "sold")]));
  return [
    stats({
      "Units sold": number(sum(totals, "sold")),
      "Returned or cancelled": number(sum(totals, "returned")),
      Orders: number(sum(totals, "orders")),
      "Of them channel orders": channel_orders ? number(channel_orders) : null,
    }),
    days.length > 0 && card("Units by day of sale", dayBars("Units", period, sold, number)),
  ];
}

/** The sales of unknown SKUs have no item yet, so no figure has them. */
async function unknownNote(signal) {
  if (!can("read")) return null;
  const { channels } = await get("/v1/channels", {}, signal);
  const orders = channels.reduce((sum, row) => sum + row.unknown_orders, 0);
  const text = `These figures lack the units of unknown SKUs in ${count(orders, "order")}. `;
  return orders > 0 && h("p.note.warn", text, link("/channels", "Give them to their items"));
}

/** The sums and the days of one currency. The links of the days keep the `filters`. */
function render(period, days, filters) {
  const amount = (cents) => money(cents, days[0]);
  const sum = (name) => days.reduce((sum, row) => sum + BigInt(row[name]), 0n);
  const sales = new Map(days.map((row) => [row.date, Number(row.sales_cents)]));
  const ordersOf = ({ date }) =>
    link(url("/orders", { ...filters, from: date, to: date }), day(startOf(date)));
  return [
    stats({
      Sales: amount(sum("sales_cents")),
      Refunds: amount(sum("refunds_cents")),
      Total: amount(sum("amount_cents")),
      "Tax in the total": amount(sum("tax_cents")),
    }),
    card(
      `Money by day of sale${days[0].currency ? `, in ${days[0].currency}` : ""}`,
      dayBars("Sales", period, sales, amount),
      table("Days", days, [
        ["Day", ordersOf, "wide"],
        ["Orders", (row) => number(row.orders ?? 0), "right"],
        ["Sales", (row) => amount(row.sales_cents), "right"],
        ["Refunds", (row) => (row.refunds_cents ? amount(row.refunds_cents) : null), "right"],
        ["Total", (row) => amount(row.amount_cents), "right"],
      ]),
    ),
  ];
}

export function page({ query, signal }) {
  const source = sourceFilter(query);
  const usual = isBranch() ? { from: today(), to: today() } : null;
  const period = periodForm(query, usual, source.fields, choose);
  const { isValid } = period;
  const parameters = () => ({ ...period.parameters(), ...source.values() });
  const view = h("div.stack");
  const offered = EXPORTS.filter(({ by }) => by !== "location" || hasLocations());
  const exports = exporter(() =>
    offered.filter(isValid).map((one) => ({ ...one, ...parameters() })),
  );
  let wanted = FIRST_ITEMS;

  function choose() {
    exports.update();
    refresh();
  }

  function showMore() {
    wanted *= 5;
    refresh();
  }

  const refresh = poll(signal, POLL_MS, async (signal) => {
    const say = (text, note) => patch(view, note, h("div.card", empty(text)));
    if (!isValid()) return say(NO_PERIOD);
    const report = (by, count) => list("/v1/sales", "rows", { ...parameters(), by }, count, signal);
    const [channels, days, places, items, unknown] = await Promise.all([
      get("/v1/sales", { ...parameters(), by: "channel", limit: CHANNELS_MAX }, signal),
      report("day", Infinity),
      hasLocations() ? report("location", Infinity) : { rows: [] },
      report("item", wanted),
      unknownNote(signal),
    ]);
    if (!items.rows.length) return say("No sales or refunds in this period.", unknown);
    source.reveal(channels.rows);
    const currencies = Map.groupBy(days.rows, (row) => `${row.currency} ${row.currency_decimals}`);
    const priced = [...currencies.values()].filter((days) => days.some(hasMoney));
    patch(
      view,
      unknown,
      renderUnits(period.days(), channels, days.rows),
      channels.rows.some(hasUnpriced) && h("p.note.plain", UNPRICED),
      byChannel(channels.rows),
      byLocation(places.rows),
      byItem(items.rows, items.hasMore && button("Show more", showMore)),
      priced.map((days) => render(period.days(), days, source.values())),
    );
  });
  const about = `By the day of each sale and refund (${timeZone()}).`;
  const top = heading("Sales", about, period.buttons);
  return [top, period.form, view, can("read") && exports.element];
}
