// One item: its stock, reservations, ledger and prices.

import { find, get, getMoney, hasChannels, list } from "./api.js";
import { availability } from "./catalog.js";
import { chart } from "./chart.js";
import { button, card, facts, h, heading, link, patch, stats, table } from "./dom.js";
import { money, number, signed, storeCurrency, time } from "./format.js";
import { itemActions } from "./item-actions.js";
import { listing } from "./listing.js";
import { reservationsOf, reserve } from "./reservations.js";
import { buy } from "./shop.js";
import { stockActions } from "./stock.js";
import { can } from "./token.js";

const PAGE_ROWS = 50;

/** Adds the stock after each row, backwards from the present. Sold units do not count. */
function withBalance(item, rows) {
  let balance = item.available + item.reserved - (item.backordered ?? 0);
  return rows.map((row) => {
    // The ledger was read after the item, and can be ahead of it.
    if (row.index > item.version) return row;
    const after = balance;
    balance -= row.delta;
    return { ...row, balance: after };
  });
}

/** A chart of a value that holds until its next change. */
function steps(name, changes, format) {
  const points = changes.map(([at, value]) => [Date.parse(at), value]);
  const last = points.at(-1);
  if (last) points.push([Math.max(Date.now(), last[0]), last[1]]);
  return card(`${name} over time`, chart([{ name, points }], { format, isStepped: true }));
}

const ledgerTable = (rows) =>
  table("Ledger", rows, [
    ["Time", (row) => time(row.at)],
    ["Reason", (row) => row.reason],
    ["Order", (row) => row.order && link(`/orders/${row.order}`, `Order ${row.order}`)],
    ["Reference", (row) => row.reference],
    ["Change", (row) => signed(row.delta), "right"],
    ["Stock", (row) => ("balance" in row ? number(row.balance) : null), "right"],
  ]);

export function page(context) {
  const { id } = context;
  const view = h("div.stack");
  const path = `/v1/items/${id}`;

  listing(context, PAGE_ROWS, async (wanted, more, signal) => {
    const item = await find(path, signal);
    if (!item) return patch(view, heading(`Item ${id}`, "This item does not exist."));
    const [ledger, history, currency, reservations, hasShippingField] = await Promise.all([
      list(`${path}/ledger`, "rows", {}, wanted, signal),
      get(`${path}/prices`, {}, signal),
      getMoney(signal).then(storeCurrency),
      reservationsOf(item, signal),
      hasChannels(signal),
    ]);
    const rows = withBalance(item, ledger.rows);
    const amount = (cents) => money(cents, currency);
    const ifKnown = (cents) => (Number.isInteger(cents) ? amount(cents) : null);
    const isForSale = item.active !== false;
    const balances = rows
      .filter((row) => "balance" in row)
      .map((row) => [row.at, row.balance])
      .reverse();
    const prices = history.prices.map((price) => [price.from, price.price_cents]);
    patch(
      view,
      heading(
        item.title,
        [
          [item.topic, `Item ${id}`, item.sku].filter(Boolean).join(" · "),
          !isForSale && [" ", availability(item)],
        ],
        itemActions(item, currency, hasShippingField),
        isForSale &&
          can("order") && [
            button("Reserve", () => reserve(item, currency)),
            button("Buy", () => buy(item, currency), { primary: true }),
          ],
      ),
      stats({
        Price: amount(item.price_cents),
        ...("lowest_before_reduction_cents" in history
          ? { "Lowest before the reduction": ifKnown(history.lowest_before_reduction_cents) }
          : { "Lowest in 30 days": ifKnown(history.lowest_30_days_cents) }),
        "In stock": number(item.stock),
        Reserved: number(item.reserved),
        Committed: item.committed || undefined,
        Available: number(item.available),
        Backordered: item.backordered,
      }),
      can("stock") && h("div.row", stockActions(item, currency)),
      h("div.columns", steps("Stock", balances, number), steps("Price", prices, amount)),
      reservations,
      item.metadata && card("Metadata", facts(item.metadata)),
      card("Ledger", ledgerTable(rows), ledger.hasMore && more),
    );
  });
  return view;
}
