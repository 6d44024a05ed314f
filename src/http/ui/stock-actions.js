// @ts-check
// The forms that receive, write off, count and price one item.

import { Problem, get, hasShipments, list, prepare, readAt } from "./api.js";
import { amount, ask, askAbout, askAfter, units } from "./dialog.js";
import { button, field, h, select } from "./dom.js";
import { adviceIn, newGoodsBox, newGoodsOf } from "./doubled.js";
import { count, money, number, signed, time, toCents, withSku } from "./format.js";
import { dismissWithheld, setMinimum } from "./item-locations.js";
import {
  MAIN,
  atLocation,
  hasLocations,
  locationSelect,
  onHandAt,
  ownLocation,
  titleOf,
} from "./locations.js";
import { LOSSES, reasonOfRow } from "./reasons.js";
import { can, canAt, isClerk, sees, token } from "./token.js";
import { notify } from "./write.js";

/** Unbooked and withheld units count as back-ordered, but no customer waits for them. */
export const awaited = ({ backordered = 0, unbooked = 0, withheld = 0 }) =>
  Math.max(0, backordered - unbooked - withheld);

function describeStock(item) {
  const { stock, reserved, committed = 0, available } = item;
  const parts = [
    `${number(stock)} on hand`,
    `${number(committed)} committed`,
    reserved && `${number(reserved)} reserved`,
    `${number(available)} available`,
    awaited(item) && `customers wait for ${number(awaited(item))}`,
  ];
  return parts.filter(Boolean).join(", ");
}

const referenceField = () => field("Reference (optional)", "reference");
const locationField = (item, chosen) =>
  locationSelect("Location", chosen || ownLocation(), {
    textOf: (name) => `${titleOf(name)} (${number(onHandAt(item, name))} on hand)`,
    isOwn: true,
  });
/** The result of a form that has booked at `place`. */
function onHand(item, place) {
  const here = `“${item.title}” has ${count(onHandAt(item, place), "unit")} on hand`;
  const all = hasLocations() ? `${atLocation(place)}, and ${number(item.stock)} in all` : "";
  return `${here}${all}.${awaited(item) ? ` Customers wait for ${number(awaited(item))}.` : ""}`;
}

/** The reservations and the orders that a change has taken units from. */
function whoLacks(stored) {
  const texts = ["short_reservations", "waiting_orders"].flatMap((it) => adviceIn([stored], it));
  return texts.length > 0 && h("strong", ` ${texts.join(" ")}`);
}

/** What a form does to its shelf. `unitsAfter` gets the units before. */
function shelfEffect(item, place, unitsAfter) {
  const before = onHandAt(item, place);
  return `On hand${atLocation(place)}: ${number(before)} → ${number(unitsAfter(before))}`;
}

/** The moment at which a form has read its item. */
const openedAt = (item) => new Date(readAt(item)).toISOString();

const MOVEMENTS_SHOWN = 3;

/** The newest rows of the ledger, in which a clerk sees a delivery that a colleague has booked. */
async function lastMovements(item) {
  if (!sees.books()) return null;
  const filter = { sales: false };
  const { rows } = await list(`/v1/items/${item.id}/ledger`, "rows", filter, MOVEMENTS_SHOWN);
  const movement = ({ at, delta, reason, reference, note, location }) =>
    h(
      "li",
      [
        `${signed(delta)} ${reasonOfRow({ reason, delta })} `,
        location && `at ${titleOf(location)} `,
      ],
      h("span.muted", time(at)),
      h("p", [reference, note].filter(Boolean).join(" · ")),
    );
  return rows.length > 0 && h("ol.timeline", rows.reverse().map(movement));
}

const USED_NOTE = {
  reference_taken: "This delivery note is booked already for this item.",
  reference_reused: "This delivery note has booked another quantity of this item.",
};

/** It sends no version, which each sale would change. The reference prevents a double entry. */
async function deliveryForm({ id }, place) {
  const path = `/v1/items/${id}`;
  const item = await get(path);
  const onOrder =
    item.incoming &&
    h(
      "p.note.plain",
      `On order: ${count(item.incoming, "unit")}. If these goods are for an order, use ` +
        "“Receive a delivery” on the Stock page, which asks for that order.",
    );
  return {
    action: "Receive",
    subject: withSku(item),
    hint: describeStock(item),
    state: [onOrder, await lastMovements(item)],
    fields: [
      locationField(item, place),
      units("Received units", "delta", { value: null }),
      field("Reference of the delivery note", "reference", { required: true }),
    ],
    request: ({ delta, reference, location }) => {
      const body = { reason: "received", delta: +delta, reference: reference.trim(), location };
      place = location;
      return prepare("POST", `${path}/stock`, body);
    },
    explain: ({ code }) =>
      code in USED_NOTE && `${USED_NOTE[code]} A further pallet needs its own reference.`,
    effect: ({ delta, location }) => shelfEffect(item, location, (units) => units + +delta),
    done: (stored) => onHand(stored, place),
  };
}

/** The write-offs that were booked after this version of the item. */
async function writeOffsSince({ id, version }, cursor) {
  if (!sees.books()) return [];
  const page = await get(`/v1/items/${id}/ledger`, { sales: false, cursor });
  const newer = page.rows.filter(({ index }) => index > version);
  const hasMore = newer.length === page.rows.length && page.next_cursor;
  const others = hasMore ? await writeOffsSince({ id, version }, page.next_cursor) : [];
  return [...newer.filter(({ reason, delta }) => reason in LOSSES && delta < 0), ...others];
}

