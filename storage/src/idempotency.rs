//! Idempotency records, and the index that finds them by key.
//!
//! A request with an idempotency key has a [`KeyClaim`](crate::command::KeyClaim). `apply` stores
//! the outcome of the first such request in a [`KeyRecord`], and answers retries from the record.
//!
//! Keys that servers have generated are in a pool of their own, so that they displace no key of
//! a client. The records of both pools share one range of numbers, and so one kind of chunk.

use std::{
    hash::{BuildHasherDefault, Hasher},
    ops::{Index, IndexMut},
};

use serde::{Deserialize, Serialize};

use crate::{
    codec,
    command::{KeyHash, Outcome},
    ids::{LogIndex, LogTimeMs},
    level::Level,
    sequence::Sequence,
};

/// The feature level from which claims have [`since`](crate::command::KeyClaim::since) and
/// [`is_generated`](crate::command::KeyClaim::is_generated).
pub const DATED_CLAIMS: Level = Level::new(7);

/// The outcome of a request that carried an idempotency key. Written by the same log entry as the
/// effect, so that the effect happens once.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeyRecord {
    /// The hash of the key.
    pub key: KeyHash,
    /// The fingerprint of the request.
    #[serde(with = "codec::bytes16")]
    pub fingerprint: [u8; 16],
    /// The outcome of the request.
    pub outcome: Outcome,
    /// Log index of the request.
    pub index: LogIndex,
    /// Log time of the request. The retention period starts here.
    pub at_ms: LogTimeMs,
}

/// The origin of a key. A key has records in one pool only.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Pool {
    /// Clients, and all keys below the level [`DATED_CLAIMS`].
    Client,
    /// Facades and nodes.
    Generated,
}

impl Pool {
    pub(crate) const ALL: [Self; 2] = [Self::Client, Self::Generated];

    /// The number of its first record. It is the start of a chunk, and no store has as many keys.
    pub(crate) const fn first(self) -> u64 {
        match self {
            Self::Client => 0,
            Self::Generated => 1 << 52,
        }
    }

    /// The pool of the record with this number.
    pub(crate) fn of(number: u64) -> Self {
        if number < Self::Generated.first() { Self::Client } else { Self::Generated }
    }
}

/// The idempotency records of a state. Indexed by [`Pool`].
#[derive(Debug, Clone)]
pub(crate) struct KeyRecords {
    pools: [Sequence<KeyRecord>; 2],
    /// For each pool: no record of a later entry than this one was pruned. Maintained from the
    /// level [`DATED_CLAIMS`] on.
    pub(crate) pruned_up_to: [LogIndex; 2],
}

/// The counters of [`KeyRecords`] that the level [`DATED_CLAIMS`] added.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct KeyCounters {
    /// The number of generated keys that were pruned.
    pub(crate) generated_pruned: u64,
    /// The number of generated keys that were ever stored.
    pub(crate) generated: u64,
    pub(crate) pruned_up_to: [LogIndex; 2],
}

impl KeyRecords {
    /// No records, after this many of clients and with these counters.
    pub(crate) fn starting_at(client_base: u64, counters: KeyCounters) -> Self {
        let bases = [client_base, Pool::Generated.first() + counters.generated_pruned];
        let pools = bases.map(|base| Sequence::with_rows(base, []));
        Self { pools, pruned_up_to: counters.pruned_up_to }
    }

    pub(crate) fn counters(&self) -> KeyCounters {
        let (generated, first) = (&self[Pool::Generated], Pool::Generated.first());
        KeyCounters {
            generated_pruned: generated.base() - first,
            generated: generated.next() - first,
            pruned_up_to: self.pruned_up_to,
        }
    }

    pub(crate) fn get(&self, number: u64) -> Option<&KeyRecord> {
        self[Pool::of(number)].get(number)
    }

    /// Whether a number is that of a pruned record.
    pub(crate) fn is_pruned(&self, number: u64) -> bool {
        number < self[Pool::of(number)].base()
    }

    pub(crate) fn oldest(&self, pool: Pool) -> Option<&KeyRecord> {
        self[pool].get(self[pool].base())
    }

    pub(crate) fn count(&self, pool: Pool) -> u64 {
        self[pool].next() - self[pool].base()
    }

