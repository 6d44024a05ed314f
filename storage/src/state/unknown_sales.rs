//! The channel orders whose sales wait for an item with their SKU.

use std::sync::Arc;

use super::{Effects, State, Table};
use crate::{
    disk::{Level, codec, level::OWN_ROOM},
    model::{OrderId, Room, UnknownSale},
};

/// The room of the channels. Beyond it, a sale is booked only if its report is sent again.
const ORDERS: Room = Room { shared: 20_000, own: 1000 };
const BYTES: Room = Room { shared: 16 << 20, own: 1 << 20 };
/// With less room than this, even a short record may be left out.
const ROOM_BYTES_MIN: u64 = 16 << 10;

#[derive(Debug, Clone, Copy, Default)]
struct Usage {
    orders: u64,
    /// The size of the encoded records.
    bytes: u64,
}

#[derive(Debug, Clone, Default)]
pub(crate) struct UnknownSales {
    by_order: Table<UnknownSale>,
    /// Derived: the room that all records take, and those of each [`UnknownSale::owner`].
    total: Usage,
    by_owner: imbl::OrdMap<Option<Arc<str>>, Usage>,
}

fn bytes_of(row: &UnknownSale) -> u64 {
    codec::encode(row).len() as u64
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
        let (bytes, own) = (bytes_of(&row), self.by_owner.entry(row.owner()).or_default());
        for usage in [&mut self.total, &mut *own] {
            (usage.orders, usage.bytes) = (usage.orders - 1, usage.bytes - bytes);
        }
        if own.orders == 0 {
            self.by_owner.remove(&row.owner());
        }
        Arc::unwrap_or_clone(row)
    }

    /// Adds the record of an order that has none, unless it is empty.
    pub(crate) fn add(&mut self, row: UnknownSale) {
        if row.steps.is_empty() {
            return;
        }
        let bytes = bytes_of(&row);
        for usage in [&mut self.total, self.by_owner.entry(row.owner()).or_default()] {
            (usage.orders, usage.bytes) = (usage.orders + 1, usage.bytes + bytes);
        }
        self.by_order.insert(row.order, Arc::new(row));
    }

    /// Whether a record can be added. One that `was_kept` may grow until the bytes have doubled, so
    /// that the next report of its order does not lose it.
    pub(crate) fn has_room(&self, row: &UnknownSale, was_kept: bool, level: Level) -> bool {
        let (own, bytes) = (self.by_owner.get(&row.owner()).copied(), bytes_of(row));
        let (own, total) = (own.unwrap_or_default(), self.total);
        if was_kept && level >= OWN_ROOM {
            let doubled = Room { shared: 2 * BYTES.shared, own: 2 * BYTES.own };
            return doubled.admits(level, total.bytes + bytes, || own.bytes + bytes);
        }
        ORDERS.admits(level, total.orders + 1, || own.orders + 1)
            && BYTES.admits(level, total.bytes + bytes, || own.bytes + bytes)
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

    /// Whether the channels have only their own room for further ones.
    pub fn are_unknown_sales_full(&self) -> bool {
        let Usage { orders, bytes } = self.unknown_sales.total;
        orders >= ORDERS.shared || bytes + ROOM_BYTES_MIN > BYTES.shared
    }

    /// Those of them with a SKU that an item has now.
    pub fn bookable_sales(&self) -> impl Iterator<Item = &Arc<UnknownSale>> {
        let is_bookable = |row: &&Arc<UnknownSale>| {
            row.skus().any(|(sku, _)| self.item_of_reported(sku).is_some())
        };
        self.unknown_sales().filter(is_bookable)
    }
}
