//! The rows of imported orders in the journal, sorted by their own dates.
//!
//! The chunks have them in the order of their import. So the reader collects the next rows from all
//! chunks whose spans reach them, beginning with the earliest span.

use std::{collections::BTreeMap, ops::Range, sync::Arc};

use super::Entry;
use crate::{
    Result,
    model::{EntryKind, LogTimeMs, Order},
    packed::CHUNK_ROWS,
    query::View,
};

/// The place of an imported row in the journal: its date, its order, and its position among the
/// rows of that order.
pub type ImportedPosition = [u64; 3];

/// The rows that a reader collects at first: one page. Then four times as many each time.
const COLLECTED_MIN: usize = 1024;
const COLLECTED_MAX: usize = 64 * COLLECTED_MIN;

pub(super) struct ImportedRows<'a> {
    view: &'a View,
    /// The rows before this position were read.
    pub(super) next: ImportedPosition,
    to_ms: LogTimeMs,
    /// The first rows from `next` on.
    collected: BTreeMap<ImportedPosition, Entry>,
    capacity: usize,
    /// Whether `collected` has all that are left.
    is_complete: bool,
}

impl<'a> ImportedRows<'a> {
    pub(super) fn new(view: &'a View, period_ms: Range<LogTimeMs>, next: ImportedPosition) -> Self {
        Self {
            view,
            next: next.max([period_ms.start, 0, 0]),
            to_ms: period_ms.end,
            collected: BTreeMap::new(),
            capacity: COLLECTED_MIN / 4,
            is_complete: false,
        }
    }

    /// Takes the next row, unless it is later than a row of the store's own orders with this time.
    pub(super) fn take_until(&mut self, own_ms: Option<LogTimeMs>) -> Result<Option<Entry>> {
        if self.collected.is_empty() && !self.is_complete {
            self.collect()?;
        }
        let first = self.collected.first_entry();
        match (first.filter(|first| own_ms.is_none_or(|ms| first.key()[0] <= ms)), own_ms) {
            (Some(first), _) => {
                let ([at_ms, order, position], entry) = first.remove_entry();
                self.next = [at_ms, order, position + 1];
                return Ok(Some(entry));
            }
            // A later import adds no row before the ones that were read.
            (None, Some(own_ms)) => self.next = self.next.max([own_ms, 0, 0]),
            (None, None) => {}
        }
        Ok(None)
    }

    fn collect(&mut self) -> Result<()> {
        let view = self.view;
        self.capacity = COLLECTED_MAX.min(4 * self.capacity);
        view.state.orders.sales().from(0).for_each(|order| self.add(order));
        let packed =
            (0..view.state.orders.sales().base() / CHUNK_ROWS).zip(view.history.index().orders());
        let chunks = packed.filter_map(|(number, summary)| {
            let span = summary.imported?;
            let ids = view.state.orders.ids_of_chunk(number);
            let last = [span.last_ms, *ids.end(), u64::MAX];
            let is_needed = self.next <= last && span.first_ms < self.to_ms;
            is_needed.then_some(([span.first_ms, *ids.start(), 0], number))
        });
        let mut chunks: Vec<_> = chunks.collect();
        chunks.sort_unstable();
        for (first, number) in chunks {
            if self.is_beyond(first) {
                break;
            }
            view.history.order_chunk(number)?.rows.iter().for_each(|order| self.add(order));
        }
        self.is_complete = self.collected.len() < self.capacity;
        Ok(())
    }

    /// Whether enough rows before a position are collected.
    fn is_beyond(&self, position: ImportedPosition) -> bool {
        self.collected.len() == self.capacity
            && self.collected.last_key_value().is_some_and(|(last, _)| *last < position)
    }

    fn add(&mut self, order: &Arc<Order>) {
        let Some(imported) = &order.imported else { return };
        let sale = (EntryKind::Sale, order.paid(), imported.placed_ms);
        let refunds = imported.refunds.iter().map(|one| (one.kind, one.money, one.at_ms));
        let rows = (0..).zip([sale].into_iter().chain(refunds));
        for (number, (kind, money, at_ms)) in rows.skip(order.is_credit_note().into()) {
            let position = [at_ms, order.id, number];
            if position < self.next || at_ms >= self.to_ms || self.is_beyond(position) {
                continue;
            }
            let source = order.source.clone();
            let Order { id: order, currency, index, .. } = **order;
            self.collected.insert(
                position,
                Entry { addition: None, kind, order, money, currency, index, at_ms, source },
            );
            if self.collected.len() > self.capacity {
                self.collected.pop_last();
            }
        }
    }
}
