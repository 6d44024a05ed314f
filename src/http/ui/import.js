// Imports a file that is dropped or chosen, after a dry run has shown its effect.

import { KEY_FORGOTTEN, prepareFile } from "./api.js";
import { button, card, field, h, link, patch, select, stats, table, valuesOf } from "./dom.js";
import { columnChooser, dropZone } from "./file-choice.js";
import { count, money, number } from "./format.js";
import { advises, messageOf } from "./refusal.js";
import { openItem, takeScans } from "./scanner.js";

const rowColumns = (report) => [
  ["Number", (row) => row.id],
  ["SKU", (row) => row.sku],
  ["Title", (row) => row.title, "wide"],
  ["Category", (row) => row.topic],
  ["Price", (row) => ("price_cents" in row ? money(row.price_cents, report) : null), "right"],
  ["On hand after import", (row) => row.stock, "right"],
];
const PROBLEM_COLUMNS = [
  ["Line", (row) => row.line],
  ["Column", (row) => row.pointer && nameOf(row.pointer.replace(/^\/|_cents$/g, ""))],
  ["Problem", (row) => row.detail, "wide"],
];

/** The fields that a column can feed, by their names in `map`. */
const FIELDS = {
  "": "Left out",
  id: "Number",
  sku: "SKU",
  title: "Title",
  topic: "Category",
  price: "Price",
  price_cents: "Price in cents",
  stock: "On hand",
  backorder_limit: "Back-order limit",
  customer_limit: "Limit per customer",
  reorder_point: "Reorder point",
  codes: "Barcodes",
  active: "For sale",
  track_stock: "Has stock",
  requires_shipping: "Is shipped",
  metadata: "Metadata",
};
/** The shops whose files the store recognizes. */
const SOURCES = {
  shopify: "Shopify",
  shopify_inventory: "Shopify’s inventory",
  woocommerce: "WooCommerce",
  magento: "Magento",
  square: "Square",
  etsy: "Etsy",
  wix: "Wix",
  lightspeed: "Lightspeed",
  loyverse: "Loyverse",
  ebay: "eBay",
  vendure: "Vendure",
  bigcommerce: "BigCommerce",
};
const nameOf = (field) => FIELDS[field] ?? field;

function changeColumns(report) {
  const isPrice = (row) => row.field === "price_cents";
  const value = (name) => (row) => {
    const value = row[name] ?? null;
    if (value === null) return null;
    if (isPrice(row)) return money(value, report);
    return typeof value === "object" ? JSON.stringify(value) : String(value);
  };
  return [
    ["Line", (row) => row.line],
    ["SKU", (row) => row.sku],
    ["Item", (row) => row.title, "wide"],
    ["Field", (row) => nameOf(isPrice(row) ? "price" : row.field)],
    ["Old", value("old"), "right"],
    ["New", value("new"), "right"],
  ];
}

/** A button and links take the place of this advice. */
const FOR_CONTROLS = { without_topic: "", stock_file: "" };

function notesOf({ notes = [], advice = [] }) {
  const replaced = advice.filter(({ code }) => code in FOR_CONTROLS).map(({ text }) => text);
  return notes.filter((note) => !replaced.includes(note));
}

const stockPages = () => [
  " To add the units of the file, use ",
  link("/receive", "Receive a delivery"),
  ". If they were counted on the shelf, use ",
  link("/count", "Count the stock"),
  ".",
];

function describe(report) {
  const section = (title, rows, columns) =>
    rows?.length > 0 && [h("h3", title), table(title, rows, columns)];
  const notes = [
    SOURCES[report.source] && `The file is read as an export of ${SOURCES[report.source]}.`,
    ...notesOf(report),
    report.repeated && `${count(report.repeated, "row")} for items that the file has already.`,
    report.fields_without_column?.length &&
      `No column for: ${report.fields_without_column.map(nameOf).join(", ")}.`,
    report.changes_left_out && `Not listed: ${count(report.changes_left_out, "change")}.`,
    report.problems_left_out && `Not listed: ${count(report.problems_left_out, "refused row")}.`,
  ];
  return [
    stats({
      New: number(report.created),
      Changed: number(report.replaced),
      Unchanged: number(report.unchanged),
      Refused: number(report.refused),
    }),
    section("Changes", report.changes, changeColumns(report)),
    section("First rows", report.preview, rowColumns(report)),
    section("Refused rows", report.problems, PROBLEM_COLUMNS),
    notes.filter(Boolean).map((note) => h("p.muted", note)),
  ];
}

const unusedStock = ({ stock_kept }) =>
  `The stock in the file is not used for ${count(stock_kept, "existing item")}.`;

/** What a dry run promises besides the stock, which the store checks itself. */
const promiseOf = ({ created, refused, changes = [] }) =>
  JSON.stringify([created, refused, changes.filter(({ field }) => field !== "stock")]);

