//! Orders from the time before the store.
//!
//! Their records have the log time of their import like all others, so each history stays sorted.
//! Their own dates are beside it. The summary of a chunk has the span of these dates, which leads
//! listings, the journal and a second import to the few chunks that matter.

mod booked;
pub(crate) mod overlap;
mod review;
mod search;

use std::ops::Range;

use serde::{Deserialize, Serialize};

pub use self::search::Searches;
pub(crate) use self::search::{
    Known, Matches, Searched, StoredOrder, find, find_in_view, unsearched_from,
};
use super::{LogTimeMs, Money, PastOrder};
use crate::{
    disk::{Level, codec, draft::Late},
    packed::CHUNK_ROWS,
    query::journal::EntryKind,
};

/// Two orders with the same number can be the same if their dates are at most this far apart: the
/// greatest difference between two time zones.
const SAME_ORDER_MS: u64 = 26 * 60 * 60 * 1000;

/// The feature level from which an import decides by [`overlap`], and reports its sums.
pub(crate) const OVERLAPPING_IMPORTS: Level = Level::new(13);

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
    /// An order in the [draft](crate::disk::draft) form, which is a credit note if it has refunds and no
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

    /// Whether a sale or a refund may be in a period.
    fn has_rows_in(&self, period_ms: &Range<LogTimeMs>) -> bool {
        self.first_ms < period_ms.end && period_ms.start <= self.last_ms
    }

    /// Whether the chunk has no other orders.
    pub(crate) fn is_whole(&self) -> bool {
        self.count == CHUNK_ROWS
    }
}

/// The dates at which an order with the same number can be the same order.
pub(crate) fn same_dates(placed_ms: LogTimeMs) -> Range<LogTimeMs> {
    placed_ms.saturating_sub(SAME_ORDER_MS)..placed_ms.saturating_add(SAME_ORDER_MS + 1)
}
