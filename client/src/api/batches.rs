//! Batches of orders, and their results.

use serde::{Deserialize, Serialize};

use super::{Metadata, NewOrderBody, NewOrderLineBody, OrderDetails, ProblemDetails, object};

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
    #[cfg_attr(feature = "openapi", schema(min_items = 1, max_items = 1000))]
    pub lines: Vec<NewOrderLineBody>,
    /// The customer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 200))]
    pub customer: Option<String>,
    /// The caller's own reference.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 200))]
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
    /// As in a single order.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub separate_lines: bool,
    /// As in a single order; not in an atomic batch.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub already_sold: bool,
    /// As in a single order.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub handed_over: bool,
    /// As in a single order; not in an atomic batch.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unique_reference: Option<bool>,
    /// The sales channel; without it, that of the token.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(pattern = "^[A-Za-z0-9_-]{1,64}$"))]
    pub channel: Option<String>,
    /// With `already_sold`: the time of the sale, RFC 3339 with an offset.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub happened_at: Option<String>,
    /// With `handed_over`: the location of the goods; without it, that of the token.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(pattern = "^[A-Za-z0-9_-]{1,64}$"))]
    pub location: Option<String>,
    /// Binds all units to this location, where the customer gets them; without it, to the pool.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(pattern = "^[A-Za-z0-9_-]{1,64}$"))]
    pub pickup_location: Option<String>,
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
            separate_lines: order.separate_lines,
            already_sold: order.already_sold,
            handed_over: order.handed_over,
            unique_reference: order.unique_reference,
            channel: order.channel,
            happened_at: order.happened_at,
            location: order.location,
            pickup_location: order.pickup_location,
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
            separate_lines: self.separate_lines,
            already_sold: self.already_sold,
            handed_over: self.handed_over,
            unique_reference: self.unique_reference,
            channel: self.channel,
            happened_at: self.happened_at,
            location: self.location,
            pickup_location: self.pickup_location,
        };
        (order, self.idempotency_key)
    }
}

/// The results of a [`NewOrderBatchBody`], with all fields of the orders.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = OrderBatch))]
#[non_exhaustive]
pub struct OrderBatchDetails {
    /// One result for each order, in the same order.
    pub results: Vec<OrderResultDetails>,
}

impl OrderBatchDetails {
    /// The results of a batch.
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

/// An order that was not placed.
impl Default for OrderResultDetails {
    fn default() -> Self {
        Self::new(OrderResultStatus::NotApplied, false)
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
