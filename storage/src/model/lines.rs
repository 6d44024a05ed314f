//! The lines of orders and reservations.

use std::{collections::BTreeMap, sync::Arc};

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
    /// Whether its units need a shipment. `None` if that is the same as being tracked.
    #[serde(with = "Since::<14>")]
    pub requires_shipping: Option<bool>,
}

impl OrderLine {
    /// The SKU at the time of the sale.
    pub fn sku(&self) -> Option<&str> {
        self.sku.as_ref().map(|sku| &*sku.0)
    }

    /// Whether its units need a shipment, in an order that commits them.
    pub(crate) fn needs_shipment(&self) -> bool {
        self.requires_shipping.unwrap_or(!self.is_untracked)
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

/// The units of each item that these lines take from the stock.
pub(crate) fn tracked_units(lines: &[OrderLine]) -> BTreeMap<ItemId, u64> {
    let mut units: BTreeMap<ItemId, u64> = BTreeMap::new();
    for line in lines.iter().filter(|line| !line.is_untracked) {
        let sum = units.entry(line.item).or_default();
        *sum = sum.saturating_add(line.quantity);
    }
    units
}

/// The units of an item in these lines, tracked or not.
pub(crate) fn units_of(lines: &[OrderLine], item: ItemId) -> u64 {
    lines
        .iter()
        .filter(|line| line.item == item)
        .map(|line| line.quantity)
        .fold(0, u64::saturating_add)
}
