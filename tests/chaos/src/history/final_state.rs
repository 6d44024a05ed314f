//! The contents of the replicas at the end of a run, when the load has stopped and all faults are
//! healed.

use pygmy_client::api::VerificationReport;

use super::{ItemId, Key, Lines, LogIndex, LogTimeMs, Series, Status};

/// The contents of one replica.
#[derive(Debug, Clone)]
pub struct Replica {
    /// The name of the node.
    pub name: String,
    /// The orders, as listed.
    pub orders: Vec<FinalOrder>,
    /// The items.
    pub items: Vec<FinalItem>,
    /// The reservations, as listed.
    pub reservations: Vec<FinalReservation>,
    /// The result of the node's verification, or the reason why it is missing.
    pub verification: Result<VerificationReport, String>,
}

/// An order.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct FinalOrder {
    /// The order number.
    pub id: u64,
    /// Log index of the sale.
    pub index: LogIndex,
    /// The key of the purchase or reservation. `None` if the reference is not a [`Key`].
    pub key: Option<Key>,
    /// The reservation that became this order.
    pub reservation: Option<u64>,
    /// Whether the order was cancelled.
    pub cancelled: bool,
    /// The lines; empty if no client could have sent them.
    pub lines: Lines,
    /// The total.
    pub total_cents: u64,
}

/// An item.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct FinalItem {
    /// The item number.
    pub id: ItemId,
    /// Unsold units in stock, including reserved ones.
    pub stock: u64,
    /// Reserved units.
    pub reserved: u64,
    /// Sold units that are not shipped.
    pub committed: u64,
}

/// A row of the journal.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Payment {
    /// The order number.
    pub order: u64,
    /// Log index of the payment.
    pub index: LogIndex,
    /// The write that causes such a row: `Buy`, `Refund` or `Cancel`. `None` for any other row.
    pub cause: Option<Series>,
    /// The amount; negative for a refund.
    pub cents: i128,
}

/// A reservation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct FinalReservation {
    /// The reservation number.
    pub id: u64,
    /// Log index of the creation.
    pub index: LogIndex,
    /// The key of the reservation. `None` if the reference is not a [`Key`].
    pub key: Option<Key>,
    /// The lines; empty if no client could have sent them.
    pub lines: Lines,
    /// The total.
    pub total_cents: u64,
    /// The status; `None` if it is unknown to the checker.
    pub status: Option<Status>,
    /// The order that the reservation became.
    pub order: Option<u64>,
    /// Log time of the creation.
    pub created_ms: LogTimeMs,
    /// Log time at which the reservation expires.
    pub expires_ms: LogTimeMs,
    /// Log time of the end.
    pub ended_ms: Option<LogTimeMs>,
}

/// A row of an item's ledger.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Movement {
    /// The item number.
    pub item: ItemId,
    /// Units added, or removed if negative.
    pub delta: i64,
    /// The reason.
    pub kind: MovementKind,
    /// Log index of the movement.
    pub index: LogIndex,
}

/// The reason of a [`Movement`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum MovementKind {
    /// The sale of this order.
    Sold(u64),
    /// The cancellation of this order.
    Cancelled(u64),
    /// A change of stock.
    Stock,
}

impl MovementKind {
    /// The kind of a row with this reason and this order.
    pub fn of(reason: &str, order: Option<u64>) -> Self {
        match (reason, order) {
            ("sold", Some(order)) => Self::Sold(order),
            ("cancelled", Some(order)) => Self::Cancelled(order),
            _ => Self::Stock,
        }
    }
}
