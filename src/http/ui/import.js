// Imports a file that is dropped or chosen, after a dry run has shown its effect.

import { KEY_FORGOTTEN, prepareImport } from "./api.js";
import { button, card, field, h, patch, select, stats, table, valuesOf } from "./dom.js";
import { count, money, number } from "./format.js";

const rowColumns = (report) => [
  ["Number", (row) => row.id],
  ["SKU", (row) => row.sku],
  ["Title", (row) => row.title, "wide"],
  ["Topic", (row) => row.topic],
  ["Price", (row) => ("price_cents" in row ? money(row.price_cents, report) : null), "right"],
  ["Stock", (row) => row.stock, "right"],
];
const PROBLEM_COLUMNS = [
  ["Line", (row) => row.line],
  ["Column", (row) => row.pointer],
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
  metadata: "Metadata",
};
/** The shops whose files the store recognizes. */
const SOURCES = {
  shopify: "Shopify",
  shopify_inventory: "Shopify’s inventory",
  woocommerce: "WooCommerce",
  magento: "Magento",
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

function describe(report) {
  const section = (title, rows, columns) =>
    rows?.length > 0 && [h("h3", title), table(title, rows, columns)];
  const notes = [
    SOURCES[report.source] && `The file is read as an export of ${SOURCES[report.source]}.`,
    ...(report.notes ?? []),
    report.stock_kept && `The stock of ${count(report.stock_kept, "existing item")} is kept.`,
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

  const map = () => [...chosen].map((pair) => pair.join("=")).join();
  return { element, show, reset, map, leaveOutOthers };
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
    { onchange: check, onsubmit: () => false },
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

  async function check() {
    const own = ++checks;
    const parameters = { ...valuesOf(options), map: columns.map() };
    show("plain", "Checking the file…");
    try {
      const report = await prepareImport(file, { ...parameters, dry_run: true })();
      if (own !== checks) return;
      columns.show(report.columns ?? []);
      const rows = report.rows - report.refused;
      const send = prepareImport(file, parameters);
      const start =
        rows > 0 && button(`Import ${count(rows, "row")}`, () => store(send), { primary: true });
      show("plain", "This is a preview. Nothing is stored yet.", report, start);
    } catch (problem) {
      if (own !== checks) return;
      if (!problem.columns) return show("bad", problem.message, null, button("Check again", check));
      columns.show(problem.columns);
      const message = [h("strong", "Choose the columns above. "), problem.message];
      show("warn", message, null, button("Use these columns", columns.leaveOutOthers));
    }
  }

  async function store(send) {
    settings.inert = true;
    title.focus();
    show("plain", "Importing…");
    try {
      const report = await send();
      show("good", `Imported ${count(report.rows - report.refused, "row")}.`, report);
    } catch (problem) {
      if (problem.code === KEY_FORGOTTEN) {
        const message = "The store no longer knows which rows it has stored. Check the file again.";
        show("warn", message, null, button("Check again", check));
      } else {
        const outcome =
          problem.outcome === "not_applied"
            ? "Nothing was changed."
            : "Some or all rows may be stored. “Import again” repeats none of them.";
        const again = button("Import again", () => store(send));
        show("warn", `${problem.message} ${outcome}`, null, again);
      }
    }
    settings.inert = preview.hidden = false;
  }

  return { chooser: card("Import", dropZone(choose, signal)), preview };
}
