//! Requests for orders.

use reqwest::{Method, header::HeaderValue};

use super::{Parts, Request};
use crate::{
    OrderFilter,
    api::{
        self, NewOrderBatchBody, NewOrderBody, OrderBatchDetails, OrderDetails, OrderDetailsPage,
        header,
    },
};

/// Places an order.
#[derive(Debug, Clone, Copy)]
#[non_exhaustive]
pub struct PlaceOrder<'a> {
    order: &'a NewOrderBody,
}

impl<'a> PlaceOrder<'a> {
    /// A request for this order.
    pub fn new(order: &'a NewOrderBody) -> Self {
        Self { order }
    }
}

impl Request for PlaceOrder<'_> {
    type Reply = OrderDetails;

    fn into_parts(self) -> Parts {
        Parts::new(Method::POST, &["orders"]).body(self.order)
    }
}

/// Places several orders. A reply means that each order has a result, not that it was placed. The
/// key of the request is ignored if the orders have their own.
#[derive(Debug, Clone, Copy)]
#[non_exhaustive]
pub struct PlaceOrders<'a> {
    batch: &'a NewOrderBatchBody,
}

impl<'a> PlaceOrders<'a> {
    /// A request for this batch.
    pub fn new(batch: &'a NewOrderBatchBody) -> Self {
        Self { batch }
    }
}

impl Request for PlaceOrders<'_> {
    type Reply = OrderBatchDetails;

    fn into_parts(self) -> Parts {
        let mut parts = Parts::new(Method::POST, &["orders", "batch"]).body(self.batch);
        if self.batch.orders.iter().any(|order| order.idempotency_key.is_some()) {
            parts.headers.insert(header::KEY_MADE, HeaderValue::from_static("true"));
        }
        parts
    }
}

/// Cancels an order, which returns its units to the stock.
#[derive(Debug, Clone, Copy)]
#[non_exhaustive]
pub struct CancelOrder<'a> {
    id: u64,
    cancel: &'a api::CancelOrder,
}

impl<'a> CancelOrder<'a> {
    /// A request for the order with this number.
    pub fn new(id: u64, cancel: &'a api::CancelOrder) -> Self {
        Self { id, cancel }
    }
}

impl Request for CancelOrder<'_> {
    type Reply = OrderDetails;

    fn into_parts(self) -> Parts {
        Parts::new(Method::POST, &["orders", &self.id.to_string(), "cancel"]).body(self.cancel)
    }
}

/// Changes the label or the metadata of an order.
#[derive(Debug, Clone, Copy)]
#[non_exhaustive]
pub struct PatchOrder<'a> {
    id: u64,
    patch: &'a api::PatchOrder,
}

impl<'a> PatchOrder<'a> {
    /// A request for the order with this number.
    pub fn new(id: u64, patch: &'a api::PatchOrder) -> Self {
        Self { id, patch }
    }
}

impl Request for PatchOrder<'_> {
    type Reply = OrderDetails;

    fn into_parts(self) -> Parts {
        Parts::new(Method::PATCH, &["orders", &self.id.to_string()]).body(self.patch)
    }
}

/// Records units that a customer has returned.
#[derive(Debug, Clone, Copy)]
#[non_exhaustive]
pub struct ReturnOrder<'a> {
    id: u64,
    returned: &'a api::ReturnOrder,
}

impl<'a> ReturnOrder<'a> {
    /// A request for the order with this number.
    pub fn new(id: u64, returned: &'a api::ReturnOrder) -> Self {
        Self { id, returned }
    }
}

impl Request for ReturnOrder<'_> {
    type Reply = OrderDetails;

    fn into_parts(self) -> Parts {
        Parts::new(Method::POST, &["orders", &self.id.to_string(), "return"]).body(self.returned)
    }
}

/// Reads an order.
#[derive(Debug, Clone, Copy)]
#[non_exhaustive]
pub struct GetOrder {
    id: u64,
}

impl GetOrder {
    /// A request for the order with this number.
    pub fn new(id: u64) -> Self {
        Self { id }
    }
}

impl Request for GetOrder {
    type Reply = OrderDetails;

    fn into_parts(self) -> Parts {
        Parts::new(Method::GET, &["orders", &self.id.to_string()])
    }
}

/// Reads a page of orders. It may have fewer rows than its limit, or none, and still have a next
/// one: the store reads a bounded part of the history for each page.
#[derive(Debug, Clone, Copy)]
#[non_exhaustive]
pub struct ListOrders<'a> {
    filter: &'a OrderFilter,
}

impl<'a> ListOrders<'a> {
    /// A request for the orders that match this filter.
    pub fn new(filter: &'a OrderFilter) -> Self {
        Self { filter }
    }
}

impl Request for ListOrders<'_> {
    type Reply = OrderDetailsPage;

    fn into_parts(self) -> Parts {
        let OrderFilter {
            query,
            reference,
            label,
            newest_first,
            sku,
            fulfillment,
            customer_contains,
            time_zone,
        } = self.filter;
        Parts::new(Method::GET, &["orders"])
            .query("item", query.item)
            .query("customer", query.customer.as_ref())
            .query("status", query.status.as_ref())
            .query("from", query.from.as_ref())
            .query("to", query.to.as_ref())
            .query("limit", query.limit)
            .query("cursor", query.cursor.as_ref())
            .query("reference", reference.as_ref())
            .query("label", label.as_ref())
            .query("sku", sku.as_ref())
            .query("fulfillment", fulfillment.as_ref())
            .query("customer_contains", customer_contains.as_ref())
            .query("time_zone", time_zone.as_ref())
            .query("sort", newest_first.then_some("-id"))
    }
}
