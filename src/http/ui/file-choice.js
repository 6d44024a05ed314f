// Choosing a file, and the field of each of its columns.

import { button, h, select } from "./dom.js";
import { adviceIn } from "./doubled.js";

/** A select for the field of each column. `map` has the choices, which `onchange` follows. */
export function columnChooser(fields, onchange) {
  const element = h("fieldset.mapping", { hidden: true });
  const chosen = new Map();
  let shown = [];

  const fieldOf = ({ name, field }) => chosen.get(name) ?? field ?? "";

  function choose({ name }, field) {
    // A field has one column, and both kinds of prices are one field.
    const isRival = (other) => fieldOf(other).replace("_cents", "") === field.replace("_cents", "");
    if (field && !["codes", "status"].includes(field))
      for (const rival of shown.filter(isRival)) chosen.set(rival.name, "");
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
      const selects = named.map(({ name }) => select(name, name, fields));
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

  /** Says that the file needs no column for a field. */
  function without(field) {
    chosen.set("(none)", field);
    onchange();
  }

  /** Takes over a `map` that the store offers. The name of a column may contain `,` and `=`. */
  function answer(offered) {
    const pairs = offered.matchAll(/(.+?)=([a-z]*)(?:,|$)/g);
    for (const [, name, field] of pairs) chosen.set(name, field);
    onchange();
  }

  /** Lets a table without topics create items. */
  const allowNewItems = () => without("topic");

  const map = () => [...chosen].map((pair) => pair.join("=")).join();
  return { element, show, reset, map, leaveOutOthers, allowNewItems, without, answer };
}

/** Calls `choose` with a file that is dropped anywhere on the page. */
export function dropZone(formats, choose, signal) {
  const onchange = ({ target }) => {
    choose(target.files[0]);
    // Otherwise a corrected file with the same name would cause no event.
    target.value = "";
  };
  const zone = h(
    "label.drop",
    h("strong", "Drop a file on this page, or choose one"),
    h("span.muted", `${formats}. You see a preview first.`),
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

/** A button for each answer of a refusal, such as "If it is single units, add map='Pack='." */
export function answerButtons(problem, columns) {
  return adviceIn([problem], "answer").map((text) => {
    const [, condition, map] = /^If (.*), add map='(.*)'\.$/s.exec(text);
    const label = condition[0].toUpperCase() + condition.slice(1);
    return button(label, () => columns.answer(map.replaceAll("'\\''", "'")));
  });
}
