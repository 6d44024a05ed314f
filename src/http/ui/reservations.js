// Reserving units, and the table of held reservations.

import { list, prepare } from "./api.js";
import { ask, units } from "./dialog.js";
import { button, card, h, table } from "./dom.js";
import { money, number, time } from "./format.js";
import { placed, sale, saleFields } from "./shop.js";
import { can } from "./token.js";

/** The API cannot list reservations by item, so the page searches this many. */
const SEARCHED_MAX = 1000;
const SHOWN_MAX = 50;

export function reserve(item, currency) {
  const { hint, body, explain } = sale(item, currency);
  ask({
    action: "Reserve",
    subject: item.title,
    hint: [hint, ". The units are held until they are sold or released, or the time is over."],
    fields: [saleFields(), units("Minutes", "minutes", { value: 15 })],
    request: (values) =>
      prepare("POST", "/v1/reservations", {
        ...body(values),
        ttl_seconds: values.minutes * 60,
      }),
    explain,
    done: ({ id, expires_at }) => `Reservation ${id} is held until ${time(expires_at)}.`,
  });
}

function actions(reservation) {
  const { id, lines, total_cents } = reservation;
  if (!can("order")) return null;
  const subject = `reservation ${id}`;
  const contents = lines.map((line) => `${line.quantity} × ${line.title}`).join(", ");
  const sell = () =>
    ask({
      action: "Sell",
      subject,
      hint: `${contents}, for ${money(total_cents, reservation)}`,
      request: () => prepare("POST", `/v1/reservations/${id}/confirm`),
      done: placed,
    });
  const release = () =>
    ask({
      action: "Release",
      subject,
      hint: contents,
      request: () => prepare("DELETE", `/v1/reservations/${id}`),
      done: () => `Reservation ${id} is released.`,
    });
  return h(
    "div.row.end",
    button("Sell", sell, { about: subject }),
    button("Release", release, { about: subject }),
  );
}

/** The card with the reservations of an item, if it has any. */
export async function reservationsOf(item, signal) {
  if (!item.reserved) return null;
  const held = await list(
    "/v1/reservations",
    "reservations",
    { status: "held" },
    SEARCHED_MAX,
    signal,
  );
  const quantity = ({ lines }) => lines.find((line) => line.item === item.id)?.quantity;
  const rows = held.rows.filter(quantity).slice(0, SHOWN_MAX);
  const others = rows.reduce((rest, row) => rest - quantity(row), item.reserved);
  return card(
    "Reservations",
    table("Reservations", rows, [
      ["Number", (row) => row.id],
      ["Customer", (row) => row.customer],
      ["Expires", (row) => time(row.expires_at)],
      ["Units", (row) => number(quantity(row)), "right"],
      ["Actions", actions, "actions"],
    ]),
    others > 0 && h("p.muted", `Units in further reservations: ${number(others)}`),
  );
}
