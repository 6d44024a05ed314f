//! Personal data that was erased from orders. Rows in memory lose it at once, and packed rows
//! whenever they are read.

use std::sync::Arc;

use crate::{
    model::{Cancellation, Hashed, Order, OrderId, PersonalFields},
    packed::{CHUNK_ROWS, Chunk, SharedChunk},
    state::Orders,
};

impl Orders {
    /// Removes data from an order, whose hash changes by an amount. Its amendment records that.
    pub(crate) fn erase(&mut self, order: OrderId, fields: PersonalFields, hash_change: u128) {
        self.sales.sum += hash_change;
        self.clear(order, fields);
        self.dirty_erased.push(order);
    }

    /// Removes personal data from an order in memory. The sum over all orders is not updated.
    pub(super) fn clear(&mut self, order: OrderId, fields: PersonalFields) {
        let recent = self.row_of(order).and_then(|row| self.sales.rows.get_mut(row));
        if let Some(row) = recent.or_else(|| self.kept.get_mut(&order))
            && let Some(cleared) = row.without(fields)
        {
            *row = Arc::new(cleared);
        }
    }

    /// Removes the reason from a cancellation, which may have left memory.
    pub(crate) fn erase_reason(&mut self, before: &Cancellation, fields: PersonalFields) {
        let Some(erased) = before.without(fields) else { return };
        self.cancellations.sum += erased.hash().wrapping_sub(before.hash());
        let row = self.cancelled.get(&before.order).copied();
        if let Some(stored) = row.and_then(|row| self.cancellations.rows.get_mut(row)) {
            *stored = Arc::new(erased);
        }
    }

    /// A packed cancellation without its reason, if that was erased.
    pub(crate) fn without_erased_reason(&self, row: Arc<Cancellation>) -> Arc<Cancellation> {
        let erased = self.erased.get(&row.order).and_then(|fields| row.without(*fields));
        erased.map_or(row, Arc::new)
    }

    /// A chunk of the packed history without the data that was erased from its orders. The same
    /// one if it has none of that.
    pub(crate) fn without_erased(&self, chunk: SharedChunk<Order>) -> SharedChunk<Order> {
        let mut erased = self.erased.range(self.ids_of_chunk(chunk.first / CHUNK_ROWS)).peekable();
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
        self.erased.range(self.ids_of_chunk(chunk)).next().is_some()
    }
}
