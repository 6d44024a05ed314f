//! The order in which waiting items are sent.
//!
//! A status does not say which item of a batch was refused. So these items get calls of their own,
//! whose size halves with each refusal and doubles with each success. That finds a single bad item,
//! and also recovers quickly from a receiver that has refused everything for a while.

use std::collections::{BTreeMap, BTreeSet};

use tokio::time::Instant;

use super::offer::Key;

/// Why an item waits, the most urgent reason first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Reason {
    SoldOut,
    /// Like `SoldOut`, but not by a sale. A file can empty thousands of items at once.
    Emptied,
    Changed,
    /// Like `Unknown`, and the item cannot be ordered.
    UnknownSoldOut,
    /// It is unknown what the receiver has, as in the first pass.
    Unknown,
    /// It was in a refused batch.
    Suspect,
    /// It was refused alone.
    Refused,
}

const REASONS: usize = Reason::Refused as usize + 1;

pub(super) struct Queues {
    /// For each reason, by the time from which an item is due.
    queues: [BTreeSet<(Instant, Key)>; REASONS],
    places: BTreeMap<Key, (Reason, Instant)>,
    batch_items: usize,
    /// The sizes of the next batches of suspect and of refused items.
    retry_items: [usize; 2],
    /// Which of these two the last batch was, if any.
    last_retry: Option<usize>,
}

impl Queues {
    pub(super) fn new(batch_items: usize) -> Self {
        let (queues, places) = Default::default();
        Self { queues, places, batch_items, retry_items: [1; 2], last_retry: None }
    }

    pub(super) fn clear(&mut self) {
        *self = Self::new(self.batch_items);
    }

    pub(super) fn place(&self, key: &Key) -> Option<(Reason, Instant)> {
        self.places.get(key).copied()
    }

    pub(super) fn put(&mut self, key: &Key, reason: Reason, due: Instant) {
        self.remove(key);
        self.places.insert(key.clone(), (reason, due));
        self.queues[reason as usize].insert((due, key.clone()));
    }

    /// Puts an item beside the first one of a queue, and makes it due.
    pub(super) fn put_first(&mut self, key: &Key, reason: Reason, now: Instant) {
        let first = self.queues[reason as usize].first();
        self.put(key, reason, first.map_or(now, |(due, _)| now.min(*due)));
    }

    pub(super) fn remove(&mut self, key: &Key) {
        if let Some((reason, due)) = self.places.remove(key) {
            self.queues[reason as usize].remove(&(due, key.clone()));
        }
    }

    /// The next batch, whose items stay queued. Retries get every second call, and the idle ones.
    pub(super) fn next_batch(&mut self, now: Instant) -> Vec<Key> {
        let fresh = self.fresh(now);
        if self.last_retry.take().is_none() || fresh.is_empty() {
            for (retry, reason) in [Reason::Suspect, Reason::Refused].into_iter().enumerate() {
                let keys: Vec<_> = self.due(reason, now).take(self.retry_items[retry]).collect();
                if !keys.is_empty() {
                    self.last_retry = Some(retry);
                    return keys;
                }
            }
        }
        fresh
    }

    /// Sell-outs come first, and emptied items get half of the rest. All queues share the other
    /// half, so that neither sales nor a file starve a first pass.
    fn fresh(&self, now: Instant) -> Vec<Key> {
        let mut keys: Vec<_> = self.due(Reason::SoldOut, now).take(self.batch_items).collect();
        let mut others =
            [Reason::Emptied, Reason::Changed, Reason::UnknownSoldOut, Reason::Unknown]
                .map(|reason| self.due(reason, now));
        let half = (self.batch_items - keys.len()) / 2;
        keys.extend(others[0].by_ref().take(half));
        for _ in keys.len()..self.batch_items {
            keys.extend(others.iter_mut().filter_map(Iterator::next));
        }
        keys.truncate(self.batch_items);
        keys
    }

    fn due(&self, reason: Reason, now: Instant) -> impl Iterator<Item = Key> {
        let due = self.queues[reason as usize].iter().take_while(move |(due, _)| *due <= now);
        due.map(|(_, key)| key.clone())
    }

    /// Notes that the last batch was confirmed.
    pub(super) fn grow_retries(&mut self) {
        if let Some(retry) = self.last_retry {
            self.retry_items[retry] = self.batch_items.min(self.retry_items[retry] * 2);
        }
    }

    /// Notes that the last batch was refused.
    pub(super) fn shrink_retries(&mut self, refused_items: usize) {
        self.retry_items[self.last_retry.unwrap_or(0)] = refused_items.div_ceil(2);
    }

    pub(super) fn waiting_items(&self) -> usize {
        self.places.len()
    }

    pub(super) fn refused_items(&self) -> usize {
        self.queues[Reason::Refused as usize].len()
    }

    /// Since when the oldest item waits. Refused items have an alert of their own.
    pub(super) fn oldest(&self) -> Option<Instant> {
        let queues = self.queues[..Reason::Refused as usize].iter();
        queues.filter_map(|queue| Some(queue.first()?.0)).min()
    }
}
