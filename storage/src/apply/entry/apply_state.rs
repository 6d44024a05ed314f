//! The state that log entries are applied to: a [`State`] and the index of the idempotency keys.
//!
//! Only `apply` reads the index, once for each entry. In a persistent map it would cost more than
//! the rest of a sale. So it is no part of [`State`], of which readers get clones: it is changed in
//! place, and rebuilt when the state is replaced.

use std::{collections::BTreeMap, sync::Arc};

use super::overdue::OverdueIndex;
use crate::{
    Result,
    model::{KeyClaim, KeyHash, KeyRecord, LogTimeMs, Pool},
    packed::{History, Packed},
    state::{KeyIndex, State, Tag},
};

/// A state that log entries are applied to.
#[derive(Debug, Default)]
pub struct ApplyState {
    pub(crate) state: State,
    /// Has every key in `state.keys`.
    index: KeyIndex,
    /// The newest record of each key of the current entry that has one, and its pool.
    fetched: BTreeMap<KeyHash, (Pool, KeyRecord)>,
    pub(crate) overdue: OverdueIndex,
}

impl ApplyState {
    /// Continues from a state.
    pub fn new(state: State) -> Self {
        let index = KeyIndex::of(&state.keys);
        Self { state, index, fetched: BTreeMap::new(), overdue: OverdueIndex::default() }
    }

    /// The state.
    pub fn state(&self) -> &State {
        &self.state
    }

    /// See [`State::set_raft`].
    pub fn set_raft(&mut self, bytes: Arc<[u8]>) {
        self.state.set_raft(bytes);
    }

    /// Reads old records from this copy of the history from now on.
    pub fn set_history(&mut self, history: &Arc<History>) {
        self.state.set_history(history);
    }

    /// See [`State::evict_packed`].
    pub fn evict_packed(&mut self, packed: Packed) {
        self.state.evict_packed(packed);
    }

    /// The numbers of the records that may have a key.
    pub(crate) fn record_numbers(&self, key: &KeyHash) -> impl Iterator<Item = u64> {
        self.index.find(Tag::of(key), &self.state.keys)
    }

    /// A copy whose index has only these keys, for [`replays`](Self::replays) on another thread.
    pub fn with_keys(&self, claims: &[KeyClaim]) -> Self {
        let mut index = KeyIndex::default();
        for claim in claims {
            for number in self.record_numbers(&claim.key) {
                index.insert(Tag::of(&claim.key), number, &self.state.keys);
            }
        }
        Self { state: self.state.clone(), index, ..Self::default() }
    }

    /// Whether a record has expired at a log time, and a claim has the same outcome with it as
    /// without it. A batch can reuse a thousand such keys in as many chunks, so none is read.
    fn is_spent(&self, number: u64, claim: &KeyClaim, now_ms: LogTimeMs) -> bool {
        let (keys, now_ms) = (&self.state.keys, now_ms.max(self.state.log_time_ms()));
        // Otherwise the record decides the pool of its successor.
        let is_of_client = Pool::of(number) == Pool::Client && !claim.is_generated;
        is_of_client
            && keys[Pool::Client].end_of_chunk(number).is_some_and(|newest| {
                self.state.is_key_expired(newest.at_ms, now_ms)
                    && claim.since.is_none_or(|since| newest.index <= since)
            })
    }

    /// Reads the records for the claims of an entry with this stamp, before it has any effect. Only
    /// their keys can be looked up afterwards.
    pub(crate) fn fetch_keys<'a>(
        &mut self,
        claims: impl Iterator<Item = &'a KeyClaim>,
        stamp_ms: LogTimeMs,
    ) -> Result<()> {
        if !self.fetched.is_empty() {
            self.fetched.clear();
        }
        let records = &self.state.keys;
        let mut found = Vec::new();
        for claim in claims {
            let numbers = self.record_numbers(&claim.key);
            let needed = numbers.filter(|number| !self.is_spent(*number, claim, stamp_ms));
            found.extend(needed.map(|number| (number, claim.key)));
        }
        // Each chunk is read once, and the newest record of a key comes last.
        found.sort_unstable();
        for (number, key) in found {
            let record = records.get(number, self.state.history().as_deref())?;
            if record.key == key {
                self.fetched.insert(key, (Pool::of(number), record));
            }
        }
        Ok(())
    }

    /// The record that a key had before the current entry. It may have expired.
    pub(crate) fn key(&self, key: &KeyHash) -> Option<&KeyRecord> {
        self.fetched.get(key).map(|(_, record)| record)
    }

    /// The pool for a new record of a key: that of its expired record, if it has one. Otherwise the
    /// newer record could be pruned first.
    fn pool_of(&self, key: &KeyHash, is_generated: bool) -> Pool {
        match self.fetched.get(key) {
            Some((pool, _)) => *pool,
            None if is_generated => Pool::Generated,
            None => Pool::Client,
        }
    }

    /// Adds an idempotency record.
    pub(crate) fn push_key(&mut self, record: KeyRecord, is_generated: bool) {
        let key = record.key;
        let number = self.state.keys.push(self.pool_of(&key, is_generated), record);
        self.index.insert(Tag::of(&key), number, &self.state.keys);
    }

    /// Whether the index finds exactly the records in the state.
    pub fn key_index_is_consistent(&self) -> bool {
        self.index.is_consistent_with(&self.state.keys)
    }
}
