//! Ends of reservations in the change history and in live feeds.

use super::{LogIndex, Status};

/// The end of a reservation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ReservationEnd {
    /// The reservation number.
    pub reservation: u64,
    /// Log index of the end.
    pub index: LogIndex,
    /// The final status.
    pub status: Status,
}

/// The change feed as one subscriber received it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Feed {
    /// The subscriber requested the changes after this index.
    pub after: LogIndex,
    /// Log index of the last event.
    pub upto: LogIndex,
    /// The ends of reservations, in the order received.
    pub ends: Vec<ReservationEnd>,
}
