//! Promises that are bound to a location, and the counters of their units on its shelf.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::ItemId;
use crate::disk::Since;

/// The longest time of a bound reservation, unless the policy allows more. Part of the effect of
/// commands, so it never changes.
pub(crate) const PICKUP_TTL_MAX_MS: u64 = 14 * super::DAY_MS;

/// Where the customer of a reservation gets the goods.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Pickup {
    pub location: Arc<str>,
    /// Whether the customer holds them already, so that they never wait.
    pub is_in_hand: bool,
    pub(crate) earmark: Option<Arc<Earmark>>,
}

/// Says that a till's hold counts on the units of a bound reservation, so that nothing else gives
/// them away during the payment.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Earmark {
    pub(crate) reference: Arc<str>,
    /// The log time at which that hold ends.
    pub(crate) ends_ms: u64,
    /// These two tell the order of that hold from another one with that reference.
    pub(crate) channel: Option<Arc<str>>,
    pub(crate) created_ms: Option<u64>,
    /// The revision with which that hold was asked for.
    #[serde(with = "Since::<17>")]
    pub(crate) revision: Option<u64>,
}

impl Pickup {
    pub(crate) fn at(location: &Arc<str>) -> Self {
        Self { location: Arc::clone(location), is_in_hand: false, earmark: None }
    }
}

/// The promises that share some units of an item: those of the pool, or those of one location.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Queue {
    pub(crate) item: ItemId,
    pub(crate) location: Option<Arc<str>>,
}

impl Queue {
    pub(crate) fn of(item: ItemId, location: Option<&Arc<str>>) -> Self {
        Self { item, location: location.cloned() }
    }

    pub(crate) fn pool(item: ItemId) -> Self {
        Self { item, location: None }
    }
}

/// Units of an order that have not left: those on the shelf, and those that it waits for.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Unshipped {
    pub(crate) allocated: u64,
    pub(crate) waiting: u64,
}

impl Unshipped {
    pub(crate) fn total(self) -> u64 {
        self.allocated + self.waiting
    }
}

/// What [`Bound::share`] has done to the orders of a shelf.
pub(crate) struct Shared {
    /// The units for which they now wait.
    pub(crate) lost: u64,
    /// The units for which they no longer wait.
    pub(crate) served: u64,
}

/// The units that reservations give up, at their end or to a sale.
#[derive(Clone, Copy, Default)]
pub(crate) struct Held {
    pub(crate) units: u64,
    /// Those of them that they have on the shelf, and those that customers have in hand.
    pub(crate) on_shelf: u64,
    pub(crate) in_hand: u64,
}

impl Held {
    /// Units of one reservation, which waits for some of them.
    pub(crate) fn of(pickup: Option<&Pickup>, units: u64, waiting: u64) -> Self {
        match pickup {
            Some(Pickup { is_in_hand: true, .. }) => Self { units, on_shelf: 0, in_hand: units },
            _ => Self { units, on_shelf: units.saturating_sub(waiting), in_hand: 0 },
        }
    }

    pub(crate) fn add(&mut self, other: Self) {
        self.units += other.units;
        self.on_shelf += other.on_shelf;
        self.in_hand += other.in_hand;
    }
}

/// The bound units of a shelf. Those on hand go to `in_hand` first, and then to `allocated` and
/// `held`.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Bound {
    pub(crate) in_hand: u64,
    /// The units of the other reservations, and those of them that are on the shelf.
    pub(crate) reserved: u64,
    pub(crate) held: u64,
    /// The units of open orders that are on the shelf, and the others.
    pub(crate) allocated: u64,
    pub(crate) waiting: u64,
}

impl Bound {
    pub(crate) fn in_holds(self) -> u64 {
        self.in_hand.saturating_add(self.reserved)
    }

    pub(crate) fn in_orders(self) -> u64 {
        self.allocated.saturating_add(self.waiting)
    }

    /// The units for customers who do not hold them yet.
    pub(crate) fn promised(self) -> u64 {
        self.reserved.saturating_add(self.in_orders())
    }

    /// The units of a shelf that no order has, and no customer has in hand.
    pub(crate) fn unsold(self, on_hand: u64) -> u64 {
        on_hand.saturating_sub(self.in_hand).saturating_sub(self.allocated)
    }

    pub(crate) fn reserve(&mut self, units: u64, is_in_hand: bool) {
        *if is_in_hand { &mut self.in_hand } else { &mut self.reserved } += units;
    }

    pub(crate) fn release(&mut self, held: Held) {
        self.in_hand -= held.in_hand;
        self.reserved -= held.units - held.in_hand;
        self.held = self.held.saturating_sub(held.on_shelf).min(self.reserved);
    }

    /// Sells units, and returns those that wait.
    pub(crate) fn sell(&mut self, on_hand: u64, units: u64, spares_reserved: bool) -> u64 {
        let spared = if spares_reserved { self.held } else { 0 };
        let taken = units.min(self.unsold(on_hand).saturating_sub(spared));
        self.allocated += taken;
        self.waiting += units - taken;
        units - taken
    }

    pub(crate) fn close(&mut self, units: Unshipped) {
        self.allocated -= units.allocated;
        self.waiting -= units.waiting;
    }

    /// Shares the units of a shelf as the pool does: reservations lose missing units before orders,
    /// and orders get further units before reservations.
    pub(crate) fn share(&mut self, on_hand: u64) -> Shared {
        let lost = self.allocated.saturating_sub(on_hand.saturating_sub(self.in_hand));
        let served = self.waiting.min(self.unsold(on_hand).saturating_sub(self.held));
        self.allocated = self.allocated + served - lost;
        self.waiting = self.waiting + lost - served;
        self.held = self.reserved.min(self.unsold(on_hand));
        Shared { lost, served }
    }
}
