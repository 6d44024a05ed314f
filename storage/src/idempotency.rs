//! Idempotency records, and the index that finds them by key.
//!
//! A request with an idempotency key has a [`KeyClaim`](crate::command::KeyClaim). `apply` stores
//! the outcome of the first such request in a [`KeyRecord`], and answers retries from the record.

use std::hash::{BuildHasherDefault, Hasher};

use serde::{Deserialize, Serialize};

use crate::{
    codec,
    command::{KeyHash, Outcome},
    ids::{LogIndex, LogTimeMs},
    sequence::Sequence,
};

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
    pub(crate) fn of(records: &Sequence<KeyRecord>) -> Self {
        let count = usize::try_from(records.next() - records.base()).expect("they are in memory");
        let mut index = Self::with_capacity(count);
        for (number, record) in (records.base()..).zip(records.from(0)) {
            index.insert(record.key, number, 0);
        }
        index
    }

    fn with_capacity(count: usize) -> Self {
        Self(std::iter::repeat_with(|| Self::part(count / PARTS)).take(PARTS).collect())
    }

    fn part(capacity: usize) -> Part {
        Part::with_capacity_and_hasher(capacity, BuildHasherDefault::default())
    }

    /// Stores the number of a key's newest record. Records below `base` have expired.
    pub(crate) fn insert(&mut self, key: KeyHash, number: u64, base: u64) {
        let part = &mut self.0[usize::from(key.0[0])];
        if part.len() == part.capacity() {
            let current = part.iter().filter(|(_, number)| **number >= base);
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
    pub(crate) fn is_consistent_with(&self, records: &Sequence<KeyRecord>) -> bool {
        let rebuilt = Self::of(records);
        self.0.iter().zip(rebuilt.0).all(|(part, rebuilt)| {
            let found = part.iter().filter(|(_, number)| **number >= records.base());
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
