//! Orders from the time before the store.
//!
//! Their records have the log time of their import like all others, so each history stays sorted.
//! Their own dates are beside it. The summary of a chunk has the span of these dates, which leads
//! listings, the journal and a second import to the few chunks that matter.

use std::ops::Range;

use serde::{Deserialize, Serialize};

use super::{EntryKind, LogTimeMs, Money};
use crate::disk::{codec, draft::Late};

/// Two orders with the same number can be the same if their dates are at most this far apart: the
/// greatest difference between two time zones.
pub(crate) const SAME_ORDER_MS: u64 = 26 * 60 * 60 * 1000;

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
    /// An order in the [draft](crate::disk::draft) form, which is a credit note if it has refunds
    /// and no payment. The draft has the length of a list at this place, and no length begins with
    /// 255.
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
    pub(crate) fn is_draft(&self) -> bool {
        self.kind == ImportedKind::Draft
    }

    /// Its keys in the filter of a summary. With two, one chunk in a million is read in vain.
    pub(crate) fn filter_keys(key: u64) -> [u64; 2] {
        [key, codec::hash64(6, &key.to_le_bytes())]
    }
}

/// The dates at which an order with the same number can be the same order.
pub(crate) fn same_dates(placed_ms: LogTimeMs) -> Range<LogTimeMs> {
    placed_ms.saturating_sub(SAME_ORDER_MS)..placed_ms.saturating_add(SAME_ORDER_MS + 1)
}
