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

/** Whether the token sees only items, and the reservations and orders of its channel. */
export const isConfined = () => Boolean(token?.channel_only);

/** Without a token everything is offered: a store that requires one asks for it. */
export const can = (scope) =>
  isConfined() ? scope === "order" : (token?.scopes.includes(scope) ?? true);
