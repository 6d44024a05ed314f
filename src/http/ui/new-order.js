// The form for an order with several lines, discounts, shipping and tax.

import { getMoney, prepare } from "./api.js";
import { availability } from "./catalog.js";
import { amount, units } from "./dialog.js";
import {
  button,
  card,
  checkbox,
  empty,
  facts,
  field,
  h,
  heading,
  patch,
  select,
  valuesOf,
} from "./dom.js";
import { fromCents, money, storeCurrency, toCents } from "./format.js";
import { poll } from "./live.js";
import { originSelect } from "./locations.js";
import { pickupSelect } from "./pickup.js";
import { reword } from "./refusal.js";
import { takeScans } from "./scanner.js";
import { findItems, findOne } from "./search.js";
import { placed } from "./shop.js";
import { notify, write } from "./write.js";

const MATCHES_MAX = 6;
const POLL_MS = 5000;
const KINDS = {
  "": "A new sale, if the stock allows it",
  sold: "Sold already and still to send, as at a marketplace",
  handed: "Sold already and handed over, as at a till",
};

/** A line with its inputs. `item.price_cents` is the price of the catalog that it expects. */
function createLine(item, currency, remove) {
  const total = h("strong");
  const element = h(
    "form.line",
    { "aria-label": item.title, onsubmit: () => false },
    h("div", h("p", item.title), h("p.muted", item.sku)),
    units("Quantity", "quantity", { max: 1_000_000 }),
    amount("Price", "unit_price", currency, { required: true, cents: item.price_cents }),
    amount("Discount", "discount", currency),
    h("div.row.end", total, button("Remove", remove, { about: item.title })),
  );
  return { item, element, total };
}

function lineBody({ item, element }, currency) {
  const { quantity, unit_price: price, discount } = valuesOf(element);
  return {
    item: BigInt(item.id),
    quantity: Number(quantity),
    unit_price_cents: toCents(price, currency),
    discount_cents: toCents(discount, currency),
    expected_price_cents: item.price_cents,
  };
}

const big = (value) => BigInt(value ?? 0);
const lineTotal = (line) =>
  big(line.quantity) * big(line.unit_price_cents) - big(line.discount_cents);

/** The request for the values of the forms, which must be valid. */
function orderBody(lines, details, currency) {
  const { customer, reference, discount, shipping, tax, included, kind } = valuesOf(details);
  const body = {
    lines: lines.map((line) => lineBody(line, currency)),
    customer: customer || undefined,
    reference: reference || undefined,
    discount_cents: toCents(discount, currency),
    shipping_cents: toCents(shipping, currency),
    tax_cents: toCents(tax, currency),
    tax_included: tax ? Boolean(included) : undefined,
    ...(kind && { already_sold: true, handed_over: kind === "handed" }),
    location: (kind === "handed" && valuesOf(details).location) || undefined,
    pickup_location: (kind !== "handed" && valuesOf(details).pickup_location) || undefined,
  };
  const goods = body.lines.reduce((sum, line) => sum + lineTotal(line), 0n);
  const added = big(body.shipping_cents) + (included ? 0n : big(body.tax_cents));
  return { ...body, expected_total_cents: goods - big(body.discount_cents) + added };
}

