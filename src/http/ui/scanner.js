// Barcode scanners, which type a code faster than a person can, and then Enter.

import { findExactly } from "./search.js";
import { notify } from "./write.js";

const KEY_GAP_MS = 50;
const CODE_LENGTH_MIN = 3;

let code = "";
let lastKeyMs = 0;
let handle = openItem;
/** The newest code. The reply to an earlier one is dropped. */
let wanted;

/** Opens the page of the item with this SKU or number. */
export async function openItem(code, { isQuiet } = {}) {
  wanted = code;
  try {
    const [item] = await findExactly(code);
    if (wanted !== code) return;
    if (item) location.hash = `/items/${item.id}`;
    else if (!isQuiet) notify("bad", `No item has the SKU or the number “${code}”.`);
  } catch (problem) {
    notify("bad", `Cannot look up “${code}”: ${problem.message}`);
  }
}

/** Gives the codes to `handler` in place of `openItem`, until the page is left. */
export function takeScans(signal, handler) {
  handle = handler;
  signal.addEventListener("abort", () => (handle = openItem));
}

addEventListener("keydown", (event) => {
  if (event.repeat || (event.key.length > 1 && event.key !== "Enter")) return;
  if (event.timeStamp - lastKeyMs > KEY_GAP_MS) code = "";
  lastKeyMs = event.timeStamp;
  const isText = event.target.matches("input:not([type=number], [type=checkbox], [inputmode])");
  if (event.key !== "Enter") {
    // A space would press the button that has the focus.
    if (event.key === " " && code && !isText) event.preventDefault();
    code += event.key;
    return;
  }
  const scanned = code;
  code = "";
  if (isText || scanned.length < CODE_LENGTH_MIN) return;
  // A code must neither press a button, nor be sent as a quantity or an amount.
  event.preventDefault();
  if (!event.target.matches("input") && !document.querySelector("dialog[open]")) handle(scanned);
});
