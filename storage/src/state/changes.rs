//! The change history: the changes of the state in log order, for feeds and caches.

use std::{num::Wrapping, sync::Arc};

use super::State;
use crate::{
    disk::level::{CHANGE_EVENTS, FORMER_CODES, FORMER_SKUS},
    model::{Change, ChangeKind, ChangeRow, Event, Item, ItemId, LogIndex, Source},
    packed::{CHUNK_ROWS, Sequence},
};

/// The fewest changes that stay in memory.
pub(crate) const RECENT_CHANGES: u64 = 4096;

/// The retained changes. They are pruned in whole chunks, because rows that have left memory cannot
/// be counted one by one, and the number pruned must not depend on which rows are in memory.
#[derive(Debug, Clone, Default)]
pub(crate) struct ChangeLog {
    /// The rows in memory.
    rows: Sequence<ChangeRow>,
    /// The oldest retained chunk.
    first_chunk: u64,
    /// The log index of the newest pruned change. All later changes are retained.
    complete_after: LogIndex,
    /// Derived: the full chunks.
    full: imbl::Vector<FullChunk>,
    /// Derived: the sum over the rows of the last chunk, which is not full.
    open_sum: u128,
    sum: Wrapping<u128>,
}

impl ChangeLog {
    /// An empty history that starts with this chunk.
    pub(crate) fn starting_at(first_chunk: u64, complete_after: LogIndex) -> Self {
        let rows = Sequence::with_rows(first_chunk * CHUNK_ROWS, []);
        Self { rows, first_chunk, complete_after, ..Self::default() }
    }

    pub(crate) fn rows(&self) -> &Sequence<ChangeRow> {
        &self.rows
    }

    pub(super) fn sum(&self) -> u128 {
        self.sum.0
    }

    /// Evicts the rows below a number from memory, except for the newest.
    pub(crate) fn evict_packed(&mut self, packed: u64) {
        self.rows.evict_packed(packed, RECENT_CHANGES);
    }

    pub(crate) fn first_chunk(&self) -> u64 {
        self.first_chunk
    }

    /// The number of the next change.
    pub(crate) fn next(&self) -> u64 {
        self.rows.next()
    }

    pub(crate) fn complete_after(&self) -> LogIndex {
        self.complete_after
    }

    /// The number of retained changes.
    pub(crate) fn count(&self) -> u64 {
        self.next() - self.first_chunk * CHUNK_ROWS
    }

    pub(crate) fn push(&mut self, change: ChangeRow) {
        let (hash, last_index) = (change.hash(), change.index);
        self.sum += hash;
        self.open_sum = self.open_sum.wrapping_add(hash);
        let number = self.rows.push(change);
        if (number + 1).is_multiple_of(CHUNK_ROWS) {
            let sum = std::mem::take(&mut self.open_sum);
            self.full.push_back(FullChunk { sum, last_index });
        }
    }

    /// Prunes the oldest chunk if at least `keep` changes remain. Returns whether it has.
    pub(crate) fn pop_chunk(&mut self, keep: u64) -> bool {
        if self.count().saturating_sub(CHUNK_ROWS) < keep {
            return false;
        }
        let Some(oldest) = self.full.pop_front() else { return false };
        self.first_chunk += 1;
        self.complete_after = oldest.last_index;
        self.rows.drop_below(self.first_chunk * CHUNK_ROWS);
        self.sum -= oldest.sum;
        true
    }

    /// The chunk with the first change after an index, or the one that the next change will be in.
    pub(crate) fn chunk_after(&self, after: LogIndex) -> u64 {
        let (mut low, mut high) = (0, self.full.len());
        while low < high {
            let middle = low.midpoint(high);
            match self.full.get(middle).is_some_and(|chunk| chunk.last_index <= after) {
                true => low = middle + 1,
                false => high = middle,
            }
        }
        self.first_chunk + low as u64
    }

    /// The log index of the last change of a full chunk.
    pub(crate) fn last_index_of(&self, chunk: u64) -> Option<LogIndex> {
        let offset = usize::try_from(chunk.checked_sub(self.first_chunk)?).ok()?;
        self.full.get(offset).map(|full| full.last_index)
    }

