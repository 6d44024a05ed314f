//! What a client remembers between its calls, so that a later retry is never a second write: a
//! recent log index, and the keys of the writes whose outcome is unknown.

use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use tokio::time::Instant;

use crate::{Client, api::WriteOutcome, attempts::WriteAttempts};

/// A log index is recent for this time. With an old one, the store may refuse a retry although it
/// has all keys since the first attempt.
const RECENT: Duration = Duration::from_secs(60);

/// The most keys that are remembered. The oldest write goes first.
const KEYS_MAX: usize = 4096;

/// Shared by the clones of a client.
#[derive(Debug, Default)]
pub(super) struct Unsettled(Mutex<Remembered>);

#[derive(Debug, Default)]
struct Remembered {
    /// The highest log index in a reply, and the time of the last reply that had one.
    index: Option<(u64, Instant)>,
    /// For each key, a log index from before its first attempt.
    keys: BTreeMap<String, u64>,
}

impl Unsettled {
    fn lock(&self) -> MutexGuard<'_, Remembered> {
        // No code panics while it holds the lock.
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Notes the log index of a reply.
    pub(super) fn note_index(&self, index: u64) {
        let known = &mut self.lock().index;
        *known = Some((known.map_or(index, |(known, _)| known.max(index)), Instant::now()));
    }

    /// Replaces the log index, which may be that of a store before its restore.
    pub(super) fn reset_index(&self, index: u64) {
        self.lock().index = Some((index, Instant::now()));
    }

    fn insert(&self, key: &str, since: u64) {
        let keys = &mut self.lock().keys;
        if keys.len() >= KEYS_MAX
            && let Some((oldest, _)) = keys.iter().min_by_key(|(_, since)| **since)
        {
            keys.remove(&oldest.clone());
        }
        // Calls with one key may be concurrent.
        let known = keys.entry(key.to_owned()).or_insert(since);
        *known = since.min(*known);
    }
}

/// The attempts of one call. Remembers an unknown outcome when it is dropped, so also if the call
/// is cancelled.
pub(super) struct PendingWrite<'a> {
    pub(super) attempts: WriteAttempts,
    pub(super) key: &'a str,
    is_retry: bool,
    unsettled: &'a Arc<Unsettled>,
}

impl PendingWrite<'_> {
    pub(super) fn succeeded(&self) -> Succeeded {
        Succeeded { since: self.attempts.since(), unsettled: Arc::clone(self.unsettled) }
    }
}

/// A write that got a status of success. Its reply may still prove to be from no store.
pub(super) struct Succeeded {
    since: u64,
    unsettled: Arc<Unsettled>,
}

impl Succeeded {
    /// Makes the outcome unknown again, so that the next call with the key is a retry.
    pub(super) fn doubt(&self, key: &str) {
        self.unsettled.insert(key, self.since);
    }
}

impl Drop for PendingWrite<'_> {
    fn drop(&mut self) {
        if self.attempts.outcome() == WriteOutcome::Unknown {
            self.unsettled.insert(self.key, self.attempts.since());
        } else if self.is_retry {
            self.unsettled.lock().keys.remove(self.key);
        }
    }
}

impl Client {
    /// A log index from before the first attempt of the write with this key, if its outcome is
    /// unknown. The client and its clones send it with each retry. Store it with the key if another
    /// process may retry the write: see [`Client::set_retry_since`].
    pub fn retry_since(&self, key: &str) -> Option<u64> {
        self.unsettled.lock().keys.get(key).copied()
    }

    /// Makes the next write with this key a retry of one whose outcome is unknown. `since` is the
    /// [`Client::retry_since`] of the client that sent it. Then the write is not applied twice even
    /// if the store has forgotten its key.
    pub fn set_retry_since(&self, key: &str, since: u64) {
        self.unsettled.insert(key, since);
    }

    /// Begins a call that writes. Requests a log index first, unless a recent reply had one.
    pub(super) async fn begin_write<'a>(&'a self, key: &'a str) -> PendingWrite<'a> {
        let unsettled = &self.unsettled;
        if let Some(since) = self.retry_since(key) {
            let attempts = WriteAttempts::retry(since);
            return PendingWrite { attempts, key, is_retry: true, unsettled };
        }
        if unsettled.lock().index.is_none_or(|(_, at)| at.elapsed() >= RECENT) {
            self.request_index().await;
        }
        let since = unsettled.lock().index.map_or(0, |(index, _)| index);
        PendingWrite { attempts: WriteAttempts::first(since), key, is_retry: false, unsettled }
    }
}
