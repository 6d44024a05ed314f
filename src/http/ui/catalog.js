// The live list of items with its search and topics, which the shop and the stock page share.

import { get, getMoney, list, url } from "./api.js";
import { badge, button, empty, field, filters, h, patch, select, valuesOf } from "./dom.js";
import { count, number, storeCurrency } from "./format.js";
import { follow } from "./live.js";

const PAGE_ITEMS = 48;
/** Further topics are found by the search. */
const TOPICS_MAX = 40;
const LOW_STOCK = 10;
const SORTS = { "": "Number", title: "Title", price: "Lowest price", "-price": "Highest price" };
const LEVELS = { "": "Any", [LOW_STOCK]: `Below ${LOW_STOCK}`, 1: "Sold out" };

export function availability({ available, active, track_stock }) {
  if (active === false) return badge("Not for sale", "bad");
  if (track_stock === false) return badge("Available", "good");
  if (!available) return badge("Sold out", "bad");
  return badge(`${number(available)} available`, available < LOW_STOCK ? "warn" : "good");
}

/** `render` gets the items, the currency and all topics. The filters are kept in the address. */
export function catalog(path, { query, signal }, render) {
  let topic = query.get("topic") ?? "";
  let wanted = PAGE_ITEMS;
  const form = filters(
    search,
    field("Search", "q", { type: "search", placeholder: "Title or topic", value: query.get("q") }),
    select("Available", "available_below", LEVELS, query.get("available_below")),
    select("Sort by", "sort", SORTS, query.get("sort")),
  );
  const chips = h("div.row.chips", { role: "group", "aria-label": "Topics" });
  const results = h("div.stack");
  const summary = h("p.muted", { role: "status" });
  const parameters = () => ({ ...valuesOf(form), topic });

  function search() {
    wanted = PAGE_ITEMS;
    history.replaceState(null, "", url(`#${path}`, parameters()));
    refresh();
  }

  function showMore() {
    wanted += PAGE_ITEMS;
    refresh();
  }

  function chip({ topic: name, items }) {
    const onclick = () => {
      topic = name;
      search();
    };
    return h(
      "button",
      { key: name, onclick, "aria-pressed": String(name === topic) },
      name || "All",
      " ",
      h("small", number(items)),
    );
  }

  const refresh = follow(signal, async (signal) => {
    const [{ rows, hasMore }, { topics }, currency] = await Promise.all([
      list("/v1/items", "items", parameters(), wanted, signal),
      get("/v1/topics", {}, signal),
      getMoney(signal).then(storeCurrency),
    ]);
    const items = topics.reduce((sum, { items }) => sum + items, 0);
    const hidden = topics.length - TOPICS_MAX;
    patch(
      chips,
      [{ topic: "", items }, ...topics.slice(0, TOPICS_MAX)].map(chip),
      hidden > 0 && h("span.muted", `The search finds ${count(hidden, "more topic")}.`),
    );
    const reason = items ? "No item matches." : "No items yet. Import a file on the Stock page.";
    patch(
      results,
      rows.length ? render(rows, currency, topics) : empty(reason),
      hasMore && button("Show more", showMore),
    );
    patch(summary, `${count(rows.length, "item")} shown`);
  });
  return [form, chips, results, summary];
}
