// The page for imports and exports.

import { h, heading } from "./dom.js";
import { exporter } from "./export.js";
import { importer } from "./import.js";
import { can } from "./token.js";

export function page({ signal }) {
  const { chooser, preview } = can("stock") ? importer(signal) : {};
  const exports = exporter(() => ["items", "orders", "ledger"].map((what) => ({ what })));
  return [
    heading("Import and export", "The catalog, the orders and the stock ledger as files."),
    h("div.columns", chooser, exports.element),
    preview,
  ];
}
