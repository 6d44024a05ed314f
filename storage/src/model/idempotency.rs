//! Idempotency records.
//!
//! A request with an idempotency key has a [`KeyClaim`](crate::model::KeyClaim). `apply` stores
//! the outcome of the first such request in a [`KeyRecord`], and answers retries from the record.
//!
//! Keys that servers have generated are in a pool of their own, so that they displace no key of
//! a client. The records of both pools share one range of numbers, and so one kind of chunk.

use serde::{Deserialize, Serialize};

use super::{KeyHash, LogIndex, LogTimeMs, Outcome};
use crate::disk::codec;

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
    /// Clients, and all keys below the level `DATED_CLAIMS`.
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

/// The counters of `KeyRecords` that the level `DATED_CLAIMS` added.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct KeyCounters {
    /// The number of generated keys that were pruned.
    pub(crate) generated_pruned: u64,
    /// The number of generated keys that were ever stored.
    pub(crate) generated: u64,
    pub(crate) pruned_up_to: [LogIndex; 2],
}
