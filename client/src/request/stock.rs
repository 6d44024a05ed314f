//! Requests for the stock of an item.

use reqwest::Method;

use super::{Parts, Request};
use crate::{
    LedgerQuery,
    api::{ChangeStock, ItemDetails, LedgerPage},
};

requests! {
    /// Changes the stock of the item that has a SKU when the change is applied.
    ChangeStockOfSku<'a>(sku: &'a str, change: &'a ChangeStock) -> ItemDetails {
        Parts::new(Method::POST, &["skus", sku, "stock"]).body(change)
    }

    /// Changes the stock of the item with a number.
    ChangeStockOfItem<'a>(id: u64, change: &'a ChangeStock) -> ItemDetails {
        Parts::new(Method::POST, &["items", &id.to_string(), "stock"]).body(change)
    }

    /// Reads a page of the changes of an item's stock, including sales, newest first. A page may
    /// have fewer rows than its limit, and still have a next one.
    ListLedger<'a>(id: u64, query: &'a LedgerQuery) -> LedgerPage {
        Parts::new(Method::GET, &["items", &id.to_string(), "ledger"])
            .query("limit", query.limit)
            .query("cursor", query.cursor.as_ref())
    }
}
