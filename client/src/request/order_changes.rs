//! Requests that change an order after its sale.

use reqwest::Method;

use super::{Parts, Request};
use crate::api::{self, CancelBody, ErasedCustomer, OrderDetails, ReturnBody, ShipOrder};

/// Ships units of an order. The last of its `shipments` is this one, also in a replay.
#[derive(Debug, Clone, Copy)]
#[non_exhaustive]
pub struct Ship<'a> {
    id: u64,
    shipment: &'a ShipOrder,
}

impl<'a> Ship<'a> {
    /// A request for the order with this number.
    pub fn new(id: u64, shipment: &'a ShipOrder) -> Self {
        Self { id, shipment }
    }
}

impl Request for Ship<'_> {
    type Reply = OrderDetails;

    fn into_parts(self) -> Parts {
        Parts::new(Method::POST, &["orders", &self.id.to_string(), "ship"]).body(self.shipment)
    }
}

/// Records returned units, or a refund without any. The last of its `returns` is this one, also in
/// a replay.
#[derive(Debug, Clone, Copy)]
#[non_exhaustive]
pub struct Return<'a> {
    id: u64,
    returned: &'a ReturnBody,
}

impl<'a> Return<'a> {
    /// A request for the order with this number.
    pub fn new(id: u64, returned: &'a ReturnBody) -> Self {
        Self { id, returned }
    }
}

impl Request for Return<'_> {
    type Reply = OrderDetails;

    fn into_parts(self) -> Parts {
        Parts::new(Method::POST, &["orders", &self.id.to_string(), "return"]).body(self.returned)
    }
}

/// Cancels an order: its unshipped units go back to the stock, and are refunded.
#[derive(Debug, Clone, Copy)]
#[non_exhaustive]
pub struct Cancel<'a> {
    id: u64,
    cancel: &'a CancelBody,
}

impl<'a> Cancel<'a> {
    /// A request for the order with this number.
    pub fn new(id: u64, cancel: &'a CancelBody) -> Self {
        Self { id, cancel }
    }
}

impl Request for Cancel<'_> {
    type Reply = OrderDetails;

    fn into_parts(self) -> Parts {
        Parts::new(Method::POST, &["orders", &self.id.to_string(), "cancel"]).body(self.cancel)
    }
}

/// Erases personal data from an order and its reservation.
#[derive(Debug, Clone, Copy)]
#[non_exhaustive]
pub struct EraseOrder<'a> {
    id: u64,
    fields: &'a api::EraseOrder,
}

impl<'a> EraseOrder<'a> {
    /// A request for the order with this number.
    pub fn new(id: u64, fields: &'a api::EraseOrder) -> Self {
        Self { id, fields }
    }
}

impl Request for EraseOrder<'_> {
    type Reply = ErasedCustomer;

    fn into_parts(self) -> Parts {
        Parts::new(Method::POST, &["orders", &self.id.to_string(), "erase"]).body(self.fields)
    }
}
