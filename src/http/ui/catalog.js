// The live list of items with its search and topics, which the shop and the stock page share.

import { get, getMoney } from "./api.js";
import { badge, empty, field, foldedFilters, h, patch, select, valuesOf } from "./dom.js";
import { count, number, storeCurrency } from "./format.js";
import { listing } from "./listing.js";
import { findExactly, findItems } from "./search.js";

const PAGE_ITEMS = 48;
const LOW_STOCK = 10;
const SORTS = {
  "": "Number",
  title: "Title",
  price: "Lowest price",
  "-price": "Highest price",
  available: "Fewest available",
};
const LEVELS = {
  "": "Any",
  [LOW_STOCK]: `Below ${LOW_STOCK}`,
  1: "Sold out",
  reorder: "To reorder or refill",
  below_zero: "Needs a count",
};

export function availability({ available, active, track_stock, reorder_point = LOW_STOCK - 1 }) {
  if (active === false) return badge("Not for sale", "bad");
  if (track_stock === false) return badge("Available", "good");
  if (!available) return badge("Sold out", "bad");
  return badge(`${number(available)} available`, available <= reorder_point ? "warn" : "good");
}

export function parametersOf({ available_below, refill_from, ...others }) {
  const parameters = { ...others, refill_from: others.location && refill_from };
  // A search also finds what this location has never had, and so where else it lies.
  if (others.q?.trim() && !available_below && !parameters.refill_from) parameters.location = "";
  return ["reorder", "below_zero"].includes(available_below)
    ? { ...parameters, [available_below]: true }
    : { ...parameters, available_below };
}

/** The chosen topic stays an option without items, or the filter would be invisible. */
function topicSelect(topics, chosen) {
  const options = new Map([["", "All"]]);
  for (const { topic, items } of topics) options.set(topic, `${topic} (${number(items)})`);
  if (chosen && !options.has(chosen)) options.set(chosen, `${chosen} (0)`);
  return select("Category", "topic", options, chosen);
}

/** `render` gets the items, the currency, all topics and the filters. */
export function catalog(context, render, [firstFilter, furtherFilter] = []) {
  const { query } = context;
  const topic = topicSelect([], query.get("topic"));
  const search = field("Search", "q", {
    type: "search",
    placeholder: "Title or SKU",
    value: query.get("q"),
    onkeydown,
  });
  const form = foldedFilters(
    () => restart(valuesOf(form)),
    [search, firstFilter],
    [
      topic,
      furtherFilter,
      select("Available", "available_below", LEVELS, query.get("available_below")),
      select("Sort by", "sort", SORTS, query.get("sort")),
    ],
  );
  const results = h("div.stack");
  const summary = h("p.muted", { role: "status" });

  /** Enter opens the item with exactly this SKU or number. The list shows a failure to read. */
  async function onkeydown({ key, target }) {
    if (key !== "Enter") return;
    const text = target.value;
    const [item] = await findExactly(text.trim(), context.signal).catch(() => []);
    if (item && text === target.value) location.hash = `/items/${item.id}`;
  }

  const restart = listing(context, PAGE_ITEMS, { kinds: "item" }, async (wanted, more, signal) => {
    const [{ rows, hasMore }, { topics }, currency] = await Promise.all([
      findItems(parametersOf(valuesOf(form)), wanted, signal),
      get("/v1/topics", {}, signal),
      getMoney(signal).then(storeCurrency),
    ]);
    patch(topic.control, [...topicSelect(topics, topic.control.value).control.options]);
    const reason = topics.length ? "No item matches." : "No items yet. Create or import some.";
    const shown = rows.length ? render(rows, currency, topics, valuesOf(form)) : empty(reason);
    patch(results, shown, hasMore && more);
    patch(summary, `${count(rows.length, "item")} shown`);
  });
  return [form, results, summary];
}
