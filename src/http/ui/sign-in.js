// @ts-check
// The form that asks for a token, and the page that a link for signing in opens.

/** @import { Identity } from "../../../client/typescript/src/openapi.js" */

import { exchangeLink, identify } from "./api.js";
import { button, field, h, heading, patch, valuesOf } from "./dom.js";
import { refusedName, setToken } from "./token.js";

const USED = "This link has been used, or is over a day old. Ask the office for a new one.";
const UNKNOWN = "This token is unknown, revoked or expired. Ask the office for a new one.";
const NO_REPLY = "The store did not reply. Try again.";

/** The secret of the link. It leaves the address at once, so that no history or bookmark has it. */
let code = null;
/** The lasting secret, while only the request for its scopes has failed. */
let secret = null;

/** @param {Element} result */
async function useLink(result) {
  try {
    secret ??= (await exchangeLink(code)).secret;
    /** @type {Identity} */
    const identity = await identify(secret);
    history.replaceState(null, "", "#/");
    setToken({ ...identity, secret, isOfDevice: true });
    code = secret = null;
  } catch (problem) {
    patch(result, h("p.note.bad", problem.status < 500 ? USED : NO_REPLY));
  }
}

/** The link is used by a button, because a chat program may open it for its preview. */
function linkPage() {
  const result = h("div", { role: "alert" });
  const submit = button("Sign this device in", send, { primary: true });
  async function send() {
    submit.disabled = true;
    await useLink(result);
    submit.disabled = false;
  }
  const about =
    "The link works once. This browser then stays signed in until the office ends that.";
  return [heading("Sign in", about), h("div.card", result, h("div.row", submit))];
}

/** @param {{ query: URLSearchParams }} context */
export function page({ query }) {
  if (query.has("code")) {
    [code, secret] = [query.get("code"), null];
    history.replaceState(history.state, "", "#/sign-in");
  }
  if (code) return linkPage();
  const ended = `You are signed out: the token “${refusedName}” was revoked or has expired.`;
  const result = h("div", { role: "alert" }, refusedName && h("p.note.warn", ended));
  /** @param {SubmitEvent} event */
  async function onsubmit(event) {
    event.preventDefault();
    const typed = String(valuesOf(event.target).secret).trim();
    try {
      /** @type {Identity} */
      const identity = await identify(typed);
      if (location.hash === "#/sign-in") history.replaceState(null, "", "#/");
      if (!identity.sign_in) return setToken({ ...identity, secret: typed });
      code = typed;
      await useLink(result);
    } catch (problem) {
      patch(result, h("p.note.bad", problem.status === 401 ? UNKNOWN : problem.message));
    }
  }
  const about = "Open the link that the office has given you, or enter a token for this tab.";
  return [
    heading("Sign in", about),
    h(
      "form.card.stack",
      { onsubmit },
      field("Token", "secret", { type: "password", required: true, pattern: " *\\w+ *" }),
      result,
      h("div.row", h("button.primary", "Sign in")),
    ),
  ];
}
