// Holds an order's units before the payment page and before the charge, and lets reports of
// payments pass.

import {
  awaitPromiseOrObservable,
  LanguageCode,
  type OrderProcess,
  PaymentMethodEligibilityChecker,
  type RequestContext,
} from "@vendure/core";

import { Holds } from "./holds.js";
import type { SharedStock } from "./stock.js";

export const HOLD_CHECKER = "pygmy-hold";
const INSUFFICIENT_STOCK = "message.cannot-transition-to-payment-due-to-insufficient-stock";

/**
 * Whether a provider reports a payment: by its webhook, or because the storefront has asked Mollie.
 * The money has moved, so Vendure must record it whatever Pygmy would say. The outbox books or
 * refunds it. Other server code may be about to charge, and needs its hold.
 */
function isReport({ apiType, activeUserId, req }: RequestContext): boolean {
  if (apiType === "shop" || activeUserId !== undefined || !req) return false;
  const { query } = (req.body ?? {}) as { query?: unknown };
  const isSync = typeof query === "string" && query.includes("syncMolliePaymentStatus");
  return isSync || /\/payments\/(stripe\/?$|mollie\/)/.test(req.path);
}

/** Lets Vendure's check of the stock before a payment pass, because the hold replaces it. */
function withoutStockCheck(process: OrderProcess<never>, stock: SharedStock): OrderProcess<never> {
  const start = process.onTransitionStart?.bind(process);
  const onTransitionStart: typeof start = async (from, to, data) => {
    if (to === "ArrangingPayment") stock.unchecked.add(data.ctx);
    try {
      return await awaitPromiseOrObservable(start?.(from, to, data));
    } finally {
      stock.unchecked.delete(data.ctx);
    }
  };
  // A process can be an instance of a class, whose methods need the instance itself.
  return new Proxy(process, {
    get(target, name): unknown {
      const value: unknown =
        name === "onTransitionStart" ? onTransitionStart : Reflect.get(target, name);
      return typeof value === "function" ? value.bind(target) : value;
    },
  });
}

/** The shop's order processes, followed by one that makes and releases the holds. */
export function withHolds(
  processes: OrderProcess<never>[],
  stock: SharedStock,
): OrderProcess<never>[] {
  let holds: Holds;
  const last: OrderProcess<never> = {
    init(injector) {
      holds = injector.get(Holds);
    },
    async onTransitionStart(_from, to, { ctx, order }) {
      if (to !== "ArrangingPayment" || isReport(ctx)) return undefined;
      return holds.secure(ctx, order, (productVariantNames) =>
        ctx.translate(INSUFFICIENT_STOCK, { productVariantNames }),
      );
    },
    async onTransitionEnd(from, to, { order }) {
      const mayHold = from === "ArrangingPayment" || from === "AddingItems";
      if (mayHold && (to === "AddingItems" || to === "Cancelled")) {
        await holds.release(order, { inTransaction: true });
      }
    },
  };
  return [...processes.map((process) => withoutStockCheck(process, stock)), last];
}

export function holdChecker(): PaymentMethodEligibilityChecker {
  let holds: Holds;
  return new PaymentMethodEligibilityChecker({
    code: HOLD_CHECKER,
    description: [{ languageCode: LanguageCode.en, value: "Pygmy holds the units of the order" }],
    args: {},
    init(injector) {
      holds = injector.get(Holds);
    },
    async check(ctx, order) {
      // Stripe's webhook runs the checkers of all methods.
      if (isReport(ctx)) return true;
      // A storefront also lists the payment methods for a cart, which needs no hold yet.
      return order.state !== "ArrangingPayment" || ((await holds.secure(ctx, order)) ?? true);
    },
  });
}
