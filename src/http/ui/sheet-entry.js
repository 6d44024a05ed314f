// @ts-check
// The form of a sheet for an item that is typed, with the items that match its text.

/** @import { Item } from "../../../client/typescript/src/openapi.js" */

import { get } from "./api.js";
import { units } from "./dialog.js";
import { button, field, h, patch, valuesOf } from "./dom.js";
import { inTurn } from "./scanner.js";
import { findItems, findOne } from "./search.js";
import { UNITS } from "./sheet-draft.js";

const MATCHES_MAX = 6;

/**
 * @param {(item: Item, quantity: number) => void} add
 * @param {AbortSignal} signal
 */
export function entryForm(add, signal) {
  const matches = h("ul.matches");
  // Below the form, and not among the notices, which would cover the buttons on a phone.
  const notes = h("div", { role: "alert" });

  /** @type {(text: string, find: () => Promise<Item>) => void} */
  function enter(text, find) {
    const quantity = Number(valuesOf(form).quantity);
    form.reset();
    form.elements.code.focus();
    patch(matches);
    inTurn(async () => add(await find(), quantity)).catch(({ message }) => {
      const note = h("p.note.bad.row", `${quantity} × “${text}” is not added. ${message}`);
      note.append(button("Dismiss", () => note.remove()));
      notes.append(note);
      if (form.elements.code.value) return;
      [form.elements.code.value, form.elements.quantity.value] = [text, quantity];
      form.elements.code.select();
      oninput();
    });
  }

  /** @param {Item} item */
  function match({ id, title, sku }) {
    // The item is read again, because a count has the time of that read.
    const find = () => get(`/v1/items/${id}`, {}, signal);
    const onclick = () => form.elements.quantity.reportValidity() && enter(title, find);
    const name = h("span", title, " ", h("span.muted", sku));
    return h("li", { key: id }, h("button", { type: "button", onclick }, name));
  }

  async function oninput() {
    const q = form.elements.code.value.trim();
    const found = q && (await findItems({ q }, MATCHES_MAX, signal).catch(() => null));
    if (q === form.elements.code.value.trim()) patch(matches, found ? found.rows.map(match) : []);
  }

  /** @param {SubmitEvent} event */
  function onsubmit(event) {
    event.preventDefault();
    const text = form.elements.code.value.trim();
    enter(text, () => findOne(text, signal));
  }

  const code = { required: true, placeholder: "A scan adds one unit", oninput };
  const form = h(
    "form.filters.bottom",
    { onsubmit },
    field("SKU or title", "code", code),
    units("Units", "quantity", UNITS),
    h("button", "Add"),
  );
  return [form, matches, notes];
}
