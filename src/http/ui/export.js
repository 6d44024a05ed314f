// The card that downloads exports in a chosen format.

import { url } from "./api.js";
import { card, filters, h, patch, select, valuesOf } from "./dom.js";
import { downloadLink } from "./download.js";

/** The formats, with their parameters. */
const FORMATS = {
  "Spreadsheet (1.50)": { format: "csv", for: "spreadsheet" },
  "Spreadsheet (1,50)": { format: "csv", for: "spreadsheet", decimal: "comma" },
  "Exact CSV": { format: "csv" },
  NDJSON: { format: "ndjson" },
};

/** `exports` returns the parameters of each link, and `update` calls it again. */
export function exporter(exports, fields) {
  const names = Object.fromEntries(Object.keys(FORMATS).map((name) => [name, name]));
  const links = h("div.row");
  const download = ({ name, ...parameters }) => {
    const href = url("/v1/export", { ...parameters, ...FORMATS[valuesOf(form).kind] });
    return downloadLink(`Export ${name ?? parameters.what}`, href);
  };
  const update = () => patch(links, exports().map(download));
  const form = filters(update, select("Format", "kind", names), fields);
  update();
  return { element: card("Export", form, links), update };
}
