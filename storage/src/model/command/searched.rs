//! What the store has of an imported order. The proposer finds it, and the command carries it.

use serde::{Deserialize, Serialize};

use crate::{
    disk::Since,
    model::{EntryKind, LogIndex, LogTimeMs, Money, Order, OrderId},
};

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

/// What the store has of an order of a command.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Known {
    /// The order that it is. From `OVERLAPPING_IMPORTS` on, only if this store has exported it.
    pub(crate) order: Option<StoredOrder>,
    /// `None` below that level.
    #[serde(with = "Since::<13>")]
    pub(crate) rows: Option<Vec<BookedRow>>,
    /// An order that this store has booked itself, and that has its reference.
    #[serde(with = "Since::<15>")]
    pub(crate) namesake: Option<StoredOrder>,
    /// The channels of the orders with these rows.
    #[serde(with = "Since::<15>")]
    pub(crate) channels: Vec<(OrderId, String)>,
}

/// The result of a search in the first rows of the orders. It holds in every later state.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Searched {
    pub(crate) rows: u64,
    pub(crate) known: Known,
}

/// A sale or a refund in the store, as seen from an order of an import.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct BookedRow {
    pub(crate) order: OrderId,
    /// The date of that order.
    pub(crate) order_ms: LogTimeMs,
    pub(crate) at_ms: LogTimeMs,
    pub(crate) money: Money,
    pub(crate) kind: RowKind,
    pub(crate) likeness: Likeness,
}

impl BookedRow {
    pub(crate) fn is_sale(&self) -> bool {
        matches!(self.kind, RowKind::Sale { .. })
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum RowKind {
    Sale {
        discount_cents: u64,
        /// Whether this store has refunded or cancelled it after its import.
        is_refunded_since: bool,
    },
    RefundOfSale,
    RefundOfCreditNote,
    /// An amount at the time of its sale, as from a file that has no dates of refunds.
    UndatedRefund,
}

/// How the contents of two orders compare, without their amounts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Likeness {
    Same,
    /// They share an item.
    Similar,
    Other,
}
