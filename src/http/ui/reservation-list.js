// The list of reservations: held ones, short ones, and those with a reference.

import { list } from "./api.js";
import { empty, field, filters, h, heading, link, patch, select, table, valuesOf } from "./dom.js";
import { money, time } from "./format.js";
import { listing } from "./listing.js";
import { pickupColumn, pickupFilter } from "./pickup.js";
import { actions, contentsOf, shortage } from "./reservations.js";
import { sourceColumns, sourceFilter, usedColumns } from "./source.js";
import { sees } from "./token.js";

const PAGE_ROWS = 50;
const STATES = { "": "Held", short: "Short of units", expired: "Expired" };

const status = ({ status, order, lines }) =>
  order && sees.orders() ? link(`/orders/${order}`, `Order ${order}`) : [status, shortage(lines)];

const columnsOf = (rows) => [
  ["Number", (row) => row.id],
  ["Items", contentsOf, "wide"],
  ...usedColumns(rows, [
    ["Customer", (row) => row.customer, "wraps"],
    ["Reference", (row) => row.reference, "wraps"],
    pickupColumn,
  ]),
  ...sourceColumns(rows),
  ["Expires", (row) => time(row.expires_at), "wraps"],
  ["Status", status],
  ["Total", (row) => money(row.total_cents, row), "right"],
  ["Actions", actions, "actions"],
];

const HELD = { status: "held" };
const FILTERS = { "": HELD, short: { ...HELD, short: true }, expired: { status: "expired" } };

/** A clerk who looks for a name does not know whether its reservation has ended. */
function parametersOf({ q, state, pickup_location }) {
  const text = q.trim();
  return { ...(text && !state ? {} : FILTERS[state]), q: text, pickup_location };
}

export function page(context) {
  const { query } = context;
  const source = sourceFilter(query, { hasLocation: false });
  const form = filters(
    () => restart(valuesOf(form)),
    field("Find", "q", {
      type: "search",
      placeholder: "Number, name or reference",
      value: query.get("q"),
    }),
    select("State", "state", STATES, query.get("state")),
    pickupFilter(query),
    source.fields,
  );
  const results = h("div.card");
  const changes = { kinds: "reservation" };
  const restart = listing(context, PAGE_ROWS, changes, async (wanted, more, signal) => {
    form.elements.state.options[0].text = form.elements.q.value.trim() ? "Any" : STATES[""];
    const filter = { ...parametersOf(valuesOf(form)), ...source.values() };
    const path = "/v1/reservations";
    const { rows, hasMore } = await list(path, "reservations", filter, wanted, signal);
    const columns = columnsOf(rows);
    source.reveal(rows);
    const none = empty("No reservation matches.");
    patch(results, rows.length ? table("Reservations", rows, columns) : none, hasMore && more);
  });
  const about = "A short reservation has lost units to a count or to a sale elsewhere.";
  return [heading("Reservations", about), form, results];
}
