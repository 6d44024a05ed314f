// The route table. The address after `#` selects a module, whose `page` returns the contents.

import { h, heading } from "./dom.js";
import { showConnection } from "./live.js";

/** The pattern of the path, the module, and the entry of the navigation. */
const ROUTES = [
  [/^(?:\/|\/shop)?$/, "./shop.js", "Shop"],
  [/^\/items\/(\d+)$/, "./item.js", "Shop"],
  [/^\/orders$/, "./orders.js", "Orders"],
  [/^\/orders\/(\d+)$/, "./order.js", "Orders"],
  [/^\/stock$/, "./stock.js", "Stock"],
  [/^\/cluster$/, "./cluster.js", "Cluster"],
  [/^\/numbers$/, "./numbers.js", "Numbers"],
];

/** Ends the requests and listeners of the current page. */
let current;

async function show() {
  current?.abort();
  current = new AbortController();
  const { signal } = current;
  const [path, query] = location.hash.slice(1).split("?");
  const [pattern, file, section] = ROUTES.find(([pattern]) => pattern.test(path)) ?? [];
  const module = file && (await import(file).catch(() => null));
  if (signal.aborted) return;

  const id = pattern?.exec(path)[1];
  document.title = `${[section ?? "Not found", id].join(" ").trim()} · Pygmy`;
  for (const link of document.querySelectorAll("nav a")) {
    link.ariaCurrent = link.textContent === section ? "page" : null;
  }
  document.querySelector("dialog")?.close();
  showConnection(null);
  const failure = file ? "It could not be loaded. Reload to try again." : "It does not exist.";
  const contents =
    module?.page({ id, query: new URLSearchParams(query), signal }) ?? heading("No page", failure);
  document.querySelector("#page").replaceChildren(h("div.stack", contents));
}

addEventListener("hashchange", async () => {
  await show();
  document.querySelector("main").focus();
  scrollTo(0, 0);
});
show();
