// The form that gives a scanned code to an item.

import { prepare } from "./api.js";
import { ask } from "./dialog.js";
import { field, h, patch } from "./dom.js";
import { count, number, withSku } from "./format.js";
import { findItems } from "./search.js";

const CHOICES_MAX = 8;

/** `done` gets the item once it has the code. `soldUnits` wait for that, and are then booked. */
export function giveCode(code, done, soldUnits) {
  const choices = h("div.stack");
  let search;
  let items = [];
  const choice = (item) =>
    h(
      "label.check",
      { key: item.id },
      h("input", { type: "radio", name: "item", value: item.id, required: true }),
      withSku(item),
    );
  async function oninput({ target }) {
    search?.abort();
    const { signal } = (search = new AbortController());
    // The form must not be sent with the items of an earlier text.
    target.setCustomValidity("Find the item first.");
    const q = target.value.trim();
    const found = q && (await findItems({ q }, CHOICES_MAX, signal).catch(() => null));
    if (signal.aborted) return;
    choices.replaceChildren();
    items = found?.rows ?? [];
    patch(choices, items.map(choice));
    if (choices.children.length) target.setCustomValidity("");
  }
  function effect({ item: id }) {
    const item = items.find((one) => String(one.id) === id);
    const left = number(Math.max(0, item.available - soldUnits));
    const sales = `${count(soldUnits, "sold unit")} will be booked, and this cannot be undone.`;
    return `${sales} Available of “${item.title}”: ${number(item.available)} → ${left}`;
  }
  ask({
    action: "Add code",
    subject: code,
    hint: "Each scan of this code then means the chosen item, in all locations.",
    fields: [field("Find by title, SKU or number", "q", { required: true, oninput }), choices],
    effect: soldUnits > 0 && effect,
    request: ({ item }) => prepare("POST", `/v1/items/${item}/codes`, { codes: [code] }),
    done: (item) => {
      done(item);
      return `“${item.title}” has the code ${code}.`;
    },
  });
}
