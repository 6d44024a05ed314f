// Imports a file that is dropped or chosen, after a dry run has shown its effect.

import { KEY_FORGOTTEN, prepareImport } from "./api.js";
import { button, card, field, h, patch, select, stats, table, valuesOf } from "./dom.js";
import { count, money, number } from "./format.js";
import { openItem, takeScans } from "./scanner.js";

const rowColumns = (report) => [
  ["Number", (row) => row.id],
  ["SKU", (row) => row.sku],
  ["Title", (row) => row.title, "wide"],
  ["Topic", (row) => row.topic],
  ["Price", (row) => ("price_cents" in row ? money(row.price_cents, report) : null), "right"],
  ["Stock after import", (row) => row.stock, "right"],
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
  topic: "Topic",
  price: "Price",
  price_cents: "Price in cents",
  stock: "Stock",
  backorder_limit: "Back-order limit",
  customer_limit: "Limit per customer",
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

/** A button takes the place of this advice. */
const isAboutNewItems = (note) => note.includes("(none)=topic");

function describe(report) {
  const section = (title, rows, columns) =>
    rows?.length > 0 && [h("h3", title), table(title, rows, columns)];
  const notes = [
    SOURCES[report.source] && `The file is read as an export of ${SOURCES[report.source]}.`,
    ...(report.notes ?? []).filter((note) => !isAboutNewItems(note)),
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

/** A select for the field of each column. `map` has the choices, which `onchange` follows. */
function columnChooser(onchange) {
  const element = h("fieldset.mapping", { hidden: true });
  const chosen = new Map();
  let shown = [];

  const fieldOf = ({ name, field }) => chosen.get(name) ?? field ?? "";

  function choose({ name }, field) {
    // A field has one column, and both kinds of prices are one field.
    const isRival = (other) => fieldOf(other).replace("_cents", "") === field.replace("_cents", "");
    if (field) for (const rival of shown.filter(isRival)) chosen.set(rival.name, "");
    chosen.set(name, field);
    onchange();
  }

  /** Answers the question of the store about the columns that it cannot place. */
  function leaveOutOthers() {
    for (const column of shown) if (!fieldOf(column)) chosen.set(column.name, "");
    onchange();
  }

  function show(columns) {
    const named = columns.filter(({ name }) => name);
    const isSameFile =
      JSON.stringify(named.map(({ name }) => name)) ===
      JSON.stringify(shown.map(({ name }) => name));
    shown = named;
    element.hidden = !named.length;
    // The selects are kept, because one of them has the focus.
    if (!isSameFile) {
      const selects = named.map(({ name }) => select(name, name, FIELDS));
      element.replaceChildren(h("legend", "Columns of the file"), ...selects);
    }
    named.forEach((column, place) => {
      const input = element.elements[place];
      input.value = fieldOf(column);
      input.onchange = () => choose(column, input.value);
    });
  }

  function reset() {
    chosen.clear();
    show([]);
  }

  /** Lets a table without topics create items. */
  function allowNewItems() {
    chosen.set("(none)", "topic");
    onchange();
  }

  const map = () => [...chosen].map((pair) => pair.join("=")).join();
  return { element, show, reset, map, leaveOutOthers, allowNewItems };
}

/** Calls `choose` with a file that is dropped anywhere on the page. */
function dropZone(choose, signal) {
  const onchange = ({ target }) => {
    choose(target.files[0]);
    // Otherwise a corrected file with the same name would cause no event.
    target.value = "";
  };
  const zone = h(
    "label.drop",
    h("strong", "Drop a file on this page, or choose one"),
    h("span.muted", "CSV, Excel or JSON. You see a preview first."),
    h("input", { type: "file", onchange }),
  );
  const onDrag = (event) => {
    if (!event.dataTransfer.types.includes("Files")) return;
    event.preventDefault();
    zone.classList.toggle("over", event.type === "dragover");
    if (event.type === "drop") choose(event.dataTransfer.files[0]);
  };
  for (const type of ["dragover", "dragleave", "drop"]) addEventListener(type, onDrag, { signal });
  return zone;
}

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
    field("Encoding", "encoding", { placeholder: "Detect" }),
  );
  const columns = columnChooser(check);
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
  const dryRun = () => prepareImport(file, { ...parameters(), dry_run: true })();
  const setsStock = () => parameters().stock === "set";

  /** `warning` says why the page asks again. */
  function offer(report, warning) {
    columns.show(report.columns ?? []);
    const rows = report.rows - report.refused;
    const start =
      rows > 0 && button(`Import ${count(rows, "row")}`, () => confirm(report), { primary: true });
    const advice =
      report.stock_kept &&
      h("strong", ` ${unusedStock(report)} To use it, choose “For all items” above.`);
    const message = [warning ?? "This is a preview. Nothing is stored yet.", advice];
    const create =
      report.refused > 0 &&
      report.notes?.some(isAboutNewItems) &&
      button("Create new items without a topic", columns.allowNewItems);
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
      const message = [h("strong", "Choose the columns above. "), problem.message];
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
      await store(prepareImport(file, { ...parameters(), unchanged_since }));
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
  return { chooser: card("Import", dropZone(choose, signal)), preview };
}
