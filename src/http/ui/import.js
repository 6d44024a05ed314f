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

function describe(report) {
  const section = (title, rows, columns) =>
    rows?.length > 0 && [h("h3", title), table(title, rows, columns)];
  const notes = [
    ...(report.notes ?? []),
    report.stock_kept && `The stock of ${count(report.stock_kept, "existing item")} is kept.`,
    report.repeated && `${count(report.repeated, "repeated row")}: the last one for an item wins.`,
    report.problems_left_out && `Not listed: ${count(report.problems_left_out, "refused row")}.`,
  ];
  return [
    stats({
      New: number(report.created),
      Changed: number(report.replaced),
      Unchanged: number(report.unchanged),
      Refused: number(report.refused),
    }),
    section("First rows", report.preview, rowColumns(report)),
    section("Refused rows", report.problems, PROBLEM_COLUMNS),
    notes.filter(Boolean).map((note) => h("p.muted", note)),
  ];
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
    field("Columns with other names (map)", "map", { placeholder: "Artikel=title,Notes=" }),
    select("Stock in the file", "stock", { new: "For new items", set: "For all items" }),
    select("Decimal mark", "decimal", { "": "Detect", point: "Point", comma: "Comma" }),
    field("Encoding", "encoding", { placeholder: "Detect" }),
  );
  const preview = h("section.card", { hidden: true }, title, options, status, details);

  function show(tone, message, report, action) {
    patch(status, h(`p.note.${tone}`, message));
    const close = button("Close", () => {
      preview.hidden = true;
    });
    patch(details, report && describe(report), h("div.row.end", close, action));
  }

  function choose(chosen) {
    // The options are inert during an import, whose result must not be replaced.
    if (!chosen || options.inert) return;
    file = chosen;
    options.reset();
    patch(title, file.name);
    preview.hidden = false;
    title.focus();
    check();
  }

  async function check() {
    const own = ++checks;
    const parameters = valuesOf(options);
    show("plain", "Checking the file…");
    try {
      const report = await prepareImport(file, { ...parameters, dry_run: true })();
      const rows = report.rows - report.refused;
      const send = prepareImport(file, parameters);
      const start =
        rows > 0 && button(`Import ${count(rows, "row")}`, () => store(send), { primary: true });
      if (own === checks) show("plain", "This is a preview. Nothing is stored yet.", report, start);
    } catch (problem) {
      if (own === checks) show("bad", problem.message, null, button("Check again", check));
    }
  }

  async function store(send) {
    options.inert = true;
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
    options.inert = preview.hidden = false;
  }

  return { chooser: card("Import", dropZone(choose, signal)), preview };
}
