//! The index that leads from a reference to the rows of the orders that may have it.
//!
//! Slots are only added, and the reader compares each order with the reference. So all versions of
//! a state share one index, and no outcome depends on its seed or on slots that are out of date.

use std::{
    fmt,
    hash::{BuildHasher, RandomState},
    ops::Range,
    sync::{
        Mutex, MutexGuard, OnceLock, PoisonError,
        atomic::{AtomicU64, Ordering},
    },
};

use xxhash_rust::xxh3::xxh3_64_with_seed;

use crate::{
    disk::{Level, level::REFERENCE_INDEX},
    model::{Command, reference_hash},
};

/// With ten million references, a part has 20 kB, of which a new slot moves half.
const PARTS: u16 = 4096;
/// A slot has 28 bits of a hash, and then a row. The part stands for 12 more bits, so among ten
/// million references one search in 100,000 reads an order in vain.
const ROW_MASK: u64 = (1 << 36) - 1;

/// Sorted slots.
type Part = Vec<u64>;

pub struct ReferenceIndex {
    /// Random, so that no client can fill one part.
    seed: u64,
    parts: OnceLock<Box<[Mutex<Part>]>>,
    /// The start and the end of [`missing`](Self::missing).
    missing: [AtomicU64; 2],
}

impl Default for ReferenceIndex {
    fn default() -> Self {
        let seed = RandomState::new().hash_one(());
        Self { seed, parts: OnceLock::new(), missing: Default::default() }
    }
}

impl fmt::Debug for ReferenceIndex {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "ReferenceIndex(without chunks {:?})", self.missing())
    }
}

fn lock(part: &Mutex<Part>) -> MutexGuard<'_, Part> {
    part.lock().unwrap_or_else(PoisonError::into_inner)
}

/// A `Vec` would double its memory.
fn make_room(part: &mut Part) {
    if part.len() == part.capacity() {
        part.reserve_exact(part.len() / 8 + 4);
    }
}

/// The number of lower slots. Hashes are spread evenly, so the search begins where the slot should
/// be. In a large store, each step of a plain binary search would miss the CPU's cache.
fn position(part: &[u64], slot: u64) -> usize {
    let guess = (u128::from(slot) * part.len() as u128) >> u64::BITS;
    let (guess, mut reach) = (usize::try_from(guess).expect("it is below the length"), 16);
    loop {
        let (start, end) = (guess.saturating_sub(reach), part.len().min(guess + reach));
        if (start == 0 || part[start] < slot) && (end == part.len() || part[end] >= slot) {
            return start + part[start..end].partition_point(|own| *own < slot);
        }
        reach *= 4;
    }
}

impl ReferenceIndex {
    fn parts(&self) -> &[Mutex<Part>] {
        self.parts.get_or_init(|| (0..PARTS).map(|_| Mutex::default()).collect())
    }

    /// The part of a hash, and its slot for row 0.
    fn place(&self, hash: u64) -> (usize, u64) {
        let mixed = xxh3_64_with_seed(&hash.to_le_bytes(), self.seed);
        (usize::try_from(mixed % u64::from(PARTS)).expect("it is small"), mixed & !ROW_MASK)
    }

    pub(crate) fn insert(&self, hash: u64, row: u64) {
        let (part, tag) = self.place(hash);
        let mut part = lock(&self.parts()[part]);
        let at = position(&part, tag | row);
        if part.get(at) != Some(&(tag | row)) {
            make_room(&mut part);
            part.insert(at, tag | row);
        }
    }

    /// Inserts the many rows of a start. Each part is sorted only once.
    pub(crate) fn insert_all<R>(&self, add: impl FnOnce(&mut dyn FnMut(u64, u64)) -> R) -> R {
        let mut parts = Vec::new();
        let result = add(&mut |hash, row| {
            if parts.is_empty() {
                parts.extend(self.parts().iter().map(lock));
            }
            let (part, tag) = self.place(hash);
            make_room(&mut parts[part]);
            parts[part].push(tag | row);
        });
        for mut part in parts {
            part.sort_unstable();
            part.dedup();
        }
        result
    }

