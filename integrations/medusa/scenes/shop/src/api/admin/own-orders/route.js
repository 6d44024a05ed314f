// The shop's own code, which creates an order without a cart.

module.exports.POST = async ({ scope, body }, response) => {
  response.json(await scope.resolve("order").createOrders(body));
};
