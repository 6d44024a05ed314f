//! The store's catalog as evidence for what the rows of a file mean.
//!
//! The catalog can only refuse a file, and never changes how one is read. So the command line,
//! which has no catalog, books what the store would book.

use std::sync::Arc;

/// The code of the advice by which a refusal shows that the catalog has caused it.
pub const CATALOG_ADVICE: &str = "catalog";

/// An item of the store.
#[derive(Debug, Clone, Copy)]
pub struct CatalogItem<'a> {
    pub id: u64,
    pub sku: Option<&'a str>,
    pub title: &'a str,
    pub codes: &'a [Arc<str>],
}

/// The items of a store.
pub trait Catalog {
    /// The item that a line with this text would book.
    fn item(&self, text: &str) -> Option<CatalogItem<'_>>;

    /// Whether a code is a barcode, and not a number of a supplier.
    fn is_barcode(&self, code: &str) -> bool;

    /// Visits all items. The reader does that at most once for a file.
    fn each_item(&self, visit: &mut dyn FnMut(CatalogItem<'_>));
}
