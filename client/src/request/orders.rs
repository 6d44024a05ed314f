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

requests! {
    /// Places an order.
    PlaceOrder<'a>(order: &'a NewOrderBody) -> OrderDetails {
        Parts::new(Method::POST, &["orders"]).body(order)
    }

    /// Places several orders. A reply means that each order has a result, not that it was placed.
    /// The key of the request is ignored if the orders have their own.
    PlaceOrders<'a>(batch: &'a NewOrderBatchBody) -> OrderBatchDetails {
        let mut parts = Parts::new(Method::POST, &["orders", "batch"]).body(batch);
        if batch.orders.iter().any(|order| order.idempotency_key.is_some()) {
            parts.headers.insert(header::KEY_MADE, HeaderValue::from_static("true"));
        }
        parts
    }

    /// Changes the label or the metadata of an order.
    PatchOrder<'a>(id: u64, patch: &'a api::PatchOrder) -> OrderDetails {
        Parts::new(Method::PATCH, &["orders", &id.to_string()]).body(patch)
    }

    /// Records a return whose sale is unknown. It becomes an order with a total of 0.
    ReturnWithoutOrder<'a>(returned: &'a api::NewReturn) -> OrderDetails {
        Parts::new(Method::POST, &["returns"]).body(returned)
    }

    /// Reads an order.
    GetOrder(id: u64) -> OrderDetails { Parts::new(Method::GET, &["orders", &id.to_string()]) }

    /// Reads a page of orders. It may have fewer rows than its limit, or none, and still have a
    /// next one: the store reads a bounded part of the history for each page.
    ListOrders<'a>(filter: &'a OrderFilter) -> OrderDetailsPage {
        let OrderFilter {
            query,
            reference,
            label,
            newest_first,
            sku,
            fulfillment,
            customer_contains,
            time_zone,
            source,
            pickup_location,
            unknown_sku,
            fulfillment_location,
            shop_number,
            sold_from,
            sold_to,
            cancelled,
        } = filter;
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
            .query("pickup_location", pickup_location.as_ref())
            .query("unknown_sku", unknown_sku.as_ref())
            .query("fulfillment_location", fulfillment_location.as_ref())
            .query("shop_number", shop_number.as_ref())
            .query("sold_from", sold_from.as_ref())
            .query("sold_to", sold_to.as_ref())
            .query("cancelled", *cancelled)
            .source(source)
    }

    /// Counts the open orders by their work, location and channel.
    GetOpenOrders() -> api::OpenOrders { Parts::new(Method::GET, &["open-orders"]) }

    /// Reads when and where the goods of a channel order have left, and have come back.
    GetParcels(id: u64) -> api::OrderParcels {
        Parts::new(Method::GET, &["orders", &id.to_string(), "parcels"])
    }
}
