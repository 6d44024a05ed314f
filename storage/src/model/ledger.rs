//! The changes of an item's stock other than sales.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{ItemId, LogIndex, LogTimeMs, OrderId, Source, location_key};
use crate::disk::{Since, codec};

/// The reason of a stock change other than a sale.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum StockReason {
    /// A delivery, or the first stock of an item.
    Received,
    /// A stocktaking.
    Count,
    /// Damaged units.
    Damaged,
    /// Units returned by a customer.
    Returned,
    /// Correction of an earlier change.
    Correction,
    /// Automatic restock of a sold-out item.
    Restock,
    /// The remaining stock of a deleted item.
    Deleted,
    /// A cancelled order.
    Cancelled,
    /// Units that an order has got after its sale.
    Sold,
    /// One end of a transfer.
    Transfer,
    /// Sold units have left a shelf.
    Shipped,
    /// Their shipment was taken back.
    Unshipped,
    /// The sold and unshipped units of an item at the start of its shelves.
    Committed,
    /// A count has left the shelf as it is, because the item has moved meanwhile. Such a row has no
    /// units, and no ledger lists it.
    Recount,
    /// Stolen units.
    Stolen,
    /// Units that were sent back to their supplier.
    SentBack,
    /// Samples, gifts and donations.
    GivenAway,
}

impl StockReason {
    /// Those that clients may use.
    pub const OF_CLIENTS: [Self; 8] = [
        Self::Received,
        Self::Count,
        Self::Damaged,
        Self::Stolen,
        Self::SentBack,
        Self::GivenAway,
        Self::Returned,
        Self::Correction,
    ];

    /// The name in the API.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Received => "received",
            Self::Count => "count",
            Self::Damaged => "damaged",
            Self::Returned => "returned",
            Self::Correction => "correction",
            Self::Restock => "restock",
            Self::Deleted => "deleted",
            Self::Cancelled => "cancelled",
            Self::Sold => "sold",
            Self::Transfer => "transfer",
            Self::Shipped => "shipped",
            Self::Unshipped => "unshipped",
            Self::Committed => "committed",
            Self::Recount => "recount",
            Self::Stolen => "stolen",
            Self::SentBack => "sent_back",
            Self::GivenAway => "given_away",
        }
    }

    /// The reason with this name, if clients may use it.
    pub fn parse(name: &str) -> Option<Self> {
        Self::OF_CLIENTS.into_iter().find(|reason| reason.as_str() == name)
    }

    /// Whether it writes units off.
    pub fn is_loss(self) -> bool {
        matches!(self, Self::Damaged | Self::Stolen | Self::SentBack | Self::GivenAway)
    }

    /// The key that its rows with a reference have in the filter of a chunk's summary: all of them,
    /// or those of one location.
    pub(crate) fn paper_key(self, location: Option<&str>) -> u64 {
        let place = location.map_or(0, location_key);
        codec::hash64(24, &place.wrapping_add(self as u64).to_le_bytes())
    }

    /// Whether it sells or ships units.
    pub(crate) fn is_of_sale(self) -> bool {
        matches!(self, Self::Sold | Self::Shipped)
    }
}

/// A change of stock other than a sale. A sale has no row of its own: the line of the order *is*
/// its ledger row, so the two cannot disagree.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LedgerRow {
    /// The item's number.
    pub item: ItemId,
    /// Units added, or removed if negative.
    pub delta: i64,
    /// The reason.
    pub reason: StockReason,
    /// The client's own reference.
    pub reference: Option<Arc<str>>,
    /// Log index of the change.
    pub index: LogIndex,
    /// Log time of the change.
    pub at_ms: LogTimeMs,
    /// The order whose cancellation returned the units, or whose units a customer returned.
    pub order: Option<OrderId>,
    /// Its actor, channel and own time.
    #[serde(with = "Since::<15>")]
    pub source: Source,
    /// The units that a count has found.
    #[serde(with = "Since::<15>")]
    pub counted: Option<u64>,
    /// The change of the shelf, where `delta` does not tell it: unshipped units stay there when
    /// they are cancelled.
    #[serde(with = "Since::<15>")]
    pub shelf: Option<i64>,
    /// The other end of a transfer.
    #[serde(with = "Since::<15>")]
    pub other_location: Option<Arc<str>>,
    /// Whether it takes a transfer back. Otherwise it would read like one in the other direction.
    #[serde(with = "Since::<16>")]
    pub takes_back: bool,
    /// The client's own remark.
    #[serde(with = "Since::<17>")]
    pub note: Option<Arc<str>>,
    /// Whether a full count has set the shelf to 0, because it has not named the item.
    #[serde(with = "Since::<17>")]
    pub is_left_out: bool,
}

impl LedgerRow {
    /// A row of the entry with this log index and log time.
    pub(crate) fn new(
        item: ItemId,
        reason: StockReason,
        index: LogIndex,
        at_ms: LogTimeMs,
    ) -> Self {
        let (reference, order, source, counted, shelf, other_location) = Default::default();
        Self {
            item,
            delta: 0,
            reason,
            reference,
            index,
            at_ms,
            order,
            source,
            counted,
            shelf,
            other_location,
            takes_back: false,
            note: None,
            is_left_out: false,
        }
    }

    /// The end of a transfer, if this is the row of its start.
    pub(crate) fn destination(&self) -> Option<&Arc<str>> {
        self.other_location.as_ref().filter(|_| (self.delta < 0) != self.takes_back)
    }

    /// Like [`moved`](Self::moved), also for the rows of early levels, in a store that `commits`.
    pub(crate) fn moved_units(&self, commits: bool) -> i64 {
        match self.reason {
            StockReason::Committed => 0,
            // Cancellations below the level `FACTS` do not say where their units were.
            StockReason::Cancelled if commits => self.shelf.unwrap_or(0),
            _ => self.moved(),
        }
    }

    /// The change of the shelf at its location.
    pub(crate) fn moved(&self) -> i64 {
        self.shelf.unwrap_or(self.delta)
    }

    /// Whether readers see it. The other rows date a movement of units that stay sold, or keep the
    /// SKU of a deleted item.
    pub(crate) fn is_listed(&self) -> bool {
        self.delta != 0 || self.counted.is_some()
    }

    pub(crate) fn is_count(&self) -> bool {
        self.reason == StockReason::Count || self.counted.is_some()
    }
}
