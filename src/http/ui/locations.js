// The locations of the store, and the fields that choose one. A store with one place has no fields.

import { get } from "./api.js";
import { select } from "./dom.js";
import { isClerk, token } from "./token.js";

export const MAIN = "main";
const CHOSEN_KEY = "pygmy-location";
const RETRY_MS = 1000;
/** The title of each location by its name. Empty in a store with one place. */
let titles = new Map();

/** Returns whether the locations have changed. */
export async function loadLocations(signal) {
  while (!signal.aborted) {
    try {
      const { locations } = await get("/v1/locations", {}, signal);
      const before = JSON.stringify([...titles]);
      const several = locations.length > 1 ? locations : [];
      titles = new Map(several.map(({ name, title = name }) => [name, title]));
      return JSON.stringify([...titles]) !== before;
    } catch (problem) {
      // A refusal would be the same the next time.
      if (problem.status < 500 && !problem.retryable) break;
      await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
    }
  }
  return false;
}

export const hasLocations = () => titles.size > 0;
export const locationNames = () => [...titles.keys()];
export const titleOf = (name) => titles.get(name) ?? name;

/** The location that the Stock page shows; empty for all. It follows to the other pages. */
export function chosenLocation() {
  let chosen = null;
  try {
    chosen = sessionStorage.getItem(CHOSEN_KEY);
  } catch {
    // The browser blocks storage, so each page begins with the token's location.
  }
  const name = chosen ?? token?.location ?? "";
  return titles.has(name) ? name : "";
}

export function chooseLocation(name) {
  try {
    sessionStorage.setItem(CHOSEN_KEY, name);
  } catch {
    // See above.
  }
}

/** Where a fact is booked unless the clerk chooses. Undefined in a store with one place. */
export const ownLocation = () =>
  (!isClerk() && chosenLocation()) || (token?.location ?? (hasLocations() ? MAIN : undefined));

/** The words that name a location in a result; none in a store with one place. */
export const atLocation = (name = MAIN) => (hasLocations() ? ` at ${titleOf(name)}` : "");

export const shelvesOf = (item) =>
  item.locations ?? [
    { location: MAIN, pooled: true, on_hand: item.stock, available: item.available },
  ];
export const shelfOf = (item, name) =>
  shelvesOf(item).find(({ location }) => location === name) ?? { on_hand: 0 };
/** The units at a location, or without one all units. */
export const onHandAt = (item, name) => (name ? shelfOf(item, name).on_hand : item.stock);

/** The units that a location can promise. */
export const availableAt = (item, name) => shelfOf(item, name).available ?? 0;

/**
 * `none` is the text of an option for no location, and `textOf` returns that of the others. With
 * `isOwn`, a clerk is offered only the location of the token.
 */
export function locationSelect(label, chosen, options = {}) {
  const { name = "location", none, textOf = titleOf, isOwn, required = false } = options;
  if (!hasLocations()) return null;
  if (isOwn && isClerk()) return select(label, name, { [token.location]: textOf(token.location) });
  const texts = new Map(none && [["", none]]);
  // A removed location stays an option, or the field would show another one than the page uses.
  for (const one of [...titles.keys(), chosen].filter(Boolean)) texts.set(one, textOf(one));
  const element = select(label, name, texts, chosen);
  element.control.required = required;
  return element;
}

/** The filter of what a clerk sees only at the own location. */
export const locationFilter = (query) =>
  locationSelect("Location", query.get("location"), { none: "All", isOwn: true });

/** For goods that leave. The store takes them from any location only if the token has none. */
export const originSelect = (label) =>
  locationSelect(label, token?.location, { none: token?.location ? null : "Any", isOwn: true });
