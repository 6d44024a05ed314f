//! The channel orders whose sales wait for an item with their SKU.

use std::sync::Arc;

use super::{Effects, State, Table};
use crate::{
    disk::codec,
    model::{OrderId, UnknownSale},
};

/// The limits of all records. Beyond them, a sale is booked only if its report is sent again.
const ORDERS_MAX: usize = 20_000;
const BYTES_MAX: usize = 16 << 20;
/// With less room than this, even a short record may be left out.
const ROOM_BYTES_MIN: usize = 16 << 10;

#[derive(Debug, Clone, Default)]
pub(crate) struct UnknownSales {
    by_order: Table<UnknownSale>,
    /// Derived: the size of the encoded records.
    bytes: usize,
}

impl UnknownSales {
    pub(crate) fn all(&self) -> &Table<UnknownSale> {
        &self.by_order
    }

    /// Removes the record of an order, and returns a copy to change. It is empty if there is none.
    pub(crate) fn take(&mut self, order: OrderId) -> UnknownSale {
        let Some(row) = self.by_order.remove(order) else {
            return UnknownSale { order, ..UnknownSale::default() };
        };
        self.bytes -= codec::encode(&*row).len();
        Arc::unwrap_or_clone(row)
    }

    /// Adds the record of an order that has none, unless it is empty or exceeds a limit.
    pub(crate) fn add(&mut self, row: UnknownSale) {
        let bytes = self.bytes + codec::encode(&row).len();
        if !row.steps.is_empty() && self.by_order.len() < ORDERS_MAX && bytes <= BYTES_MAX {
            self.by_order.insert(row.order, Arc::new(row));
            self.bytes = bytes;
        }
    }

    pub(super) fn sum(&self) -> u128 {
        self.by_order.sum()
    }

    pub(super) fn take_dirty(&mut self, effects: &mut Effects) {
        self.by_order.take_dirty(&mut effects.unknown_sales, |id| id);
    }
}

impl State {
    /// The channel orders whose sales wait for an item, oldest first.
    pub fn unknown_sales(&self) -> impl Iterator<Item = &Arc<UnknownSale>> {
        self.unknown_sales.all().values()
    }

    /// Whether further ones would not be kept.
    pub fn are_unknown_sales_full(&self) -> bool {
        let UnknownSales { by_order, bytes } = &self.unknown_sales;
        by_order.len() >= ORDERS_MAX || bytes + ROOM_BYTES_MIN > BYTES_MAX
    }

    /// Those of them with a SKU that an item has now.
    pub fn bookable_orders(&self) -> impl Iterator<Item = OrderId> {
        let is_bookable = |row: &&Arc<UnknownSale>| {
            row.skus().any(|(sku, _)| self.item_of_reported(sku).is_some())
        };
        self.unknown_sales().filter(is_bookable).map(|row| row.order)
    }
}
