// Builds and updates elements. Strings always become text nodes, never markup.

const SVG_TAGS = new Set(["svg", "g", "circle", "line", "path", "text", "title"]);

const isShown = (value) => value !== null && value !== undefined && value !== false;
const nodes = (children) =>
  children
    .flat(Infinity)
    .filter(isShown)
    .map((child) => (child instanceof Node ? child : new Text(child)));

/** An element: `h("a.button", { href }, "Text")`. The attributes are optional. */
export function h(selector, ...children) {
  const [tag, ...classes] = selector.split(".");
  const element = SVG_TAGS.has(tag)
    ? document.createElementNS("http://www.w3.org/2000/svg", tag)
    : document.createElement(tag);
  element.classList.add(...classes);
  const attributes = children[0]?.constructor === Object ? children.shift() : {};
  for (const [name, value] of Object.entries(attributes)) {
    if (name === "key" || name.startsWith("on")) element[name] = value;
    else if (isShown(value)) element.setAttribute(name, value === true ? "" : value);
  }
  element.append(...nodes(children));
  return element;
}

/**
 * Gives `parent` these children. Nodes with the same tag and `key` are updated in place, so that a
 * live page keeps the focus, the selection and the position of a screen reader.
 */
export function patch(parent, ...children) {
  const identity = (node) => `${node.nodeName} ${node.key}`;
  const unused = Map.groupBy(parent.childNodes, identity);
  const wanted = nodes(children).map((node) => {
    const old = unused.get(identity(node))?.shift();
    if (old) update(old, node);
    return old ?? node;
  });
  for (const node of [...unused.values()].flat()) node.remove();
  wanted.forEach((node, place) => {
    const present = parent.childNodes[place] ?? null;
    if (present !== node) parent.insertBefore(node, present);
  });
}

function update(old, node) {
  if (old instanceof Text) {
    if (old.data !== node.data) old.data = node.data;
    return;
  }
  for (const name of old.getAttributeNames()) {
    if (!node.hasAttribute(name)) old.removeAttribute(name);
  }
  for (const { name, value } of node.attributes) {
    if (old.getAttribute(name) !== value) old.setAttribute(name, value);
  }
  old.onclick = node.onclick;
  patch(old, [...node.childNodes]);
}

export const heading = (title, subtitle, ...actions) =>
  h("div.heading", h("div", h("h1", title), h("p.muted", subtitle)), h("div.row", actions));
export const card = (title, ...children) =>
  h("section.card", { key: title }, h("h2", title), children);
export const badge = (text, tone = "plain") => h(`span.badge.${tone}`, text);
export const empty = (text) => h("p.empty", text);
export const link = (path, text) => h("a", { href: `#${path}` }, text);
export const linkButton = (path, text) => h("a.button", { href: `#${path}` }, text);

/** `about` tells a screen reader which row the button belongs to. */
export function button(text, onclick, { about, primary } = {}) {
  const attributes = {
    type: "button",
    key: text,
    onclick,
    "aria-label": about && `${text}: ${about}`,
  };
  return h(primary ? "button.primary" : "button", attributes, text);
}

let menus = 0;

/** One button that opens a list of buttons and links. A single one of them stands for itself. */
export function menu(text, entries, about) {
  const all = nodes([entries]);
  if (all.length < 2) return all[0] ?? null;
  const id = `menu-${++menus}`;
  const label = about && `Actions: ${about}`;
  return h(
    "span.menu",
    h("button", { type: "button", popovertarget: id, "aria-label": label }, text),
    h("div", { id, popover: true }, all),
  );
}

// The menu closes first, so that a form gives the focus back to the menu's button.
addEventListener(
  "click",
  ({ target }) => target.closest?.("[popover] :is(a, button)")?.closest("[popover]").hidePopover(),
  { capture: true },
);

export const field = (label, name, attributes) =>
  h("label.field", label, h("input", { name, autocomplete: "off", ...attributes }));
export const checkbox = (label, name, checked) =>
  h("label.check", h("input", { type: "checkbox", name, checked }), label);

/** `options` has the text of each value. Only a `Map` keeps the order of numeric values. */
export function select(label, name, options, chosen) {
  const option = ([value, text]) =>
    h("option", { key: value, value, selected: value === (chosen ?? "") }, text);
  const entries = options instanceof Map ? [...options] : Object.entries(options);
  return h("label.field", label, h("select", { name }, entries.map(option)));
}

/** The label of an input, without a remark such as "(optional)". */
export function labelOf(input) {
  const parts = [...input.closest("label").childNodes].filter((node) => node !== input);
  const text = parts.map((node) => node.textContent).join("");
  return text.replace(/ \([^(]*\)$/, "");
}

export const valuesOf = (form) => Object.fromEntries(new FormData(form));

/** A form whose values apply as they are typed. */
export const filters = (oninput, ...fields) =>
  h("form.filters", { oninput, onsubmit: () => false }, fields);

/**
 * The same with further fields, which a phone shows on request. One with a value is always shown,
 * or the list would seem to lack rows.
 */
export function foldedFilters(oninput, fields, further) {
  const folded = nodes([further]);
  const toggle = () => (opener.ariaExpanded = String(form.classList.toggle("unfolded")));
  const opener = h("button.unfold", { type: "button", "aria-expanded": "false" }, "Filters");
  function mark() {
    for (const one of folded) one.classList.toggle("folded", !one.control.value);
  }
  opener.onclick = toggle;
  const form = filters(oninput, fields, opener, folded);
  form.addEventListener("change", mark);
  mark();
  return form;
}

function terms(selector, values) {
  const shown = Object.entries(values).filter(([, value]) => isShown(value));
  return h(
    selector,
    shown.map(([name, value]) => h("div", h("dt", name), h("dd", value))),
  );
}

/** Values by name, as tiles or as lines. Missing ones are left out. */
export const stats = (values) => terms("dl.stats", values);
export const facts = (values) => terms("dl.facts", values);

/** The buttons of a row as its one menu. */
function rowMenu(value) {
  const entries = [...h("div", value).querySelectorAll("a, button")];
  return menu("⋯", entries, entries[0]?.ariaLabel?.replace(/^[^:]*: /, "") ?? "this row");
}

/** A column is its title, a function from a row to its cell, and optionally a class. */
export function table(label, rows, columns) {
  const head = columns.map(([title, , style]) => h("th", { scope: "col", class: style }, title));
  const cells = (row) =>
    columns.map(([title, cell, style = ""]) => {
      const value = style.includes("actions") ? rowMenu(cell(row)) : cell(row);
      const classes = isShown(value) ? style : `${style} missing`;
      const element = h("td", { class: classes, "data-title": title }, value ?? "–");
      if (element.matches(".clipped:not(.missing)")) element.title = element.textContent;
      return element;
    });
  const body = rows.map((row) => h("tr", { key: row.id }, cells(row)));
  // The focus lets the keyboard scroll a table that is wider than the window.
  return h(
    "div.scroll",
    { tabindex: 0, role: "group", "aria-label": label },
    h("table", h("thead", h("tr", head)), h("tbody", body)),
  );
}
