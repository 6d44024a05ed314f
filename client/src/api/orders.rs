//! Orders and batches of them.

use serde::{Deserialize, Serialize};

use super::{Metadata, OrderReturn, ProblemDetails, object};

/// `POST /v1/orders`.
///
/// The amounts are those that the shop charges. The total of a line is `quantity` ×
/// `unit_price_cents` − `discount_cents`. The total of the order is the sum of its lines −
/// `discount_cents` + `shipping_cents` + `tax_cents`, unless `tax_included` is true.
///
/// ```
/// use pygmy_client::api::{NewOrderBody, NewOrderLineBody};
///
/// let order = NewOrderBody::new([NewOrderLineBody::of_sku("RR-1", 2)]).customer("ada");
/// assert_eq!(order.lines[0].quantity, 2);
/// ```
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = NewOrder))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct NewOrderBody {
    /// The ordered items; all lines are sold, or none.
    #[serde(deserialize_with = "object::list")]
    #[cfg_attr(feature = "openapi", schema(min_items = 1, max_items = 100))]
    pub lines: Vec<NewOrderLineBody>,
    /// The customer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(
        feature = "openapi",
        schema(min_length = 1, max_length = 200, pattern = r"^[^\x00-\x1f\x7f-\x9f]+$")
    )]
    pub customer: Option<String>,
    /// The caller's own reference.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(
        feature = "openapi",
        schema(min_length = 1, max_length = 200, pattern = r"^[^\x00-\x1f\x7f-\x9f]+$")
    )]
    pub reference: Option<String>,
    /// Discount on the whole order, in cents.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(maximum = 1_000_000_000_000u64))]
    pub discount_cents: Option<u64>,
    /// Shipping, in cents.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(maximum = 1_000_000_000_000u64))]
    pub shipping_cents: Option<u64>,
    /// Tax, in cents.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(maximum = 1_000_000_000_000u64))]
    pub tax_cents: Option<u64>,
    /// `true`: the prices include the tax, so it is not added to the total.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tax_included: Option<bool>,
    /// Refuse the order if its total is not this one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub expected_total_cents: Option<u64>,
    /// The shop's own strings by key.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub metadata: Option<Metadata>,
}

impl NewOrderBody {
    /// An order with these lines.
    pub fn new(lines: impl IntoIterator<Item = NewOrderLineBody>) -> Self {
        Self { lines: lines.into_iter().collect(), ..Self::default() }
    }

    /// Sets the customer.
    #[must_use]
    pub fn customer(self, customer: impl Into<String>) -> Self {
        Self { customer: Some(customer.into()), ..self }
    }

    /// Sets the caller's own reference.
    #[must_use]
    pub fn reference(self, reference: impl Into<String>) -> Self {
        Self { reference: Some(reference.into()), ..self }
    }

    /// Sets the discount on the whole order.
    #[must_use]
    pub fn discount_cents(self, cents: u64) -> Self {
        Self { discount_cents: Some(cents), ..self }
    }

    /// Sets the shipping.
    #[must_use]
    pub fn shipping_cents(self, cents: u64) -> Self {
        Self { shipping_cents: Some(cents), ..self }
    }

    /// Sets the tax, and whether the prices include it.
    #[must_use]
    pub fn tax_cents(self, cents: u64, included: bool) -> Self {
        Self { tax_cents: Some(cents), tax_included: Some(included), ..self }
    }

    /// Sets the total that the order must have.
    #[must_use]
    pub fn expected_total_cents(self, cents: u64) -> Self {
        Self { expected_total_cents: Some(cents), ..self }
    }

    /// Sets the metadata.
    #[must_use]
    pub fn metadata(self, metadata: Metadata) -> Self {
        Self { metadata: Some(metadata), ..self }
    }
}

/// One line of a [`NewOrderBody`]. Either `item` or `sku` names the item.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = NewOrderLine))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct NewOrderLineBody {
    /// The item number. Required without `sku`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub item: Option<u64>,
    /// In place of `item`: the SKU that the item has when the order is placed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(
        feature = "openapi",
        schema(min_length = 1, max_length = 200, pattern = r"^[^\x00-\x1f\x7f-\x9f]+$")
    )]
    pub sku: Option<String>,
    /// Units, at least 1.
    #[cfg_attr(feature = "openapi", schema(minimum = 1, maximum = 1_000_000u64))]
    pub quantity: u64,
    /// Refuse the order if the item's price is not this one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(maximum = 1_000_000_000_000u64))]
    pub expected_price_cents: Option<u64>,
    /// The price of a unit that the customer pays, in cents. Without it, that of the catalog. Only
    /// for orders: a reservation gets its amounts when it is confirmed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(maximum = 1_000_000_000_000u64))]
    pub unit_price_cents: Option<u64>,
    /// Discount on all units of the line together, in cents. Only for orders.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(maximum = 1_000_000_000_000u64))]
    pub discount_cents: Option<u64>,
}

impl NewOrderLineBody {
    /// Units of the item with a number.
    pub fn of_item(item: u64, quantity: u64) -> Self {
        Self { item: Some(item), quantity, ..Self::default() }
    }

