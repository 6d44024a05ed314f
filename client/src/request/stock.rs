//! Requests for the stock of items.

use reqwest::{
    Method,
    header::{CONTENT_TYPE, HeaderValue},
};

use super::{Parts, Request};
use crate::{
    LedgerQuery, SourceFilter,
    api::{
        ChangeStockBody, ItemDetails, LedgerDetailsPage, StockPaperPage, StockReport, StockSheet,
    },
};

requests! {
    /// Offers the units again that a count has withheld. If an item's `withheld_by` has several
    /// counts, the location or the time must select one.
    DismissWithheld<'a>(
        id: u64,
        location: Option<&'a str>,
        happened_at: Option<&'a str>
    ) -> ItemDetails {
        Parts::new(Method::DELETE, &["items", &id.to_string(), "withheld"])
            .query("location", location)
            .query("happened_at", happened_at)
    }

    /// Reads a page of the changes of an item's stock, including sales, newest first. A page may
    /// have fewer rows than its limit, and still have a next one.
    ListLedgerDetails<'a>(
        id: u64, query: &'a LedgerQuery, source: &'a SourceFilter, with_sales: bool
    ) -> LedgerDetailsPage {
        Parts::new(Method::GET, &["items", &id.to_string(), "ledger"])
            .query("limit", query.limit)
            .query("cursor", query.cursor.as_ref())
            .source(source)
            .query("sales", (!with_sales).then_some(false))
    }
}

/// Changes the stock of one item.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct AdjustStock<'a> {
    collection: &'static str,
    name: String,
    change: &'a ChangeStockBody,
}

impl<'a> AdjustStock<'a> {
    /// A request for the item with a number.
    pub fn of_item(id: u64, change: &'a ChangeStockBody) -> Self {
        Self { collection: "items", name: id.to_string(), change }
    }

    /// A request for the item that has a SKU when the change is applied.
    pub fn of_sku(sku: impl Into<String>, change: &'a ChangeStockBody) -> Self {
        Self { collection: "skus", name: sku.into(), change }
    }
}

impl Request for AdjustStock<'_> {
    type Reply = ItemDetails;

    fn into_parts(self) -> Parts<Self::Reply> {
        Parts::new(Method::POST, &[self.collection, &self.name, "stock"]).body(self.change)
    }
}

/// Books a delivery or a count: all lines or none, and each item once for the reference.
#[derive(Debug, Clone, Copy)]
#[non_exhaustive]
pub struct BookStock<'a> {
    collection: &'static str,
    sheet: &'a StockSheet,
    dry_run: bool,
}

impl<'a> BookStock<'a> {
    /// A request that adds the units to the stock.
    pub fn delivery(sheet: &'a StockSheet) -> Self {
        Self { collection: "deliveries", sheet, dry_run: false }
    }

    /// A request that sets the units on hand, and keeps the movements after `happened_at`.
    pub fn count(sheet: &'a StockSheet) -> Self {
        Self { collection: "counts", sheet, dry_run: false }
    }

    /// A request that sets the units which a location keeps out of the pool.
    pub fn safety_stock(sheet: &'a StockSheet) -> Self {
        Self { collection: "safety-stocks", sheet, dry_run: false }
    }

    /// A request that sets the units which a location should have available.
    pub fn minimum(sheet: &'a StockSheet) -> Self {
        Self { collection: "minimums", sheet, dry_run: false }
    }

    /// With `true` the store reports the effect, and changes nothing.
    #[must_use]
    pub fn dry_run(self, dry_run: bool) -> Self {
        Self { dry_run, ..self }
    }
}

impl Request for BookStock<'_> {
    type Reply = StockReport;

    fn into_parts(self) -> Parts<Self::Reply> {
        let parts = Parts::new(Method::POST, &[self.collection]);
        parts.query("dry_run", self.dry_run.then_some(true)).body(self.sheet)
    }
}

/// The dry run of a delivery, a count or a transfer in a file, for the command line.
#[doc(hidden)]
#[derive(Debug, Clone)]
pub struct CheckStockFile {
    /// The last segment of the route, such as `deliveries`.
    pub collection: &'static str,
    /// The parameters of the file.
    pub query: Vec<(&'static str, String)>,
    /// A table in any form.
    pub file: Vec<u8>,
}

impl Request for CheckStockFile {
    type Reply = StockReport;

    fn into_parts(self) -> Parts<Self::Reply> {
        let mut parts = Parts::new(Method::POST, &[self.collection]);
        parts.headers.insert(CONTENT_TYPE, HeaderValue::from_static("text/csv"));
        (parts.query, parts.body) = (self.query, Some(self.file));
        parts.query("dry_run", Some(true))
    }
}

/// Reads a page of deliveries, transfers or counts, those with the newest change first.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct ListPapers {
    collection: &'static str,
    /// Only the one with this reference, with its lines.
    pub reference: Option<String>,
    /// Only what has happened at this location.
    pub location: Option<String>,
    /// In place of the booked ones: the expected deliveries, or the open counts.
    pub open: bool,
    /// Rows of the page, 1 to 1000; 100 by default.
    pub limit: Option<usize>,
    /// The `next_cursor` of the previous page.
    pub cursor: Option<String>,
}

impl ListPapers {
    fn of(collection: &'static str) -> Self {
        Self { collection, reference: None, location: None, open: false, limit: None, cursor: None }
    }

    /// A request for the deliveries.
    pub fn deliveries() -> Self {
        Self::of("deliveries")
    }

    /// A request for the transfers.
    pub fn transfers() -> Self {
        Self::of("transfers")
    }

    /// A request for the counts.
    pub fn counts() -> Self {
        Self::of("counts")
    }
}

impl Request for ListPapers {
    type Reply = StockPaperPage;

    fn into_parts(self) -> Parts<Self::Reply> {
        Parts::new(Method::GET, &[self.collection])
            .query("reference", self.reference)
            .query("location", self.location)
            .query("open", self.open.then_some(true))
            .query("limit", self.limit)
            .query("cursor", self.cursor)
    }
}
