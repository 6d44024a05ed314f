//! The units of an item at each location. An item that has only ever lain at `main` has no such
//! record, because its counters say it all.

use std::{num::Wrapping, sync::Arc};

use serde::{Deserialize, Serialize};

use super::{Bound, LogIndex, LogTimeMs, location_key};
use crate::disk::{Since, codec};

/// No kind of record has this number.
const HASH_SEED: u8 = 20;

/// An item at a location.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Shelf {
    #[serde(deserialize_with = "crate::disk::texts::shared")]
    pub location: Arc<str>,
    /// A copy of the location's switch, so that a change of it can reach the items one by one.
    pub is_pooled: bool,
    /// Negative for unbooked units.
    pub units: i128,
    pub safety: u32,
    /// The time of its last count; 0 without one.
    pub counted_ms: LogTimeMs,
    /// The units that both its last count and the books had, less the sales from before that count
    /// which were reported since. A late sale of more units has taken the shelf below zero. It
    /// ends at 255, so that it takes no further memory.
    #[serde(with = "Since::<16>")]
    pub(crate) agreed: Option<u8>,
    /// The `new_goods` of its last count. If the count agreed with 3 lamps in the books, and an
    /// earlier sale of 1 is then reported, the count has found 1. This decides whether that lamp is
    /// withheld.
    #[serde(with = "Since::<16>")]
    pub(crate) new_goods: Option<bool>,
    /// `None` without bound promises.
    #[serde(with = "Since::<16>")]
    pub(crate) bound: Option<Box<Bound>>,
    /// The units that it should have available; 0 without a minimum.
    #[serde(with = "Since::<17>")]
    pub minimum: u32,
}

impl Shelf {
    pub(crate) fn empty(location: &Arc<str>, is_pooled: bool) -> Self {
        Self {
            location: Arc::clone(location),
            is_pooled,
            units: 0,
            safety: 0,
            counted_ms: 0,
            agreed: None,
            new_goods: None,
            bound: None,
            minimum: 0,
        }
    }

    pub fn on_hand(&self) -> u64 {
        clamped(self.units)
    }

    pub fn unbooked(&self) -> u64 {
        clamped(self.units.saturating_neg())
    }

    pub(crate) fn counters(&self) -> Bound {
        self.bound.as_deref().copied().unwrap_or_default()
    }

    pub(crate) fn change_bound<R>(&mut self, change: impl FnOnce(&mut Bound) -> R) -> R {
        let mut bound = self.counters();
        let result = change(&mut bound);
        self.bound = (bound != Bound::default()).then(|| Box::new(bound));
        result
    }

    /// The reserved and the unshipped units that are bound to it.
    pub fn bound(&self) -> u64 {
        self.bound.as_ref().map_or(0, |it| it.in_holds().saturating_add(it.in_orders()))
    }

    /// Its units beyond those; negative if it lacks some.
    pub fn spare(&self) -> i128 {
        self.units - i128::from(self.bound())
    }

    /// Whether readers see it. The others only remember a count.
    pub fn is_in_use(&self) -> bool {
        self.units != 0 || self.safety > 0 || self.minimum > 0 || self.bound.is_some()
    }

    /// Its units in the pool. Bound ones are outside of it.
    pub(crate) fn pooled(&self) -> u64 {
        if self.is_pooled { clamped(self.spare()) } else { 0 }
    }

    /// Those of them that are its safety stock.
    pub(crate) fn kept(&self) -> u64 {
        self.pooled().min(self.safety.into())
    }

    fn hash(&self) -> u128 {
        let location = location_key(&self.location);
        let levels = i128::from(self.safety) + (i128::from(self.minimum) << u32::BITS);
        let flags = i128::from(self.is_pooled) + self.agreed.map_or(0, |it| 2 + 2 * i128::from(it));
        let flags = flags + self.new_goods.map_or(0, |it| 1024 << u8::from(it));
        let words = [self.units, location.into(), self.counted_ms.into(), levels, flags];
        let hash = codec::hash128(HASH_SEED, words.map(i128::to_le_bytes).as_flattened());
        self.bound.as_ref().map_or(hash, |bound| codec::hash_of(HASH_SEED, &(hash, bound)))
    }
}

