// The page for imports and exports.

import { timeZone } from "./calendar.js";
import { field, h, heading } from "./dom.js";
import { exporter } from "./export.js";
import { importer } from "./import.js";
import { hasLocations } from "./locations.js";
import { sourceFilter } from "./source.js";
import { can } from "./token.js";

export function page({ query, signal }) {
  const { chooser, preview } = can("stock") ? importer(signal) : {};
  const source = sourceFilter(query);
  // This page reads no rows, and a store without tokens can have channels.
  source.reveal([{ channel: true }]);
  const filtered = (what) => ({ what, ...source.values() });
  const day = field("Stock at the start of (optional)", "to", { type: "date" });
  function stock() {
    const to = day.control.value;
    const time_zone = to && timeZone();
    const parameters = { what: "stock", location: source.values().location, to, time_zone };
    return hasLocations() || to ? [parameters] : [];
  }
  const links = () => [{ what: "items" }, ...stock(), filtered("orders"), filtered("ledger")];
  const exports = exporter(links, [source.fields, day]);
  return [
    heading("Import and export", "The catalog, the orders and the stock ledger as files."),
    h("div.columns", chooser, exports.element),
    preview,
  ];
}
