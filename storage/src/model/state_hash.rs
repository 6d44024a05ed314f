//! The state hash: for each kind of record, the sum of the records' hashes.
//!
//! A sum can be updated for a single changed record, and does not depend on the order of the
//! records.

use serde::{Deserialize, Serialize};

use super::{
    Amendment, Cancellation, CountPart, Item, KeyRecord, LedgerRow, Order, Outcome, RefundRow,
    Reservation,
};
use crate::disk::{Since, codec, draft};

/// The sums for each kind of record. Equal on every replica at the same log index.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct StateHash {
    /// Sum over the items, the numbers of deleted ones, and the parts of open counts.
    pub items: u128,
    /// Sum over all orders ever placed.
    pub orders: u128,
    /// Sum over all ledger rows ever written.
    pub ledger: u128,
    /// Sum over the idempotency records.
    pub keys: u128,
    /// Sum over the price histories.
    pub prices: u128,
    /// Sum over the retained reservations.
    pub reservations: u128,
    /// Sum over all cancellations ever made.
    pub cancellations: u128,
    /// Sum over the retained changes.
    pub changes: u128,
    /// Sum over the amendments of orders.
    #[serde(with = "Since::<4>")]
    pub amendments: u128,
    /// Sum over the rows of returns in the journal.
    #[serde(with = "Since::<8>")]
    pub refunds: u128,
    /// Sum over the counts against the limits for each customer.
    #[serde(with = "Since::<11>")]
    pub customer_counts: u128,
}

impl StateHash {
    /// The sum that has the records of a kind.
    pub(crate) fn sum_mut(&mut self, kind: RecordKind) -> &mut u128 {
        match kind {
            RecordKind::Item
            | RecordKind::ItemCounters
            | RecordKind::DeletedItem
            | RecordKind::CountPart
            | RecordKind::UnknownSale => &mut self.items,
            RecordKind::Order => &mut self.orders,
            RecordKind::Ledger => &mut self.ledger,
            RecordKind::Key => &mut self.keys,
            RecordKind::Prices => &mut self.prices,
            RecordKind::Reservation => &mut self.reservations,
            RecordKind::Cancellation => &mut self.cancellations,
            RecordKind::Change | RecordKind::Event => &mut self.changes,
            RecordKind::Amendment => &mut self.amendments,
            RecordKind::Refund => &mut self.refunds,
            RecordKind::CustomerCount => &mut self.customer_counts,
            RecordKind::Fields => unreachable!("the fields are hashed together with the sums"),
        }
    }

    /// The sums over the records of both hashes.
    pub(crate) fn plus(self, other: Self) -> Self {
        Self {
            items: self.items.wrapping_add(other.items),
            orders: self.orders.wrapping_add(other.orders),
            ledger: self.ledger.wrapping_add(other.ledger),
            keys: self.keys.wrapping_add(other.keys),
            prices: self.prices.wrapping_add(other.prices),
            reservations: self.reservations.wrapping_add(other.reservations),
            cancellations: self.cancellations.wrapping_add(other.cancellations),
            changes: self.changes.wrapping_add(other.changes),
            amendments: self.amendments.wrapping_add(other.amendments),
            refunds: self.refunds.wrapping_add(other.refunds),
            customer_counts: self.customer_counts.wrapping_add(other.customer_counts),
        }
    }
}

/// The kinds of records. The number is the seed of a record's hash.
#[derive(Debug, Clone, Copy)]
pub(crate) enum RecordKind {
    Item = 1,
    Order = 2,
    Ledger = 3,
    Key = 4,
    Fields = 5,
    Prices = 6,
    Reservation = 7,
    Cancellation = 8,
    Change = 9,
    Amendment = 10,
    Event = 11,
    Refund = 12,
    DeletedItem = 13,
    CustomerCount = 14,
    ItemCounters = 15,
    CountPart = 16,
    UnknownSale = 17,
}

/// The hash of one record.
pub(crate) fn record_hash<T: Serialize>(kind: RecordKind, record: &T) -> u128 {
    codec::hash_of(kind as u8, record)
}

/// A record that has a share in the state hash.
pub(crate) trait Hashed: Serialize + Sized {
    const KIND: RecordKind;

    fn hash(&self) -> u128 {
        record_hash(Self::KIND, self)
    }
}

impl Hashed for Order {
    const KIND: RecordKind = RecordKind::Order;

