//! Orders from the time before the store.
//!
//! Their records have the log time of their import like all others, so each history stays sorted.
//! Their own dates are beside it. The summary of a chunk has the span of these dates, which leads
//! listings, the journal and a second import to the few chunks that matter.
//!
//! A second import can still lead to a chunk for each of its orders. So its proposer searches them,
//! and `apply` continues that search in the orders that were added since.

use std::{
    collections::{BTreeMap, VecDeque},
    ops::Range,
};

use serde::{Deserialize, Serialize};

use crate::{
    codec,
    command::PastOrder,
    draft::Late,
    error::{Error, Result},
    history::History,
    ids::{LogIndex, LogTimeMs, OrderId},
    journal::EntryKind,
    level::Level,
    orders::Order,
    query::{OrderLocation, View},
    refunds::Money,
    sequence::CHUNK_ROWS,
    state::State,
};

/// Two orders with the same number are the same if their dates are at most this far apart: the
/// greatest difference between two time zones.
const SAME_ORDER_MS: u64 = 26 * 60 * 60 * 1000;

/// The feature level from which a command carries the result of its proposer's search.
const SEARCHED_IMPORTS: Level = Level::new(12);
/// The imports whose search is kept for their retries.
const SEARCHES_KEPT: usize = 4;

/// The past of an imported order. It never changes.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Imported {
    /// The hash of its number in the source. An erasure leaves it, so that a second import does not
    /// bring the erased data back.
    pub(crate) key: u64,
    /// The date of the sale. Not later than the log time of the import.
    pub(crate) placed_ms: LogTimeMs,
    #[serde(with = "Late::<9>")]
    pub(crate) kind: ImportedKind,
    /// Its returns and its cancellation, oldest first.
    pub(crate) refunds: Vec<PastRefund>,
}

/// What an imported order stands for.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(into = "u8", try_from = "u8")]
pub(crate) enum ImportedKind {
    Sale = 0,
    /// The refund of a sale that the store does not have.
    CreditNote = 1,
    /// An order in the [draft](crate::draft) form, which is a credit note if it has refunds and no
    /// payment. The draft has the length of a list at this place, and no length begins with 255.
    #[default]
    Draft = 255,
}

impl From<ImportedKind> for u8 {
    fn from(kind: ImportedKind) -> Self {
        kind as Self
    }
}

impl TryFrom<u8> for ImportedKind {
    type Error = &'static str;

    fn try_from(byte: u8) -> Result<Self, Self::Error> {
        let mut kinds = [Self::Sale, Self::CreditNote, Self::Draft].into_iter();
        kinds.find(|kind| *kind as u8 == byte).ok_or("unknown kind of an imported order")
    }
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
    /// the second of its sale. The draft has hashed the number alone.
    pub(crate) fn key_of(order: &PastOrder, is_draft: bool) -> u64 {
        if is_draft {
            return codec::hash64(5, order.number.as_bytes());
        }
        let second = order.exported_index.map(|_| order.placed_ms / 1000);
        codec::hash64(5, &codec::encode(&(&order.number, second)))
    }

    pub(crate) fn is_draft(&self) -> bool {
        self.kind == ImportedKind::Draft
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

/// What an import compares of an order of the store. None of it ever changes.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct StoredOrder {
    pub(crate) id: OrderId,
    pub(crate) index: LogIndex,
    pub(crate) date_ms: LogTimeMs,
    /// The payment, and the refunds that were imported with it.
    pub(crate) payments: (Money, Vec<(EntryKind, Money)>),
}

impl StoredOrder {
    pub(crate) fn of(order: &Order) -> Self {
        let refunds = order.imported.iter().flat_map(|imported| &imported.refunds);
        let payments = (order.paid(), refunds.map(|refund| (refund.kind, refund.money)).collect());
        Self { id: order.id, index: order.index, date_ms: order.date_ms(), payments }
    }
}

/// The order of the store that an order of a command is.
pub(crate) type Known = Option<StoredOrder>;

/// The result of a search in the first rows of the orders. It holds in every later state.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Searched {
    rows: u64,
    known: Known,
}

/// The newest searches of a proposer, by the hash of their orders. A search can take longer than an
/// attempt of its request may, so the next attempt continues it.
#[derive(Debug, Default)]
pub struct Searches(VecDeque<(u128, Vec<Searched>)>);

