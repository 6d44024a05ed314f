// The form that asks for a token.

import { identify } from "./api.js";
import { field, h, heading, patch, valuesOf } from "./dom.js";
import { setToken } from "./token.js";

export function page() {
  const result = h("div", { role: "alert" });
  async function onsubmit(event) {
    event.preventDefault();
    const secret = valuesOf(event.target).secret.trim();
    try {
      setToken({ ...(await identify(secret)), secret });
    } catch (problem) {
      patch(result, h("p.note.bad", problem.message));
    }
  }
  return [
    heading("Sign in", "This address requires a token. It is kept until this tab is closed."),
    h(
      "form.card.stack",
      { onsubmit },
      field("Token", "secret", { type: "password", required: true, pattern: " *\\w+ *" }),
      result,
      h("div.row", h("button.primary", "Sign in")),
    ),
  ];
}
