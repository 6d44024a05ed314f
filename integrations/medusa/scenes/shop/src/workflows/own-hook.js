// The hook of a shop that validates carts itself, as in the README.

const { completeCartWorkflow } = require("@medusajs/medusa/core-flows");
const { holdCart } = require("pygmy-medusa-plugin");

const { plugins } = require("../../medusa-config.js");

if (plugins.some(({ options }) => options?.hasOwnValidateHook)) {
  completeCartWorkflow.hooks.validate(async ({ cart }) => {
    await holdCart(cart.id);
  });
}
