// The modal form that precedes each write.

import { button, field, h, patch, valuesOf } from "./dom.js";
import { notify, write } from "./write.js";

/** An input for a number of units. */
export const units = (label, name, attributes) =>
  field(label, name, { type: "number", min: 1, value: 1, required: true, ...attributes });

/**
 * `request` prepares the write from the values of the fields, of which empty ones are missing.
 * `done` describes the reply. After a refusal the form stays open.
 */
export function ask({ action, subject, hint, fields, request, done }) {
  const name = `${action}: ${subject}`;
  const result = h("div", { role: "alert" });
  const submit = h("button.primary", action);
  let isSending = false;

  async function onsubmit(event) {
    event.preventDefault();
    if (isSending) return;
    const given = Object.entries(valuesOf(event.target)).filter(([, value]) => value);
    isSending = submit.ariaDisabled = true;
    patch(result, h("p.muted", "Sending…"));
    const refusal = await write({ name, send: request(Object.fromEntries(given)), done });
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
