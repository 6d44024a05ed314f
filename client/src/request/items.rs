//! Requests for items and their prices.

use reqwest::Method;

use super::{Parts, Request};
use crate::{
    ItemFilter, Precondition,
    api::{
        Availability, ItemBatchResult, ItemCodes, ItemDetails, ItemDetailsPage, NewItemBatch,
        NewItemBody, PatchItemBody, PricesDetails, PutItemBody, Topics,
    },
};

requests! {
    /// Reads a page of items.
    ListItems<'a>(filter: &'a ItemFilter) -> ItemDetailsPage {
        let query = &filter.query;
        Parts::new(Method::GET, &["items"])
            .query("topic", query.topic.as_ref())
            .query("q", query.q.as_ref())
            .query("in_stock", query.in_stock)
            .query("sort", query.sort.as_ref())
            .query("limit", query.limit)
            .query("cursor", query.cursor.as_ref())
            .query("sku", filter.sku.as_ref())
            .query("available_below", filter.available_below)
            .query("active", filter.active)
            .query("reorder", filter.reorder)
            .query("below_zero", filter.below_zero)
            .query("shared_codes", filter.shared_codes)
            .query("location", filter.location.as_ref())
            .query("refill_from", filter.refill_from.as_ref())
    }

    /// Reads an item.
    GetItem(id: u64) -> ItemDetails { Parts::new(Method::GET, &["items", &id.to_string()]) }

    /// Reads the price history of an item, and its lowest price of the last 30 days.
    GetPrices(id: u64) -> PricesDetails {
        Parts::new(Method::GET, &["items", &id.to_string(), "prices"])
    }

    /// Reads why an item has fewer units available than on hand.
    GetAvailability(id: u64) -> Availability {
        Parts::new(Method::GET, &["items", &id.to_string(), "availability"])
    }

    /// Reads all topics.
    ListTopics() -> Topics { Parts::new(Method::GET, &["topics"]) }

    /// Creates an item. The store assigns its number.
    CreateItem<'a>(item: &'a NewItemBody) -> ItemDetails {
        Parts::new(Method::POST, &["items"]).body(item)
    }

    /// Creates or replaces the item with a number.
    SetItem<'a>(id: u64, item: &'a PutItemBody, condition: Precondition) -> ItemDetails {
        Parts::new(Method::PUT, &["items", &id.to_string()]).body(item).only_if(condition)
    }

    /// Changes attributes of an item. Those that the patch leaves out keep their values.
    UpdateItem<'a>(id: u64, patch: &'a PatchItemBody) -> ItemDetails {
        Parts::new(Method::PATCH, &["items", &id.to_string()]).body(patch)
    }

    /// Changes attributes of the item that has a SKU when the change is applied.
    UpdateItemOfSku<'a>(sku: &'a str, patch: &'a PatchItemBody) -> ItemDetails {
        Parts::new(Method::PATCH, &["skus", sku]).body(patch)
    }

    /// Creates each of up to 1,000 items whose SKU no item has.
    CreateItems<'a>(batch: &'a NewItemBatch) -> ItemBatchResult {
        Parts::new(Method::POST, &["items", "batch"]).body(batch)
    }

    /// Gives an item further codes. Refused if another item has one of them.
    AddCodes<'a>(id: u64, codes: &'a ItemCodes) -> ItemDetails {
        Parts::new(Method::POST, &["items", &id.to_string(), "codes"]).body(codes)
    }

    /// Deletes an item. Refused while reservations hold units of it.
    DeleteItem(id: u64) -> () {
        Parts::new(Method::DELETE, &["items", &id.to_string()]).without_reply()
    }
}

/// A write of an item that takes its SKU and its codes from other items, if those have them as
/// codes or as former SKUs. The sales of all channels under these texts then mean this item.
#[derive(Debug, Clone)]
pub struct Take<R> {
    write: R,
    takes: bool,
}

impl<R: Request<Reply = ItemDetails>> Take<R> {
    /// Without `takes`, it is the same as the plain write.
    pub fn new(write: R, takes: bool) -> Self {
        Self { write, takes }
    }
}

impl<R: Request<Reply = ItemDetails>> Request for Take<R> {
    type Reply = ItemDetails;

    fn into_parts(self) -> Parts<Self::Reply> {
        self.write.into_parts().query("take", self.takes.then_some(true))
    }
}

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
        Self {
            parameter: "skus",
            names: skus.into_iter().map(|sku| escaped_sku(sku.as_ref())).collect(),
        }
    }

    /// A request for the item that a text means, as its SKU, a code or a former SKU.
    pub fn with_code(code: impl Into<String>) -> Self {
        Self { parameter: "code", names: vec![code.into()] }
    }
}

impl Request for GetItems {
    type Reply = ItemDetailsPage;

    fn into_parts(self) -> Parts<Self::Reply> {
        Parts::new(Method::GET, &["items"]).query(self.parameter, Some(self.names.join(",")))
    }
}

/// A SKU as an element of the parameter `skus`.
pub(super) fn escaped_sku(sku: &str) -> String {
    sku.replace('%', "%25").replace(',', "%2C")
}
