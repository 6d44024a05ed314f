// Holds an order's units before the payment page and before the charge, and lets reports of
// payments pass.

import {
  LanguageCode,
  type OrderProcess,
  PaymentMethodEligibilityChecker,
  type RequestContext,
} from "@vendure/core";

import { Holds } from "./holds.js";
import type { SharedStock } from "./stock.js";

const INSUFFICIENT_STOCK = "message.cannot-transition-to-payment-due-to-insufficient-stock";
const WEBHOOKS = /\/payments\/(stripe\/?$|mollie\/)/;

/**
 * Whether neither a customer nor a clerk acts, as when a provider reports a payment. The money may
 * have moved, so Vendure must record it whatever Pygmy would say. The outbox books or refunds it.
 */
function isUnattended({ apiType, activeUserId }: RequestContext): boolean {
  return apiType !== "shop" && activeUserId === undefined;
}

/** Surrounds the shop's order processes, so that the hold replaces their check of the stock. */
export function withHolds<Process>(
  processes: Process[],
  stock: SharedStock,
): (Process | OrderProcess<never>)[] {
  let holds: Holds;
  const first: OrderProcess<never> = {
    onTransitionStart(_from, to, { ctx }) {
      if (to === "ArrangingPayment") stock.unchecked.add(ctx);
    },
  };
  const last: OrderProcess<never> = {
    init(injector) {
      holds = injector.get(Holds);
    },
    async onTransitionStart(_from, to, { ctx, order }) {
      stock.unchecked.delete(ctx);
      if (to !== "ArrangingPayment" || isUnattended(ctx)) return undefined;
      return holds.secure(ctx, order, (productVariantNames) =>
        ctx.translate(INSUFFICIENT_STOCK, { productVariantNames }),
      );
    },
    async onTransitionEnd(from, to, { order }) {
      const mayHold = from === "ArrangingPayment" || from === "AddingItems";
      if (mayHold && (to === "AddingItems" || to === "Cancelled")) await holds.release(order);
    },
  };
  return [first, ...processes, last];
}

export function holdChecker(): PaymentMethodEligibilityChecker {
  let holds: Holds;
  return new PaymentMethodEligibilityChecker({
    code: "pygmy-hold",
    description: [{ languageCode: LanguageCode.en, value: "Pygmy holds the units of the order" }],
    args: {},
    init(injector) {
      holds = injector.get(Holds);
    },
    async check(ctx, order) {
      // Stripe's webhook runs the checkers of all methods. Other server code may be about to charge.
      if (isUnattended(ctx) && WEBHOOKS.test(ctx.req?.path ?? "")) return true;
      // A storefront also lists the payment methods for a cart, which needs no hold yet.
      return order.state !== "ArrangingPayment" || ((await holds.secure(ctx, order)) ?? true);
    },
  });
}
