//! Reservations: stock that is held for a customer until it is sold or released, or the reservation
//! expires.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{Currency, LogIndex, LogTimeMs, Metadata, OrderId, OrderLine, ReservationId};
use crate::disk::Since;

/// Units of items, held at the titles and prices of the time of the reservation.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Reservation {
    /// The reservation's number.
    pub id: ReservationId,
    /// The items held, with the rules of [`Order::lines`](crate::model::Order::lines).
    pub lines: Vec<OrderLine>,
    /// Sum of the lines in cents.
    pub total_cents: u64,
    /// The current status.
    pub status: ReservationStatus,
    /// The customer.
    pub customer: Option<Arc<str>>,
    /// The client's own reference.
    pub reference: Option<Arc<str>>,
    /// Log index of the creation.
    pub index: LogIndex,
    /// Log time of the creation.
    pub created_ms: LogTimeMs,
    /// Log time at which the reservation expires.
    pub expires_ms: LogTimeMs,
    /// Log index and log time of its end; `None` while it is held.
    pub ended: Option<(LogIndex, LogTimeMs)>,
    /// The currency of the store at the time of the reservation, for the order that confirms it.
    #[serde(with = "Since::<4>")]
    pub currency: Option<Currency>,
    /// The shop's own strings, for the order that confirms it.
    #[serde(with = "Since::<4>")]
    pub metadata: Metadata,
    /// Log index of the last change that did not end it.
    #[serde(with = "Since::<4>")]
    pub changed: Option<LogIndex>,
}

impl Reservation {
    /// The log index of the last change.
    pub fn version(&self) -> LogIndex {
        self.changed.max(self.ended.map(|(index, _)| index)).unwrap_or(self.index)
    }
}

/// The status of a reservation.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum ReservationStatus {
    /// Its units are reserved.
    Held,
    /// Its units were sold with this order.
    Confirmed(OrderId),
    /// Its units were released by a client.
    Released,
    /// Its units were released when it expired.
    Expired,
}

impl ReservationStatus {
    /// The name in the API.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Held => "held",
            Self::Confirmed(_) => "confirmed",
            Self::Released => "released",
            Self::Expired => "expired",
        }
    }

    /// All names in the API.
    pub const NAMES: [&str; 4] = ["held", "confirmed", "released", "expired"];

    /// The order that sold the reserved units.
    pub fn order(self) -> Option<OrderId> {
        match self {
            Self::Confirmed(order) => Some(order),
            Self::Held | Self::Released | Self::Expired => None,
        }
    }
}
