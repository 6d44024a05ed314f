//! What a client remembers between its calls, so that a later retry is never a second write: a
//! recent log index, and the keys of the writes whose outcome is unknown.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use reqwest::header::{HeaderMap, HeaderValue};
use serde::{Deserialize, Serialize};
use tokio::time::Instant;

use crate::{
    Client,
    api::header,
    attempts::{Attempt, WriteAttempts},
};

/// What any process needs, besides the request, to retry a write safely. Store both together.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Pending {
    /// The idempotency key.
    pub key: String,
    /// A log index from before the first attempt.
    pub since: u64,
    /// The only cluster that may apply the write; `None` if no server has named one.
    pub cluster: Option<String>,
}

impl Pending {
    /// Combines it with what another call knows of the same key.
    fn with_known(mut self, known: Option<Self>) -> Self {
        if let Some(known) = known {
            self.since = self.since.min(known.since);
            self.cluster = self.cluster.or(known.cluster);
        }
        self
    }
}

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
    /// The cluster of that index.
    cluster: Option<String>,
    /// The writes whose outcome is unknown, by key.
    keys: BTreeMap<String, Pending>,
    /// Generated keys before their first call.
    unused: BTreeSet<String>,
}

impl Unsettled {
    fn lock(&self) -> MutexGuard<'_, Remembered> {
        // No code panics while it holds the lock.
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Notes the log index of a reply, and the cluster that it names.
    pub(super) fn note_index(&self, index: u64, cluster: Option<&str>) {
        let known = &mut *self.lock();
        if cluster.is_some() && cluster != known.cluster.as_deref() {
            (known.index, known.cluster) = (None, cluster.map(str::to_owned));
        }
        let highest = known.index.map_or(index, |(known, _)| known.max(index));
        known.index = Some((highest, Instant::now()));
    }

    /// A write that begins now; `None` before the first reply with a log index.
    pub(super) fn dated(&self, key: &str) -> Option<Pending> {
        let known = self.lock();
        Some(Pending { key: key.to_owned(), since: known.index?.0, cluster: known.cluster.clone() })
    }

    pub(super) fn get(&self, key: &str) -> Option<Pending> {
        self.lock().keys.get(key).cloned()
    }

    pub(super) fn insert(&self, pending: Pending) {
        let keys = &mut self.lock().keys;
        // Calls with one key may be concurrent.
        let known = keys.remove(&pending.key);
        let pending = pending.with_known(known);
        if keys.len() >= KEYS_MAX
            && let Some(oldest) = keys.values().min_by_key(|pending| pending.since)
        {
            keys.remove(&oldest.key.clone());
        }
        keys.insert(pending.key.clone(), pending);
    }

    /// Whether a key is generated and unused. From now on it counts as used.
    pub(super) fn take_unused(&self, key: &str) -> bool {
        self.lock().unused.remove(key)
    }

    /// Begins a call that writes, with what is known about its key. A resumed write brings its own
    /// date, because a concurrent call may have removed or replaced the remembered one.
    pub(super) fn begin<'a>(
        self: &'a Arc<Self>,
        key: &'a str,
        resumed: Option<&Pending>,
    ) -> PendingWrite<'a> {
        let is_unused = self.take_unused(key);
        let earlier = match resumed {
            Some(resumed) => Some(resumed.clone().with_known(self.get(key))),
            None => self.get(key),
        };
        let is_retry = earlier.is_some();
        let Pending { since, cluster, .. } =
            earlier.or_else(|| self.dated(key)).unwrap_or_default();
        let attempts = match (is_retry, is_unused) {
            (true, _) => WriteAttempts::retry(since),
            (false, true) => WriteAttempts::first(since),
            (false, false) => WriteAttempts::shared(since),
        };
        PendingWrite { attempts, key, cluster, is_retry, unsettled: self }
    }
}

/// The attempts of one call. Remembers an unknown outcome when it is dropped, so also if the call
/// is cancelled.
pub(super) struct PendingWrite<'a> {
    pub(super) attempts: WriteAttempts,
    pub(super) key: &'a str,
    cluster: Option<String>,
    is_retry: bool,
    unsettled: &'a Arc<Unsettled>,
}

impl PendingWrite<'_> {
    /// Begins an attempt, and dates its request.
    pub(super) fn begin_attempt(&mut self, request: &mut HeaderMap) -> Attempt<'_> {
        if self.cluster.is_none() {
            self.cluster.clone_from(&self.unsettled.lock().cluster);
        }
        if let Some(cluster) = &self.cluster {
            // A damaged id must match no cluster.
            let id = HeaderValue::try_from(cluster).unwrap_or(HeaderValue::from_static("invalid"));
            request.insert(header::SINCE_CLUSTER, id);
        }
        self.attempts.begin(request)
    }

    /// Takes the date of the reply that has found the known one outdated, as after a restore.
    pub(super) fn renew_date(&mut self) {
        let mut known = self.unsettled.lock();
        known.index = Some((self.attempts.since(), Instant::now()));
        self.cluster.clone_from(&known.cluster);
    }

    pub(super) fn succeeded(&self) -> Succeeded {
        Succeeded { pending: self.pending(), unsettled: Arc::clone(self.unsettled) }
    }

    fn pending(&self) -> Pending {
        let (key, cluster) = (self.key.to_owned(), self.cluster.clone());
        Pending { key, since: self.attempts.since(), cluster }
    }
}

/// A write that got a status of success. Its reply may still prove to be from no store.
pub(super) struct Succeeded {
    pending: Pending,
    unsettled: Arc<Unsettled>,
}

impl Succeeded {
    /// Makes the outcome unknown again, so that the next call with the key is a retry.
    pub(super) fn doubt(&self) {
        self.unsettled.insert(self.pending.clone());
    }
}

impl Drop for PendingWrite<'_> {
    fn drop(&mut self) {
        if self.attempts.is_open() {
            self.unsettled.insert(self.pending());
        } else if self.is_retry {
            self.unsettled.lock().keys.remove(self.key);
        }
    }
}

impl Client {
    /// Generates a key that no other process gets before its first call, which can therefore know
    /// that the write was not applied.
    #[doc(hidden)]
    pub fn unused_key(&self) -> String {
        let (key, unused) = (Self::new_key(), &mut self.unsettled.lock().unused);
        if unused.len() >= KEYS_MAX {
            unused.pop_first();
        }
        unused.insert(key.clone());
        key
    }

    /// Begins a call that writes. Requests a log index first, unless a recent reply had one.
    pub(super) async fn begin_write<'a>(
        &'a self,
        key: &'a str,
        resumed: Option<&Pending>,
    ) -> PendingWrite<'a> {
        let is_old = self.unsettled.lock().index.is_none_or(|(_, at)| at.elapsed() >= RECENT);
        if is_old && self.pending(key).is_none() {
            self.request_index().await;
        }
        self.unsettled.begin(key, resumed)
    }
}