/** Takes the place of the version. A retry does not look again, or it would find its own row. */
function unlessWrittenOff(item, place, send) {
  const isHere = ({ location = MAIN }) => !place || location === place;
  const writeOffs = async () => (await writeOffsSince(item)).filter(isHere);
  const refuse = (fields) => Promise.reject(new Problem({ ...fields, outcome: "not_applied" }));
  async function check() {
    const [row] = await writeOffs().catch(({ detail }) => refuse({ detail }));
    if (!row) return;
    const who = row.actor ?? "Someone";
    const lost = count(-row.delta, "unit");
    const question = `${who} has written off ${lost}. Is yours a further loss?`;
    return refuse({ code: "version_mismatch", question });
  }
  // A colleague can still come between the check and the write, above all before a retry.
  function warn(rows) {
    const text = `“${item.title}” has a new write-off. For the same loss, undo one of them.`;
    if (rows.length > 1) notify("warn", text);
  }
  let checked;
  return async () => {
    const stored = await (checked ??= check()).then(send);
    await writeOffs().then(warn, () => {});
    return stored;
  };
}

async function writeOffForm(item, place) {
  const at = openedAt(item);
  function request({ delta, reason, reference, note, location }) {
    const body = { delta: -delta, reason, reference: reference?.trim() || undefined };
    body.note = note?.trim() || undefined;
    body.location = place = location;
    // With a time, no lack of stock refuses it. More units than the form showed are a typing error.
    if (+delta <= onHandAt(item, place)) body.happened_at = at;
    return unlessWrittenOff(item, place, prepare("POST", `/v1/items/${item.id}/stock`, body));
  }
  function explain({ code }) {
    if (code === "reference_taken") return "This reference is written off already for this item.";
    if (code === "reference_reused") {
      return "This reference has written off another quantity. A further loss needs its own.";
    }
    if (code !== "out_of_stock") return null;
    const most = number(onHandAt(item, place));
    return `“Lost units” must be at most ${most}. If more are missing, use “Count”.`;
  }
  return {
    action: "Write off",
    subject: withSku(item),
    hint: describeStock(item),
    state: await lastMovements(item),
    fields: [
      locationField(item, place),
      units("Lost units", "delta", { value: null }),
      select("Reason", "reason", LOSSES),
      referenceField(),
      field("Note (optional)", "note"),
    ],
    request,
    explain,
    effect: ({ delta, location }) => shelfEffect(item, location, (units) => units - +delta),
    done: (stored) => [onHand(stored, place), whoLacks(stored)],
  };
}

async function countForm(item, place) {
  const at = openedAt(item);
  const rule = (await hasShipments()) ? "Include" : "Leave out";
  const counted = units("Counted units", "set", { min: 0, value: null, "data-ask-again": true });
  const asOf = `The count is as of ${time(at)}, when the form was opened.`;
  const asks = hasLocations();
  function request({ set, reference, location, new_goods }) {
    const body = { set: Number(set), reason: "count", reference, location };
    const fact = { ...body, happened_at: at, ...newGoodsOf({ new_goods }) };
    place = location;
    return prepare("POST", `/v1/items/${item.id}/stock`, fact);
  }
  /** This count may have no reference to send again, so a dismissal releases its units. */
  function withheld(stored) {
    if ((stored.withheld ?? 0) <= (item.withheld ?? 0)) return null;
    const own = stored.withheld_by?.find(
      (one) => one.location === place && Date.parse(one.happened_at) === Date.parse(at),
    );
    const release = () => dismissWithheld(stored, own);
    return [
      ` ${number(stored.withheld)} withheld, because another location may have them in its books. `,
      own && can("stock") && button("Release as new goods", release),
    ];
  }
  return {
    action: "Count",
    subject: withSku(item),
    hint: `${describeStock(item)}. ${rule} sold units that are still on the shelf.`,
    state: h("p.note.plain", asOf, " Later sales are subtracted from your number."),
    advice: `It has ${describeStock(item)}. Count it again.`,
    fields: [locationField(item, place), counted, referenceField(), asks && newGoodsBox()],
    request,
    effect: ({ set, location }) => shelfEffect(item, location, () => Number(set)),
    done: (stored) => [onHand(stored, place), ` ${asOf}`, whoLacks(stored), withheld(stored)],
  };
}

/** Opens the form that counts an item at the location `place`. */
export const countAt = ({ id }, place) => askAbout("item", id, (item) => countForm(item, place));

function setPrice(item, currency) {
  ask({
    action: "Set price",
    subject: withSku(item),
    hint: `It costs ${money(item.price_cents, currency)} now.`,
    fields: amount("New price", "price", currency, { required: true }),
    request: ({ price }) =>
      prepare("PATCH", `/v1/items/${item.id}`, { price_cents: toCents(price, currency) }),
    done: ({ title, price_cents }) => `“${title}” costs ${money(price_cents, currency)}.`,
  });
}

/** The forms propose the location `place`, if there is one. */
export function stockActions(item, currency, place) {
  if (!canAt("stock")) return null;
  if (isClerk() && hasLocations()) place = token.location;
  const about = item.title;
  const hasMinimums = can("stock") && hasLocations();
  const writeOff = () => askAbout("item", item.id, (item) => writeOffForm(item, place));
  return [
    button("Receive", () => askAfter(deliveryForm(item, place)), { about }),
    button("Write off", writeOff, { about }),
    button("Count", () => countAt(item, place), { about }),
    hasMinimums && button("Set minimum", () => setMinimum(item, place), { about }),
    can("stock") && button("Set price", () => setPrice(item, currency), { about }),
  ];
}
