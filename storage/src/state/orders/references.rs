//! Finds the orders that have a reference, for `apply` and for readers alike.

use std::{ops::Range, sync::Arc};

use super::Orders;
use crate::{
    Result,
    disk::level::WHOLE_ERASURES,
    model::{
        Amendment, Author, Command, FullOrder, Order, OrderId, ReferenceSearch,
        erased_reference::stands_for, reference_hash, reference_keys,
    },
    packed::{CHUNK_ROWS, History, ReferenceIndex, Summary, cold_amendments::cold_page_of},
    state::State,
};

impl State {
    pub fn reference_index(&self) -> &Arc<ReferenceIndex> {
        &self.orders.references
    }

    /// Whether a stored reference is the wanted one, or what an erasure has left of it.
    pub(crate) fn is_reference(&self, stored: Option<&str>, wanted: &str) -> bool {
        stored.is_some_and(|stored| {
            stored == wanted || self.level() >= WHOLE_ERASURES && stands_for(stored, wanted)
        })
    }
}

impl Orders {
    pub(super) fn index_reference(&self, reference: Option<&str>, row: u64) {
        if let Some(reference) = reference {
            self.references.insert(reference_hash(reference), row);
        }
    }

    #[inline]
    pub(super) fn index_correction(&self, amendment: &Amendment) {
        if let Some(row) = amendment.new_reference().and_then(|_| self.row_of(amendment.order)) {
            self.index_reference(amendment.new_reference(), row);
        }
    }

    /// The cold pages that have orders of these chunks.
    pub(crate) fn pages_of(&self, chunks: &Range<u64>) -> Range<u64> {
        let page = |row| cold_page_of(self.numbers.of_row(row));
        match chunks.is_empty() {
            true => 0..0,
            false => page(chunks.start * CHUNK_ROWS)..page(chunks.end * CHUNK_ROWS - 1) + 1,
        }
    }

    /// The first and the last of some rows that may have a reference.
    pub(crate) fn bounds_of(&self, reference: &str, rows: Range<u64>) -> Option<(u64, u64)> {
        let Range { start, end } = self.references.missing();
        let mut missing = rows.start.max(start * CHUNK_ROWS)..rows.end.min(end * CHUNK_ROWS);
        let found = self.references.rows(reference_hash(reference), rows, |rows| {
            [rows.next(), rows.next_back(), missing.next(), missing.next_back()]
        });
        found.into_iter().flatten().min().zip(found.into_iter().flatten().max())
    }

    /// Whether a search for a reference looks at an order.
    pub(crate) fn finds(&self, reference: &str, id: OrderId) -> bool {
        self.row_of(id).and_then(|row| self.bounds_of(reference, row..row + 1)).is_some()
    }
}

/// A search among the orders of a state. It may wait for the disk.
pub(crate) struct Namesakes<'a> {
    pub(crate) state: &'a State,
    pub(crate) history: Option<&'a History>,
    /// The first row to search.
    pub(crate) first: u64,
    /// Whether chunks that have only imported orders are left out.
    pub(crate) skips_imports: bool,
    pub(crate) amendment_of: &'a mut dyn FnMut(OrderId) -> Result<Option<Arc<Amendment>>>,
}

