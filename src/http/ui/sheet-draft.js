// The scanned and typed lines of a sheet, which the browser keeps until it is booked.

import { readAt } from "./api.js";
import { units } from "./dialog.js";
import { button, field, h, valuesOf } from "./dom.js";
import { time } from "./format.js";
import { onHandAt } from "./locations.js";
import { stepFields } from "./sheet-steps.js";

export const UNITS = { min: 0, max: 1e9 };

export const draftKey = ({ path }, place) => `pygmy-draft:${path}${place.key}`;

/** The kept details and lines under a key, or null. */
export function keptDraft(key) {
  try {
    return JSON.parse(localStorage.getItem(key));
  } catch {
    return null;
  }
}

/** Keeps a draft if it has lines, and otherwise removes the kept one. */
export function keepDraft(key, draft) {
  try {
    if (draft?.lines?.length) localStorage.setItem(key, JSON.stringify(draft));
    else localStorage.removeItem(key);
  } catch {
    // The browser blocks storage, so the lines last until the page is left.
  }
}

/**
 * Returns the forms `details` and `list`. `onchange` is called after each change of them. `given`
 * has the details of a link to this page, or the sheet of another place.
 */
export function createDraft(kind, place, given, onchange, signal) {
  const { isCount, isSetting, referenceLabel, timeLabel } = kind;
  const key = draftKey(kind, place);
  /** The details that were entered without lines. They return when another tab's lines are gone. */
  let ownDetails = given;
  let isDetached = false;
  const form = (selector, ...fields) =>
    h(selector, { oninput: save, onsubmit: () => false }, fields);
  const details = form(
    "form.columns",
    field(referenceLabel, "reference", { required: !isSetting, pattern: ".*\\S.*" }),
    field(`${timeLabel} (optional)`, "happened_at", {
      type: "datetime-local",
      step: 1,
      max: "9998-12-31T00:00",
    }),
    stepFields(kind),
    h("input", { type: "hidden", name: "order" }),
  );
  const list = form("form.sheet");
  const rows = () => [...list.children];
  const inputOf = (row) => row.querySelector("input");
  const lines = () => rows().map((row) => ({ ...row.line, quantity: inputOf(row).value }));

  function rowOf(line) {
    const about = [line.sku, isCount && `counted ${time(line.at)}`].filter(Boolean).join(" · ");
    const label = h("span", line.title, " ", h("span.muted", about));
    const remove = () => {
      row.remove();
      save();
    };
    const input = units(label, null, { ...UNITS, value: line.quantity });
    const row = h("div.packing", input, button("Remove", remove, { about: line.title }));
    return Object.assign(row, { line });
  }

  function show({ lines = [], reference, happened_at = "", steps = "", ...others }) {
    const { part = "", full, order = "" } = others;
    const proposed = `count-${new Date().toLocaleString("sv").replace(" ", "-")}`;
    details.elements.reference.value = reference ?? (isCount ? proposed : "");
    details.elements.happened_at.value = happened_at;
    details.elements.order.value = order;
    if (isCount)
      [details.elements.part.value, details.elements.full.checked] = [part, Boolean(full)];
    else details.elements.steps.value = steps;
    list.replaceChildren(...lines.map(rowOf));
  }

  const load = () => show(keptDraft(key) ?? ownDetails);
  const state = () => ({ ...valuesOf(details), lines: lines(), savedAt: Date.now() });

  function keep() {
    if (isDetached) return;
    ownDetails = list.children.length ? {} : valuesOf(details);
    keepDraft(key, state());
  }

  function save() {
    keep();
    onchange();
  }

  /** The item was read just now. Its line keeps the time of the first scan. */
  function add(item, quantity) {
    const { id, title, sku } = item;
    const [at, stock] = [readAt(item), onHandAt(item, place.at)];
    const row = rows().find(({ line }) => line.id === id) ?? rowOf({ id, title, sku, stock, at });
    row.line.moved = stock - row.line.stock;
    inputOf(row).value = Number(inputOf(row).value) + quantity;
    if (row !== list.firstChild) list.prepend(row);
    save();
  }

  /** Changes details, and with `lines` replaces all lines. */
  function change(changed) {
    show({ ...state(), ...changed });
    save();
  }

  /** Until `clear`, the details belong to a file, which other tabs do not have. */
  const detach = () => (isDetached = true);

  /** After a file, the lines that another tab has scanned meanwhile stay. */
  function clear() {
    ownDetails = {};
    if (isDetached) load();
    else show({});
    isDetached = false;
    save();
  }

  /**
   * After a lost reply and a reload, only this mark tells that the lines may be booked. Returns a
   * function that removes the new marks.
   */
  function markSent(reference) {
    const unmarked = rows().filter(({ line }) => !line.sentAs);
    function mark(sentAs) {
      for (const { line } of unmarked) line.sentAs = sentAs;
      save();
    }
    mark(reference);
    return () => signal.aborted || mark(undefined);
  }

  /** Another tab, or a new visit of this page, may have added or changed lines. These stay. */
  function removeBooked(booked) {
    if (signal.aborted) load();
    const identity = ({ id, at, quantity }) => `${id} ${at} ${quantity}`;
    const gone = new Set(booked.map(identity));
    const left = lines().filter((line) => !gone.has(identity(line)));
    // The next part belongs to the same count, and must not replace this one.
    const { reference, part } = valuesOf(details);
    const next = part ? { reference } : {};
    const rest = { ...valuesOf(details), part: "", order: "", lines: left };
    show(left.length ? rest : next);
    save();
    // The browser tells only the other tabs.
    if (signal.aborted) dispatchEvent(new StorageEvent("storage", { key }));
  }

  // Two tabs would otherwise overwrite each other's scans.
  function onstorage(event) {
    if (event.key !== key || isDetached) return;
    load();
    onchange();
  }
  addEventListener("storage", onstorage, { signal });
  load();
  const edits = { keep, change, add, detach, clear, markSent, removeBooked };
  return { key, details, list, lines, state, ...edits };
}
