//! Reads of items and orders.

use super::{ItemId, Key, LogIndex, NodeIndex, Span};

/// The consistency level of a read.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Level {
    /// Includes every write that was confirmed before the read started.
    Linearizable,
    /// Reflects at least this index.
    Session(LogIndex),
    /// Reflects the present state of the replica.
    Stale,
}

/// An answered read of one item. A listing is recorded as one read for each row.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Read {
    /// The reader.
    pub client: u32,
    /// The node that answered.
    pub node: NodeIndex,
    /// The requested consistency level.
    pub level: Level,
    /// The item number.
    pub item: ItemId,
    /// The time of the request.
    pub span: Span,
    /// The log index that the reply reflects.
    pub index: LogIndex,
    /// Unsold units in stock, including reserved ones.
    pub stock: u64,
    /// Reserved units.
    pub reserved: u64,
    /// Sold units that are not shipped.
    pub committed: u64,
    /// Log index of the item's last change.
    pub version: LogIndex,
}

/// A linearizable read of an order that was confirmed before.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct OrderRead {
    /// The order number.
    pub order: u64,
    /// The idempotency key of the order.
    pub key: Key,
    /// The node that answered.
    pub node: NodeIndex,
    /// The time of the request.
    pub span: Span,
    /// The log index that the reply reflects.
    pub index: LogIndex,
    /// The result.
    pub found: Found,
    /// Whether the order was shown as cancelled.
    pub cancelled: bool,
}

/// The result of reading a confirmed order.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Found {
    /// The order as confirmed.
    Same,
    /// An order with this number and other contents.
    Different,
    /// No order.
    Missing,
}
