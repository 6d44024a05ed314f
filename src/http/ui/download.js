// Links that download a file of the store.

import { getFile } from "./api.js";
import { h } from "./dom.js";
import { isOutage } from "./outage.js";
import { token } from "./token.js";
import { notify } from "./write.js";

/** The time in which the browser starts to save a file. */
const SAVE_MS = 60_000;

/** A link cannot send a token, so with one the page fetches the file first. */
export function downloadLink(text, href) {
  async function onclick(event) {
    if (isOutage()) {
      event.preventDefault();
      return notify("bad", `${text}: the store cannot send it now. Try again after the outage.`);
    }
    if (!token) return;
    event.preventDefault();
    notify("good", `${text}: downloading…`);
    try {
      const file = await getFile(href);
      const address = URL.createObjectURL(file);
      h("a", { href: address, download: file.name }).click();
      setTimeout(() => URL.revokeObjectURL(address), SAVE_MS);
      notify("good", `${text}: done.`);
    } catch (problem) {
      notify("bad", `${text}: ${problem.message}`);
    }
  }
  return h("a.button", { href, download: true, onclick }, text);
}