    /// The number of records that were ever stored.
    pub(crate) fn stored(&self) -> u64 {
        self[Pool::Client].next() + (self[Pool::Generated].next() - Pool::Generated.first())
    }

    /// All records with their numbers, in the order of these.
    pub(crate) fn numbered(&self) -> impl Iterator<Item = (u64, &KeyRecord)> {
        self.pools.iter().flat_map(|pool| (pool.base()..).zip(pool.from(0)))
    }
}

impl Default for KeyRecords {
    fn default() -> Self {
        Self::starting_at(0, KeyCounters::default())
    }
}

impl Index<Pool> for KeyRecords {
    type Output = Sequence<KeyRecord>;

    fn index(&self, pool: Pool) -> &Self::Output {
        &self.pools[pool as usize]
    }
}

impl IndexMut<Pool> for KeyRecords {
    fn index_mut(&mut self, pool: Pool) -> &mut Self::Output {
        &mut self.pools[pool as usize]
    }
}

// The iteration order of this map has no effect, and its hasher is fixed.
#[allow(clippy::disallowed_types)]
type Part = std::collections::HashMap<KeyHash, u64, BuildHasherDefault<PassThrough>>;

/// Number of parts of the index: one for each value of a byte.
const PARTS: usize = 256;

/// The number of the newest record of each key.
///
/// An entry stays when its record expires, because removing it would cost one more cache miss in
/// each sale. Stale entries are removed together when their part is full.
///
/// The index has many parts, because a map that grows moves all its entries at once: for a million
/// keys that would take as long as thousands of sales, on every node at the same log entry.
#[derive(Debug)]
pub(crate) struct KeyIndex(Box<[Part]>);

impl KeyIndex {
    /// The index of these records.
    pub(crate) fn of(records: &KeyRecords) -> Self {
        let count = records.count(Pool::Client) + records.count(Pool::Generated);
        let mut index = Self::with_capacity(usize::try_from(count).expect("they are in memory"));
        for (number, record) in records.numbered() {
            index.insert(record.key, number, records);
        }
        index
    }

    fn with_capacity(count: usize) -> Self {
        Self(std::iter::repeat_with(|| Self::part(count / PARTS)).take(PARTS).collect())
    }

    fn part(capacity: usize) -> Part {
        Part::with_capacity_and_hasher(capacity, BuildHasherDefault::default())
    }

    /// Stores the number of a key's newest record.
    pub(crate) fn insert(&mut self, key: KeyHash, number: u64, records: &KeyRecords) {
        let part = &mut self.0[usize::from(key.0[0])];
        if part.len() == part.capacity() {
            let current = part.iter().filter(|(_, number)| !records.is_pruned(**number));
            // A third more, so that most inserts need no copy.
            let mut larger = Self::part(current.clone().count() * 4 / 3 + 1);
            larger.extend(current);
            *part = larger;
        }
        part.insert(key, number);
    }

    /// The number of a key's newest record, which may have expired.
    pub(crate) fn get(&self, key: &KeyHash) -> Option<u64> {
        self.0[usize::from(key.0[0])].get(key).copied()
    }

    /// Whether the index finds exactly these records.
    pub(crate) fn is_consistent_with(&self, records: &KeyRecords) -> bool {
        let rebuilt = Self::of(records);
        self.0.iter().zip(rebuilt.0).all(|(part, rebuilt)| {
            let found = part.iter().filter(|(_, number)| !records.is_pruned(**number));
            found.map(|(key, number)| (*key, *number)).collect::<Part>() == rebuilt
        })
    }
}

impl Default for KeyIndex {
    fn default() -> Self {
        Self::with_capacity(0)
    }
}

/// A hasher for keys that are hashes already: uses their words unchanged.
#[derive(Debug, Default, Clone, Copy)]
struct PassThrough(u64);

impl Hasher for PassThrough {
    fn finish(&self) -> u64 {
        self.0
    }

    fn write(&mut self, bytes: &[u8]) {
        for chunk in bytes.chunks(8) {
            let mut word = [0; 8];
            word[..chunk.len()].copy_from_slice(chunk);
            self.0 = self.0.rotate_left(29) ^ u64::from_le_bytes(word);
        }
    }
}
