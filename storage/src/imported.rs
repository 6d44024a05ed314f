//! Orders from the time before the store.
//!
//! Their records have the log time of their import like all others, so each history stays sorted.
//! Their own dates are beside it. The summary of a chunk has the span of these dates, which leads
//! listings, the journal and a second import to the few chunks that matter.

use std::{collections::BTreeMap, ops::Range, sync::Arc};

use serde::{Deserialize, Serialize};

use crate::{
    codec,
    command::PastOrder,
    error::{Error, Result},
    history::History,
    ids::LogTimeMs,
    journal::EntryKind,
    orders::Order,
    query::OrderLocation,
    refunds::Money,
    sequence::CHUNK_ROWS,
    state::State,
};

/// Two orders with the same number are the same if their dates are at most this far apart: the
/// greatest difference between two time zones.
const SAME_ORDER_MS: u64 = 26 * 60 * 60 * 1000;

/// The past of an imported order. It never changes.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Imported {
    /// The hash of its number in the source. An erasure leaves it, so that a second import does not
    /// bring the erased data back.
    pub(crate) key: u64,
    /// The date of the sale. Not later than the log time of the import.
    pub(crate) placed_ms: LogTimeMs,
    /// Whether it refunds a sale that the store does not have.
    pub(crate) is_credit_note: bool,
    /// Its returns and its cancellation, oldest first.
    pub(crate) refunds: Vec<PastRefund>,
}

/// A row of the journal after the sale of an imported order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct PastRefund {
    pub(crate) kind: EntryKind,
    pub(crate) money: Money,
    pub(crate) at_ms: LogTimeMs,
}

impl Imported {
    /// The key of an order. Stores number their orders alike, so that of an exported one includes
    /// the second of its sale.
    pub(crate) fn key_of(order: &PastOrder) -> u64 {
        let second = order.exported_index.map(|_| order.placed_ms / 1000);
        codec::hash64(5, &codec::encode(&(&order.number, second)))
    }

    /// Its keys in the filter of a summary. With two, one chunk in a million is read in vain.
    pub(crate) fn filter_keys(key: u64) -> [u64; 2] {
        [key, codec::hash64(6, &key.to_le_bytes())]
    }
}

/// The imported orders of a chunk.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct ImportedSpan {
    pub(crate) count: u64,
    /// The dates of the first and the last sale.
    pub(crate) first_ms: LogTimeMs,
    pub(crate) last_sale_ms: LogTimeMs,
    /// The date of the last sale or refund.
    pub(crate) last_ms: LogTimeMs,
}

impl ImportedSpan {
    pub(crate) fn of<'a>(orders: impl Iterator<Item = &'a Imported>) -> Option<Self> {
        let spans = orders.map(|Imported { placed_ms, refunds, .. }| Self {
            count: 1,
            first_ms: *placed_ms,
            last_sale_ms: *placed_ms,
            last_ms: refunds.last().map_or(*placed_ms, |refund| refund.at_ms),
        });
        spans.reduce(|one, other| Self {
            count: one.count + other.count,
            first_ms: one.first_ms.min(other.first_ms),
            last_sale_ms: one.last_sale_ms.max(other.last_sale_ms),
            last_ms: one.last_ms.max(other.last_ms),
        })
    }

    /// Whether a sale may be in a period.
    pub(crate) fn has_sales_in(&self, period_ms: &Range<LogTimeMs>) -> bool {
        self.first_ms < period_ms.end && period_ms.start <= self.last_sale_ms
    }

    /// Whether the chunk has no other orders.
    pub(crate) fn is_whole(&self) -> bool {
        self.count == CHUNK_ROWS
    }
}

/// The dates at which an order with the same number is the same order.
pub(crate) fn same_dates(placed_ms: LogTimeMs) -> Range<LogTimeMs> {
    placed_ms.saturating_sub(SAME_ORDER_MS)..placed_ms.saturating_add(SAME_ORDER_MS + 1)
}

/// The order of the store that an order of a command is.
pub(crate) type Known = Option<Arc<Order>>;

/// The orders of a command, each with the order of the store that it is.
pub(crate) struct Matches<'a> {
    orders: &'a [PastOrder],
    /// The positions of the orders by their keys.
    positions: BTreeMap<u64, Vec<usize>>,
    found: Vec<Known>,
}

