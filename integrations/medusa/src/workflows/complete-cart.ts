// Renews the hold before a cart becomes an order. After a refusal, Medusa refunds what it captured.

import { completeCartWorkflow } from "@medusajs/medusa/core-flows";

import { holdCart } from "../holds.js";
import { shop } from "../shop.js";

// A hook takes one handler.
if (!shop().settings.hasOwnValidateHook) {
  completeCartWorkflow.hooks.validate(({ input }) => holdCart(input.id));
}
