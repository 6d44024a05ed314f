// The route table. The address after `#` selects a module, whose `page` returns the contents.

import { loadTimeZone } from "./calendar.js";
import { button, h, heading, patch } from "./dom.js";
import { loadLocations } from "./locations.js";
import { showConnection, watchOutages } from "./outage.js";
import "./scanner.js";
import { can, canAt, isClerk, sees, setToken, token } from "./token.js";
import { clearNotices } from "./write.js";

/** The pattern of the path, the module, the entry of the navigation, and who may open it. */
const ROUTES = [
  [/^(?:\/|\/stock)?$/, "./stock.js", "Stock", sees.items],
  [/^\/items\/(\d+)$/, "./item.js", "Stock", sees.items],
  [/^\/orders$/, "./orders.js", "Orders", sees.orders],
  [/^\/orders\/new$/, "./new-order.js", "Orders", () => can("order")],
  [/^\/orders\/(\d+)$/, "./order.js", "Orders", sees.orders],
  [/^\/pick-list$/, "./pick-list.js", "Orders", sees.orders],
  [/^\/reservations$/, "./reservation-list.js", "Orders", sees.reservations],
  [/^\/channels$/, "./channels.js", "Channels", () => can("read")],
  [/^\/(receive|count|move)$/, "./sheet.js", "Stock", () => canAt("stock")],
  [/^\/(minimums)$/, "./sheet.js", "Stock", () => can("stock")],
  [/^\/(deliveries|counts|transfers)$/, "./papers.js", "Stock", sees.papers],
  [/^\/losses$/, "./losses.js", "Stock", sees.books],
  [/^\/files$/, "./files.js", "Stock", () => can("read")],
  [/^\/sales$/, "./sales.js", "Sales", sees.books],
  [/^\/devices$/, "./devices.js", "Devices", () => can("admin")],
  [/^\/cluster$/, "./cluster.js", "Cluster", sees.cluster],
  [/^\/numbers$/, "./numbers.js", "Performance", sees.metrics],
  [/^\/shop$/, "./shop.js", "Shop", () => sees.items() && !isClerk()],
];
const SIGN_IN = [/^/, "./sign-in.js", "Sign in", () => true];
const CLOSED = "Your access does not include it.";

const routeOf = (path) => ROUTES.find(([pattern]) => pattern.test(path));
const isOpen = (path) => routeOf(path)?.[3]() ?? false;

let needsToken = false;
/** Ends the requests and listeners of the current page. */
let current;
/** For each entry of the browser's history, the state that its page keeps for the back button. */
const memories = new Map();
let memory = {};

function switchMemory() {
  memory.scroll = scrollY;
  if (!history.state) history.replaceState(Math.random(), "");
  memory = memories.get(history.state) ?? {};
  memories.set(history.state, memory);
}

/** Only the office can sign a device in again. */
function askToSignOut() {
  const question = "Sign out? This device then needs a new link from the office.";
  if (!token.isOfDevice || confirm(question)) setToken(null);
}

async function show() {
  current?.abort();
  current = new AbortController();
  const { signal } = current;
  switchMemory();
  // A token for monitoring or backups has no stock.
  const isHome = ["", "#/"].includes(location.hash) && !needsToken;
  if (isHome && !sees.items()) history.replaceState(history.state, "", "#/cluster");
  const [path, query] = location.hash.slice(1).split("?");
  const isSigningIn = needsToken || path === "/sign-in";
  const [pattern, file, section, isAllowed] = (isSigningIn ? SIGN_IN : routeOf(path)) ?? [];
  const module = isAllowed?.() && (await import(file).catch(() => null));
  if (signal.aborted) return;

  const id = pattern?.exec(path)[1];
  document.title = `${[section ?? "Not found", id].join(" ").trim()} · Pygmy`;
  for (const link of document.querySelectorAll("header a")) {
    link.ariaCurrent = link.textContent === section ? "page" : null;
    link.hidden = isSigningIn || (link.hash ? !isOpen(link.hash.slice(1)) : isClerk());
  }
  document.querySelector("dialog")?.close();
  const signOut = token && button(`Sign out ${token.name}`, askToSignOut);
  patch(document.querySelector("#token"), signOut);
  showConnection(null);
  const failure = file ? "It could not be loaded. Reload to try again." : "It does not exist.";
  const contents = module
    ? module.page({ id, query: new URLSearchParams(query), memory, signal })
    : heading("No page", file && !isAllowed() ? CLOSED : failure);
  document.querySelector("#page").replaceChildren(h("div.stack", contents));
  if (isSigningIn || !sees.items()) return;
  // No page waits for these, because it must also appear while the nodes are down.
  for (const load of [loadLocations, loadTimeZone]) load(signal).then((isNew) => isNew && show());
}

async function navigate() {
  await show();
  (document.querySelector("main [data-focus]") ?? document.querySelector("main")).focus();
  scrollTo(0, 0);
}

// The browser would scroll before the rows are loaded.
history.scrollRestoration = "manual";
addEventListener("hashchange", navigate);
document.addEventListener("token", () => {
  // A late refusal must not empty the form.
  if (needsToken && !token) return;
  needsToken = !token;
  clearNotices();
  navigate();
});
show();
watchOutages();