/// Finds the orders that a state has already. The result does not depend on the rows that are in
/// memory. May wait for the disk.
pub(crate) fn find(
    state: &State,
    history: Option<&History>,
    orders: &[PastOrder],
) -> Result<Vec<Known>> {
    let history = || history.ok_or(Error::Gone { what: "the history" });
    let mut matches = Matches::new(orders, &[]);
    let mut exported: Vec<_> = orders.iter().map(PastOrder::exported_as).zip(0..).collect();
    // Neighbours share a cached chunk.
    exported.sort_unstable();
    for (exported, position) in exported {
        let Some((id, index)) = exported else { continue };
        let own = match state.find_order(id) {
            OrderLocation::Missing => None,
            OrderLocation::InMemory(order) => Some(order),
            packed @ OrderLocation::InHistory { .. } => packed.load(history()?)?,
        };
        // A store that was restored gives numbers and indexes a second time.
        let PastOrder { placed_ms, expected_total_cents, .. } = orders[position];
        matches.found[position] = own.filter(|own| {
            (own.index, own.date_ms() / 1000) == (index, placed_ms / 1000)
                && expected_total_cents.is_none_or(|cents| cents == own.paid_cents())
        });
    }
    if state.order_fields.imported {
        if state.orders.base() > 0 {
            matches.search_packed(history()?, state.orders.base() / CHUNK_ROWS)?;
        }
        state.orders.from(0).for_each(|order| matches.offer(order));
    }
    Ok(matches.found)
}

impl<'a> Matches<'a> {
    /// Begins with the result of [`find`].
    pub(crate) fn new(orders: &'a [PastOrder], known: &[Known]) -> Self {
        let mut positions: BTreeMap<u64, Vec<usize>> = BTreeMap::new();
        for (position, order) in orders.iter().enumerate() {
            positions.entry(Imported::key_of(order)).or_default().push(position);
        }
        let mut found = known.to_vec();
        found.resize(orders.len(), None);
        Self { orders, positions, found }
    }

    fn search_packed(&mut self, history: &History, chunks: u64) -> Result<()> {
        let wanted = self.orders.iter().flat_map(|order| {
            let keys = Imported::filter_keys(Imported::key_of(order));
            order
                .misread_ms
                .into_iter()
                .chain([order.placed_ms])
                .map(move |ms| (same_dates(ms), keys))
        });
        let wanted: Vec<_> = wanted.collect();
        let dates = || wanted.iter().map(|(dates, _)| dates);
        let start = dates().map(|dates| dates.start).min().unwrap_or(0);
        let all_dates = start..dates().map(|dates| dates.end).max().unwrap_or(0);
        for (number, summary) in (0..chunks).zip(history.index().orders()) {
            let Some(span) = summary.imported.filter(|span| span.has_sales_in(&all_dates)) else {
                continue;
            };
            let may_have = |(dates, keys): &(Range<LogTimeMs>, [u64; 2])| {
                span.has_sales_in(dates) && keys.iter().all(|key| summary.filter.may_contain(*key))
            };
            if wanted.iter().any(may_have) {
                history.order_chunk(number)?.rows.iter().for_each(|order| self.offer(order));
            }
        }
        Ok(())
    }

    /// Records an order of the store for those that it is. The first one with the same date has
    /// precedence, and then the first one with the misread date.
    pub(crate) fn offer(&mut self, order: &Arc<Order>) {
        let Some(imported) = &order.imported else { return };
        for &position in self.positions.get(&imported.key).into_iter().flatten() {
            let (wanted, found) = (&self.orders[position], &mut self.found[position]);
            let is_at = |ms, order: &Order| same_dates(ms).contains(&order.date_ms());
            let is_better = match found {
                Some(found) => !is_at(wanted.placed_ms, found) && is_at(wanted.placed_ms, order),
                None => {
                    wanted.misread_ms.iter().chain([&wanted.placed_ms]).any(|ms| is_at(*ms, order))
                }
            };
            if is_better {
                *found = Some(Arc::clone(order));
            }
        }
    }

    /// The order of the store that the one at a position is.
    pub(crate) fn get(&self, position: usize) -> Option<&Order> {
        self.found[position].as_deref()
    }
}
