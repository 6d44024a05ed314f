// Reserving units, and the table of held reservations.

import { list, prepare } from "./api.js";
import { ask, askAbout, units } from "./dialog.js";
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
    fields: [saleFields(), units("Minutes", "minutes", { value: 15, max: 525_600 })],
    request: (values) =>
      prepare("POST", "/v1/reservations", {
        ...body(values),
        ttl_seconds: values.minutes * 60,
      }),
    explain: (problem) => {
      const [, seconds] = /may last (\d+) seconds/.exec(problem.message) ?? [];
      if (!seconds) return explain(problem);
      return `“Minutes” must be at most ${number(Math.floor(seconds / 60))}.`;
    },
    done: ({ id, expires_at }) => `Reservation ${id} is held until ${time(expires_at)}.`,
  });
}

function actions({ id }) {
  if (!can("order")) return null;
  const subject = `reservation ${id}`;
  const open = (action, method, below, done) =>
    askAbout("reservation", id, (reservation, change) => {
      const { lines, status, total_cents } = reservation;
      const contents = lines.map((line) => `${line.quantity} × ${line.title}`).join(", ");
      const hint = `${contents}, for ${money(total_cents, reservation)}`;
      const obstacle = status !== "held" && `The reservation is ${status}.`;
      return { action, subject, hint, obstacle, request: () => change(method, below), done };
    });
  const sell = () => open("Sell", "POST", "/confirm", placed);
  const release = () => open("Release", "DELETE", "", () => `Reservation ${id} is released.`);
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