pub(crate) fn clamped(units: i128) -> u64 {
    units.max(0).try_into().unwrap_or(u64::MAX)
}

/// The sums over the shelves of an item, so that a sale reads none of them.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct ShelfSums {
    pub(crate) on_hand: i128,
    pub(crate) unbooked: i128,
    pub(crate) pooled: i128,
    pub(crate) kept: i128,
    /// The bound units of reservations and of orders, and those that their shelves lack.
    pub(crate) in_holds: i128,
    pub(crate) in_orders: i128,
    pub(crate) lacking: i128,
    pub(crate) hash: Wrapping<u128>,
}

impl ShelfSums {
    fn of(shelves: &[Shelf]) -> Self {
        let mut sums = Self::default();
        shelves.iter().for_each(|shelf| sums.add(shelf, 1));
        sums
    }

    fn add(&mut self, shelf: &Shelf, sign: i128) {
        self.on_hand += sign * i128::from(shelf.on_hand());
        self.unbooked += sign * i128::from(shelf.unbooked());
        self.pooled += sign * i128::from(shelf.pooled());
        self.kept += sign * i128::from(shelf.kept());
        if let Some(bound) = &shelf.bound {
            self.in_holds += sign * i128::from(bound.in_holds());
            self.in_orders += sign * i128::from(bound.in_orders());
            self.lacking += sign * i128::from(shelf.bound().saturating_sub(shelf.on_hand()));
        }
        self.hash += shelf.hash().wrapping_mul(sign.cast_unsigned());
    }
}

/// The shelves of an item.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "(Vec<Shelf>, LogIndex)")]
pub struct Shelves {
    /// By the name of the location.
    all: Vec<Shelf>,
    /// From this entry on, the ledger has a row for each movement of a shelf.
    pub(crate) since: LogIndex,
    #[serde(skip)]
    sums: ShelfSums,
    /// The units that the pool has gained, and that the item's counters lack so far. Like `changed`
    /// it is empty in a stored item.
    #[serde(skip)]
    pub(crate) gained: i128,
    #[serde(skip)]
    pub(crate) changed: Vec<Arc<str>>,
}

impl From<(Vec<Shelf>, LogIndex)> for Shelves {
    fn from((all, since): (Vec<Shelf>, LogIndex)) -> Self {
        Self { sums: ShelfSums::of(&all), all, since, gained: 0, changed: Vec::new() }
    }
}

impl Shelves {
    pub(crate) fn all(&self) -> &[Shelf] {
        &self.all
    }

    pub(crate) fn sums(&self) -> &ShelfSums {
        &self.sums
    }

    fn position(&self, location: &str) -> Result<usize, usize> {
        self.all.binary_search_by(|shelf| (*shelf.location).cmp(location))
    }

    pub(crate) fn get(&self, location: &str) -> Option<&Shelf> {
        self.position(location).ok().map(|at| &self.all[at])
    }

    /// Adds or replaces a shelf. One without any content takes no memory.
    pub(crate) fn put(&mut self, shelf: Shelf) {
        let (pooled, found) = (self.sums.pooled, self.position(&shelf.location));
        if let Ok(at) = found {
            self.sums.add(&self.all.remove(at), -1);
        }
        if !self.changed.contains(&shelf.location) {
            self.changed.push(Arc::clone(&shelf.location));
        }
        if shelf.is_in_use() || shelf.counted_ms > 0 {
            self.sums.add(&shelf, 1);
            self.all.reserve_exact(1);
            self.all.insert(found.unwrap_or_else(|at| at), shelf);
        }
        self.gained += self.sums.pooled - pooled;
    }

    pub(crate) fn is_consistent(&self) -> bool {
        self.all.is_sorted_by(|one, next| one.location < next.location)
            && self.sums == ShelfSums::of(&self.all)
            && (self.gained, self.changed.len()) == (0, 0)
    }
}