export function importer(signal) {
  let file;
  /** Counts the dry runs, so that only the newest one is shown. */
  let checks = 0;
  const title = h("h2", { tabindex: -1 });
  const status = h("div", { role: "status" });
  const details = h("div.stack");
  const options = h(
    "form.filters",
    { onchange: () => check(), onsubmit: () => false },
    select("Stock in the file", "stock", { new: "For new items", set: "For all items" }),
    select("Decimal mark", "decimal", { "": "Detect", point: "Point", comma: "Comma" }),
    field("Encoding", "encoding", { placeholder: "UTF-8" }),
  );
  const columns = columnChooser(FIELDS, check);
  const settings = h("div.stack", columns.element, options);
  const preview = h("section.card", { hidden: true }, title, settings, status, details);

  function show(tone, message, report, action) {
    patch(status, h(`p.note.${tone}`, message));
    const close = button("Close", () => {
      preview.hidden = true;
    });
    patch(details, report && describe(report), h("div.row.end", close, action));
  }

  function choose(chosen) {
    // The settings are inert during an import, whose result must not be replaced.
    if (!chosen || settings.inert) return;
    file = chosen;
    options.reset();
    columns.reset();
    patch(title, file.name);
    preview.hidden = false;
    title.focus();
    check();
  }

  const parameters = () => ({ ...valuesOf(options), map: columns.map() });
  const dryRun = () => prepareFile("/v1/import", file, { ...parameters(), dry_run: true })();
  const setsStock = () => parameters().stock === "set";

  /** `warning` says why the page asks again. */
  function offer(report, warning) {
    columns.show(report.columns ?? []);
    const rows = report.rows - report.refused;
    const start =
      rows > 0 && button(`Import ${count(rows, "row")}`, () => confirm(report), { primary: true });
    const unused = report.stock_kept > 0 && h("strong", ` ${unusedStock(report)}`);
    const advice = (unused || advises(report, "stock_file")) && [unused, stockPages()];
    const message = [warning ?? "This is a preview. Nothing is stored yet.", advice];
    const create =
      report.refused > 0 &&
      advises(report, "without_topic") &&
      button("Create new items without a category", columns.allowNewItems);
    show(warning || advice ? "warn" : "plain", message, report, [create, start]);
  }

  async function check(warning) {
    const own = ++checks;
    show("plain", "Checking the file…");
    try {
      const report = await dryRun();
      if (own === checks) offer(report, warning);
    } catch (problem) {
      if (own !== checks) return;
      if (!problem.columns) return offerCheck("bad", problem.message, warning);
      columns.show(problem.columns);
      const message = [h("strong", "Choose the columns above. "), messageOf(problem, FOR_CONTROLS)];
      if (advises(problem, "stock_file")) message.unshift(stockPages(), " ");
      show("warn", message, null, button("Use these columns", columns.leaveOutOthers));
    }
  }

  function offerCheck(tone, message, warning) {
    const again = button("Check again", () => check(warning));
    show(tone, [warning, " ", message], null, again);
  }

  async function whileImporting(work) {
    settings.inert = true;
    title.focus();
    show("plain", "Importing…");
    await work();
    settings.inert = preview.hidden = false;
  }

  const confirm = (shown) =>
    whileImporting(async () => {
      let now;
      try {
        now = await dryRun();
      } catch (problem) {
        const again = button("Import again", () => confirm(shown));
        return show("warn", `${problem.message} Nothing is stored yet.`, null, again);
      }
      if (promiseOf(now) !== promiseOf(shown)) {
        return offer(now, "Items have changed since the preview. Nothing is stored. Check again.");
      }
      const unchanged_since = setsStock() ? shown.index : null;
      // The clerk has confirmed a preview with the warning and the changed prices.
      const own_catalog = advises(shown, "may_be_delivery") || null;
      const confirmed = { ...parameters(), unchanged_since, own_catalog };
      await store(prepareFile("/v1/import", file, confirmed));
    });

  async function store(send) {
    try {
      const report = await send();
      const imported = `Imported ${count(report.rows - report.refused, "row")}`;
      if (!report.stock_kept) return show("good", `${imported}.`, report);
      if (!setsStock()) return show("warn", `${imported}. ${unusedStock(report)}`, report);
      await check(
        `${imported}, but not the stock of ${count(report.stock_kept, "item")} sold or changed ` +
          "since the preview. Count again, and import only if the new preview is right.",
      );
    } catch (problem) {
      if (problem.code === KEY_FORGOTTEN) {
        const message = "The store no longer knows which rows it has stored. Check the file again.";
        offerCheck("warn", message);
      } else {
        const outcome =
          problem.outcome === "not_applied"
            ? "Nothing was changed."
            : "Some or all rows may be stored. “Import again” repeats none of them.";
        const again = button("Import again", () => whileImporting(() => store(send)));
        show("warn", `${problem.message} ${outcome}`, null, again);
      }
    }
  }

  takeScans(signal, (item) => {
    if (!preview.hidden) throw new Error("Close the import first.");
    openItem(item);
  });
  return { chooser: card("Import", dropZone("CSV, Excel or JSON", choose, signal)), preview };
}