    /// Units of the item with a SKU.
    pub fn of_sku(sku: impl Into<String>, quantity: u64) -> Self {
        Self { sku: Some(sku.into()), quantity, ..Self::default() }
    }

    /// Sets the price that the item must have.
    #[must_use]
    pub fn expected_price_cents(self, cents: u64) -> Self {
        Self { expected_price_cents: Some(cents), ..self }
    }

    /// Sets the price of a unit that the customer pays.
    #[must_use]
    pub fn unit_price_cents(self, cents: u64) -> Self {
        Self { unit_price_cents: Some(cents), ..self }
    }

    /// Sets the discount on all units of the line together.
    #[must_use]
    pub fn discount_cents(self, cents: u64) -> Self {
        Self { discount_cents: Some(cents), ..self }
    }
}

/// `POST /v1/orders/batch` with all fields of the orders.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = NewOrderBatch))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct NewOrderBatchBody {
    /// Whether all orders are placed or none. Otherwise each is placed or refused by itself.
    #[serde(default)]
    #[cfg_attr(feature = "openapi", schema(default = false))]
    pub atomic: bool,
    /// The orders.
    #[serde(deserialize_with = "object::list")]
    #[cfg_attr(feature = "openapi", schema(min_items = 1, max_items = 1000))]
    pub orders: Vec<NewBatchOrderBody>,
}

impl NewOrderBatchBody {
    /// A batch of these orders.
    pub fn new(atomic: bool, orders: impl IntoIterator<Item = NewBatchOrderBody>) -> Self {
        Self { atomic, orders: orders.into_iter().collect() }
    }
}

/// One order of a [`NewOrderBatchBody`].
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = NewBatchOrder))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct NewBatchOrderBody {
    /// The ordered items; all lines are sold, or none.
    #[serde(deserialize_with = "object::list")]
    #[cfg_attr(feature = "openapi", schema(min_items = 1, max_items = 100))]
    pub lines: Vec<NewOrderLineBody>,
    /// The customer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(
        feature = "openapi",
        schema(min_length = 1, max_length = 200, pattern = r"^[^\x00-\x1f\x7f-\x9f]+$")
    )]
    pub customer: Option<String>,
    /// The caller's own reference.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(
        feature = "openapi",
        schema(min_length = 1, max_length = 200, pattern = r"^[^\x00-\x1f\x7f-\x9f]+$")
    )]
    pub reference: Option<String>,
    /// The idempotency key: under it this order is placed at most once, alone or in any batch.
    /// Either all orders of a batch have one, or none; then the request may have one in its header.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(
        feature = "openapi",
        schema(min_length = 1, max_length = 255, pattern = r"^[\x21-\x7e]+$")
    )]
    pub idempotency_key: Option<String>,
    /// Discount on the whole order, in cents.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(maximum = 1_000_000_000_000u64))]
    pub discount_cents: Option<u64>,
    /// Shipping, in cents.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(maximum = 1_000_000_000_000u64))]
    pub shipping_cents: Option<u64>,
    /// Tax, in cents.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(maximum = 1_000_000_000_000u64))]
    pub tax_cents: Option<u64>,
    /// `true`: the prices include the tax, so it is not added to the total.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tax_included: Option<bool>,
    /// Refuse the order if its total is not this one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub expected_total_cents: Option<u64>,
    /// The shop's own strings by key.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub metadata: Option<Metadata>,
}

impl NewBatchOrderBody {
    /// An order for a batch, with its own idempotency key or without one.
    pub fn new(order: NewOrderBody, idempotency_key: Option<String>) -> Self {
        Self {
            lines: order.lines,
            customer: order.customer,
            reference: order.reference,
            idempotency_key,
            discount_cents: order.discount_cents,
            shipping_cents: order.shipping_cents,
            tax_cents: order.tax_cents,
            tax_included: order.tax_included,
            expected_total_cents: order.expected_total_cents,
            metadata: order.metadata,
        }
    }

    /// The order and its idempotency key.
    pub fn into_parts(self) -> (NewOrderBody, Option<String>) {
        let order = NewOrderBody {
            lines: self.lines,
            customer: self.customer,
            reference: self.reference,
            discount_cents: self.discount_cents,
            shipping_cents: self.shipping_cents,
            tax_cents: self.tax_cents,
            tax_included: self.tax_included,
            expected_total_cents: self.expected_total_cents,
            metadata: self.metadata,
        };
        (order, self.idempotency_key)
    }
}

/// The results of a [`NewOrderBatchBody`], with all fields of the orders.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = OrderBatch))]
#[non_exhaustive]
pub struct OrderBatchDetails {
    /// One result for each order, in the same order.
    pub results: Vec<OrderResultDetails>,
}

impl OrderBatchDetails {
    /// The results of a batch. Takes one more argument for each field that a later version adds.
    #[doc(hidden)]
    pub fn new(results: Vec<OrderResultDetails>) -> Self {
        Self { results }
    }
}

