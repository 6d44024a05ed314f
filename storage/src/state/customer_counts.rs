//! The units that count against the [limits for each customer](crate::model::Item).
//!
//! Each order and each held reservation has a *count* for each limited item in it. Only these are
//! stored. The sum of a customer is derived from them, so no change can give back more than it has
//! taken. A count has a hash in place of the customer's name, and therefore a fixed size.

use std::{num::Wrapping, ops::RangeBounds};

use serde::{Deserialize, Serialize};

use super::{Effects, State, table::move_dirty};
use crate::{
    disk::{Added, codec},
    model::{ItemId, OrderId, RecordKind, ReservationId, record_hash},
};

/// The most counts. Part of the effect of commands, so it never changes.
pub(crate) const COUNTS_MAX: u64 = 1_000_000;

/// BLAKE3 of a customer's name, truncated to 128 bits.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct CustomerHash(#[serde(with = "codec::bytes16")] [u8; 16]);

impl CustomerHash {
    /// The customer of an order whose customer was removed or erased.
    pub(crate) const REMOVED: Self = Self([0; 16]);

    pub(crate) fn of(customer: &str) -> Self {
        let mut cut = [0; 16];
        cut.copy_from_slice(&blake3::hash(customer.as_bytes()).as_bytes()[..16]);
        Self(cut)
    }
}

/// An order or a reservation. Both kinds share one range of numbers, and so one kind of page.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Owner(pub(crate) u64);

impl Owner {
    /// Above the number of any order or reservation.
    const FIRST_RESERVATION: u64 = 1 << 62;

    pub(crate) fn order(id: OrderId) -> Self {
        Self(id)
    }

    pub(crate) fn reservation(id: ReservationId) -> Self {
        Self(Self::FIRST_RESERVATION | id)
    }
}

/// The units of one item in one order or reservation.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Count {
    #[serde(with = "Added::<11>")]
    pub(crate) owner: Owner,
    pub(crate) item: ItemId,
    pub(crate) customer: CustomerHash,
    /// At least 1.
    pub(crate) units: u64,
}

impl Count {
    pub(crate) fn hash(&self) -> u128 {
        record_hash(RecordKind::CustomerCount, self)
    }
}

/// All counts.
#[derive(Debug, Clone, Default)]
pub(crate) struct CustomerCounts {
    rows: imbl::OrdMap<(Owner, ItemId), (CustomerHash, u64)>,
    /// Derived: the units of each customer.
    sums: imbl::OrdMap<(ItemId, CustomerHash), u64>,
    /// Derived: the counts of each item.
    owners: imbl::OrdSet<(ItemId, Owner)>,
    hash: Wrapping<u128>,
    /// The owners whose counts the current entry has changed.
    dirty: Vec<u64>,
}

impl CustomerCounts {
    pub(crate) fn len(&self) -> u64 {
        self.rows.len() as u64
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.rows.is_empty()
    }

    /// The units of an item that a customer has.
    pub(crate) fn sum(&self, item: ItemId, customer: CustomerHash) -> u64 {
        self.sums.get(&(item, customer)).copied().unwrap_or(0)
    }

    pub(crate) fn get(&self, owner: Owner, item: ItemId) -> Option<Count> {
        self.range((owner, item)..=(owner, item)).next()
    }

    pub(crate) fn of(&self, owner: Owner) -> impl Iterator<Item = Count> {
        self.range((owner, 0)..=(owner, ItemId::MAX))
    }

    /// The counts of the owners from this number on.
    pub(crate) fn from(&self, first: u64) -> impl Iterator<Item = Count> {
        self.range((Owner(first), 0)..)
    }

    fn range(&self, keys: impl RangeBounds<(Owner, ItemId)>) -> impl Iterator<Item = Count> {
        let rows = self.rows.range(keys);
        rows.map(|(&(owner, item), &(customer, units))| Count { owner, item, customer, units })
    }

    /// The orders and reservations with a count for an item.
    pub(crate) fn owners(&self, item: ItemId) -> impl Iterator<Item = Owner> {
        self.owners.range((item, Owner(0))..=(item, Owner(u64::MAX))).map(|(_, owner)| *owner)
    }

    /// Whether the derived fields equal what the counts yield.
    pub(crate) fn is_consistent(&self) -> bool {
        let mut rebuilt = Self::default();
        self.from(0).for_each(|count| rebuilt.put(count));
        (&rebuilt.sums, &rebuilt.owners) == (&self.sums, &self.owners)
    }

    /// Replaces the counts by this many that no command names, without the derived fields.
    #[cfg(test)]
    pub(crate) fn fill(&mut self, count: u64) {
        let filler = (CustomerHash::of("filler"), 1);
        self.rows = (1..=count).map(|item| ((Owner::order(1 << 40), item), filler)).collect();
    }

    /// Stores a count, replacing the earlier one. A count of 0 units only removes that. Sums wrap,
    /// because a damaged record may have any numbers.
    pub(crate) fn put(&mut self, count @ Count { owner, item, customer, units }: Count) {
        self.remove(owner, item);
        if units > 0 {
            self.rows.insert((owner, item), (customer, units));
            self.owners.insert((item, owner));
            self.sums.insert((item, customer), self.sum(item, customer).wrapping_add(units));
            self.hash += count.hash();
            self.dirty.push(owner.0);
        }
    }

    pub(crate) fn remove(&mut self, owner: Owner, item: ItemId) {
        let Some((customer, units)) = self.rows.remove(&(owner, item)) else { return };
        self.owners.remove(&(item, owner));
        match self.sum(item, customer).wrapping_sub(units) {
            0 => self.sums.remove(&(item, customer)),
            left => self.sums.insert((item, customer), left),
        };
        self.hash -= Count { owner, item, customer, units }.hash();
        self.dirty.push(owner.0);
    }

    pub(super) fn hash(&self) -> u128 {
        self.hash.0
    }

    pub(super) fn take_dirty(&mut self, effects: &mut Effects) {
        self.dirty.dedup();
        move_dirty(&mut self.dirty, &mut effects.customer_counts, |id| id);
    }
}

impl State {
    /// The units of an item that count against a customer's limit.
    pub fn counted_units(&self, item: ItemId, customer: &str) -> u64 {
        self.customer_counts.sum(item, CustomerHash::of(customer))
    }
}
