// Where a delivery, a count or a transfer is booked. The address has the place, so another place is
// another page, to which the sheet moves with all that was entered.

import { url } from "./api.js";
import { h, valuesOf } from "./dom.js";
import { MAIN, hasLocations, locationSelect, ownLocation, titleOf } from "./locations.js";
import { isClerk, token } from "./token.js";

/** Each arrow key in a select opens another page, where the select of this name gets the focus. */
let changed = null;
/** The `sheet` that is on its way to the page with this `hash`. */
let moving = null;

/** A clerk's transfer begins or ends at the own location. */
function obstacleOf(at, to) {
  if (!at || !to || at === to) return "This needs two locations.";
  const isForeign = isClerk() && ![at, to].includes(token.location);
  return isForeign && `One of the two locations must be ${titleOf(token.location)}.`;
}

/**
 * `fields` name the place in a request, `query` in an address, `key` in the browser's storage, and
 * `text` for people. `arrived` is the sheet of the place that was chosen before. A page that takes
 * it over calls `settle`, and sets `leaving` to a function that returns its own.
 */
export function placeOf({ isTransfer }, query) {
  const named = isClerk() && !isTransfer ? null : query.get("location");
  const [at, to] = [named || ownLocation(), query.get("to")];
  const arrived = moving?.hash === location.hash ? moving.sheet : null;
  function onchange({ target }) {
    changed = target.name;
    const sheet = place.leaving();
    const [path, rest] = location.hash.split("?");
    const chosen = Object.fromEntries(new URLSearchParams(rest));
    location.hash = url(path, { ...chosen, ...valuesOf(form) });
    moving = { hash: location.hash, sheet };
  }
  const form = h(
    "form.filters.even",
    { onchange },
    locationSelect(isTransfer ? "From" : "Location", at, { isOwn: !isTransfer }),
    isTransfer && locationSelect("To", to, { name: "to", none: "Choose a location" }),
  );
  form.elements[changed]?.toggleAttribute("data-focus");
  changed = null;
  const own = isTransfer
    ? {
        obstacle: obstacleOf(at, to),
        fields: { from: at, to },
        key: `:${at}:${to}`,
        text: ` from ${titleOf(at)} to ${titleOf(to)}`,
      }
    : {
        fields: { location: at },
        key: at && at !== MAIN ? `:${at}` : "",
        text: at && hasLocations() ? ` at ${titleOf(at)}` : "",
      };
  const place = {
    ...own,
    at,
    query: { location: at, to },
    chooser: hasLocations() && h("div.card", form),
    arrived,
    leaving: () => arrived,
    settle: () => (moving = null),
  };
  return place;
}
