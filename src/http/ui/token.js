// The access token of this browser, with its name and scopes, and what it allows.
//
// A token that was typed is gone when its tab is closed. One from a link stays on the device.

const KEY = "pygmy-token";

/** The reply of `/v1/identity` with the `secret` and `isOfDevice`, or null. */
export let token = null;
try {
  token = JSON.parse(sessionStorage.getItem(KEY)) ?? JSON.parse(localStorage.getItem(KEY));
} catch {
  // The browser blocks storage, so a token lasts until the next reload.
}

/** The name of the token that the store has last refused. */
export let refusedName = null;

const storageOf = ({ isOfDevice }) => (isOfDevice ? localStorage : sessionStorage);

export function setToken(value, { isRefused } = {}) {
  const before = token;
  token = value;
  if (value || before) refusedName = isRefused ? before.name : null;
  try {
    sessionStorage.removeItem(KEY);
    // Another tab may have signed this device in since.
    const stored = JSON.parse(localStorage.getItem(KEY));
    if (!value && before && stored?.secret === before.secret) localStorage.removeItem(KEY);
    if (value) storageOf(value).setItem(KEY, JSON.stringify(value));
  } catch {
    // See above.
  }
  document.dispatchEvent(new Event("token"));
}

/** Whether the token works only at its location: it has the scope `clerk` or `branch`. */
export const isClerk = () => Boolean(token?.clerk);
/** Whether it also has the orders, the ledger and the sales of that location. */
export const isBranch = () => Boolean(token?.branch);
/** Whether the token sees only items, and the promises of its channel or its location. */
export const isConfined = () => Boolean(token?.channel_only) || isClerk();

/** Without a token everything is offered: a store that requires one asks for it. */
export const can = (scope) =>
  isConfined() ? scope === "order" && !isClerk() : (token?.scopes.includes(scope) ?? true);
/** Whether it may do what a scope allows, or that part of it at a location which a clerk may. */
export const canAt = (scope, location = token?.location) =>
  can(scope) || (isClerk() && location === token.location);

const hasNarrow = (scope) => token?.narrow_scopes?.includes(scope) ?? false;

/** For each part of the store, whether the token can read it. */
export const sees = {
  items: () => can("read") || hasNarrow("catalog"),
  orders: () => can("read") || Boolean(token.channel_only) || isBranch(),
  reservations: () => can("read") || isConfined(),
  papers: () => canAt("read"),
  books: () => can("read") || isBranch(),
  metrics: () => can("read") || hasNarrow("monitoring"),
  cluster: () => sees.metrics() || sees.backups(),
  backups: () => can("admin") || hasNarrow("backup"),
};