    /// Whether these are the sums over each chunk.
    pub(crate) fn has_sums(&self, sums: &[u128]) -> bool {
        let full = self.full.iter().map(|chunk| chunk.sum);
        let open = (!self.next().is_multiple_of(CHUNK_ROWS)).then_some(self.open_sum);
        full.chain(open).eq(sums.iter().copied())
    }
}

/// Facts about a full chunk that must be known without reading it.
#[derive(Debug, Clone, Copy)]
struct FullChunk {
    sum: u128,
    last_index: LogIndex,
}

impl State {
    /// The number of changes ever made to items, orders, reservations and the policy.
    pub fn change_count(&self) -> u64 {
        self.changes.next()
    }

    /// Whether the changes after an index are in memory, so that reading them does not wait for the
    /// disk.
    pub fn changes_are_in_memory(&self, after: LogIndex) -> bool {
        self.changes.chunk_after(after) * CHUNK_ROWS >= self.changes.rows.base()
    }

    /// The items that an entry has changed; `None` if that is not in memory.
    pub fn items_changed_by(&self, index: LogIndex) -> Option<impl Iterator<Item = ItemId>> {
        let rows = &self.changes.rows;
        let first = rows.partition_point(|row| row.index < index);
        let own = rows.from(first).take_while(move |row| row.index == index);
        let items = own.filter(|row| row.kind == ChangeKind::Item).map(|row| row.id);
        (first > rows.base() && index <= self.index()).then_some(items)
    }

    /// The lowest log index after which all changes are retained.
    pub fn changes_complete_after(&self) -> LogIndex {
        self.changes.complete_after()
    }

    /// Adds an event of the current entry to the change history.
    pub(crate) fn push_change(&mut self, kind: ChangeKind, id: u64, event: Event) {
        let source = self.source_of_change(None);
        self.changes.push(self.change_row(kind, id, event, source));
    }

    /// The same for a reservation or an order that may be of another channel than the entry.
    pub(crate) fn push_change_in(
        &mut self,
        channel: &Option<Arc<str>>,
        (kind, id): (ChangeKind, u64),
        event: Event,
    ) {
        let source = self.source_of_change(Some(channel));
        self.changes.push(self.change_row(kind, id, event, source));
    }

    /// Adds an event by which an item may have lost a SKU.
    pub(crate) fn push_item_change(&mut self, id: u64, event: Event, former_sku: Option<&str>) {
        let row = self.item_row(id, event, former_sku);
        self.changes.push(row);
    }

    /// Adds the deletion of an item, whose texts no other record has afterwards.
    pub(crate) fn push_deletion(&mut self, item: &Item) {
        let lost = item.codes.iter().flat_map(|codes| codes.lost()).map(|(text, _)| text);
        let codes = item.further_codes().iter().chain(item.former_skus()).chain(lost);
        let codes = Vec::from_iter(codes.filter(|_| self.level() >= FORMER_CODES).cloned());
        let former_codes = (!codes.is_empty()).then(|| Arc::new(codes));
        let row = self.item_row(item.id, Event::Deleted, item.sku.as_deref());
        self.changes.push(ChangeRow { former_codes, ..row });
    }

    fn item_row(&mut self, id: u64, event: Event, former_sku: Option<&str>) -> ChangeRow {
        let former_sku =
            former_sku.filter(|_| self.level() >= FORMER_SKUS).map(|sku| Arc::new(sku.to_owned()));
        let source = self.source_of_change(None);
        ChangeRow { former_sku, ..self.change_row(ChangeKind::Item, id, event, source) }
    }

    fn change_row(
        &self,
        kind: ChangeKind,
        id: u64,
        event: Event,
        source: Option<Arc<Source>>,
    ) -> ChangeRow {
        let (index, action) = (self.index(), event.action(kind));
        let event = (self.level() >= CHANGE_EVENTS).then_some(event);
        let change = Change { index, kind, id, action, event };
        ChangeRow { change, source, former_sku: None, former_codes: None }
    }
}