    /// An order keeps the hash with which it was stored.
    fn hash(&self) -> u128 {
        let hash = || record_hash(Self::KIND, self);
        match &self.imported {
            Some(imported) if imported.is_draft() => draft::with(9, hash),
            _ => hash(),
        }
    }
}

impl Hashed for Item {
    const KIND: RecordKind = RecordKind::Item;

    fn hash(&self) -> u128 {
        if !self.has_split_hash {
            return record_hash(Self::KIND, self);
        }
        let mut rest = self.clone();
        let counters = rest.counter_hash();
        let shelves = rest.shelves.take().map_or(0, |all| {
            let words = [all.sums().hash.0, all.since.into(), self.id.into()];
            codec::hash128(Self::KIND as u8, words.map(u128::to_le_bytes).as_flattened())
        });
        rest.counters().into_iter().for_each(|counter| *counter = 0);
        record_hash(Self::KIND, &rest).wrapping_add(counters).wrapping_add(shelves)
    }
}

impl Item {
    /// The fields that a reservation, a sale or a shipment changes.
    fn counters(&mut self) -> [&mut u64; 8] {
        let Self { stock, reserved, sold, owed, allocated, waiting, version, updated_ms, .. } =
            self;
        [stock, reserved, sold, owed, allocated, waiting, version, updated_ms]
    }

    /// It covers the item's number, because the sum would not notice two items that swap counters.
    fn counter_hash(&mut self) -> u128 {
        let mut words = [self.id.to_le_bytes(); 9];
        words[1..].copy_from_slice(&self.counters().map(|counter| counter.to_le_bytes()));
        codec::hash128(RecordKind::ItemCounters as u8, words.as_flattened())
    }

    /// Changes only the [counters](Self::counters) of an item with this hash. Returns the new hash.
    #[inline]
    pub(crate) fn change_counters(&mut self, hash: u128, change: impl FnOnce(&mut Self)) -> u128 {
        let rest = self.has_split_hash.then(|| hash.wrapping_sub(self.counter_hash()));
        change(self);
        match rest {
            Some(rest) => rest.wrapping_add(self.counter_hash()),
            None => self.hash(),
        }
    }
}

impl Hashed for CountPart {
    const KIND: RecordKind = RecordKind::CountPart;
}

impl Hashed for super::UnknownSale {
    const KIND: RecordKind = RecordKind::UnknownSale;
}

impl Hashed for LedgerRow {
    const KIND: RecordKind = RecordKind::Ledger;
}

impl Hashed for Reservation {
    const KIND: RecordKind = RecordKind::Reservation;
}

impl Hashed for Cancellation {
    const KIND: RecordKind = RecordKind::Cancellation;
}

impl Hashed for Amendment {
    const KIND: RecordKind = RecordKind::Amendment;
}

impl Hashed for RefundRow {
    const KIND: RecordKind = RecordKind::Refund;
}

impl Hashed for KeyRecord {
    const KIND: RecordKind = RecordKind::Key;

    /// A checkout stores a reservation in a late form, and then the number of an order in the first
    /// form. In one group, each would be encoded twice.
    fn hash(&self) -> u128 {
        const ORDER_NUMBERS: u8 = 0;
        let (tag, is_order) = (Self::KIND as u8, matches!(self.outcome, Outcome::Ordered(_)));
        codec::hash_like(tag, if is_order { ORDER_NUMBERS } else { tag }, self)
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    fn sold(id: u64, stock: u64) -> Item {
        Item { id, stock, has_split_hash: true, ..Item::default() }
    }

    #[test]
    fn split_hash_finds_each_changed_field() {
        let item = sold(1, 5);
        let mut hashes = BTreeSet::from([
            item.hash(),
            Item { price_cents: 1, ..item.clone() }.hash(),
            Item { has_split_hash: false, ..item.clone() }.hash(),
        ]);
        for place in 0..8 {
            let mut changed = item.clone();
            let hash = changed.change_counters(item.hash(), |item| *item.counters()[place] += 1);
            assert_eq!(hash, changed.hash());
            hashes.insert(hash);
        }
        assert_eq!(hashes.len(), 11);
    }

    #[test]
    fn swapped_counters_change_the_sum() {
        let sum = |first, second| sold(1, first).hash().wrapping_add(sold(2, second).hash());
        assert_ne!(sum(5, 7), sum(7, 5));
    }
}
