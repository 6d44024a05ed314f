//! Compares the offers of the store with those that a receiver has, and queues the differences.
//!
//! Many shops subtract their own sales from the number that they were sent. The report of a sale
//! that was held leaves `available` as it is, so an item is also sent after each other movement.

use std::collections::BTreeMap;

use tokio::time::Instant;

use super::{
    confirmed::Offers,
    offer::{Key, Line, Offer},
    queues::{Queues, Reason},
};
use crate::{
    api::ItemDetails,
    config::relay::StockTerms,
    relay::retry::{PAUSE_MAX, back_off},
};

/// The most locations of all items in one call. They take less than 400 kB.
const BATCH_LOCATIONS_MAX: usize = 2_000;

/// What the feed says of an item.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum News {
    /// Units were sold or reserved.
    Sold,
    /// Its stock has changed in another way.
    Moved,
    /// It is new or edited, or the feed has not named it.
    None,
}

#[derive(Default)]
struct Entry {
    /// The number of the item that had the key last.
    owner: u64,
    /// `None` until the current pass has read it. A queued entry has one.
    present: Option<Offer>,
    confirmed: Option<Offer>,
    /// The index of the newest change that may have been a movement.
    moved_at: u64,
    refusals: u32,
}

impl Entry {
    /// A confirmed index above the present one is from before a restore.
    fn is_confirmed(&self, offer: &Offer) -> bool {
        self.confirmed.as_ref().is_some_and(|confirmed| {
            let is_recent = (self.moved_at..=offer.index).contains(&confirmed.index);
            confirmed.has_stock_of(offer) && (is_recent || *offer == Offer::DELETED)
        })
    }
}

pub(super) struct Backlog {
    pub(super) cluster_id: String,
    pub(super) queues: Queues,
    keys: BTreeMap<u64, Vec<Key>>,
    entries: BTreeMap<Key, Entry>,
    terms: StockTerms,
}

impl Backlog {
    pub(super) fn new(terms: StockTerms) -> Self {
        let (cluster_id, keys, entries) = Default::default();
        Self { cluster_id, queues: Queues::new(terms.batch_items), keys, entries, terms }
    }

    pub(super) fn load(&mut self, offers: Offers) {
        let entry = |(key, confirmed)| (key, Entry { confirmed, ..Entry::default() });
        self.entries = offers.into_iter().map(entry).collect();
    }

    /// Forgets what was read, because the store may have changed in any way.
    pub(super) fn begin_pass(&mut self, cluster_id: &str) {
        cluster_id.clone_into(&mut self.cluster_id);
        self.keys.clear();
        self.queues.clear();
        self.entries.values_mut().for_each(|entry| entry.present = None);
    }

    /// Withdraws the keys that the pass has not found.
    pub(super) fn end_pass(&mut self) {
        let missing = self.entries.iter().filter(|(_, entry)| entry.present.is_none());
        for key in missing.map(|(key, _)| key.clone()).collect::<Vec<_>>() {
            self.set(&key, Offer::DELETED, News::Moved);
        }
    }

    /// Notes an item, or that it is deleted.
    pub(super) fn observe(&mut self, id: u64, item: Option<&ItemDetails>, news: News) {
        let keys = item.map(Key::all_of).unwrap_or_default();
        for former in self.keys.remove(&id).unwrap_or_default() {
            if !keys.contains(&former)
                && self.entries.get(&former).is_some_and(|entry| entry.owner == id)
            {
                self.set(&former, Offer::DELETED, News::Moved);
            }
        }
        let Some(item) = item else { return };
        let offer = Offer::of(item, self.terms);
        for key in &keys {
            let entry = self.entries.entry(key.clone()).or_default();
            // The feed does not tell what has happened before the pass.
            if news != News::None || entry.present.is_none() || entry.owner != id {
                entry.moved_at = item.version;
            }
            entry.owner = id;
            self.set(key, offer.clone(), news);
        }
        self.keys.insert(id, keys);
    }

    fn set(&mut self, key: &Key, offer: Offer, news: News) {
        let (entry, now) = (self.entries.entry(key.clone()).or_default(), Instant::now());
        let before = entry.present.replace(offer.clone()).or_else(|| entry.confirmed.clone());
        if entry.is_confirmed(&offer) {
            // The two offers share their locations.
            let index = entry.confirmed.as_ref().map_or(0, |confirmed| confirmed.index);
            entry.confirmed = Some(offer.with_index(index));
            self.queues.remove(key);
            if offer == Offer::DELETED {
                self.entries.remove(key);
            }
            return;
        }
        let is_same = before.as_ref().map(|before| before.has_stock_of(&offer));
        let has_changed = news != News::None || is_same == Some(false);
        let reason = match (has_changed, offer.orderable) {
            (true, false) if news == News::Sold => Reason::SoldOut,
            (true, false) => Reason::Emptied,
            (true, true) => Reason::Changed,
            (false, false) => Reason::UnknownSoldOut,
            (false, true) => Reason::Unknown,
        };
        match self.queues.place(key) {
            None => self.queues.put(key, reason, now),
            // Among the other items, it could have their batch refused.
            Some((retry @ (Reason::Suspect | Reason::Refused), _)) => {
                if !offer.orderable && is_same != Some(true) {
                    self.queues.put_first(key, retry, now);
                }
            }
            Some((former, since)) => self.queues.put(key, reason.min(former), since),
        }
    }

    /// The lines of the next call. A receiver may apply them even if the call fails.
    pub(super) fn next_batch(&mut self) -> Vec<Line> {
        let (mut batch, mut locations) = (Vec::new(), 0);
        for key in self.queues.next_batch(Instant::now()) {
            let Some(entry) = self.entries.get_mut(&key) else { continue };
            let Some(offer) = entry.present.clone() else { continue };
            locations += offer.locations.as_ref().map_or(0, |all| all.len());
            if locations > BATCH_LOCATIONS_MAX && !batch.is_empty() {
                break;
            }
            entry.confirmed = None;
            batch.push(Line { key, offer });
        }
        batch
    }

    pub(super) fn confirm(&mut self, batch: &[Line]) {
        self.queues.grow_retries();
        for Line { key, offer } in batch {
            self.queues.remove(key);
            let entry = self.entries.entry(key.clone()).or_default();
            (entry.confirmed, entry.refusals) = (Some(offer.clone()), 0);
            // The item may have changed during the call.
            if let Some(present) = entry.present.clone() {
                self.set(key, present, News::Sold);
            }
        }
    }

    pub(super) fn refuse(&mut self, batch: &[Line]) {
        let now = Instant::now();
        self.queues.shrink_retries(batch.len());
        for Line { key, .. } in batch {
            match self.queues.place(key).zip(self.entries.get_mut(key)) {
                Some((_, entry)) if batch.len() == 1 => {
                    entry.refusals = entry.refusals.saturating_add(1);
                    let due = now + back_off(entry.refusals, PAUSE_MAX);
                    self.queues.put(key, Reason::Refused, due);
                }
                None | Some(((Reason::Suspect | Reason::Refused, _), _)) => {}
                Some(((Reason::SoldOut | Reason::Emptied, _), _)) => {
                    self.queues.put_first(key, Reason::Suspect, now)
                }
                Some(_) => self.queues.put(key, Reason::Suspect, Instant::now()),
            }
        }
    }
}
