//! The price history of items. Stored apart from the item, because every sale writes the item.

use serde::{Deserialize, Serialize};

use super::{Item, ItemId, LogIndex, LogTimeMs, RecordKind, record_hash};

/// The period of the lowest price, in milliseconds of log time: 30 days.
pub const LOWEST_WINDOW_MS: u64 = 30 * 24 * 60 * 60 * 1000;
/// Old prices that a new one may prune. Bounds the time that an entry takes.
const PRUNED_MAX: usize = 8;

/// A price and the beginning of its period.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct PriceSpan {
    /// The price in cents.
    pub price_cents: u64,
    /// Log time of the beginning.
    pub from_ms: LogTimeMs,
    /// Log index of the beginning.
    pub index: LogIndex,
}

/// The prices of an item, oldest first, the current one last. An item whose price never changed has
/// no history: its own fields contain the only price.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PriceHistory {
    /// Never empty.
    pub spans: Vec<PriceSpan>,
}

impl PriceHistory {
    /// The history of an item before its first price change.
    pub(crate) fn of(item: &Item) -> Self {
        Self { spans: vec![first(item)] }
    }

    /// The history with a new current price and without the oldest prices beyond `keep`. Also
    /// returns the pruned prices.
    pub(crate) fn with_price(&self, span: PriceSpan, keep: u64) -> (Self, &[PriceSpan]) {
        let keep = usize::try_from(keep).unwrap_or(usize::MAX).max(1);
        let over = (self.spans.len() + 1).saturating_sub(keep).min(PRUNED_MAX);
        // At most all of them, because `keep` includes the new one.
        let (pruned, retained) = self.spans.split_at(over);
        let mut spans = Vec::with_capacity(retained.len() + 1);
        spans.extend_from_slice(retained);
        spans.push(span);
        (Self { spans }, pruned)
    }

    /// The hash of an item's history: the sum over its prices, so that the cost of a price change
    /// does not depend on the length.
    pub(crate) fn hash(&self, item: ItemId) -> u128 {
        self.spans.iter().map(|span| span.hash(item)).fold(0, u128::wrapping_add)
    }
}

impl PriceSpan {
    /// The hash of a price of an item.
    pub(crate) fn hash(&self, item: ItemId) -> u128 {
        record_hash(RecordKind::Prices, &(item, self))
    }
}

fn first(item: &Item) -> PriceSpan {
    PriceSpan { price_cents: item.price_cents, from_ms: item.created_ms, index: item.created_index }
}

/// The retained prices of an item.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Prices {
    /// The prices, oldest first.
    pub prices: Vec<PricePeriod>,
    /// The lowest price at any time in the last 30 days of log time. `None` if the retained prices
    /// cover neither this period nor the whole time since the item was created.
    pub lowest_30_days_cents: Option<u64>,
    /// The lowest price at any time in the 30 days before the current price, if that is a
    /// reduction. `None` if the retained prices do not cover this period.
    pub lowest_before_reduction_cents: Option<u64>,
}

/// A price with its period.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PricePeriod {
    /// The price in cents.
    pub price_cents: u64,
    /// Log time of the beginning.
    pub from_ms: LogTimeMs,
    /// Log time of the end; `None` for the current price.
    pub to_ms: Option<LogTimeMs>,
    /// Log index of the beginning.
    pub index: LogIndex,
}

impl Prices {
    /// The prices of an item at a log time. `history` is `None` if the price never changed.
    pub(crate) fn of(item: &Item, history: Option<&PriceHistory>, now_ms: LogTimeMs) -> Self {
        let alone = [first(item)];
        let spans = history.map_or(&alone[..], |history| &history.spans);
        let ends = spans.iter().skip(1).map(|next| Some(next.from_ms)).chain([None]);
        let prices: Vec<PricePeriod> = spans
            .iter()
            .zip(ends)
            .map(|(span, to_ms)| PricePeriod {
                price_cents: span.price_cents,
                from_ms: span.from_ms,
                to_ms,
                index: span.index,
            })
            .collect();
        let lowest_30_days_cents = lowest(item, &prices, now_ms);
        let lowest_before_reduction_cents = match &prices[..] {
            [earlier @ .., before, current] if before.price_cents > current.price_cents => {
                lowest(item, &prices[..=earlier.len()], current.from_ms)
            }
            _ => None,
        };
        Self { prices, lowest_30_days_cents, lowest_before_reduction_cents }
    }
}

/// The lowest of these prices in the 30 days until a time. `None` if they cover neither this period
/// nor the whole time since the item was created.
fn lowest(item: &Item, prices: &[PricePeriod], until_ms: LogTimeMs) -> Option<u64> {
    let since_ms = until_ms.saturating_sub(LOWEST_WINDOW_MS);
    let reaches_back = prices
        .first()
        .is_some_and(|oldest| oldest.from_ms <= since_ms || oldest.index == item.created_index);
    // Includes a price that began and ended at the same millisecond.
    let in_window = prices
        .iter()
        .filter(|price| price.from_ms >= since_ms || price.to_ms.is_none_or(|to| to > since_ms));
    in_window.map(|price| price.price_cents).min().filter(|_| reaches_back)
}