/// The result of one order of a batch, with all fields of the order.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = OrderResult))]
#[non_exhaustive]
pub struct OrderResultDetails {
    /// Whether the order was placed.
    pub status: OrderResultStatus,
    /// Whether this repeats the result of an earlier request with the same key.
    pub replayed: bool,
    /// `placed`: the order.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub order: Option<OrderDetails>,
    /// `refused`: the reason, as in the reply to a single order.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub problem: Option<ProblemDetails>,
}

impl OrderResultDetails {
    /// A result without an order and a problem.
    #[doc(hidden)]
    pub fn new(status: OrderResultStatus, replayed: bool) -> Self {
        Self { status, replayed, order: None, problem: None }
    }
}

/// The status of an [`OrderResultDetails`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum OrderResultStatus {
    /// The order was placed.
    Placed,
    /// The order was refused.
    Refused,
    /// The order was not placed because another order of its atomic batch was refused.
    NotApplied,
}

impl OrderResultStatus {
    /// The name in the API.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Placed => "placed",
            Self::Refused => "refused",
            Self::NotApplied => "not_applied",
        }
    }
}

/// An order.
///
/// If the shop gave amounts, `total_cents` is what the customer pays: the sum of the lines' totals
/// − `discount_cents` + `shipping_cents` + `tax_cents`, unless `tax_included` is true.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = Order))]
#[non_exhaustive]
pub struct OrderDetails {
    /// The order number: from 1 without gaps, in log order.
    pub id: u64,
    /// The sold items.
    pub lines: Vec<OrderLineDetails>,
    /// The total that the customer pays, in cents.
    pub total_cents: u64,
    /// The total at the prices of the catalog, in cents. Like `discount_cents`, `shipping_cents`,
    /// `tax_cents` and `tax_included`, missing if the shop gave no amounts: then it equals
    /// `total_cents`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub catalog_total_cents: Option<u64>,
    /// Discount on the whole order, in cents.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub discount_cents: Option<u64>,
    /// Shipping, in cents.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub shipping_cents: Option<u64>,
    /// Tax, in cents.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tax_cents: Option<u64>,
    /// Whether the prices include the tax.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tax_included: Option<bool>,
    /// The currency of the store at the time of the sale, an ISO 4217 code. Missing if it had none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub currency: Option<String>,
    /// `placed` or `cancelled`.
    pub status: String,
    /// The customer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub customer: Option<String>,
    /// The caller's own reference.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reference: Option<String>,
    /// The shop's own strings by key. Missing if the order has none.
    #[serde(default, skip_serializing_if = "Metadata::is_empty")]
    pub metadata: Metadata,
    /// Log time of the sale, RFC 3339 UTC.
    pub placed_at: String,
    /// Log index of the sale.
    pub index: u64,
    /// The reservation that was confirmed with this order.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reservation: Option<u64>,
    /// `cancelled`: log time of the cancellation, RFC 3339 UTC.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cancelled_at: Option<String>,
    /// `cancelled`: the reason, if the request had one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cancel_reason: Option<String>,
    /// The shop's own label. Missing if the order has none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub label: Option<String>,
    /// The sum of all refunds for returned units, in cents. Missing without returns.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub refunded_cents: Option<u64>,
    /// The returns, oldest first. Missing without any.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub returns: Vec<OrderReturn>,
}

/// One line of an order or a reservation.
///
/// If the shop gave amounts, `total_cents` is `quantity` × `unit_price_cents` − `discount_cents`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = OrderLine))]
#[non_exhaustive]
pub struct OrderLineDetails {
    /// The item number.
    pub item: u64,
    /// The title at the time of the sale.
    pub title: String,
    /// Units.
    pub quantity: u64,
    /// The price of one unit that the customer pays, in cents.
    pub unit_price_cents: u64,
    /// The price of one unit in the catalog at the time of the sale, in cents. Like
    /// `discount_cents` and `total_cents`, missing if the shop gave no amounts for the order.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub catalog_price_cents: Option<u64>,
    /// Discount on all units of the line together, in cents.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub discount_cents: Option<u64>,
    /// The total of the line, in cents.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub total_cents: Option<u64>,
    /// Units that the customer has returned. Missing if there are none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub returned: Option<u64>,
}

/// `POST /v1/orders/{id}/cancel`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct CancelOrder {
    /// The reason; stored with the order.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(
        feature = "openapi",
        schema(min_length = 1, max_length = 200, pattern = r"^[^\x00-\x1f\x7f-\x9f]+$")
    )]
    pub reason: Option<String>,
}

/// `GET /v1/orders` with all fields of the orders.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = OrderPage))]
#[non_exhaustive]
pub struct OrderDetailsPage {
    /// The rows.
    pub orders: Vec<OrderDetails>,
    /// The `cursor` of the next page; null on the last page.
    pub next_cursor: Option<String>,
}

impl OrderDetailsPage {
    /// A page with all fields. Takes one more argument for each that a later version adds.
    #[doc(hidden)]
    pub fn new(orders: Vec<OrderDetails>, next_cursor: Option<String>) -> Self {
        Self { orders, next_cursor }
    }
}
