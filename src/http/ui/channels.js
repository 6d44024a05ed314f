// The shops and tills: when each has last reported, what was refused, and which SKUs are unknown.

import { get, prepare, url } from "./api.js";
import { giveCode } from "./codes.js";
import { ask } from "./dialog.js";
import { badge, button, card, empty, field, h, heading, link, patch, table } from "./dom.js";
import { count, number, time } from "./format.js";
import { poll } from "./live.js";
import { titleOf } from "./locations.js";
import { usedColumns } from "./source.js";
import { can } from "./token.js";

const POLL_MS = 3000;
const NONE = "No token has a channel, and no channel order was reported.";
const UNKNOWN =
  "These sales have moved no stock. Giving the SKU to an item books them at once, so check the " +
  "item. A bundle is no code of one part: let its shop report the parts. Give a new item no " +
  "stock and enter its deliveries, or give it what is left.";
const FULL = "So many sales wait that each channel has only its own room for further ones.";

const tokenOf = (row) => row.token ?? "No token";
const refusalsOf = (row) => row.refusals.reduce((sum, run) => sum + run.count, 0);

const OVERVIEW = [
  ["Channel", (row) => row.channel ?? "No channel", "wide"],
  ["Token", (row) => [tokenOf(row), row.token_ended && [" ", badge("Revoked or expired", "bad")]]],
  ["Location", (row) => titleOf(row.location)],
  ["Last report", (row) => (row.last_report_at ? time(row.last_report_at) : "Never")],
  ["Refused", (row) => (refusalsOf(row) ? badge(number(refusalsOf(row)), "bad") : null), "right"],
  [
    "Ignored reports",
    ({ ignored_reports: run }) => (run ? badge(number(run.count), "warn") : null),
    "right",
  ],
  [
    "Unknown SKUs",
    (row) => (row.unknown_orders ? badge(count(row.unknown_orders, "order"), "warn") : null),
    "right",
  ],
];

const REFUSALS = [
  ["Token", tokenOf],
  ["Reason", (run) => [run.detail, h("p.muted", run.code)], "wide"],
  ["Requests", (run) => number(run.count), "right"],
  ["First", (run) => time(run.first_at), "wraps"],
  ["Last", (run) => time(run.last_at), "wraps"],
];

/** Why a code would not book the sales of a SKU. */
function remark({ item, case_of }) {
  const named = (id) => link(`/items/${id}`, `item ${id}`);
  if (item !== undefined) {
    return h("p.muted", "It now means ", named(item), ". If it stays here, see the refusals.");
  }
  const advice = ". Report its units under that item's own code.";
  return case_of !== undefined && h("p.muted", "A case of ", named(case_of), advice);
}

function dismiss(sku, token) {
  ask({
    action: "Dismiss",
    subject: sku,
    hint: "For lines that are no goods, such as gift cards. Their sales will never move stock.",
    fields: [field("SKU, or the beginning of SKUs and *", "sku", { required: true, value: sku })],
    request: (values) => prepare("DELETE", url("/v1/unknown-skus", { sku: values.sku, token })),
    done: ({ orders }) => `The sales of ${count(orders, "order")} no longer wait.`,
  });
}

function leftOut({ left_out: run, ...row }) {
  const text =
    `${tokenOf(row)}: the store had no room to keep the unknown SKUs of ${number(run.count)} of ` +
    `the orders ${run.first_order} to ${run.last_order}. Once the items exist, let it send these ` +
    "reports again.";
  return h("p.note.warn", text);
}

const SKUS = [
  ["SKU", (row) => [row.sku, remark(row)], "wide"],
  ["Token", tokenOf],
  ["Orders", ({ sku, orders }) => link(url("/orders", { unknown_sku: sku }), number(orders))],
  ["Units", ({ units }) => number(units), "right"],
  ["Since", ({ first_at }) => time(first_at)],
  [
    "Actions",
    ({ sku, token, item, case_of, allUnits }) =>
      can("stock") && [
        item === undefined &&
          case_of === undefined &&
          button("Give it to an item", () => giveCode(sku, () => {}, allUnits), { about: sku }),
        button("Dismiss", () => dismiss(sku, token), { about: sku }),
      ],
    "actions",
  ],
];

/** The entries of one list in all rows, each with the token of its row. */
const entries = (rows, list, key) =>
  rows.flatMap(({ token, [list]: own }) =>
    own.map((entry) => ({ ...entry, token, id: `${token} ${entry[key]}` })),
  );

export function page({ signal }) {
  const view = h("div.stack");
  poll(signal, POLL_MS, async (signal) => {
    const { channels, unknown_skus_full } = await get("/v1/channels", {}, signal);
    const rows = channels.map((row) => ({ ...row, id: tokenOf(row) }));
    const refusals = entries(rows, "refusals", "code");
    const skus = entries(rows, "unknown_skus", "sku");
    // A code books the sales of all tokens.
    for (const same of Map.groupBy(skus, ({ sku }) => sku).values()) {
      for (const row of same) row.allUnits = same.reduce((sum, one) => sum + one.units, 0);
    }
    const overview = rows.length
      ? table("Channels", rows, usedColumns(rows, OVERVIEW))
      : empty(NONE);
    patch(
      view,
      h("div.card", overview),
      rows.filter((row) => row.left_out).map(leftOut),
      refusals.length > 0 &&
        card("Refused in the last 7 days", table("Refusals", refusals, REFUSALS)),
      skus.length > 0 &&
        card(
          "Unknown SKUs",
          h("p.note.plain", UNKNOWN),
          unknown_skus_full && h("p.note.warn", FULL),
          table("Unknown SKUs", skus, usedColumns(skus, SKUS)),
        ),
    );
  });
  return [heading("Channels", "What the store has heard from each shop and till."), view];
}