impl Namesakes<'_> {
    /// Offers each search the orders that have the unique reference of its command.
    pub(crate) fn search(
        &mut self,
        commands: &[Command],
        author: &Author,
        searches: &mut [ReferenceSearch],
    ) -> Result<()> {
        let (state, mut others) = (self.state, Vec::new());
        let wanted =
            commands.iter().zip(0..).filter_map(|(it, at)| Some((it.unique_reference()?.0, at)));
        let is_seen = |at: usize, order: &Order| {
            let present = commands[at].unique_reference().map(|(reference, _)| reference);
            state.is_order_of(author, order, present)
        };
        self.find(wanted.collect(), &mut |at, order| {
            if state.is_same_sale(&commands[at], author, order) {
                let is_repeated = state.repeats_sale(&commands[at], author, order);
                searches[at].offer(order, is_seen(at, order), is_repeated);
                others.extend(searches[at].is_reused.then_some((at, order.id)));
            }
        })?;
        for (at, id) in others {
            if searches[at].is_reused
                && let Some(amendment) = (self.amendment_of)(id)?
                && let Some(order) = state.read_order(id, self.history)?
            {
                let row = FullOrder::new(order, Some(amendment), None);
                let is_repeated = state.repeats_changed_sale(&commands[at], author, &row);
                searches[at].offer(&row.order, is_seen(at, &row.order), is_repeated);
            }
        }
        Ok(())
    }

    /// Visits the orders whose present reference is wanted, oldest first, once for each position
    /// that wants it.
    pub(crate) fn find(
        &mut self,
        mut wanted: Vec<(&str, usize)>,
        visit: &mut dyn FnMut(usize, &Order),
    ) -> Result<()> {
        let (state, mut rows) = (self.state, Vec::new());
        wanted.sort_unstable();
        self.index_from_filters(&wanted)?;
        for same in wanted.chunk_by(|one, next| one.0 == next.0) {
            let (hash, searched) = (reference_hash(same[0].0), self.first..state.order_count());
            state
                .orders
                .references
                .rows(hash, searched, |found| rows.extend(found.map(|row| (row, same))));
        }
        rows.sort_unstable_by_key(|(row, _)| *row);
        if let Some(history) = self.history.filter(|_| self.skips_imports) {
            let summaries = history.index().orders();
            let summary = |row: u64| summaries.get(usize::try_from(row / CHUNK_ROWS).ok()?);
            rows.retain(|(row, _)| summary(*row).is_none_or(|it| !self.skips(it)));
        }
        for (row, same) in rows {
            let id = state.orders.numbers.of_row(row);
            let Some(order) = state.read_order(id, self.history)? else { continue };
            // The reference of a channel order cannot be corrected.
            let amendment = if order.is_stock_only { None } else { (self.amendment_of)(id)? };
            let corrected = amendment.as_ref().and_then(|row| row.reference.as_ref());
            if state.is_reference(corrected.unwrap_or(&order.reference).as_deref(), same[0].0) {
                same.iter().for_each(|(_, at)| visit(*at, &order));
            }
        }
        Ok(())
    }

    fn skips(&self, summary: &Summary) -> bool {
        self.skips_imports && summary.imported.is_some_and(|span| span.is_whole())
    }

    /// Gives the index the wanted references of the chunks that it lacks. Their summaries tell
    /// which of them must be read.
    fn index_from_filters(&self, wanted: &[(&str, usize)]) -> Result<()> {
        let orders = &self.state.orders;
        let mut chunks = orders.references.missing();
        chunks.start = chunks.start.max(self.first / CHUNK_ROWS);
        if chunks.is_empty() || wanted.is_empty() {
            return Ok(());
        }
        let history = History::required(self.history)?;
        let keys: Vec<_> = wanted.iter().map(|(text, _)| reference_keys(text)).collect();
        let is_wanted = |text: &&str| wanted.binary_search_by_key(text, |one| one.0).is_ok();
        for (number, summary) in (0..chunks.end).zip(&history.index().orders()) {
            let may_match = || keys.iter().any(|keys| summary.may_have_reference(*keys));
            if number >= chunks.start && !self.skips(summary) && may_match() {
                for (row, order) in (summary.first..).zip(&history.order_chunk(number)?.rows) {
                    orders.index_reference(order.reference.as_deref().filter(is_wanted), row);
                }
            }
        }
        for (page, summary) in history.cold_summaries().range(orders.pages_of(&chunks)) {
            if !summary.texts.is_empty()
                && keys.iter().any(|[key, _]| summary.texts.may_contain(*key))
            {
                history.cold_page(*page)?.iter().for_each(|row| orders.index_correction(row));
            }
        }
        Ok(())
    }
}
