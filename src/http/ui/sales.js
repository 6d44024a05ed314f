// The sales of a month by day, from the journal, and the exports of that month.

import { list, url } from "./api.js";
import { addMonths, datesOf, isMonth, startOf, thisMonth, timeZone } from "./calendar.js";
import { bars } from "./chart.js";
import { button, card, empty, field, h, heading, link, patch, stats, table } from "./dom.js";
import { exporter } from "./export.js";
import { day, money, number } from "./format.js";
import { setQuery } from "./listing.js";
import { poll } from "./live.js";

/** The store adds up the whole month for each request, so this page does not follow each change. */
const POLL_MS = 5000;

/** The days of one currency. */
function render(month, days) {
  const amount = (cents) => money(cents, days[0]);
  const sum = (name) => days.reduce((sum, row) => sum + BigInt(row[name]), 0n);
  const sales = new Map(days.map((row) => [row.date, Number(row.sales_cents)]));
  const points = datesOf(month).map((date) => [day(startOf(date)), sales.get(date) ?? 0]);
  const ordersOf = ({ date }) => link(url("/orders", { from: date, to: date }), day(startOf(date)));
  return [
    stats({
      Orders: number(sum("sales")),
      Sales: amount(sum("sales_cents")),
      Refunds: amount(sum("refunds_cents")),
      Total: amount(sum("amount_cents")),
      "Tax in the total": amount(sum("tax_cents")),
    }),
    card(
      `Sales by day${days[0].currency ? `, in ${days[0].currency}` : ""}`,
      bars("Sales", points, amount),
      table("Days", days, [
        ["Day", ordersOf, "wide"],
        ["Orders", (row) => number(row.sales), "right"],
        ["Sales", (row) => amount(row.sales_cents), "right"],
        ["Refunds", (row) => (row.refunds ? amount(row.refunds_cents) : null), "right"],
        ["Total", (row) => amount(row.amount_cents), "right"],
      ]),
    ),
  ];
}

export function page({ query, signal }) {
  let month = isMonth(query.get("month")) ? query.get("month") : thisMonth();
  const period = () => ({
    from: `${month}-01`,
    to: `${addMonths(month, 1)}-01`,
    time_zone: timeZone(),
  });
  const view = h("div.stack");
  const exports = exporter(() => ["journal", "ledger"].map((what) => ({ what, ...period() })));
  // A browser without this type of input shows a text field.
  const chooser = field("Month", "month", {
    type: "month",
    value: month,
    placeholder: thisMonth(),
    oninput: ({ target }) => choose(target.value),
  });

  function choose(chosen) {
    if (!isMonth(chosen)) return;
    month = chosen;
    setQuery({ month });
    exports.update();
    refresh();
  }

  const step = (text, months) =>
    button(text, () => choose((chooser.control.value = addMonths(month, months))));

  const refresh = poll(signal, POLL_MS, async (signal) => {
    const { rows } = await list("/v1/journal/days", "days", period(), Infinity, signal);
    const currencies = Map.groupBy(rows, (row) => `${row.currency} ${row.currency_decimals}`);
    patch(
      view,
      [...currencies.values()].map((days) => render(month, days)),
      !rows.length && h("div.card", empty("No sales or refunds in this month.")),
    );
  });
  return [
    heading(
      "Sales",
      `Sales and refunds by their own dates, in the time zone ${timeZone()}.`,
      h("div.row.bottom", chooser, step("Earlier", -1), step("Later", 1)),
    ),
    view,
    exports.element,
  ];
}
