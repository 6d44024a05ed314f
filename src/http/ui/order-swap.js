// The form that adds units to an order, and removes others in the same write.

import { amount, units } from "./dialog.js";
import { field, h, patch } from "./dom.js";
import { money, toCents, withSku } from "./format.js";
import { enteredLines, lineInput } from "./order-form.js";
import { cancellable } from "./order-units.js";
import { findItems } from "./search.js";

const MATCHES_MAX = 8;
const NUMBER = /^#(\d+)$/;

/** An input for a SKU, which offers the items that match its text. Others are named like #5. */
function itemField() {
  const offers = h("datalist", { id: "added-items" });
  const element = field("Item to add (SKU, or search by title)", "added", { required: true });
  const input = element.control;
  input.setAttribute("list", offers.id);
  input.oninput = async () => {
    const text = input.value;
    const { rows } = await findItems({ q: text }, MATCHES_MAX).catch(() => ({ rows: [] }));
    const offer = (item) => h("option", { value: item.sku ?? `#${item.id}` }, item.title);
    if (text === input.value) patch(offers, rows.map(offer));
  };
  return [element, offers];
}

function difference(order) {
  const own = (list) => list?.find(({ index }) => index === order.version);
  const due = BigInt(own(order.additions).total_cents);
  const back = BigInt(own(order.returns)?.refund_cents ?? 0);
  if (due === back) return "There is nothing to pay.";
  if (due > back) return `The customer owes ${money(due - back, order)}.`;
  return `The customer gets ${money(back - due, order)} back.`;
}

export function swapForm(order, change) {
  const again = { "data-ask-again": true };
  const removable = order.lines.flatMap((line, position) => {
    const max = cancellable(order, line);
    return max > 0 ? [lineInput(line, position, { max, value: 0, ...again })] : [];
  });
  return {
    action: "Add or swap",
    submitText: "Save",
    hasPreview: true,
    hint: "A swap keeps the discount and the tax of the removed units. The store moves no money.",
    obstacle: order.status !== "placed" && "The order is cancelled.",
    fields: [
      itemField(),
      units("Quantity to add", "quantity", { max: 1_000_000 }),
      amount("Price of a unit (optional)", "unit_price", order),
      removable.length > 0 && [h("p.muted", "Units to remove:"), h("div.packing", removable)],
    ],
    request: (values) => {
      const [, number] = NUMBER.exec(values.added) ?? [];
      const line = {
        ...(number ? { item: BigInt(number) } : { sku: values.added }),
        quantity: Number(values.quantity),
        unit_price_cents: toCents(values.unit_price, order),
      };
      return change("POST", "/edit", { add: [line], remove: enteredLines(order, values) });
    },
    done: (order) => `Order ${order.id} has ${withSku(order.lines.at(-1))}. ${difference(order)}`,
  };
}
