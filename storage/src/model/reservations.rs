//! Reservations: stock that is held for a customer until it is sold or released, or the reservation
//! expires.

use std::{collections::BTreeMap, sync::Arc};

use serde::{Deserialize, Serialize};

use super::{
    Currency, Earmark, ItemId, LogIndex, LogTimeMs, Metadata, OrderId, OrderLine, Pickup, Queue,
    ReservationId, Source,
};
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
    /// The items of which it holds units that are not on the shelf, sorted. Empty after its end.
    #[serde(with = "Since::<14>")]
    pub missing: Vec<MissingUnits>,
    /// Its actor, channel and own time.
    #[serde(with = "Since::<15>")]
    pub source: Source,
    /// Whether it is the hold of the channel order with its reference.
    #[serde(with = "Since::<15>")]
    pub is_stock_only: bool,
    /// When the system of that order first used the reference. Another time means another order.
    #[serde(with = "Since::<16>")]
    pub order_created_ms: Option<u64>,
    /// `None` if its units are those of the pool.
    #[serde(with = "Since::<16>")]
    pub pickup: Option<Pickup>,
    /// The revision of its channel order when that order last took or renewed it.
    #[serde(with = "Since::<17>")]
    pub order_revision: Option<u64>,
}

/// The units of an item that a reservation waits for.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct MissingUnits {
    /// The item's number.
    pub item: ItemId,
    /// Units that are not on the shelf.
    pub waiting: u64,
    /// Those of them that it once had there. The others were reserved as back-orders.
    pub lost: u64,
}

impl Reservation {
    /// The log index of the last change.
    pub fn version(&self) -> LogIndex {
        self.changed.max(self.ended.map(|(index, _)| index)).unwrap_or(self.index)
    }

    /// The location to which it is bound.
    pub fn pickup_location(&self) -> Option<&Arc<str>> {
        self.pickup.as_ref().map(|pickup| &pickup.location)
    }

    /// The hold that counts on its units at this log time.
    pub(crate) fn earmark_at(&self, now_ms: LogTimeMs) -> Option<&Earmark> {
        self.pickup.as_ref()?.earmark.as_deref().filter(|earmark| earmark.ends_ms > now_ms)
    }

    pub(crate) fn is_in_hand(&self) -> bool {
        self.pickup.as_ref().is_some_and(|pickup| pickup.is_in_hand)
    }

    pub(crate) fn queue(&self, item: ItemId) -> Queue {
        Queue::of(item, self.pickup_location())
    }

    /// The units of an item that it waits for.
    pub(crate) fn missing_of(&self, item: ItemId) -> MissingUnits {
        let found = self.missing.binary_search_by_key(&item, |one| one.item);
        found.map_or(MissingUnits { item, waiting: 0, lost: 0 }, |at| self.missing[at])
    }

    /// The units of an item that it has reserved, and has not lost since.
    pub(crate) fn promised_units(&self, item: ItemId) -> u64 {
        let own = self.lines.iter().filter(|line| line.item == item && !line.is_untracked);
        own.map(|line| line.quantity).sum::<u64>() - self.missing_of(item).lost
    }

    /// The missing units of each line; the last lines of an item have them. Empty without any.
    pub fn missing_by_line(&self) -> Vec<MissingUnits> {
        if self.missing.is_empty() {
            return Vec::new();
        }
        let mut left = BTreeMap::new();
        let mut lines = vec![MissingUnits::default(); self.lines.len()];
        for (&OrderLine { item, quantity, .. }, own) in self.lines.iter().zip(&mut lines).rev() {
            let left = left.entry(item).or_insert_with(|| self.missing_of(item));
            *own = MissingUnits {
                item,
                waiting: left.waiting.min(quantity),
                lost: left.lost.min(quantity),
            };
            left.waiting -= own.waiting;
            left.lost -= own.lost;
        }
        lines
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
