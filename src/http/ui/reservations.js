// Reserving units, and the table of held reservations.

import { list, prepare } from "./api.js";
import { ask, askAbout, units } from "./dialog.js";
import { badge, button, card, h, table } from "./dom.js";
import { money, number, time, withSku } from "./format.js";
import { pickupColumn } from "./pickup.js";
import { limitOf } from "./refusal.js";
import { placed, sale, saleFields } from "./shop.js";
import { sourceColumns, usedColumns } from "./source.js";
import { can, canAt, isBranch, isConfined, sees, token } from "./token.js";

/** The API cannot list reservations by item, so the page searches this many. */
const SEARCHED_MAX = 1000;
const SHOWN_MAX = 50;
const LATE = "The reservation has expired. It is sold at these prices if its units are available.";
const NEXT = "This makes an order. Its goods stay on the shelf until you press “Hand over”.";

export function reserve(item, currency) {
  const { hint, body, explain, effect } = sale(item, currency);
  ask({
    action: "Reserve",
    subject: withSku(item),
    hint: [hint, ". The units are held until they are sold or released, or the time is over."],
    fields: [saleFields(), units("Minutes", "minutes", { value: 15, max: 525_600 })],
    request: (values) =>
      prepare("POST", "/v1/reservations", {
        ...body(values),
        ttl_seconds: values.minutes * 60,
      }),
    effect,
    explain: (problem) => {
      const limit = limitOf(problem, "/ttl_seconds");
      if (!limit) return explain(problem);
      return `“Minutes” must be at most ${number(Math.floor(limit.max / 60))}.`;
    },
    done: ({ id, expires_at }) => `Reservation ${id} is held until ${time(expires_at)}.`,
  });
}

export const contentsOf = ({ lines }) =>
  lines.map((line) => `${line.quantity} × ${withSku(line)}`).join(", ");

/** A mark for the units that these lines have lost. */
export function shortage(lines) {
  const units = lines.reduce((sum, line) => sum + (line.short ?? 0), 0);
  return units > 0 && [" ", badge(`${number(units)} short`, "warn")];
}

const formAbout = (reservation) => ({
  subject: `reservation ${reservation.id}`,
  hint: `${contentsOf(reservation)}, for ${money(reservation.total_cents, reservation)}`,
  obstacle: reservation.status !== "held" && `The reservation is ${reservation.status}.`,
});

function saleForm(reservation, change) {
  const isLate = reservation.status === "expired";
  const warning = ({ backordered, title }) =>
    backordered && h("p.note.warn", `The order will wait for ${backordered} × ${title}.`);
  return {
    ...formAbout(reservation),
    action: "Sell",
    state: [reservation.lines.map(warning), reservation.pickup_location && h("p.note.plain", NEXT)],
    ...(isLate && { obstacle: null, state: h("p.note.warn", LATE) }),
    request: () => change("POST", "/confirm", isLate ? { after_expiry: true } : undefined),
    done: placed,
  };
}

const releaseForm = (reservation, change) => ({
  ...formAbout(reservation),
  action: "Release",
  request: () => change("DELETE", ""),
  done: ({ id }) => `Reservation ${id} is released.`,
});

export function actions({ id, status, channel, stock_only }) {
  const isHeld = status === "held";
  // A till also sees what waits at its location, and a branch releases all but the holds of shops.
  const isOwn = !isConfined() || channel === token.channel || (isBranch() && !stock_only);
  if (!canAt("order") || !isOwn || !(isHeld || status === "expired")) return null;
  const opener = (text, formOf) =>
    button(text, () => askAbout("reservation", id, formOf), { about: `reservation ${id}` });
  const sell = can("order") && opener("Sell", saleForm);
  return h("div.row.end", sell, isHeld && opener("Release", releaseForm));
}

/** The card with the reservations of an item, if it has any. */
export async function reservationsOf(item, signal) {
  if (!item.reserved || !sees.reservations()) return null;
  const held = await list(
    "/v1/reservations",
    "reservations",
    { status: "held" },
    SEARCHED_MAX,
    signal,
  );
  const own = ({ lines }) => lines.filter((line) => line.item === item.id);
  const quantity = (row) => own(row).reduce((sum, line) => sum + line.quantity, 0);
  const rows = held.rows.filter(quantity).slice(0, SHOWN_MAX);
  const others = rows.reduce((rest, row) => rest - quantity(row), item.reserved);
  return card(
    "Reservations",
    table("Reservations", rows, [
      ["Number", (row) => row.id],
      ["Customer", (row) => row.customer, "wraps"],
      ["Reference", (row) => row.reference, "wraps"],
      ...usedColumns(rows, [pickupColumn]),
      ...sourceColumns(rows),
      ["Expires", (row) => time(row.expires_at)],
      ["Units", (row) => [number(quantity(row)), shortage(own(row))], "right"],
      ["Actions", actions, "actions"],
    ]),
    others > 0 && h("p.muted", `Units in further reservations: ${number(others)}`),
  );
}
