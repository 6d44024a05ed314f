//! The lines of orders and reservations.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::ItemId;
use crate::disk::Since;

/// One line of an [`Order`](super::Order).
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct OrderLine {
    /// The item's number.
    pub item: ItemId,
    /// Title at the time of the sale.
    #[serde(with = "crate::disk::texts::numbered")]
    pub title: Arc<str>,
    /// Units sold.
    pub quantity: u64,
    /// Price of a unit in the catalog at the time of the sale, in cents.
    pub unit_price_cents: u64,
    /// The SKU at the time of the sale.
    #[serde(with = "Since::<8>")]
    pub sku: Option<LineSku>,
    /// Whether it has taken no units from the stock.
    #[serde(with = "Since::<8>")]
    pub is_untracked: bool,
}

impl OrderLine {
    /// The SKU at the time of the sale.
    pub fn sku(&self) -> Option<&str> {
        self.sku.as_ref().map(|sku| &*sku.0)
    }
}

/// The SKU in an [`OrderLine`]. Like the title, a packed record has it once.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LineSku(#[serde(with = "crate::disk::texts::numbered")] Arc<str>);

impl From<Arc<str>> for LineSku {
    fn from(sku: Arc<str>) -> Self {
        Self(sku)
    }
}

/// The bytes that the titles of lines may take in a record, beyond the memory of the lines.
pub(crate) fn title_bytes(lines: &[OrderLine]) -> usize {
    lines.iter().map(|line| text_bytes(line).saturating_sub(size_of::<OrderLine>())).sum()
}

/// The bytes of title and SKU of a line.
pub(crate) fn text_bytes(line: &OrderLine) -> usize {
    line.title.len() + line.sku().map_or(0, str::len)
}
