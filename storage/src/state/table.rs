//! The two containers of records. Each keeps its own share of the state hash, so no change of a
//! record can forget it.

use std::{
    num::Wrapping,
    ops::{Deref, RangeBounds},
    sync::Arc,
};

use crate::{model::Hashed, packed::Sequence};

/// A record with its hash. Hashing is half of the work of a sale, so a change does not encode the
/// old record again. The hash is in bytes, because a number would need padding.
pub(super) type Entry<T> = (Arc<T>, [u8; 16]);

/// Records that change, by number.
#[derive(Debug, Clone)]
pub(crate) struct Table<T> {
    rows: imbl::OrdMap<u64, Entry<T>>,
    sum: Wrapping<u128>,
    /// The numbers that the current entry has written.
    dirty: Vec<u64>,
}

impl<T> Default for Table<T> {
    fn default() -> Self {
        Self { rows: imbl::OrdMap::new(), sum: Wrapping(0), dirty: Vec::new() }
    }
}

/// For the numbers and their count.
impl<T> Deref for Table<T> {
    type Target = imbl::OrdMap<u64, Entry<T>>;

    fn deref(&self) -> &Self::Target {
        &self.rows
    }
}

impl<T: Hashed + Clone> Table<T> {
    pub(crate) fn get(&self, id: &u64) -> Option<&Arc<T>> {
        self.rows.get(id).map(|(row, _)| row)
    }

    pub(crate) fn range(
        &self,
        ids: impl RangeBounds<u64>,
    ) -> impl DoubleEndedIterator<Item = (&u64, &Arc<T>)> {
        self.rows.range(ids).map(|(id, (row, _))| (id, row))
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = (&u64, &Arc<T>)> {
        self.range(..)
    }

    pub(crate) fn values(&self) -> impl Iterator<Item = &Arc<T>> {
        self.rows.values().map(|(row, _)| row)
    }

    pub(super) fn sum(&self) -> u128 {
        self.sum.0
    }

    /// Stores a record, and returns the one that it replaces.
    pub(super) fn insert(&mut self, id: u64, row: Arc<T>) -> Option<Arc<T>> {
        let hash = row.hash();
        self.dirty.push(id);
        self.sum += hash;
        let (before, hash) = self.rows.insert(id, (row, hash.to_le_bytes()))?;
        self.sum -= u128::from_le_bytes(hash);
        Some(before)
    }

    /// Changes an existing record: in place, unless a reader still holds it. `change` gets
    /// its hash, and returns the new one.
    pub(super) fn update(&mut self, id: u64, change: impl FnOnce(&mut T, u128) -> u128) {
        let (row, stored) = self.rows.get_mut(&id).expect("the caller has read the record");
        let hash = change(Arc::make_mut(row), u128::from_le_bytes(*stored));
        debug_assert_eq!(hash, row.hash());
        self.dirty.push(id);
        self.sum += hash;
        self.sum -= u128::from_le_bytes(std::mem::replace(stored, hash.to_le_bytes()));
    }

    pub(super) fn remove(&mut self, id: u64) -> Option<Arc<T>> {
        let (before, hash) = self.rows.remove(&id)?;
        self.dirty.push(id);
        self.sum -= u128::from_le_bytes(hash);
        Some(before)
    }

    pub(super) fn take_dirty<E>(&mut self, into: &mut Vec<E>, effect: impl FnMut(u64) -> E) {
        move_dirty(&mut self.dirty, into, effect);
    }
}

/// Turns the numbers of changed records into effects. Most such lists are empty after an entry.
#[inline]
pub(super) fn move_dirty<E>(dirty: &mut Vec<u64>, into: &mut Vec<E>, effect: impl FnMut(u64) -> E) {
    if !dirty.is_empty() {
        into.extend(dirty.drain(..).map(effect));
    }
}

/// Records that are appended, and never pruned. The sum includes those that have left memory.
#[derive(Debug, Clone)]
pub(super) struct RowLog<T> {
    pub(super) rows: Sequence<Arc<T>>,
    pub(super) sum: Wrapping<u128>,
}

impl<T: Hashed> RowLog<T> {
    pub(super) fn new(rows: Sequence<Arc<T>>, sum: u128) -> Self {
        Self { rows, sum: Wrapping(sum) }
    }

    /// Adds a row and returns its number.
    pub(super) fn push(&mut self, row: Arc<T>) -> u64 {
        self.sum += row.hash();
        self.rows.push(row)
    }
}

impl<T: Hashed> Default for RowLog<T> {
    fn default() -> Self {
        Self::new(Sequence::default(), 0)
    }
}
