// @ts-check
// The tokens of the store: the office signs a branch's phone in, and revokes a token.

/** @import { CreatedToken, Token, Tokens } from "../../../client/typescript/src/openapi.js" */

import { get, prepare } from "./api.js";
import { ask } from "./dialog.js";
import { badge, button, card, empty, field, h, heading, patch, table } from "./dom.js";
import { shortTime } from "./format.js";
import { poll } from "./live.js";
import { MAIN, locationSelect, titleOf } from "./locations.js";
import { usedColumns } from "./source.js";

const POLL_MS = 2000;
/** The light squares around a QR code that a camera needs. */
const MARGIN = 4;
const LOOPBACK = /^(localhost|127\.|\[::1\])/;

/** @param {string[]} rows */
function qrCode(rows) {
  const size = rows.length + 2 * MARGIN;
  const squares = rows.flatMap((row, y) =>
    [...row].map((square, x) => (square === "1" ? `M${x + MARGIN} ${y + MARGIN}h1v1h-1z` : "")),
  );
  const attributes = { viewBox: `0 0 ${size} ${size}`, role: "img", "aria-label": "QR code" };
  return h("svg.qr", attributes, h("path", { d: squares.join("") }));
}

/** @param {CreatedToken} created */
const linkCard = ({ name, link, qr_code }) =>
  card(
    `Sign in “${name}”`,
    h("p", "Scan this code with the phone, or send it the link. It works once, within 24 hours."),
    qrCode(qr_code),
    field("Link", "link", { value: link, readonly: true }),
  );

/** @param {(created: CreatedToken) => void} show */
function signInForm(show) {
  const isLocal = LOOPBACK.test(location.host);
  const name = { required: true, pattern: "[A-Za-z0-9_\\-]{1,64}", placeholder: "town-phone" };
  ask({
    action: "Sign in",
    subject: "a phone",
    submitText: "Create link",
    hint:
      "It can receive, count and move the goods of one location, put them aside, and hand over " +
      "its orders. It sees no customer of another location.",
    fields: [
      field("Name (letters, digits, - and _)", "name", name),
      locationSelect("Location", "", { none: "Choose a location", required: true }),
      field("Address of these pages", "sign_in_url", { required: true, value: location.origin }),
      isLocal && h("p.note.warn", "A phone cannot reach this address. Enter the store’s own."),
    ],
    request: (values) => prepare("POST", "/v1/tokens", { location: MAIN, ...values, branch: true }),
    /** @param {CreatedToken} created */
    done(created) {
      show(created);
      return `The link for “${created.name}” is ready.`;
    },
  });
}

/** @param {Token} token */
const revokeForm = ({ name }) =>
  ask({
    action: "Revoke",
    subject: name,
    hint: "Each device and each program with this token loses its access at once.",
    request: () => prepare("DELETE", `/v1/tokens/${name}`),
    done: () => `“${name}” is revoked.`,
  });

/** @param {Token} token */
function access(token) {
  const own = ["branch", "clerk", "shop"].filter((scope) => token[scope]);
  const all = [...token.scopes, ...(token.narrow_scopes ?? []), ...own];
  return [...all, token.channel_only && "channel"].filter(Boolean).join(", ");
}

/** @param {Token} token */
function state({ link_expires_at: link, expires_at: end }) {
  if (link && Date.parse(link) < Date.now()) return badge("Link has expired", "bad");
  if (link) return badge("Link not used yet", "warn");
  if (end && Date.parse(end) < Date.now()) return badge("Expired", "bad");
  return badge(end ? `Until ${shortTime(end)}` : "Active", "good");
}

/** @type {[string, (token: Token) => unknown, string?][]} */
const COLUMNS = [
  ["Name", (token) => token.name, "wide"],
  ["Access", access, "wraps"],
  ["Location", (token) => titleOf(token.location)],
  ["Created", (token) => shortTime(token.created_at)],
  ["Status", state],
  ["Actions", (it) => button("Revoke", () => revokeForm(it), { about: it.name }), "actions"],
];

/** @param {{ signal: AbortSignal }} context */
export function page({ signal }) {
  const [link, view] = [h("div"), h("div.card")];
  /** The token whose link is shown, and whether a list has had it. */
  let shown = null;
  /** @param {CreatedToken} created */
  function show(created) {
    shown = { name: created.name, isListed: false };
    link.replaceChildren(linkCard(created));
  }
  poll(signal, POLL_MS, async (signal) => {
    /** @type {Tokens} */
    const { tokens } = await get("/v1/tokens", {}, signal);
    const own = tokens.find(({ name }) => name === shown?.name);
    if (own?.link_expires_at) shown.isListed = true;
    else if (own || shown?.isListed) link.replaceChildren();
    const rows = tokens.map((token) => ({ ...token, id: token.name }));
    const none = empty("No device or program has a token yet.");
    patch(view, rows.length ? table("Tokens", rows, usedColumns(rows, COLUMNS)) : none);
  });
  const add = button("Sign in a phone", () => signInForm(show), { primary: true });
  return [heading("Devices", "The phones, tills and programs with access.", add), link, view];
}
