//! Requests for the items of a cart, for stock by SKU, and for the stock policy.

use reqwest::Method;

use super::{Parts, Request};
use crate::api::{ChangeStock, ItemDetails, ItemDetailsPage, StockPolicy};

/// Reads several items at one log index, in the requested order. Unknown ones are left out.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct GetItems {
    parameter: &'static str,
    names: Vec<String>,
}

impl GetItems {
    /// A request for the items with these numbers, at least one.
    pub fn with_ids(ids: impl IntoIterator<Item = u64>) -> Self {
        Self { parameter: "ids", names: ids.into_iter().map(|id| id.to_string()).collect() }
    }

    /// A request for the items with these SKUs, at least one.
    pub fn with_skus(skus: impl IntoIterator<Item = impl AsRef<str>>) -> Self {
        let escaped = |sku: &str| sku.replace('%', "%25").replace(',', "%2C");
        Self { parameter: "skus", names: skus.into_iter().map(|s| escaped(s.as_ref())).collect() }
    }
}

impl Request for GetItems {
    type Reply = ItemDetailsPage;

    fn into_parts(self) -> Parts {
        Parts::new(Method::GET, &["items"]).query(self.parameter, Some(self.names.join(",")))
    }
}

/// Changes the stock of the item with a SKU.
#[derive(Debug, Clone, Copy)]
#[non_exhaustive]
pub struct ChangeStockOfSku<'a> {
    sku: &'a str,
    change: &'a ChangeStock,
}

impl<'a> ChangeStockOfSku<'a> {
    /// A request for the item that has this SKU when the change is applied.
    pub fn new(sku: &'a str, change: &'a ChangeStock) -> Self {
        Self { sku, change }
    }
}

impl Request for ChangeStockOfSku<'_> {
    type Reply = ItemDetails;

    fn into_parts(self) -> Parts {
        Parts::new(Method::POST, &["skus", self.sku, "stock"]).body(self.change)
    }
}

/// Reads when sold units leave the shelf.
#[derive(Debug, Clone, Copy, Default)]
#[non_exhaustive]
pub struct GetStockPolicy;

impl GetStockPolicy {
    /// The request.
    pub fn new() -> Self {
        Self
    }
}

impl Request for GetStockPolicy {
    type Reply = StockPolicy;

    fn into_parts(self) -> Parts {
        Parts::new(Method::GET, &["policy", "stock"])
    }
}

/// Sets when the units of new orders leave the shelf.
#[derive(Debug, Clone, Copy)]
#[non_exhaustive]
pub struct PutStockPolicy<'a> {
    policy: &'a StockPolicy,
}

impl<'a> PutStockPolicy<'a> {
    /// A request for this policy.
    pub fn new(policy: &'a StockPolicy) -> Self {
        Self { policy }
    }
}

impl Request for PutStockPolicy<'_> {
    type Reply = StockPolicy;

    fn into_parts(self) -> Parts {
        Parts::new(Method::PUT, &["policy", "stock"]).body(self.policy)
    }
}
