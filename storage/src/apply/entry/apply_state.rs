//! The state that log entries are applied to: a [`State`] and the index of the idempotency keys.
//!
//! Only `apply` reads the index, once for each entry. In a persistent map it would cost more than
//! the rest of a sale. So it is no part of [`State`], of which readers get clones: it is changed in
//! place, and rebuilt when the state is replaced.

use std::{collections::BTreeMap, sync::Arc};

use super::overdue::OverdueIndex;
use crate::{
    Result,
    disk::level::CHANNEL_KEYS,
    model::{Author, KeyClaim, KeyHash, KeyRecord, LogTimeMs, Pool},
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
    /// The channel whose set of keys the current entry uses.
    key_channel: Option<Arc<str>>,
    pub(crate) overdue: OverdueIndex,
}

impl ApplyState {
    /// Continues from a state.
    pub fn new(state: State) -> Self {
        let index = KeyIndex::of(&state.keys);
        Self { state, index, ..Self::default() }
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

    /// The channel whose set of keys an author uses. The claims of a confined author arrive with
    /// the keys of its channel.
    pub(crate) fn key_channel_of<'a>(&self, author: &'a Author) -> Option<&'a Arc<str>> {
        author
            .channel
            .as_ref()
            .filter(|_| !author.is_confined && self.state.level() >= CHANNEL_KEYS)
    }

    pub(crate) fn use_keys_of(&mut self, author: &Author) {
        self.key_channel = self.key_channel_of(author).cloned();
    }

    /// The key under which the current entry stores the record of a claim.
    pub(crate) fn stored_key(&self, claim: &KeyClaim) -> KeyHash {
        claim.key_in(self.key_channel.as_ref())
    }

    /// The records that may be that of a claim, each with the key that it would have. The first
    /// attempt of a request may be from the time when all channels shared their keys.
    pub(crate) fn candidates(
        &self,
        claim: &KeyClaim,
        channel: Option<&Arc<str>>,
    ) -> impl Iterator<Item = (u64, KeyHash)> {
        let own_key = claim.key_in(channel);
        let shared_key = (own_key != claim.key).then_some(claim.key);
        shared_key.into_iter().chain([own_key]).flat_map(|key| {
            self.index.find(Tag::of(&key), &self.state.keys).map(move |number| (number, key))
        })
    }

    /// A copy whose index has only these keys, for [`replays`](Self::replays) on another thread.
    pub fn with_keys(&self, claims: &[KeyClaim], author: &Author) -> Self {
        let (mut index, channel) = (KeyIndex::default(), self.key_channel_of(author));
        for (number, key) in claims.iter().flat_map(|claim| self.candidates(claim, channel)) {
            index.insert(Tag::of(&key), number, &self.state.keys);
        }
        let key_channel = channel.cloned();
        Self { state: self.state.clone(), index, key_channel, ..Self::default() }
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
            let candidates = self.candidates(claim, self.key_channel.as_ref());
            let needed = candidates.filter(|(number, _)| !self.is_spent(*number, claim, stamp_ms));
            found.extend(needed.map(|(number, key)| (number, key, claim)));
        }
        // Each chunk is read once, and the newest record of a key comes last.
        found.sort_unstable_by_key(|(number, ..)| *number);
        for (number, key, claim) in found {
            let record = records.get(number, self.state.history().as_deref())?;
            let is_first_attempt = record.index <= self.state.cluster.keys_shared_up_to()
                && record.fingerprint == claim.fingerprint;
            if record.key == key && (is_first_attempt || key == self.stored_key(claim)) {
                self.fetched.insert(claim.key, (Pool::of(number), record));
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
    pub(crate) fn push_key(&mut self, record: KeyRecord, claim: &KeyClaim) {
        let key = record.key;
        let number = self.state.keys.push(self.pool_of(&claim.key, claim.is_generated), record);
        self.index.insert(Tag::of(&key), number, &self.state.keys);
    }

    /// Whether the index finds exactly the records in the state.
    pub fn key_index_is_consistent(&self) -> bool {
        self.index.is_consistent_with(&self.state.keys)
    }
}
