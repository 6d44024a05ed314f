// Where a delivery, a count or a transfer is booked. The address has the place, so another place is
// another page with its own draft.

import { url } from "./api.js";
import { h, valuesOf } from "./dom.js";
import { MAIN, hasLocations, locationSelect, ownLocation, titleOf } from "./locations.js";

/** Each arrow key in a select opens another page, where the select of this name gets the focus. */
let changed = null;

/** `fields` name the place in a request, `key` in the browser's storage, and `text` for people. */
export function placeOf({ isTransfer }, query) {
  const [at, to] = [query.get("location") || ownLocation(), query.get("to")];
  function onchange({ target }) {
    changed = target.name;
    location.hash = url(location.hash.split("?")[0], valuesOf(form));
  }
  const form = h(
    "form.filters.even",
    { onchange },
    locationSelect(isTransfer ? "From" : "Location", at),
    isTransfer && locationSelect("To", to, { name: "to", none: "Choose a location" }),
  );
  form.elements[changed]?.toggleAttribute("data-focus");
  changed = null;
  const hint = h("p.muted", "Choose before you scan, because each choice keeps its own lines.");
  const chooser = hasLocations() && h("div.card", form, hint);
  if (isTransfer) {
    const text = ` from ${titleOf(at)} to ${titleOf(to)}`;
    const isMissing = !at || !to || at === to;
    return { at, chooser, isMissing, fields: { from: at, to }, key: `:${at}:${to}`, text };
  }
  const key = at && at !== MAIN ? `:${at}` : "";
  return { at, chooser, fields: { location: at }, key, text: at ? ` at ${titleOf(at)}` : "" };
}
