//! Purchases, reservations and changes of stock.

use std::fmt;

use super::{ItemId, Key, LogIndex, NodeIndex, Span};

/// One line of an order or reservation.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Line {
    /// The item number.
    pub item: ItemId,
    /// Units of the item.
    pub quantity: u32,
}

/// The lines of an order or reservation, without an allocation.
#[derive(Clone, Copy, PartialEq, Eq, Default)]
pub struct Lines {
    count: u8,
    lines: [Line; Lines::MAX],
}

impl Lines {
    /// The most lines that a client sends.
    pub const MAX: usize = 3;

    /// Copies the lines. `None` if there are more than [`Self::MAX`].
    pub fn from_slice(lines: &[Line]) -> Option<Self> {
        let mut copy = Self { count: u8::try_from(lines.len()).ok()?, ..Self::default() };
        copy.lines.get_mut(..lines.len())?.copy_from_slice(lines);
        Some(copy)
    }

    /// The lines.
    pub fn as_slice(&self) -> &[Line] {
        &self.lines[..usize::from(self.count)]
    }
}

impl fmt::Debug for Lines {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (position, line) in self.as_slice().iter().enumerate() {
            let comma = if position == 0 { "" } else { ", " };
            write!(out, "{comma}{}x item {}", line.quantity, line.item)?;
        }
        Ok(())
    }
}

/// One attempt of a purchase or, by the series of its key, of a reservation. Further attempts have
/// the same key and the same lines.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Attempt {
    /// The key.
    pub key: Key,
    /// The requested lines.
    pub lines: Lines,
    /// The node that received the request.
    pub node: NodeIndex,
    /// The time of the request.
    pub span: Span,
    /// The reply.
    pub reply: BuyReply,
}

/// The reply to an [`Attempt`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum BuyReply {
    /// The order or reservation exists.
    Confirmed {
        /// The number of the order or reservation.
        order: u64,
        /// Log index of its creation.
        index: LogIndex,
        /// Its total.
        total_cents: u64,
        /// Whether the reply is marked as a replay.
        replayed: bool,
    },
    /// Out of stock: the order or reservation does not exist, and retries return the same refusal.
    Refused {
        /// Log index of the refusal.
        index: LogIndex,
        /// The item without enough units.
        item: ItemId,
        /// Requested units.
        requested: u64,
        /// Available units.
        available: u64,
        /// Whether the reply is marked as a replay.
        replayed: bool,
    },
    /// The attempt had no effect: it was not sent, or the outcome in the reply is `not_applied`.
    NotApplied,
    /// An error with the outcome `applied`: the order or reservation exists, but is not shown.
    Applied,
    /// No reply, or one with the outcome `unknown`.
    Unknown,
}

/// A change of stock. It is retried with the same key until its outcome is known.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct StockChange {
    /// The number of the change. Its key is `s<number>`.
    pub number: u32,
    /// The item number.
    pub item: ItemId,
    /// Units received, or written off if negative.
    pub delta: i64,
    /// From the first request to the last reply.
    pub span: Span,
    /// The outcome.
    pub outcome: StockOutcome,
}

/// The outcome of a [`StockChange`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum StockOutcome {
    /// The stock was changed.
    Applied {
        /// Log index of the change.
        index: LogIndex,
        /// Units in stock after the change, according to the reply.
        stock: u64,
    },
    /// Refused, because fewer units were available than the change removes.
    Refused {
        /// Log index of the refusal.
        index: LogIndex,
    },
    /// The stock was not changed.
    NotApplied,
    /// Unknown after all attempts.
    Unknown,
}