impl Searches {
    /// Searches a view for the orders of an import, and adds the results to them, if the feature
    /// level allows that. May wait for the disk.
    pub fn search(&mut self, view: &View, orders: &mut [PastOrder]) -> Result<()> {
        if view.state.level < SEARCHED_IMPORTS {
            return Ok(());
        }
        let hash = codec::hash_of(0, &*orders);
        let add = |orders: &mut [PastOrder], results: &[Searched]| {
            for (order, result) in orders.iter_mut().zip(results) {
                order.searched = Some(result.clone());
            }
        };
        let place = self.0.iter().position(|(other, _)| *other == hash);
        if let Some((_, earlier)) = place.and_then(|place| self.0.remove(place)) {
            add(orders, &earlier);
        }
        let (rows, found) =
            (view.state.orders.next(), find(&view.state, Some(&view.history), orders)?);
        let results: Vec<_> = found.into_iter().map(|known| Searched { rows, known }).collect();
        add(orders, &results);
        self.0.push_front((hash, results));
        self.0.truncate(SEARCHES_KEPT);
        Ok(())
    }
}

/// The first row that was not searched for all of these orders.
pub(crate) fn unsearched_from(orders: &[PastOrder]) -> u64 {
    let rows = orders.iter().map(|order| order.searched.as_ref().map_or(0, |found| found.rows));
    rows.min().unwrap_or(u64::MAX)
}

/// The orders of a command, each with the order of the store that it is.
pub(crate) struct Matches<'a> {
    orders: &'a [PastOrder],
    /// The positions of the orders by their keys, with and without the draft form.
    positions: BTreeMap<(u64, bool), Vec<usize>>,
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
    let first_row = unsearched_from(orders);
    let known = orders.iter().map(|order| order.searched.as_ref()?.known.clone());
    let mut matches = Matches::new(orders, &known.collect::<Vec<_>>());
    let mut exported: Vec<_> = orders.iter().map(PastOrder::exported_as).zip(0..).collect();
    // Neighbours share a cached chunk.
    exported.sort_unstable();
    for (exported, position) in exported {
        let Some((id, index)) = exported else { continue };
        if state.order_row(id).is_none_or(|row| row < first_row) {
            continue;
        }
        let own = match state.find_order(id) {
            OrderLocation::Missing => None,
            OrderLocation::InMemory(order) => Some(order),
            packed @ OrderLocation::InHistory { .. } => packed.load(history()?)?,
        };
        // A store that was restored gives numbers and indexes a second time.
        let PastOrder { placed_ms, expected_total_cents, is_draft, .. } = orders[position];
        let own = own.filter(|own| {
            if is_draft {
                return own.index == index && same_dates(placed_ms).contains(&own.date_ms());
            }
            (own.index, own.date_ms() / 1000) == (index, placed_ms / 1000)
                && expected_total_cents.is_none_or(|cents| cents == own.paid_cents())
        });
        if let Some(own) = own {
            matches.found[position] = Some(StoredOrder::of(&own));
        }
    }
    if state.order_fields.imported {
        if state.orders.base() > first_row {
            let chunks = first_row / CHUNK_ROWS..state.orders.base() / CHUNK_ROWS;
            matches.search_packed(history()?, chunks)?;
        }
        state.orders.from(first_row).for_each(|order| matches.offer(order));
    }
    Ok(matches.found)
}

impl<'a> Matches<'a> {
    /// Begins with the result of [`find`].
    pub(crate) fn new(orders: &'a [PastOrder], known: &[Known]) -> Self {
        let mut positions: BTreeMap<_, Vec<usize>> = BTreeMap::new();
        for (position, order) in orders.iter().enumerate() {
            for is_draft in [false, true] {
                let key = (Imported::key_of(order, is_draft), is_draft);
                positions.entry(key).or_default().push(position);
            }
        }
        let mut found = known.to_vec();
        found.resize(orders.len(), None);
        Self { orders, positions, found }
    }

    fn search_packed(&mut self, history: &History, chunks: Range<u64>) -> Result<()> {
        let mut wanted = Vec::new();
        for ((key, _), positions) in &self.positions {
            for order in positions.iter().map(|position| &self.orders[*position]) {
                let dates = order.misread_ms.into_iter().chain([order.placed_ms]);
                wanted.extend(dates.map(|ms| (same_dates(ms), Imported::filter_keys(*key))));
            }
        }
        let dates = || wanted.iter().map(|(dates, _)| dates);
        let start = dates().map(|dates| dates.start).min().unwrap_or(0);
        let all_dates = start..dates().map(|dates| dates.end).max().unwrap_or(0);
        let summaries = (0..chunks.end).zip(history.index().orders());
        for (number, summary) in summaries.filter(|(number, _)| chunks.contains(number)) {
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
    pub(crate) fn offer(&mut self, order: &Order) {
        let Some(imported) = &order.imported else { return };
        let key = (imported.key, imported.is_draft());
        for &position in self.positions.get(&key).into_iter().flatten() {
            let (wanted, found) = (&self.orders[position], &mut self.found[position]);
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
    }

    /// The order of the store that the one at a position is.
    pub(crate) fn get(&self, position: usize) -> Option<&StoredOrder> {
        self.found[position].as_ref()
    }
}
