//! Finds the stored orders that have the numbers of an import.
//!
//! That can lead to a chunk for each of its orders. So its proposer searches them, and `apply`
//! continues that search in the orders that were added since.

use std::{collections::BTreeMap, ops::Range};

use super::booked;
use crate::{
    Result,
    disk::{Level, level::OVERLAPPING_IMPORTS},
    model::{
        Amendment, BookedRow, Imported, Known, LogTimeMs, Order, PastOrder, Searched, StoredOrder,
        same_dates,
    },
    packed::{CHUNK_ROWS, History},
    state::State,
};

/// The result of an earlier search, unless the level has changed the rules since.
fn searched(order: &PastOrder, level: Level) -> Option<&Searched> {
    let is_valid = |found: &&Searched| found.known.rows.is_some() || level < OVERLAPPING_IMPORTS;
    order.searched.as_ref().filter(is_valid)
}

/// The first row that was not searched for all of these orders.
pub(crate) fn unsearched_from(orders: &[PastOrder], level: Level) -> u64 {
    let rows = orders.iter().map(|order| searched(order, level).map_or(0, |found| found.rows));
    rows.min().unwrap_or(u64::MAX)
}

/// The orders of a command, each with the order of the store that it is.
pub(crate) struct Matches<'a> {
    orders: &'a [PastOrder],
    /// The positions of the orders by their keys, with and without the draft form.
    positions: BTreeMap<(u64, bool), Vec<usize>>,
    found: Vec<Known>,
    /// Whether customers are compared. `apply` must not do that with stored orders, because each
    /// replica removes an erased customer from them at another time.
    sees_customers: bool,
}

/// The proposer's further rules for the rows that a stored order has just added for a wanted one.
pub(crate) type Review<'a> = &'a dyn Fn(&PastOrder, &Order, &mut Vec<BookedRow>) -> Result<()>;

/// Finds the orders that a state has already. The result does not depend on the rows that are in
/// memory. May wait for the disk.
pub(crate) fn find(
    state: &State,
    history: Option<&History>,
    orders: &[PastOrder],
    proposer: Option<Review<'_>>,
) -> Result<Vec<Known>> {
    let first_row = unsearched_from(orders, state.level());
    let known = orders.iter().map(|order| match searched(order, state.level()) {
        Some(found) => found.known.clone(),
        None => Known {
            rows: (state.level() >= OVERLAPPING_IMPORTS).then(Vec::new),
            ..Known::default()
        },
    });
    let sees_customers = proposer.is_some();
    let mut matches = Matches { sees_customers, ..Matches::new(orders, known.collect()) };
    let mut exported: Vec<_> = orders.iter().map(PastOrder::exported_as).zip(0..).collect();
    // Neighbours share a cached chunk.
    exported.sort_unstable();
    for (exported, position) in exported {
        let Some((id, index)) = exported else { continue };
        if state.orders.row_of(id).is_none_or(|row| row < first_row) {
            continue;
        }
        let own = state.read_order(id, history)?;
        // A store that was restored gives numbers and indexes a second time.
        let PastOrder { placed_ms, expected_total_cents, is_draft, .. } = orders[position];
        let may_have_grown = own
            .as_ref()
            .is_some_and(|own| own.index == index && expected_total_cents > Some(own.paid_cents()));
        let added = if may_have_grown { state.read_amendment(id, history)? } else { None };
        let own = own.filter(|own| {
            if is_draft {
                return own.index == index && same_dates(placed_ms).contains(&own.date_ms());
            }
            (own.index, own.date_ms() / 1000) == (index, placed_ms / 1000)
                && expected_total_cents
                    .is_none_or(|cents| totals(own, added.as_deref()).any(|own| own == cents))
        });
        if let Some(own) = own {
            matches.found[position].order = Some(StoredOrder::of(&own));
        }
    }
    if state.order_fields().imported {
        if state.orders.sales().base() > first_row {
            let chunks = first_row / CHUNK_ROWS..state.orders.sales().base() / CHUNK_ROWS;
            matches.search_packed(History::required(history)?, chunks, proposer)?;
        }
        state
            .orders
            .sales()
            .from(first_row)
            .try_for_each(|order| matches.offer_stored(order, proposer))?;
    }
    Ok(matches.found)
}

/// Each total that an export can have shown for an order.
fn totals(order: &Order, amendment: Option<&Amendment>) -> impl Iterator<Item = u64> {
    let added = amendment.into_iter().flat_map(Amendment::additions).map(|one| one.paid().cents);
    [0].into_iter().chain(added).scan(order.paid_cents(), |total, cents| {
        *total = total.saturating_add(cents);
        Some(*total)
    })
}

