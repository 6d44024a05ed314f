//! Follow-ups: cancellations, shipments and refunds of orders, confirmations and releases of
//! reservations.

use super::{Key, LogIndex, NodeIndex, Span};

/// The status of a reservation, or that of a cancelled or shipped order.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Status {
    /// The reservation holds its units.
    Held,
    /// The reservation became an order.
    Confirmed,
    /// The reservation was released.
    Released,
    /// The reservation expired.
    Expired,
    /// The order was cancelled.
    Cancelled,
    /// The order was shipped.
    Shipped,
}

impl Status {
    /// The status with this name in the interface.
    pub fn parse(name: &str) -> Option<Self> {
        Some(match name {
            "held" => Self::Held,
            "confirmed" => Self::Confirmed,
            "released" => Self::Released,
            "expired" => Self::Expired,
            "cancelled" => Self::Cancelled,
            "shipped" => Self::Shipped,
            _ => return None,
        })
    }
}

/// One attempt of a follow-up. The series of its key is the kind of write.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct FollowUp {
    /// The key.
    pub key: Key,
    /// The number of the order or reservation.
    pub target: u64,
    /// The node that received the request.
    pub node: NodeIndex,
    /// The time of the request.
    pub span: Span,
    /// The reply.
    pub reply: FollowUpReply,
}

/// The reply to a [`FollowUp`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum FollowUpReply {
    /// The write was applied.
    Done {
        /// Log index of the write.
        index: LogIndex,
        /// The changed order, or the order that the reservation became.
        order: Option<u64>,
        /// Whether the reply is marked as a replay.
        replayed: bool,
    },
    /// Refused, because the order was cancelled or shipped, or the reservation ended before.
    Ended {
        /// Log index of the refusal.
        index: LogIndex,
        /// The status according to the reply.
        status: Status,
        /// Whether the reply is marked as a replay.
        replayed: bool,
    },
    /// The order or reservation does not exist.
    Missing {
        /// The log index that the reply reflects.
        index: LogIndex,
    },
    /// The attempt had no effect.
    NotApplied,
    /// An error with the outcome `applied`.
    Applied,
    /// No reply, or one with the outcome `unknown`.
    Unknown,
}
