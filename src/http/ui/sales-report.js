// What has sold in a period: units and money by item, by channel and by location.

import { badge, card, h, link, table } from "./dom.js";
import { money, number } from "./format.js";
import { titleOf } from "./locations.js";
import { usedColumns } from "./source.js";

/** The units of a row that its amounts are for. Channel orders have no money. */
const priced = (row, name) => row[name] - (row[`unpriced_${name}`] ?? 0);
export const hasUnpriced = (row) => Boolean(row.unpriced_sold || row.unpriced_returned);
export const hasMoney = (row) =>
  !hasUnpriced(row) ||
  priced(row, "sold") + priced(row, "returned") > 0 ||
  Boolean(row.sales_cents || row.refunds_cents);
const amount = (name) => (row) => (hasMoney(row) ? money(row[name], row) : null);

/** The sums of each row, with a bar for its sold units. */
function report(title, rows, name, ...further) {
  const most = Math.max(1, ...rows.map((row) => row.sold));
  const box = { viewBox: `0 0 ${most} 1`, preserveAspectRatio: "none", "aria-hidden": "true" };
  const bar = ({ sold }) => h("svg.share", box, h("path", { d: `M0 0H${sold}V1H0Z` }));
  const columns = [
    [title, name, "wide"],
    ["Sold", (row) => [bar(row), number(row.sold)]],
    ["Of them unpriced", (row) => (row.unpriced_sold ? number(row.unpriced_sold) : null), "right"],
    ["Returned or cancelled", (row) => (row.returned ? number(row.returned) : null), "right"],
    ["Sales", amount("sales_cents"), "right"],
    ["Refunds", (row) => (row.refunds_cents ? money(row.refunds_cents, row) : null), "right"],
    ["Total", amount("amount_cents"), "right"],
    ...further,
  ];
  return table(`${title}s`, rows, usedColumns(rows, columns));
}

function itemName({ item, title = "Shipping, and refunds without units", sku }) {
  return [item ? link(`/items/${item}`, title) : title, h("p.muted", sku)];
}

const ifKnown = (units) => (units === undefined ? null : number(units));
const available = (row) =>
  row.available <= row.reorder_point
    ? [badge("Reorder", "warn"), " ", number(row.available)]
    : ifKnown(row.available);

export const byItem = (rows, more) =>
  rows.length > 0 &&
  card(
    "By item",
    report(
      "Item",
      rows,
      itemName,
      ["Available", available, "right"],
      ["Reorder point", (row) => ifKnown(row.reorder_point), "right"],
    ),
    more,
  );

export const byChannel = (rows) =>
  rows.some((row) => row.channel) &&
  card(
    "By channel",
    report("Channel", rows, (row) => row.channel ?? "No channel"),
  );

export const byLocation = (rows) =>
  rows.some((row) => row.location) &&
  card(
    "By location",
    report("Location", rows, (row) => titleOf(row.location) ?? "Not shipped yet, or without stock"),
  );
