// The modal form that precedes each write.

import { button, field, h, patch, valuesOf } from "./dom.js";
import { amountInput, fromCents } from "./format.js";
import { notify, write } from "./write.js";

/** An input for a number of units. */
export const units = (label, name, attributes) =>
  field(label, name, { type: "number", min: 1, value: 1, required: true, ...attributes });

/** An input for an amount of money, with `cents` as its first value. */
export function amount(label, name, currency, { cents, ...attributes } = {}) {
  const value = cents === undefined ? null : fromCents(cents, currency);
  return field(label, name, { ...amountInput(currency), value, ...attributes });
}

// A held key would open a form, send it and open it again, many times a second.
addEventListener("keydown", (event) => {
  if (event.repeat && event.key === "Enter") event.preventDefault();
});

/**
 * `request` prepares the write from the values of the fields, of which empty ones are missing.
 * `done` and `explain` are those of `write`. After a refusal the form stays open.
 */
export function ask({
  action,
  submitText = action,
  subject,
  hint,
  fields,
  request,
  done,
  explain,
}) {
  const name = `${action}: ${subject}`;
  const result = h("div", { role: "alert" });
  const submit = h("button.primary", submitText);
  let isSending = false;

  async function onsubmit(event) {
    event.preventDefault();
    if (isSending) return;
    const given = Object.entries(valuesOf(event.target)).filter(([, value]) => value);
    isSending = submit.ariaDisabled = true;
    patch(result, h("p.muted", "Sending…"));
    const send = request(Object.fromEntries(given));
    const refusal = await write({ name, send, done, explain });
    isSending = submit.ariaDisabled = false;
    if (!refusal) dialog.close();
    else if (dialog.open) patch(result, h("p.note.bad", refusal));
    else notify("bad", `${name}: ${refusal}`);
  }

  const dialog = h(
    "dialog",
    { "aria-label": name, onclose: () => dialog.remove() },
    h(
      "form.stack",
      { onsubmit },
      h("div", h("h2", name), h("p.muted", hint)),
      fields,
      result,
      h(
        "div.row.end",
        button("Close", () => dialog.close()),
        submit,
      ),
    ),
  );
  document.body.append(dialog);
  dialog.showModal();
  dialog.querySelector("input")?.select();
}

/** Like `ask`, for the promise of a form that depends on a read. */
export async function askAfter(promise) {
  const { hash } = location;
  try {
    const form = await promise;
    if (hash === location.hash && !document.querySelector("dialog[open]")) ask(form);
  } catch (problem) {
    notify("bad", `Cannot open the form: ${problem.message}`);
  }
}
