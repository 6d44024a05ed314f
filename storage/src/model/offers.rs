//! What a location can promise, and what a promise can have if it moves to another place.
//!
//! ```text
//! spare[l]     = units[l] - bound[l]
//! unpromised   = sum of pooled spare + sum of negative unpooled spare
//!                - the reserved and unshipped units of the pool - withheld
//! available[l] = min(spare[l], unpromised) if l is pooled, else spare[l] - beyond_pool; at least 0
//! beyond_pool  = unbooked + withheld - the units on pooled shelves; at least 0
//! ```
//!
//! A hold for goods in hand gets the higher of [`Item::offer`] and [`Item::offer_in_hand`]. The
//! first is the rule of all levels, and the second lets a till sell what the books lack.

use std::sync::Arc;

use super::{Item, MAIN, Pickup, Shelf, clamped};

/// The units of an item that a promise has already.
#[derive(Clone, Copy, Default)]
pub(crate) struct Own<'a> {
    pub(crate) pickup: Option<&'a Pickup>,
    pub(crate) units: u64,
    /// Those that it may keep, whatever other promises lack.
    pub(crate) certain: u64,
}

impl Item {
    /// The units that a new promise can bind to one of its shelves.
    pub fn available_on(&self, shelf: &Shelf) -> u64 {
        room(shelf, shelf.spare() - self.beyond_pool(shelf), self.unpromised())
    }

    /// The units that an unpooled shelf may have too many in its books. If town has sold a lamp
    /// that its books lacked, and no pooled shelf has any, that lamp has probably come from the
    /// van, unless a count vouches for the van.
    fn beyond_pool(&self, shelf: &Shelf) -> i128 {
        let known = self.discrepancies.as_ref().filter(|known| known.limits_unpooled);
        let Some(known) = known.filter(|known| !shelf.is_pooled && known.needs_count(shelf)) else {
            return 0;
        };
        let in_pool = self.stored_shelves().iter().filter(|other| other.is_pooled);
        let in_pool: i128 = in_pool.map(|other| i128::from(other.on_hand())).sum();
        (i128::from(self.below_zero()) + i128::from(known.withheld()) - in_pool).max(0)
    }

    /// The same for a location, which may have no shelf.
    pub fn available_at(&self, location: &str) -> u64 {
        self.shelf_at(location).map_or(0, |shelf| self.available_on(&shelf))
    }

    /// The units that a planned transfer can take from one of its shelves, above its safety stock.
    pub fn transferable(&self, shelf: &Shelf) -> u64 {
        room(shelf, shelf.spare() - i128::from(shelf.safety), self.free().into())
    }

    /// The units that all reservations hold, also the bound ones.
    pub fn held(&self) -> u64 {
        self.reserved.saturating_add(self.of_shelves(|all| all.in_holds))
    }

    /// See the formulas. Negative if promises lack units.
    pub(crate) fn unpromised(&self) -> i128 {
        let claimed = [self.reserved, self.owed, self.uncertain()].map(i128::from);
        i128::from(self.stock) - claimed.iter().sum::<i128>()
    }

    /// The reserved and the unsold units of the pool, or of the queue at a location.
    pub(crate) fn reserved_and_unsold(&self, location: Option<&Arc<str>>) -> (u64, u64) {
        let Some(location) = location else { return (self.reserved, self.unsold()) };
        let shelf = self.shelf_at(location);
        shelf.map_or((0, 0), |it| (it.counters().reserved, it.counters().unsold(it.on_hand())))
    }

    /// The units that a new promise can have at a location, or in the pool.
    #[inline]
    pub(crate) fn sellable_at(&self, pickup: Option<&Pickup>) -> u64 {
        if pickup.is_none() { self.sellable() } else { self.offer(pickup, Own::default()) }
    }

