// One order in a shop: what its customer does, and what a clerk does with it.

import assert from "node:assert/strict";

import { transfer } from "./bank.js";
import { ERROR, Session } from "./session.js";
import type { Shop, ShopOrder } from "./shop.js";

/** Units by SKU. */
export type Units = Record<string, number>;

const CHOOSE_SHIPPING = `mutation { setOrderShippingMethod(shippingMethodId: [1]) { ${ERROR} } }`;
const ORDER_ERROR = `${ERROR} ... on OrderStateTransitionError { transitionError }`;
const PARCEL_ERROR = `${ERROR} ... on FulfillmentStateTransitionError { transitionError }`;

export class Purchase {
  readonly customer: Session;
  code = "";
  /** Whether the customer pays what a modification adds to the total. */
  paysMore = true;

  private constructor(readonly shop: Shop) {
    this.customer = new Session(() => `${shop.url}/shop-api`);
  }

  /** A full cart of a new customer. */
  static async cart(shop: Shop, units: Units): Promise<Purchase> {
    const purchase = new Purchase(shop);
    await purchase.add(units);
    const { code, customer } = purchase;
    const person = { emailAddress: `${code}@example.com`, firstName: "Customer", lastName: code };
    await customer.mutate("setCustomerForOrder", "CreateCustomerInput", person);
    await customer.call(CHOOSE_SHIPPING);
    return purchase;
  }

  /** An order whose customer is on the payment page. */
  static async held(shop: Shop, units: Units): Promise<Purchase> {
    const purchase = await Purchase.cart(shop, units);
    await purchase.goTo("ArrangingPayment");
    return purchase;
  }

  static async paid(shop: Shop, units: Units): Promise<Purchase> {
    const purchase = await Purchase.held(shop, units);
    await purchase.pay("card");
    return purchase;
  }

  get reference(): string {
    return `${this.shop.name}:${this.code}`;
  }

  async add(units: Units): Promise<void> {
    for (const [sku, quantity] of Object.entries(units)) {
      const item = `productVariantId: ${this.shop.variants.get(sku)}, quantity: ${quantity}`;
      const query = `mutation { addItemToOrder(${item}) { ${ERROR} ... on Order { code } } }`;
      this.code = (await this.customer.call<{ code: string }>(query)).code;
    }
  }

  async replace(units: Units): Promise<void> {
    await this.customer.call(`mutation { removeAllOrderLines { ${ERROR} } }`);
    await this.add(units);
    await this.customer.call(CHOOSE_SHIPPING);
  }

  async applyCoupon(code: string): Promise<void> {
    await this.customer.call(`mutation { applyCouponCode(couponCode: "${code}") { ${ERROR} } }`);
  }

  async goTo(state: "ArrangingPayment" | "AddingItems"): Promise<void> {
    const transition = `transitionOrderToState(state: "${state}")`;
    await this.customer.call(`mutation { ${transition} { ${ORDER_ERROR} } }`);
  }

  async pay(method: "card" | "transfer", metadata: object = {}): Promise<void> {
    const fields = `${ERROR} ... on IneligiblePaymentMethodError { eligibilityCheckerMessage }`;
    const input = { method, metadata };
    await this.customer.mutate("addPaymentToOrder", "PaymentInput", input, fields);
  }

  async order(): Promise<ShopOrder> {
    const [order] = await this.shop.placedOrders(`code: { eq: "${this.code}" }`);
    assert(order, `${this.reference} is not placed`);
    return order;
  }

  async lines(units: Units): Promise<{ orderLineId: string; quantity: number }[]> {
    return (await this.order()).lines.flatMap(({ id, productVariant }) => {
      const quantity = units[productVariant.sku];
      return quantity !== undefined ? [{ orderLineId: id, quantity }] : [];
    });
  }

  /** Returns the id of the fulfillment. */
  async ship(units: Units): Promise<string> {
    const values = ["method", "trackingCode"].map((name) => ({ name, value: "Post" }));
    const handler = { code: "manual-fulfillment", arguments: values };
    const { id } = await this.shop.clerk.mutate<{ id: string }>(
      "addFulfillmentToOrder",
      "FulfillOrderInput",
      { lines: await this.lines(units), handler },
      `${PARCEL_ERROR} ... on Fulfillment { id }`,
    );
    await this.moveParcel(id, "Shipped");
    return id;
  }

  async refusedParcel(): Promise<string> {
    const parcel = (await this.order()).fulfillments.find(({ state }) => state === "Created");
    assert(parcel, `${this.reference} has no refused fulfillment`);
    return parcel.id;
  }

  async moveParcel(id: string, state: string): Promise<void> {
    const transition = `transitionFulfillmentToState(id: ${id}, state: "${state}")`;
    await this.shop.clerk.call(`mutation { ${transition} { ${PARCEL_ERROR} } }`);
  }

  /** Cancels these units, or the whole order. */
  async cancel(units?: Units): Promise<void> {
    const input = { orderId: (await this.order()).id, lines: units && (await this.lines(units)) };
    await this.shop.clerk.mutate("cancelOrder", "CancelOrderInput", input);
  }

  async refund(amount: number, units: Units = {}, shipping = 0): Promise<void> {
    const paymentId = (await this.order()).payments[0]?.id;
    const input = { paymentId, amount, shipping, lines: await this.lines(units) };
    await this.shop.clerk.mutate("refundOrder", "RefundOrderInput", input);
  }

  /** Gives lines these new quantities, and adds other units. */
  async swap(quantities: Units, added: Units, changes: object = {}): Promise<void> {
    const addItems = Object.entries(added).map(([sku, quantity]) => {
      return { productVariantId: this.shop.variants.get(sku), quantity };
    });
    await this.modify({ adjustOrderLines: await this.lines(quantities), addItems, ...changes });
  }

  async modify(changes: object): Promise<void> {
    const { clerk } = this.shop;
    const { id, state, payments } = await this.order();
    const move = (to: string): Promise<unknown> =>
      clerk.call(`mutation { transitionOrderToState(id: ${id}, state: "${to}") { ${ERROR} } }`);
    await move("Modifying");
    const input = {
      orderId: id,
      dryRun: false,
      refund: { paymentId: payments[0]?.id },
      ...changes,
    };
    type Modified = { modifications: { isSettled: boolean; priceChange: number }[] };
    const fields = `${ERROR} ... on Order { modifications { isSettled priceChange } }`;
    const { modifications } = await clerk
      .mutate<Modified>("modifyOrder", "ModifyOrderInput", input, fields)
      .catch(async (error: unknown) => {
        await move(state);
        throw error;
      });
    const cents = modifications.find(({ isSettled }) => !isSettled)?.priceChange;
    if (cents) {
      await move("ArrangingAdditionalPayment");
      if (!this.paysMore) return;
      const payment = { orderId: id, method: "transfer", metadata: {} };
      await clerk.mutate("addManualPaymentToOrder", "ManualPaymentInput", payment);
      transfer({ reference: this.reference, cents });
    }
    if ((await this.order()).state !== state) await move(state);
  }
}