/** The lines of an order and its other fields. `status` shows why it is not placed. */
function createDraft(currency, status) {
  let lines = [];
  const list = h("div");
  const sums = h("div.sums", { role: "status" });
  const origin = originSelect("Handed over at");
  const pickup = pickupSelect("To collect at", "", "Nowhere: it is sent");
  const details = h(
    "form.stack",
    { onsubmit: () => false },
    h("div.pair", field("Customer", "customer"), field("Reference", "reference")),
    h(
      "div.pair",
      amount("Discount on the order", "discount", currency),
      amount("Shipping", "shipping", currency),
      amount("Tax", "tax", currency),
      checkbox("The prices include the tax", "included", true),
    ),
    select("Kind of sale", "kind", KINDS),
    origin,
    pickup,
  );
  const submit = button("Place order", place, { primary: true });
  const element = h(
    "div.stack",
    { oninput: update },
    card("Lines", list),
    card("Details", details, sums, status, h("div.row.end", submit)),
  );
  const forms = () => [...lines.map((line) => line.element), details];
  const complain = (text) => patch(status, h("p.note.bad", text));

  function update() {
    if (origin) origin.hidden = valuesOf(details).kind !== "handed";
    if (pickup) pickup.hidden = !origin.hidden;
    const show = (form, cents) => (form.checkValidity() ? money(cents(), currency) : "–");
    for (const line of lines) {
      patch(
        line.total,
        show(line.element, () => lineTotal(lineBody(line, currency))),
      );
    }
    const total = () => orderBody(lines, details, currency).expected_total_cents;
    const invalid = forms().find((form) => !form.checkValidity());
    patch(sums, facts({ Total: show(invalid ?? details, total) }));
  }

  function setLines(kept) {
    lines = kept;
    const none = empty("No lines yet. Scan or search for an item.");
    const wanted = lines.length ? lines.map((line) => line.element) : [none];
    // The other lines stay in place, because one of them may have the focus.
    for (const child of [...list.children]) if (!wanted.includes(child)) child.remove();
    list.append(...wanted.filter((child) => !child.parentNode));
    update();
  }

  function add(item) {
    const known = lines.find((line) => line.item.id === item.id);
    known?.element.elements.quantity.stepUp();
    const remove = () => setLines(lines.filter((line) => line.item.id !== item.id));
    setLines(known ? lines : [...lines, createLine(item, currency, remove)]);
  }

  /** Takes over changed prices of the catalog, except where another price was entered. */
  function explain(problem) {
    const reasons = (problem.lines ?? [problem]).map(({ code, line, price_cents, available }) => {
      const { item, element } = lines[line] ?? {};
      if (code === "out_of_stock") return `“${item.title}” has ${available} available.`;
      if (code === "not_for_sale") return `“${item.title}” is not for sale.`;
      if (code === "customer_limit_exceeded") {
        return `This customer may have ${available} more of “${item.title}”.`;
      }
      if (code !== "price_changed") return null;
      const price = element.elements.unit_price;
      const isOwn = toCents(price.value, currency) !== item.price_cents;
      if (!isOwn) price.value = fromCents(price_cents, currency);
      item.price_cents = price_cents;
      return `“${item.title}” costs ${money(price_cents, currency)} now.`;
    });
    update();
    return reasons.every(Boolean) && reasons.join(" ");
  }

  async function place() {
    if (!lines.length) return complain("The order has no lines. Add an item first.");
    if (!forms().every((form) => form.reportValidity())) return;
    const body = orderBody(lines, details, currency);
    const free = lines[body.lines.findIndex((line) => lineTotal(line) < 0)];
    if (free) return complain(`The discount on “${free.item.title}” exceeds its price.`);
    if (body.expected_total_cents < 0) return complain("The discounts exceed the total.");
    element.inert = true;
    patch(status, h("p.muted", "Sending…"));
    const name = `Place order: ${money(body.expected_total_cents, currency)}`;
    const send = prepare("POST", "/v1/orders", body);
    const sent = lines;
    const refusal = await write({
      name,
      send,
      done: placed,
      // The refusal of a later retry is not about the next draft.
      explain: (problem) => (lines === sent && explain(problem)) || reword(problem, details, sent),
    });
    element.inert = false;
    if (refusal) {
      submit.focus();
      return complain(refusal);
    }
    // Also after an unknown outcome: sending the same draft again would be a second order.
    patch(status);
    details.reset();
    setLines([]);
  }

  setLines([]);
  return { element, add, currency };
}

export function page({ signal }) {
  let draft;
  /** Items are added in the order in which they were entered. */
  let queue = Promise.resolve();
  const view = h("div");
  const matches = h("ul.matches");
  const status = h("div", { role: "alert" });
  const notes = h("div", { role: "alert" });
  const search = field("Add an item", "q", {
    type: "search",
    placeholder: "Scan, or type a SKU or title",
    disabled: true,
    oninput: () => refresh(),
  });
  const input = search.control;

  function clear() {
    input.value = "";
    input.focus();
    patch(matches);
    refresh();
  }

  function add(item) {
    if (!draft) throw new Error("The form is not loaded yet.");
    if (draft.element.inert) throw new Error("An order is being sent. Add it to the next one.");
    draft.add(item);
  }

  /** Adds the item with a typed SKU or number, or else the only one with these words. */
  function addCode(code) {
    const step = async () => {
      const item = await findOne(code, signal);
      add(item);
      if (item.sku !== code) notify("good", `“${item.title}” is added for “${code}”.`);
    };
    enqueue(code, step);
  }

  function enqueue(name, step) {
    clear();
    // A later code that is found must not hide one that was not.
    const complain = ({ message }) => {
      const note = h("p.note.bad.row", `“${name}” is not added. ${message}`);
      note.append(button("Dismiss", () => note.remove()));
      notes.append(note);
    };
    queue = queue.then(step).catch(complain);
  }

  function onsubmit(event) {
    event.preventDefault();
    if (input.value.trim()) addCode(input.value.trim());
  }

  const match = (item) =>
    h(
      "li",
      { key: item.id },
      h(
        "button",
        { type: "button", onclick: () => enqueue(item.title, () => add(item)) },
        h("span", item.title, " ", h("span.muted", item.sku)),
        h("span", availability(item), " ", money(item.price_cents, draft.currency)),
      ),
    );

  takeScans(signal, add);
  const refresh = poll(signal, POLL_MS, async (step) => {
    if (!draft) {
      draft = createDraft(storeCurrency(await getMoney(step)), status);
      view.append(draft.element);
      input.disabled = false;
      input.focus();
    }
    const q = input.value.trim();
    const { rows } = q ? await findItems({ q }, MATCHES_MAX, step) : { rows: [] };
    patch(matches, rows.map(match));
  });
  return [
    heading("New order", "All lines are sold, or none."),
    h("form.card", { onsubmit }, search, matches, notes),
    view,
  ];
}