    /// The same for a promise that gives up its `own` units.
    pub(crate) fn offer(&self, pickup: Option<&Pickup>, own: Own<'_>) -> u64 {
        let (unpromised, returned) = self.without(own);
        let units = match pickup {
            Some(pickup) => self.offer_at(pickup, own, (unpromised, returned)),
            None => {
                let beyond = self.backorder_limit.unwrap_or(0).saturating_sub(clamped(-unpromised));
                let offered = (unpromised - i128::from(self.kept())).max(returned.min(unpromised));
                clamped(offered).saturating_add(beyond)
            }
        };
        units.min(self.countable().saturating_add(own.units))
    }

    /// The unpromised units after a promise has ended, and the units that the pool gains by that.
    fn without(&self, own: Own<'_>) -> (i128, i128) {
        let (unpromised, units) = (self.unpromised(), i128::from(own.units));
        let Some(shelf) = own.pickup.and_then(|pickup| self.shelf_at(&pickup.location)) else {
            return (unpromised + units, own.certain.into());
        };
        let spared = (shelf.spare() + units).max(0) - shelf.spare().max(0);
        if shelf.is_pooled {
            (unpromised + units, spared)
        } else {
            (unpromised + units - spared, 0)
        }
    }

    fn offer_at(&self, pickup: &Pickup, own: Own<'_>, (unpromised, returned): (i128, i128)) -> u64 {
        let shelf = self.shelf_at(&pickup.location).unwrap_or_else(|| Shelf::empty(&MAIN, true));
        let (units, certain) = match own.pickup.filter(|it| it.location == pickup.location) {
            // Units that were in hand need not be in the books of the shelf.
            Some(before) if before.is_in_hand && !pickup.is_in_hand => (own.units, 0),
            Some(_) => (own.units, own.certain),
            None => (0, 0),
        };
        let spare = shelf.spare() + i128::from(units);
        let has_other_promises = shelf.bound() > units && shelf.on_hand() > certain;
        let beyond = if pickup.is_in_hand && !has_other_promises {
            reach(&shelf, spare, unpromised)
        } else {
            0
        };
        let trusted = spare - self.beyond_pool(&shelf);
        room(&shelf, trusted, unpromised.max(returned)).max(beyond).max(certain)
    }

    /// The units that are promised to customers who do not hold them yet.
    fn promised(&self) -> u64 {
        let pool = [self.reserved, self.allocated, self.owed - self.unbooked];
        let bound = self.stored_shelves().iter().map(|shelf| shelf.counters().promised());
        pool.into_iter().chain(bound).fold(0, u64::saturating_add)
    }

    /// The units that a customer may take who holds them at a location. The goods exist, so the
    /// books can refuse them only for the sake of another customer's promise. A customer at another
    /// till needs none of them.
    ///
    /// `own` is the hold that this one replaces, and `further` the other units that are promised to
    /// the same customer.
    pub(crate) fn offer_in_hand(&self, location: &Arc<str>, own: Own<'_>, further: u64) -> u64 {
        let own_promised = if own.pickup.is_some_and(|it| it.is_in_hand) { 0 } else { own.units };
        let most = self.countable().saturating_add(own.units);
        if self.promised() <= own_promised.saturating_add(further) {
            return most;
        }
        let shelf = self.shelf_at(location).unwrap_or_else(|| Shelf::empty(&MAIN, true));
        let is_here = own.pickup.is_some_and(|before| before.location == *location);
        if shelf.counters().promised() > if is_here { own_promised } else { 0 } {
            return 0;
        }
        let spare = shelf.spare() + if is_here { own.units.into() } else { 0 };
        reach(&shelf, spare, self.without(own).0).min(most)
    }
}

/// The units that can be on a shelf without leaving a promise of the pool short. What the books of
/// the shelf lack must have come from another shelf.
fn reach(shelf: &Shelf, spare: i128, unpromised: i128) -> u64 {
    clamped(if shelf.is_pooled { unpromised } else { spare.max(0) + unpromised.max(0) })
}

fn room(shelf: &Shelf, spare: i128, unpromised: i128) -> u64 {
    clamped(if shelf.is_pooled { spare.min(unpromised) } else { spare })
}
