//! Batches of orders.

use serde::{Deserialize, Serialize};

use crate::api::{
    NewBatchOrderBody, NewOrder, NewOrderBatchBody, NewOrderLine, Order, OrderBatchDetails,
    OrderResultDetails, OrderResultStatus, Problem, object,
};

/// `POST /v1/orders/batch`.
///
/// [`NewOrderBatchBody`] also has the fields that later versions added.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct NewOrderBatch {
    /// Whether all orders are placed or none. Otherwise each is placed or refused by itself.
    pub atomic: bool,
    /// The orders.
    #[serde(deserialize_with = "object::list")]
    #[cfg_attr(feature = "openapi", schema(min_items = 1, max_items = 1000))]
    pub orders: Vec<NewBatchOrder>,
}

impl From<NewOrderBatch> for NewOrderBatchBody {
    fn from(NewOrderBatch { atomic, orders }: NewOrderBatch) -> Self {
        Self::new(atomic, orders.into_iter().map(NewBatchOrderBody::from))
    }
}

/// One order of a [`NewOrderBatch`]: a [`NewOrder`] that may have its own idempotency key.
///
/// [`NewBatchOrderBody`] also has the fields that later versions added.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct NewBatchOrder {
    /// The ordered items; all lines are sold, or none.
    #[serde(deserialize_with = "object::list")]
    #[cfg_attr(feature = "openapi", schema(min_items = 1, max_items = 100))]
    pub lines: Vec<NewOrderLine>,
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
}

impl From<NewBatchOrder> for NewBatchOrderBody {
    fn from(order: NewBatchOrder) -> Self {
        let NewBatchOrder { lines, customer, reference, idempotency_key } = order;
        Self::new(NewOrder { lines, customer, reference }.into(), idempotency_key)
    }
}

/// The results of a [`NewOrderBatch`].
///
/// [`OrderBatchDetails`] also has the fields that later versions added.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct OrderBatch {
    /// One result for each order, in the same order.
    pub results: Vec<OrderResult>,
}

/// The result of one order of a batch.
///
/// [`OrderResultDetails`] also has the fields that later versions added.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct OrderResult {
    /// Whether the order was placed.
    pub status: OrderResultStatus,
    /// Whether this repeats the result of an earlier request with the same key.
    pub replayed: bool,
    /// `placed`: the order.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub order: Option<Order>,
    /// `refused`: the reason, as in the reply to a single order.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub problem: Option<Problem>,
}

impl From<OrderBatchDetails> for OrderBatch {
    fn from(batch: OrderBatchDetails) -> Self {
        Self { results: batch.results.into_iter().map(OrderResult::from).collect() }
    }
}

impl From<OrderResultDetails> for OrderResult {
    fn from(result: OrderResultDetails) -> Self {
        let OrderResultDetails { status, replayed, order, problem } = result;
        let (order, problem) = (order.map(Order::from), problem.map(Problem::from));
        Self { status, replayed, order, problem }
    }
}
