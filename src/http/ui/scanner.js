// What a scanned code does: it names an item, or a note says why it had no effect.

import { giveCode } from "./codes.js";
import { button, h, labelOf } from "./dom.js";
import { watchKeys } from "./scan-keys.js";
import { withCode } from "./search.js";
import { canAt } from "./token.js";
import { notify } from "./write.js";

/** A longer code is a barcode, and not a quantity or an amount that was typed fast. */
const NUMBER_LENGTH_MAX = 6;
const UNKNOWN = "No item has this SKU or code.";

export const openItem = (item) => (location.hash = `/items/${item.id}`);
const openDialog = () => document.querySelector("dialog[open]");

let handle = openItem;
/** Codes are handled one after the other, because a scanner is faster than the store. */
let queue = Promise.resolve();
let queued = 0;

/** Runs `task` after the codes that were entered before it. */
export function inTurn(task) {
  queued++;
  const result = queue.then(task).finally(() => queued--);
  queue = result.catch(() => {});
  return result;
}

addEventListener("beforeunload", (event) => {
  if (queued) event.preventDefault();
});

/** Gives scanned items to `handler` until the page is left. It throws the reason to ignore one. */
export function takeScans(signal, handler) {
  handle = handler;
  signal.addEventListener("abort", () => (handle = openItem));
}

/** The note offers the code to its field: it may be a tracking number, or very fast typing. */
function ignore(code, typed, reason) {
  // A note for each unit of a carton would cover the page.
  const key = `${code} ${reason}`;
  const earlier = [...document.querySelectorAll(".notice")].find((note) => note.key === key);
  const times = (earlier?.times ?? 0) + 1;
  earlier?.remove();
  const text = `The scan “${code}” is ignored${earlier ? ` ${times} times` : ""}. ${reason}`;
  const accept = () => {
    note.remove();
    typed.field.focus();
    typed.putBack();
  };
  const isNumeric = typed?.field.matches("[type=number], [inputmode]");
  const fits = typed && !(isNumeric && code.length > NUMBER_LENGTH_MAX);
  const offer = fits && button(`Use as “${labelOf(typed.field)}”`, accept);
  // The offer would replace what is typed later.
  if (offer) typed.field.addEventListener("input", () => offer.remove(), { once: true });
  const handler = handle;
  // The ignored scans count once their item is known.
  function replay(item) {
    note.remove();
    try {
      for (let scan = 0; scan < times && handler === handle; scan++) handler(item);
    } catch ({ message }) {
      notify("bad", `Scan “${code}” again. ${message}`);
    }
  }
  const give = reason === UNKNOWN && canAt("stock") && (() => giveCode(code, replay));
  const offers = [give && button("Give it to an item", give), offer];
  // A dialog covers the notices.
  const place = openDialog()?.querySelector(".scans");
  const note = place ? h("p.note.warn.row", text, offer) : notify("bad", text, offers);
  Object.assign(note, { key, times });
  place?.replaceChildren(note);
  note.scrollIntoView({ block: "nearest" });
}

/** Each scan into a list of barcodes is a further one. */
function addToList(input, code) {
  const codes = input.value.split("|").map((one) => one.trim());
  input.value = [...new Set([...codes, code.trim()])].filter(Boolean).join(" | ");
}

watchKeys((code, typed) => {
  if (typed && "takesScans" in typed.field.dataset) return addToList(typed.field, code);
  if (openDialog()) return ignore(code, typed, "This form is unchanged.");
  const handler = handle;
  async function lookUp() {
    const [item] = (await withCode(code)).items;
    if (!item) throw new Error(UNKNOWN);
    if (handler !== handle || openDialog()) throw new Error("The page has changed meanwhile.");
    handler(item);
  }
  inTurn(lookUp).catch(({ message }) => ignore(code, typed, message));
});
