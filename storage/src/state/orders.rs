//! The orders.

use std::sync::Arc;

use super::State;
use crate::{
    Result,
    model::{
        Amendment, Cancellation, FullOrder, Item, ItemId, LogIndex, Order, OrderId, OrderStatus,
        PersonalFields,
    },
    packed::{CHUNK_ROWS, Chunk, History, SharedChunk},
};

/// The location of an order.
#[derive(Debug, Clone)]
pub enum OrderLocation {
    /// The order does not exist.
    Missing,
    /// The order is in memory.
    InMemory(Arc<Order>),
    /// The order is in the packed history. Reading it may wait for the disk.
    InHistory {
        /// Its row.
        row: u64,
        /// The personal data that was erased since.
        erased: PersonalFields,
    },
}

impl OrderLocation {
    /// The order. Reads the history if necessary.
    pub fn load(self, history: &History) -> Result<Option<Arc<Order>>> {
        match self {
            Self::Missing => Ok(None),
            Self::InMemory(order) => Ok(Some(order)),
            Self::InHistory { row, erased } => {
                let order = history.order(row)?;
                let cleared = order.without(erased).map(Arc::new);
                Ok(Some(cleared.unwrap_or(order)))
            }
        }
    }
}

impl State {
    /// A packed cancellation without its reason, if that was erased.
    pub(crate) fn without_erased_reason(&self, row: Arc<Cancellation>) -> Arc<Cancellation> {
        let erased = self.erased.get(&row.order).and_then(|fields| row.without(*fields));
        erased.map_or(row, Arc::new)
    }

    /// A chunk of the packed history without the data that was erased from its orders. The same
    /// one if it has none of that.
    pub(crate) fn without_erased(&self, chunk: SharedChunk<Order>) -> SharedChunk<Order> {
        let mut erased =
            self.erased.range(self.orders_of_chunk(chunk.first / CHUNK_ROWS)).peekable();
        if erased.peek().is_none() {
            return chunk;
        }
        let (mut rows, mut has_changed) = (chunk.rows.clone(), false);
        for (id, fields) in erased {
            let row = rows.binary_search_by_key(id, |row| row.id).ok().map(|at| &mut rows[at]);
            if let Some(row) = row
                && let Some(order) = row.without(*fields)
            {
                *row = Arc::new(order);
                has_changed = true;
            }
        }
        match has_changed {
            true => Arc::new(Chunk { first: chunk.first, rows }),
            false => chunk,
        }
    }

    /// Whether data was erased from an order of this chunk.
    pub(crate) fn has_erased(&self, chunk: u64) -> bool {
        self.erased.range(self.orders_of_chunk(chunk)).next().is_some()
    }
}

impl State {
    /// An order with its later changes, if it exists and needs no disk.
    pub fn recent_order(&self, id: OrderId) -> Option<FullOrder> {
        let order = Arc::clone(self.orders.get(self.order_row(id)?)?);
        let cancellation = match self.cancelled.get(&id) {
            Some(row) => Some(Arc::clone(self.cancellations.get(*row)?)),
            None => None,
        };
        Some(FullOrder { order, amendment: self.amendments.get(id).cloned(), cancellation })
    }
}

impl State {
    /// An item.
    pub fn item(&self, id: ItemId) -> Option<&Arc<Item>> {
        self.items.get(&id)
    }

    /// The item with a SKU.
    pub fn item_with_sku(&self, sku: &str) -> Option<&Arc<Item>> {
        self.item(*self.skus.get(sku)?)
    }

    /// The location of an order. Does not wait for the disk.
    pub fn find_order(&self, id: OrderId) -> OrderLocation {
        match self.order_row(id) {
            None => OrderLocation::Missing,
            Some(row) => match self.orders.get(row) {
                Some(order) => OrderLocation::InMemory(order.clone()),
                None => {
                    let erased = self.erased.get(&id).copied().unwrap_or_default();
                    OrderLocation::InHistory { row, erased }
                }
            },
        }
    }

    /// The changes of an order since its sale, if they are in memory: the order is open, among
    /// the [`RECENT_ORDERS`](crate::state::RECENT_ORDERS), or was just changed.
    /// [`View::full_order`] finds those of any order.
    pub fn amendment(&self, order: OrderId) -> Option<&Arc<Amendment>> {
        self.amendments.get(order)
    }

    /// The status of an order at this log index.
    pub fn status_of(&self, order: &Order) -> OrderStatus {
        match self.cancelled.contains_key(&order.id) {
            true => OrderStatus::Cancelled,
            false => OrderStatus::Placed,
        }
    }

    /// The status of the order with this number. Does not wait for the disk.
    pub fn order_status(&self, id: OrderId) -> Option<OrderStatus> {
        self.order_row(id)?;
        Some(match self.cancelled.contains_key(&id) {
            true => OrderStatus::Cancelled,
            false => OrderStatus::Placed,
        })
    }

    /// Whether the changes after an index are in memory, so that reading them does not wait for the
    /// disk.
    pub fn changes_are_in_memory(&self, after: LogIndex) -> bool {
        self.changes.chunk_after(after) * CHUNK_ROWS >= self.changes.rows.base()
    }

    /// The lowest log index after which all changes are retained.
    pub fn changes_complete_after(&self) -> LogIndex {
        self.changes.complete_after()
    }
}
