// The two places where a checkout needs its hold: before the payment page, and before the charge.

import { LanguageCode, type OrderProcess, PaymentMethodEligibilityChecker } from "@vendure/core";

import { Holds } from "./holds.js";

export function holdProcess(): OrderProcess<never> {
  let holds: Holds;
  return {
    init(injector) {
      holds = injector.get(Holds);
    },
    async onTransitionStart(_from, to, { order }) {
      return to === "ArrangingPayment" ? holds.secure(order) : undefined;
    },
    async onTransitionEnd(from, to, { order }) {
      const isBack = from === "ArrangingPayment" && (to === "AddingItems" || to === "Cancelled");
      if (isBack) await holds.release(order);
    },
  };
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
    // A storefront also lists the payment methods for a cart, which has no hold yet.
    check: async (_ctx, order) =>
      order.state !== "ArrangingPayment" || ((await holds.secure(order)) ?? true),
  });
}
