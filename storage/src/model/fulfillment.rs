//! The way of sold units to the customer: they wait for stock, are allocated on the shelf, and are
//! shipped. `docs/internals/stock-and-money.md` has the model.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{ItemId, LogIndex, LogTimeMs, OrderId, OrderLine, Source};
use crate::disk::Since;

/// The most shipments of one order, besides the one that completes it. Part of the effect of
/// commands, so it never changes.
pub const SHIPMENTS_MAX: usize = 100;
/// The most returns of one order. Part of the effect of commands, so it never changes.
pub const RETURNS_MAX: usize = 100;
/// The most lines in all returns of an order, and in all of its shipments but the last. It keeps a
/// cold page below the limit of a record, and never changes either.
pub(crate) const LISTED_LINES_MAX: usize = 10_000;

/// The most additions to one order, and the most lines after them. Part of the effect of commands,
/// so they never change.
pub(crate) const ADDITIONS_MAX: usize = 100;
pub(crate) const GROWN_LINES_MAX: usize = 1000;

/// The unshipped units of an order line.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct OpenLine {
    /// Position of the line, from 0.
    pub line: u32,
    /// The item's number.
    pub item: ItemId,
    /// Units on the shelf.
    pub allocated: u64,
    /// Units that wait for stock.
    pub waiting: u64,
    /// Whether its units are packed without being in any counter of the item.
    #[serde(with = "Since::<14>")]
    pub(crate) is_untracked: bool,
    /// Whether its units leave when they arrive, even if the order commits others.
    #[serde(with = "Since::<14>")]
    pub(crate) skips_shipment: bool,
    /// The default for units that queue with their order. A line of a channel order can be open
    /// at several places.
    #[serde(with = "Since::<15>")]
    pub(crate) place: QueuePlace,
}

/// The place in the queue of an item, for units that were added to an order.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct QueuePlace {
    /// The newest order at that time.
    pub(crate) behind: OrderId,
    pub(crate) index: LogIndex,
}

impl OpenLine {
    /// The line at a position of an order, without any units.
    pub(crate) fn of(line: u32, sold: &OrderLine) -> Self {
        let (item, is_untracked, skips_shipment) =
            (sold.item, sold.is_untracked, !sold.needs_shipment());
        let place = QueuePlace::default();
        Self { line, item, allocated: 0, waiting: 0, is_untracked, skips_shipment, place }
    }

    /// Whether its units queue behind those of their order's sale.
    pub(crate) fn is_added(&self) -> bool {
        self.place.index > 0
    }

    /// Its share of [`Item::allocated`](super::Item::allocated).
    pub(crate) fn counted(&self) -> u64 {
        if self.is_untracked { 0 } else { self.allocated }
    }

    /// Whether it has units.
    pub(crate) fn is_open(&self) -> bool {
        self.allocated > 0 || self.waiting > 0
    }
}

/// Units of an order that left the shelf together.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Shipment {
    /// The position of each line, and its units.
    pub lines: Vec<(u32, u64)>,
    /// The client's own reference, such as a tracking number.
    pub reference: Option<Arc<str>>,
    /// Log index of the shipment.
    pub index: LogIndex,
    /// Log time of the shipment.
    pub at_ms: LogTimeMs,
    /// Log index and log time at which it was taken back. It does not count from then on.
    #[serde(with = "Since::<14>")]
    pub taken_back: Option<(LogIndex, LogTimeMs)>,
    /// Its actor, channel and own time.
    #[serde(with = "Since::<15>")]
    pub source: Source,
    /// Without a location: the units that it has taken from others than `main`.
    #[serde(with = "Since::<15>")]
    pub drawn: Vec<(ItemId, Arc<str>, u64)>,
}

/// How far an order is on its way.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Fulfillment {
    /// Some units wait for stock.
    Waiting,
    /// All unshipped units are on the shelf.
    Ready,
    /// Its shipments have all units.
    Shipped,
}

impl Fulfillment {
    /// The name in the API.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Waiting => "waiting",
            Self::Ready => "ready",
            Self::Shipped => "shipped",
        }
    }

    /// The state of an order with these unshipped lines; `None` without any.
    pub(crate) fn of_open(lines: &[OpenLine]) -> Option<Self> {
        match lines.iter().any(|line| line.waiting > 0) {
            true => Some(Self::Waiting),
            false => (!lines.is_empty()).then_some(Self::Ready),
        }
    }
}

/// What has become of the units of an order line.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct LineProgress {
    /// Units that wait for stock.
    pub waiting: u64,
    /// Units in shipments.
    pub shipped: u64,
    /// Units that the customer has returned.
    pub returned: u64,
    /// Units that were cancelled by themselves, not with the whole order.
    pub cancelled: u64,
}
