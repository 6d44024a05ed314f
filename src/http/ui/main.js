// The route table. The address after `#` selects a module, whose `page` returns the contents.

import { loadTimeZone } from "./calendar.js";
import { button, h, heading, patch } from "./dom.js";
import { showConnection } from "./live.js";
import { loadLocations } from "./locations.js";
import "./scanner.js";
import { isClerk, isConfined, setToken, token } from "./token.js";

/** The pattern of the path, the module, and the entry of the navigation. */
const ROUTES = [
  [/^(?:\/|\/stock)?$/, "./stock.js", "Stock"],
  [/^\/items\/(\d+)$/, "./item.js", "Stock"],
  [/^\/orders$/, "./orders.js", "Orders"],
  [/^\/orders\/new$/, "./new-order.js", "Orders"],
  [/^\/orders\/(\d+)$/, "./order.js", "Orders"],
  [/^\/reservations$/, "./reservation-list.js", "Orders"],
  [/^\/channels$/, "./channels.js", "Channels"],
  [/^\/(receive|count|move)$/, "./sheet.js", "Stock"],
  [/^\/(deliveries|counts|transfers)$/, "./papers.js", "Stock"],
  [/^\/files$/, "./files.js", "Stock"],
  [/^\/sales$/, "./sales.js", "Sales"],
  [/^\/cluster$/, "./cluster.js", "Cluster"],
  [/^\/numbers$/, "./numbers.js", "Numbers"],
  [/^\/shop$/, "./shop.js", "Shop"],
];
const SIGN_IN = [/^/, "./sign-in.js", "Sign in"];
/** The pages that show more than one channel. */
const STORE_WIDE = ["/channels", "/files", "/sales", "/cluster", "/numbers"];
/** The pages that sell, and that of the API. */
const NOT_FOR_CLERKS = /^\/(orders|shop|docs)/;
const isClosed = (path) =>
  (isConfined() && STORE_WIDE.includes(path)) || (isClerk() && NOT_FOR_CLERKS.test(path));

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

async function show() {
  current?.abort();
  current = new AbortController();
  const { signal } = current;
  switchMemory();
  const [path, query] = location.hash.slice(1).split("?");
  const route = needsToken ? SIGN_IN : ROUTES.find(([pattern]) => pattern.test(path));
  const [pattern, file, section] = route ?? [];
  const module = file && !isClosed(path) && (await import(file).catch(() => null));
  if (signal.aborted) return;

  const id = pattern?.exec(path)[1];
  document.title = `${[section ?? "Not found", id].join(" ").trim()} · Pygmy`;
  for (const link of document.querySelectorAll("header a")) {
    link.ariaCurrent = link.textContent === section ? "page" : null;
    link.hidden = isClosed(link.hash.slice(1) || link.pathname);
  }
  document.querySelector("dialog")?.close();
  const signOut = token && button(`Sign out ${token.name}`, () => setToken(null));
  patch(document.querySelector("#token"), signOut);
  showConnection(null);
  const failure = file ? "It could not be loaded. Reload to try again." : "It does not exist.";
  const own = isClerk()
    ? "the stock of its location"
    : `the orders of the channel ${token?.channel}`;
  const closed = `This token shows only items, and ${own}.`;
  const contents = module
    ? module.page({ id, query: new URLSearchParams(query), memory, signal })
    : heading("No page", isClosed(path) ? closed : failure);
  document.querySelector("#page").replaceChildren(h("div.stack", contents));
  if (needsToken) return;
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
  navigate();
});
show();
