//! The state that log entries are applied to: a [`State`] and the index of the idempotency keys.
//!
//! Only `apply` reads the index, once for each entry. In a persistent map it would cost more than
//! the rest of a sale. So it is no part of [`State`], of which readers get clones: it is changed in
//! place, and rebuilt when the state is replaced.

use std::sync::Arc;

use crate::{
    apply::Effects,
    checkpoint::DirtyPages,
    command::KeyHash,
    history::History,
    idempotency::{KeyIndex, KeyRecord, Pool},
    state::{Packed, State},
};

/// A state that log entries are applied to.
#[derive(Debug, Default)]
pub struct ApplyState {
    pub(crate) state: State,
    /// Has every key in `state.keys`.
    index: KeyIndex,
}

impl ApplyState {
    /// Continues from a state.
    pub fn new(state: State) -> Self {
        let index = KeyIndex::of(&state.keys);
        Self { state, index }
    }

    /// The state.
    pub fn state(&self) -> &State {
        &self.state
    }

    /// See [`State::set_raft`].
    pub fn set_raft(&mut self, bytes: Arc<[u8]>) {
        self.state.raft = bytes;
    }

    /// Reads old orders from this copy of the history from now on.
    pub fn set_history(&mut self, history: &Arc<History>) {
        self.state.history = Arc::downgrade(history);
    }

    /// See [`State::evict_packed`].
    pub fn evict_packed(&mut self, packed: Packed) {
        self.state.evict_packed(packed);
    }

    /// The bytes that long titles may add to the next checkpoint since the last call. Moves the
    /// changed reservations from `effects` to `dirty`, because their pages are written whole.
    pub fn take_title_bytes(&mut self, effects: &mut Effects, dirty: &mut DirtyPages) -> usize {
        let changed = effects.reservations.drain(..);
        let reservations: usize = changed.map(|id| dirty.add_reservation(&self.state, id)).sum();
        reservations + std::mem::take(&mut self.state.title_bytes)
    }

    /// The record of a key.
    pub(crate) fn key(&self, key: &KeyHash) -> Option<&KeyRecord> {
        self.state.keys.get(self.index.get(key)?)
    }

    /// Whether any of these keys may have a record. Looks up all of them, found or not, so that the
    /// CPU waits for several cache misses at a time.
    pub(crate) fn may_have_any_key(&self, keys: impl Iterator<Item = KeyHash>) -> bool {
        keys.filter(|key| self.index.get(key).is_some()).count() > 0
    }

    /// The pool for a new record of a key: that of its expired record, if it has one. Otherwise the
    /// newer record could be pruned first, and only a rebuilt index would find the older one.
    fn pool_of(&self, key: &KeyHash, is_generated: bool) -> Pool {
        let keys = &self.state.keys;
        if !is_generated && keys.count(Pool::Generated) == 0 {
            return Pool::Client;
        }
        match self.index.get(key).filter(|number| !keys.is_pruned(*number)) {
            Some(number) => Pool::of(number),
            None if is_generated => Pool::Generated,
            None => Pool::Client,
        }
    }

    /// Adds an idempotency record.
    pub(crate) fn push_key(&mut self, record: KeyRecord, is_generated: bool) {
        let key = record.key;
        let number = self.state.push_key(self.pool_of(&key, is_generated), record);
        self.index.insert(key, number, &self.state.keys);
    }

    /// Adds idempotency records of different keys of clients. Updates the index in a loop of its
    /// own, for the reason given at [`ApplyState::may_have_any_key`].
    pub(crate) fn push_keys(&mut self, records: Vec<KeyRecord>) {
        let mut numbers = Vec::with_capacity(records.len());
        for record in records {
            let key = record.key;
            numbers.push((key, self.state.push_key(self.pool_of(&key, false), record)));
        }
        for (key, number) in numbers {
            self.index.insert(key, number, &self.state.keys);
        }
    }

    /// Whether the index finds exactly the records in the state.
    pub fn key_index_is_consistent(&self) -> bool {
        self.index.is_consistent_with(&self.state.keys)
    }
}
