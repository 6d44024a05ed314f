// One item: its stock, reservations, ledger and prices.

import { find, get, getMoney, list } from "./api.js";
import { availabilityOf } from "./availability.js";
import { availability } from "./catalog.js";
import { chart } from "./chart.js";
import {
  button,
  card,
  checkbox,
  facts,
  filters,
  h,
  heading,
  link,
  patch,
  stats,
  table,
} from "./dom.js";
import { money, number, signed, storeCurrency, time } from "./format.js";
import { itemActions } from "./item-actions.js";
import { stockByLocation } from "./item-locations.js";
import { listing } from "./listing.js";
import { chosenLocation, shelfOf, titleOf } from "./locations.js";
import { reasonOfRow } from "./reasons.js";
import { reservationsOf, reserve } from "./reservations.js";
import { buy, isForSale } from "./shop.js";
import { sourceColumns, sourceFilter, usedColumns } from "./source.js";
import { stockActions } from "./stock-actions.js";
import { can, canAt, sees } from "./token.js";
import { undoColumn } from "./write-off-undo.js";

const PAGE_ROWS = 50;
/** The ledger subtracts units when they are sold, and not when they are shipped. */
const BALANCE = "Unsold units";

/** The sum of the ledger of the item, or of one of its shelves. */
function balanceOf(item, location) {
  if (!("committed" in item)) return item.available + item.reserved - (item.backordered ?? 0);
  if (!location || !item.locations) return item.stock - item.committed;
  const { on_hand, unbooked = 0 } = shelfOf(item, location);
  return on_hand - unbooked;
}

/** Adds the balance after each row, backwards from the present. */
function withBalance(item, rows, location) {
  let balance = balanceOf(item, location);
  return rows.map((row) => {
    // The ledger was read after the item, and can be ahead of it.
    if (row.index > item.version) return row;
    const after = balance;
    balance -= row.delta;
    return { ...row, balance: after };
  });
}

/** The balance over the days on which the rows have happened, and not those of their booking. */
function byTimeOfFact(item, rows, location) {
  const timeOf = (row) => row.happened_at ?? row.at;
  const isShown = (row) => "balance" in row && (location || row.reason !== "transfer");
  const newestFirst = rows.filter(isShown).sort((a, b) => timeOf(b).localeCompare(timeOf(a)));
  const dated = withBalance(item, newestFirst, location);
  return dated.map((row) => [timeOf(row), row.balance]).reverse();
}

/** A chart of a value that holds until its next change. */
function steps(name, changes, format) {
  const points = changes.map(([at, value]) => [Date.parse(at), value]);
  const last = points.at(-1);
  if (last) points.push([Math.max(Date.now(), last[0]), last[1]]);
  return card(`${name} over time`, chart([{ name, points }], { format, isStepped: true }));
}

const reasonCell = ({ reason, delta, other_location: other }) =>
  other
    ? `${reason} ${delta < 0 ? "to" : "from"} ${titleOf(other)}`
    : reasonOfRow({ reason, delta });

const ledgerTable = (item, rows, balanceName) =>
  table("Ledger", rows, [
    ["Booked", (row) => time(row.at), "wraps"],
    ["Reason", reasonCell, "wraps"],
    ...usedColumns(rows, [
      ["Counted", (row) => ("counted" in row ? number(row.counted) : null), "right"],
      ["Change", (row) => signed(row.delta), "right"],
      [balanceName, (row) => ("balance" in row ? number(row.balance) : null), "right wraps"],
    ]),
    ["Order", (row) => row.order && link(`/orders/${row.order}`, `Order ${row.order}`)],
    ["Reference", (row) => row.reference, "clipped"],
    ...usedColumns(rows, [["Note", (row) => row.note, "clipped"]]),
    ...sourceColumns(rows),
    ...usedColumns(rows, [undoColumn(item, rows)]),
  ]);

export function page(context) {
  const { id } = context;
  const view = h("div.stack");
  const path = `/v1/items/${id}`;
  const source = sourceFilter(context.query);
  const movements = h("div.stack");
  const noSales = checkbox("Without sales", "sales", context.query.get("sales") === "false");
  const chosen = () => ({ ...source.values(), sales: noSales.control.checked ? "false" : "" });
  const form = filters(() => restart(chosen()), source.fields, noSales);
  const ledgerCard = h("section.card", { hidden: true }, h("h2", "Ledger"), form, movements);

  // The page also lists the reservations of the item, which can change by themselves.
  const isShown = (change) =>
    change.kind === "item" ? String(change.id) === id : change.event === "extended";
  const changes = { kinds: "item,reservation", isShown };
  const restart = listing(context, PAGE_ROWS, changes, async (wanted, more, signal) => {
    const item = await find(path, signal);
    ledgerCard.hidden ||= !item;
    if (!item) return patch(view, heading(`Item ${id}`, "This item does not exist."));
    const [ledger, history, currency, reservations, sum] = await Promise.all([
      sees.books() ? list(`${path}/ledger`, "rows", chosen(), wanted, signal) : { rows: [] },
      get(`${path}/prices`, {}, signal),
      getMoney(signal).then(storeCurrency),
      reservationsOf(item, signal),
      availabilityOf(item, signal),
    ]);
    const { location, ...others } = chosen();
    const hasBalance = !location || "locations" in item;
    const isWhole = sees.books() && hasBalance && !Object.values(others).some(Boolean);
    const name = location ? `Units at ${titleOf(location)}` : BALANCE;
    const rows = isWhole ? withBalance(item, ledger.rows, location) : ledger.rows;
    const amount = (cents) => money(cents, currency);
    const ifKnown = (cents) => (Number.isInteger(cents) ? amount(cents) : null);
    const balances = byTimeOfFact(item, rows, location);
    const place = location || chosenLocation();
    const prices = history.prices.map((price) => [price.from, price.price_cents]);
    patch(
      view,
      heading(
        item.title,
        [
          [item.topic, `Item ${id}`, item.sku].filter(Boolean).join(" · "),
          item.active === false && [" ", availability(item)],
        ],
        itemActions(item, currency),
        isForSale(item) &&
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
        "On hand": number(item.stock),
        Committed: number(item.committed ?? 0),
        Reserved: number(item.reserved),
        Available: number(item.available),
        Backordered: item.backordered,
        "Reorder point": item.reorder_point,
        Incoming: item.incoming,
      }),
      canAt("stock") && h("div.row", stockActions(item, currency, place)),
      sum,
      stockByLocation(item),
      h("div.columns", isWhole && steps(name, balances, number), steps("Price", prices, amount)),
      reservations,
      item.codes && card("Codes", h("p", item.codes.join(", "))),
      item.former_skus && card("Former SKUs", h("p", item.former_skus.join(", "))),
      item.metadata && card("Metadata", facts(item.metadata)),
    );
    source.reveal(rows);
    patch(movements, ledgerTable(item, rows, name), ledger.hasMore && more);
    ledgerCard.hidden = !sees.books();
  });
  return [view, ledgerCard];
}
