//! A persistent map from texts to numbers, for the look-ups of each sale.
//!
//! A tree that is sorted by text follows a pointer for each comparison, and most of them miss the
//! CPU's cache. This tree is sorted by a hash first, so it reads only the text that it finds. Texts
//! with equal hashes are sorted by themselves, so chosen ones make it no slower than a plain tree.

use std::{cmp::Ordering, sync::Arc};

use equivalent::{Comparable, Equivalent};

use crate::disk::codec;

type Key = (u64, Arc<str>);

/// A key that borrows its text.
struct Wanted<'a>(u64, &'a str);

impl<'a> Wanted<'a> {
    fn of(text: &'a str) -> Self {
        Self(codec::hash64(0, text.as_bytes()), text)
    }
}

impl Equivalent<Key> for Wanted<'_> {
    fn equivalent(&self, key: &Key) -> bool {
        self.compare(key).is_eq()
    }
}

impl Comparable<Key> for Wanted<'_> {
    fn compare(&self, (hash, text): &Key) -> Ordering {
        self.0.cmp(hash).then_with(|| self.1.cmp(text))
    }
}

#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct TextMap(imbl::OrdMap<Key, u64>);

impl TextMap {
    pub(crate) fn get(&self, text: &str) -> Option<&u64> {
        self.0.get(&Wanted::of(text))
    }

    pub(super) fn insert(&mut self, text: &Arc<str>, number: u64) {
        self.0.insert((Wanted::of(text).0, Arc::clone(text)), number);
    }

    pub(super) fn remove(&mut self, text: &str) {
        self.0.remove(&Wanted::of(text));
    }

    pub(super) fn len(&self) -> usize {
        self.0.len()
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn texts_with_equal_hashes_stay_apart() {
        let keys = (0..100u64).map(|number| ((7, Arc::from(format!("SKU-{number}"))), number));
        let map: imbl::OrdMap<Key, u64> = keys.collect();
        for number in 0..100 {
            assert_eq!(map.get(&Wanted(7, &format!("SKU-{number}"))), Some(&number));
        }
        assert_eq!([Wanted(7, "SKU-"), Wanted(8, "SKU-1")].map(|key| map.get(&key)), [None; 2]);
    }
}
