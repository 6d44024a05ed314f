//! The amendments in memory, with their indexes: those of open orders, of recent orders, and of
//! recent changes. The others are [cold](crate::packed::cold_amendments).

use std::{ops::RangeBounds, sync::Arc};

use crate::model::{Amendment, ItemId, LogIndex, OpenLine, OrderId};

/// Orders by a key: an item, or the hash of a text.
type Index = imbl::OrdSet<(u64, OrderId)>;

/// Amendments by order. All other fields are derived from them.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct AmendmentSet {
    rows: imbl::OrdMap<OrderId, Arc<Amendment>>,
    /// The orders without unshipped units.
    closed: imbl::OrdSet<OrderId>,
    /// By [`Amendment::keys`].
    texts: Index,
    /// By the items of which they have waiting units.
    waiting: Index,
    /// By the items of which they have allocated units.
    allocated: Index,
}

impl AmendmentSet {
    pub(crate) fn get(&self, order: OrderId) -> Option<&Arc<Amendment>> {
        self.rows.get(&order)
    }

    /// The amendments of a range of orders.
    pub(crate) fn range(
        &self,
        orders: impl RangeBounds<OrderId>,
    ) -> impl DoubleEndedIterator<Item = &Arc<Amendment>> {
        self.rows.range(orders).map(|(_, row)| row)
    }

    /// The number of orders with unshipped units.
    pub(crate) fn open_count(&self) -> u64 {
        (self.rows.len() - self.closed.len()) as u64
    }

    /// The closed orders with numbers below this one.
    pub(crate) fn closed_below(&self, end: OrderId) -> impl Iterator<Item = OrderId> {
        self.closed.range(..end).copied()
    }

    /// Whether one of the orders from `first` to `last` has a text with this key.
    pub(crate) fn has_text(&self, key: u64, first: OrderId, last: OrderId) -> bool {
        self.texts.range((key, first)..=(key, last)).next().is_some()
    }

    /// The oldest order that waits for units of an item.
    pub(crate) fn oldest_waiting(&self, item: ItemId) -> Option<OrderId> {
        self.waiting.range((item, 0)..=(item, OrderId::MAX)).next().map(|(_, order)| *order)
    }

    /// The newest order with allocated units of an item.
    pub(crate) fn newest_allocated(&self, item: ItemId) -> Option<OrderId> {
        self.allocated.range((item, 0)..=(item, OrderId::MAX)).next_back().map(|(_, order)| *order)
    }

    /// Stores an amendment, and returns the one that it replaces.
    pub(crate) fn insert(&mut self, row: Arc<Amendment>) -> Option<Arc<Amendment>> {
        let before = self.rows.insert(row.order, Arc::clone(&row));
        self.reindex(row.order, before.as_deref(), Some(&row));
        before
    }

    /// Removes the amendments of closed orders below a number that have not changed after a log
    /// index.
    pub(crate) fn evict(&mut self, end: OrderId, index: LogIndex) {
        for order in self.closed.clone().range(..end) {
            if self.rows.get(order).is_some_and(|row| row.index <= index) {
                let before = self.rows.remove(order);
                self.reindex(*order, before.as_deref(), None);
            }
        }
    }

    fn reindex(&mut self, order: OrderId, before: Option<&Amendment>, after: Option<&Amendment>) {
        let rows = [before, after];
        match rows.map(|row| row.is_some_and(|row| row.open.is_empty())) {
            [false, true] => self.closed.insert(order),
            [true, false] => self.closed.remove(&order),
            [true, true] | [false, false] => None,
        };
        update(&mut self.texts, order, rows.map(|row| row.into_iter().flat_map(Amendment::keys)));
        let items = |units: fn(&OpenLine) -> u64| {
            rows.map(move |row| {
                let lines = row.map_or(&[][..], |row| &row.open);
                lines.iter().filter(move |line| units(line) > 0).map(|line| line.item)
            })
        };
        update(&mut self.waiting, order, items(|line| line.waiting));
        update(&mut self.allocated, order, items(OpenLine::counted));
    }

    /// Whether the indexes match the amendments.
    pub(crate) fn is_consistent(&self) -> bool {
        let mut rebuilt = Self::default();
        for row in self.rows.values() {
            rebuilt.insert(Arc::clone(row));
        }
        rebuilt == *self
    }
}

/// Replaces the keys of an order. Touches only those that differ, because an order can have a
/// thousand lines of which one changes.
fn update(index: &mut Index, order: OrderId, [before, after]: [impl Iterator<Item = u64>; 2]) {
    let mut before: Vec<(u64, bool)> = before.map(|key| (key, false)).collect();
    before.sort_unstable();
    before.dedup();
    for key in after {
        match before.binary_search_by_key(&key, |(key, _)| *key) {
            Ok(place) => before[place].1 = true,
            Err(_) => drop(index.insert((key, order))),
        }
    }
    for (key, _) in before.into_iter().filter(|(_, stays)| !stays) {
        index.remove(&(key, order));
    }
}
