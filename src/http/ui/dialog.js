// The modal form that precedes each write.

import { get, prepare } from "./api.js";
import { button, field, h, patch, valuesOf } from "./dom.js";
import { amountInput, fromCents } from "./format.js";
import { reword } from "./refusal.js";
import { notify, unsettledNames, write } from "./write.js";

const UNITS = { type: "number", min: 1, max: 1e12, value: 1, required: true };
const PENDING = "An earlier entry of this form has no result yet. Sending this one is a second.";

/** An input for a number of units. */
export const units = (label, name, attributes) => field(label, name, { ...UNITS, ...attributes });

/** An input for an amount of money, with `cents` as its first value. */
export function amount(label, name, currency, { cents, ...attributes } = {}) {
  const value = cents === undefined ? null : fromCents(cents, currency);
  const element = field(label, name, { ...amountInput(currency), value, ...attributes });
  element.control.currency = currency;
  return element;
}

// A held key would open a form, send it and open it again, many times a second.
addEventListener("keydown", (event) => {
  if (event.repeat && event.key === "Enter") event.preventDefault();
});

/** Copies what was entered to the inputs of a new form, except to those with `data-ask-again`. */
function keepEntries(inputs, form) {
  for (const old of inputs) {
    const input = form.elements.namedItem(old.name);
    if (!input || "askAgain" in input.dataset) continue;
    if (old.type === "checkbox") input.checked = old.checked;
    else if (old.value !== old.defaultValue) input.value = old.value;
  }
}

/**
 * Shows a form with an `action` on a `subject`, and optionally a `submitText`, a `hint`, the
 * `state` of the subject and `fields`. With an `obstacle`, it shows that text and cannot be sent.
 *
 * `request` prepares the write from the values of the fields, of which empty ones are missing.
 * `done` and `explain` are those of `write`. After a refusal the form stays open. The optional
 * `effect` gets the same values, and returns or promises what they would do to shelves and money.
 */
export function ask(form) {
  const name = `${form.action}: ${form.subject}`;
  const contents = h("div.stack");
  const scans = h("div.scans", { role: "status" });
  const result = h("div", { role: "alert" });
  const submit = h("button.primary", form.submitText ?? form.action);
  const close = button("Close", () => dialog.close());
  const buttons = h("div.row.end", close, submit);
  const effect = h("div.effect", { role: "status" });
  const parts = [contents, effect, scans, result, buttons];
  const element = h("form.stack", { onsubmit, oninput: showEffect }, parts);
  const dialog = h("dialog", { "aria-label": name, onclose: () => dialog.remove() }, element);
  let isSending = false;
  let effects = 0;

  const values = () =>
    Object.fromEntries(Object.entries(valuesOf(element)).filter(([, value]) => value));

  /** A failed preview shows nothing. The write itself then gets the refusal, with its reason. */
  async function showEffect() {
    const own = ++effects;
    patch(effect);
    if (!form.effect || form.obstacle || !element.checkValidity()) return;
    const shown = await Promise.resolve(form.effect(values())).catch(() => null);
    if (own === effects) patch(effect, shown && h("div.note.plain", shown));
  }

  function render() {
    const { hint, state, fields, obstacle } = form;
    const inputs = contents.querySelectorAll("input, select");
    const title = h("div", h("h2", name), h("p.muted", obstacle ? null : hint));
    contents.replaceChildren();
    const pending = unsettledNames().includes(name) && !isSending && h("p.note.warn", PENDING);
    patch(contents, title, pending, state, obstacle ? h("p.note.plain", obstacle) : fields);
    keepEntries(inputs, element);
    submit.hidden = submit.disabled = Boolean(obstacle);
    showEffect();
  }

  async function explain(problem) {
    if (problem.code !== "version_mismatch") {
      return form.explain?.(problem) || reword(problem, element);
    }
    const next = dialog.open && (await form.reload().catch(() => null));
    const conflict = `The ${form.noun} has changed since this form was opened.`;
    if (!next) return `${conflict} Look at the ${form.noun} before you enter this again.`;
    form = next;
    render();
    // A further Enter must not confirm what the clerk has not read.
    result.tabIndex = -1;
    result.focus();
    const advice = problem.question ?? form.advice ?? "Check above whether this is still needed.";
    return `${conflict} ${advice}`;
  }

  async function onsubmit(event) {
    event.preventDefault();
    if (isSending) return;
    const send = form.request(values());
    isSending = submit.ariaDisabled = true;
    patch(scans);
    patch(result, h("p.muted", "Sending…"));
    const refusal = await write({ name, send, done: form.done, explain });
    isSending = submit.ariaDisabled = false;
    if (!refusal) return dialog.close();
    if (!dialog.open) return notify("bad", `${name}: ${refusal}`);
    patch(result, h("p.note.bad", refusal));
    buttons.scrollIntoView({ block: "nearest" });
  }

  render();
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

/**
 * Opens a form that changes one version of an "order", an "item" or a "reservation". `formOf` gets
 * the object, and a `prepare` for that version and the paths below the object.
 *
 * Live updates leave the form alone, so the clerk decides on the version that is sent. After a
 * conflict, the form is built from the new version, and shows its optional `advice`.
 */
export function askAbout(noun, id, formOf) {
  const path = `/v1/${noun}s/${id}`;
  async function reload() {
    const shown = await get(path);
    const change = (method, below, body) => prepare(method, path + below, body, shown);
    return { ...(await formOf(shown, change)), noun, reload };
  }
  return askAfter(reload());
}