impl<'a> Matches<'a> {
    /// Begins with the result of [`find`].
    pub(crate) fn new(orders: &'a [PastOrder], mut found: Vec<Known>) -> Self {
        let mut positions: BTreeMap<_, Vec<usize>> = BTreeMap::new();
        for (position, order) in orders.iter().enumerate() {
            for is_draft in [false, true] {
                let key = (Imported::key_of(order, is_draft), is_draft);
                positions.entry(key).or_default().push(position);
            }
        }
        found.resize_with(orders.len(), Known::default);
        Self { orders, positions, found, sees_customers: true }
    }

    fn search_packed(
        &mut self,
        history: &History,
        chunks: Range<u64>,
        proposer: Option<Review<'_>>,
    ) -> Result<()> {
        let mut wanted = Vec::new();
        for ((key, _), positions) in &self.positions {
            let keys = Imported::filter_keys(*key);
            for &position in positions {
                let (order, found) = (&self.orders[position], &self.found[position]);
                let dates = order.misread_ms.into_iter().chain([order.placed_ms]);
                wanted.extend(dates.map(|ms| (same_dates(ms), false, keys)));
                let further = proposer.and_then(|_| booked::further_dates(order));
                let refunds = booked::refund_dates(order).into_iter().chain(further);
                let refunds = refunds.filter(|_| found.rows.is_some());
                wanted.extend(refunds.map(|dates| (dates, true, keys)));
            }
        }
        let dates = || wanted.iter().map(|(dates, ..)| dates);
        let start = dates().map(|dates| dates.start).min().unwrap_or(0);
        let all_dates = start..dates().map(|dates| dates.end).max().unwrap_or(0);
        let summaries = (0..chunks.end).zip(history.index().orders());
        for (number, summary) in summaries.filter(|(number, _)| chunks.contains(number)) {
            let Some(span) = summary.imported.filter(|span| span.has_rows_in(&all_dates)) else {
                continue;
            };
            let may_have = |(dates, of_refunds, keys): &(Range<LogTimeMs>, bool, [u64; 2])| {
                (span.has_sales_in(dates) || *of_refunds && span.has_rows_in(dates))
                    && keys.iter().all(|key| summary.filter.may_contain(*key))
            };
            if wanted.iter().any(may_have) {
                history
                    .order_chunk(number)?
                    .rows
                    .iter()
                    .try_for_each(|order| self.offer_stored(order, proposer))?;
            }
        }
        Ok(())
    }

    fn offer_stored(&mut self, order: &Order, proposer: Option<Review<'_>>) -> Result<()> {
        for position in self.offer(order) {
            if let (Some(review), Some(rows)) = (proposer, &mut self.found[position].rows) {
                review(&self.orders[position], order, rows)?;
            }
        }
        Ok(())
    }

    /// Records an order of the store for those with its number. Returns the positions of those
    /// whose rows did not have it before.
    pub(crate) fn offer(&mut self, order: &Order) -> Vec<usize> {
        let mut offered = Vec::new();
        let Some(imported) = &order.imported else { return offered };
        let key = (imported.key, imported.is_draft());
        for &position in self.positions.get(&key).into_iter().flatten() {
            let (wanted, found) = (&self.orders[position], &mut self.found[position]);
            if let Some(rows) = &mut found.rows {
                // Orders come by ascending number, and a continued search offers some again.
                if rows.last().is_none_or(|last| last.order < order.id) {
                    booked::add(rows, wanted, order, imported, self.sees_customers);
                    offered.push(position);
                    if let Some(channel) = order.source.channel.as_deref()
                        && rows.last().is_some_and(|last| last.order == order.id)
                    {
                        found.channels.push((order.id, channel.to_owned()));
                    }
                }
                continue;
            }
            // The first one with the same date counts, or else the first with the misread date.
            let found = &mut found.order;
            let is_at = |ms| same_dates(ms).contains(&order.date_ms());
            let is_better = match found {
                Some(found) => {
                    !same_dates(wanted.placed_ms).contains(&found.date_ms)
                        && is_at(wanted.placed_ms)
                }
                None => wanted.misread_ms.into_iter().chain([wanted.placed_ms]).any(is_at),
            };
            if is_better {
                *found = Some(StoredOrder::of(order));
            }
        }
        offered
    }

    /// What the store has of the order at a position.
    pub(crate) fn get(&self, position: usize) -> &Known {
        &self.found[position]
    }
}
