// The access token of this tab, with its name and scopes. It is gone when the tab is closed.

const KEY = "pygmy-token";

/** `{ secret, name, scopes }`, or null. */
export let token = null;
try {
  token = JSON.parse(sessionStorage.getItem(KEY));
} catch {
  // The browser blocks storage, so a token lasts until the next reload.
}

export function setToken(value) {
  token = value;
  try {
    sessionStorage.setItem(KEY, JSON.stringify(value));
  } catch {
    // See above.
  }
  document.dispatchEvent(new Event("token"));
}

/** Whether the token only moves and puts aside the goods of its location. */
export const isClerk = () => Boolean(token?.clerk);
/** Whether the token sees only items, and the reservations and orders of its channel. */
export const isConfined = () => Boolean(token?.channel_only) || isClerk();

/** Without a token everything is offered: a store that requires one asks for it. */
export const can = (scope) =>
  isConfined() ? scope === "order" && !isClerk() : (token?.scopes.includes(scope) ?? true);
/** Whether it may do what a scope allows, or that part of it at a location which a clerk may. */
export const canAt = (scope, location = token?.location) =>
  can(scope) || (isClerk() && location === token.location);
