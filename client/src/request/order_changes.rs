//! Requests that change an order after its sale.

use reqwest::Method;

use super::{Parts, Request};
use crate::api::{self, CancelBody, ErasedCustomer, OrderDetails, ReturnBody, ShipOrder};

requests! {
    /// Ships units of an order. The last of its `shipments` is this one, also in a replay.
    Ship<'a>(id: u64, shipment: &'a ShipOrder) -> OrderDetails {
        Parts::new(Method::POST, &["orders", &id.to_string(), "ship"]).body(shipment)
    }

    /// Records returned units, or a refund without any. The last of its `returns` is this one, also
    /// in a replay.
    Return<'a>(id: u64, returned: &'a ReturnBody) -> OrderDetails {
        Parts::new(Method::POST, &["orders", &id.to_string(), "return"]).body(returned)
    }

    /// Takes back the shipment with an `index`: its units are on the shelf again.
    Unship(id: u64, shipment: u64) -> OrderDetails {
        let body = api::UnshipOrder { shipment };
        Parts::new(Method::POST, &["orders", &id.to_string(), "unship"]).body(&body)
    }

    /// Pays back units or the shipping with their tax, and moves no goods. The last of its
    /// `returns` is this one, also in a replay.
    Refund<'a>(id: u64, refund: &'a api::RefundOrder) -> OrderDetails {
        Parts::new(Method::POST, &["orders", &id.to_string(), "refund"]).body(refund)
    }

    /// Cancels an order, or some of its units: they go back to the stock, and are refunded.
    Cancel<'a>(id: u64, cancel: &'a CancelBody) -> OrderDetails {
        Parts::new(Method::POST, &["orders", &id.to_string(), "cancel"]).body(cancel)
    }

    /// Adds units to an order and removes unshipped ones: all, or nothing.
    Edit<'a>(id: u64, edit: &'a api::EditOrder) -> OrderDetails {
        Parts::new(Method::POST, &["orders", &id.to_string(), "edit"]).body(edit)
    }

    /// Erases personal data from an order and its reservation.
    EraseOrder<'a>(id: u64, fields: &'a api::EraseOrder) -> ErasedCustomer {
        Parts::new(Method::POST, &["orders", &id.to_string(), "erase"]).body(fields)
    }
}