    /// Lets `read` see those of some rows that may have a hash, in ascending order.
    pub(crate) fn rows<R>(
        &self,
        hash: u64,
        rows: Range<u64>,
        read: impl FnOnce(&mut dyn DoubleEndedIterator<Item = u64>) -> R,
    ) -> R {
        let (part, tag) = self.place(hash);
        let part = lock(&self.parts()[part]);
        let [start, end] = [rows.start, rows.end.max(rows.start)]
            .map(|row| position(&part, tag | row.min(ROW_MASK)));
        read(&mut part[start..end].iter().map(|slot| slot & ROW_MASK))
    }

    /// The chunks that an earlier version has written, and that no checkpoint has indexed yet. A
    /// reader must ask for them before it asks for rows.
    pub(crate) fn missing(&self) -> Range<u64> {
        let [start, end] = self.missing.each_ref().map(|chunk| chunk.load(Ordering::Acquire));
        start..end
    }

    pub(crate) fn set_missing(&self, chunks: Range<u64>) {
        self.missing[0].store(chunks.start, Ordering::Release);
        self.missing[1].store(chunks.end, Ordering::Release);
    }

    /// Whether the next checkpoints have old orders to index.
    pub fn is_being_built(&self, level: Level) -> bool {
        level >= REFERENCE_INDEX && !self.missing().is_empty()
    }

    /// Whether the proposer of a command must [search](crate::query::View::search_facts) first.
    /// It need not if `apply` finds no order but the one that it changes.
    pub fn needs_search(&self, command: &Command, level: Level) -> bool {
        let Some((reference, _)) = command.unique_reference() else {
            return command.needs_search();
        };
        let own = usize::from(matches!(command, Command::ChannelOrder(_)));
        level < REFERENCE_INDEX
            || self.is_being_built(level)
            || self.rows(reference_hash(reference), 0..u64::MAX, |rows| rows.nth(own).is_some())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rows_of_hash_are_sorted_and_distinct() {
        let index = ReferenceIndex::default();
        index.insert(1, 9);
        index.insert_all(|add| [(1, 9), (2, 5), (1, 0)].map(|(hash, row)| add(hash, row)));
        [4, 4].into_iter().for_each(|row| index.insert(1, row));
        let rows = |hash, rows| index.rows(hash, rows, |rows| Vec::from_iter(rows));
        assert_eq!(rows(1, 0..u64::MAX), [0, 4, 9]);
        assert_eq!([rows(1, 4..9), rows(2, 0..6), rows(3, 0..10)], [&[4][..], &[5], &[]]);
    }

    /// The namesakes of one reference can fill most of a part.
    #[test]
    fn position_is_right_in_uneven_parts() {
        for (even, namesakes) in [(0, 0), (1, 0), (300, 0), (0, 300), (300, 2000)] {
            let spread = (0..even).map(|at| u64::MAX / even * at);
            let mut part = Vec::from_iter(spread.chain((0..namesakes).map(|row| 1 << 62 | row)));
            part.sort_unstable();
            for slot in part.iter().flat_map(|own| [*own, own + 1]).chain([0, u64::MAX]) {
                assert_eq!(position(&part, slot), part.partition_point(|own| *own < slot));
            }
        }
    }

    #[test]
    fn similar_hashes_fill_parts_evenly_with_few_bytes() {
        const COUNT: usize = 200 * PARTS as usize;
        let index = ReferenceIndex::default();
        (0..COUNT as u64).for_each(|row| index.insert(row << 12, row));
        let slots = index.parts().iter().map(|part| lock(part).capacity());
        assert!(slots.clone().max() < Some(400));
        assert!(slots.sum::<usize>() * size_of::<u64>() <= 9 * COUNT);
    }
}
