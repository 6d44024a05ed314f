//! The cache of replies, invalidated by log index.
//!
//! Each entry carries the log index that its reply reflects, and each change the index at which it
//! was applied. An entry is served only if no change with a higher index is known for the data that
//! it depends on. The comparison takes place when the entry is served, so replies, changes and
//! writes may arrive in any order: a reply that was in flight while its item was sold is never
//! served.

use std::{
    collections::HashMap,
    sync::{Arc, OnceLock},
    time::Duration,
};

use bytes::Bytes;
use http::{HeaderMap, StatusCode};
use parking_lot::Mutex;
use quick_cache::{Weighter, sync::Cache as Entries};
use tokio::{sync::Notify, time::Instant};

use crate::route::Scope;

/// The longest body that is cached.
const BODY_BYTES_MAX: usize = 64 * 1024;

/// The approximate size of an entry without its key and body.
const ENTRY_BYTES: u64 = 1024;

/// How long after the last cacheable read the change feed is still followed.
const IDLE_AFTER: Duration = Duration::from_secs(10);

/// The most items whose last change is recorded. Beyond that all older entries are invalidated.
const CHANGED_ITEMS_MAX: usize = 100_000;

/// A cached reply.
#[derive(Debug)]
pub(super) struct Entry {
    pub(super) status: StatusCode,
    pub(super) headers: HeaderMap,
    pub(super) body: Bytes,
    /// The compressed body, once a client has accepted it.
    pub(super) packed: OnceLock<Bytes>,
    /// The log index that the reply reflects.
    pub(super) index: u64,
    pub(super) scope: Scope,
    pub(super) stored_at: Instant,
    /// The start of the read that brought the reply.
    pub(super) read: ReadStart,
}

/// The known changes.
///
/// - `items` has the index of the last known change of each item, if it is above `floor`.
/// - `newest_item` is the highest of them.
/// - `known_up_to` is the index up to which every change is known.
/// - Entries below `floor` are not served: earlier changes are not recorded by item.
/// - `epoch` counts the clusters, because an index has a meaning in one cluster only.
/// - `is_followed` is whether the change feed is up to date. If not, nothing is served or stored.
/// - `read_at` is the time of the last read.
#[derive(Debug, Default)]
struct Changes {
    items: HashMap<u64, u64>,
    newest_item: u64,
    known_up_to: u64,
    floor: u64,
    epoch: u64,
    is_followed: bool,
    read_at: Option<Instant>,
}

impl Changes {
    /// Whether a reply of this scope and index is not known to be stale.
    fn allow(&self, scope: Scope, index: u64) -> bool {
        let changed = match scope {
            Scope::Item(item) => self.items.get(&item).copied().unwrap_or(0),
            Scope::AllItems => self.newest_item,
        };
        self.is_followed && index >= changed && index >= self.floor
    }
}

#[derive(Debug, Clone)]
struct Weight {
    /// The least weight of an entry. It bounds the number of entries as well as their bytes.
    min: u64,
}

impl Weighter<String, Arc<Entry>> for Weight {
    fn weight(&self, key: &String, entry: &Arc<Entry>) -> u64 {
        self.min.max((key.len() + entry.body.len()) as u64 + ENTRY_BYTES)
    }
}

/// Proves when a read started; see [`Cache::put`].
#[derive(Debug, Clone, Copy)]
pub(super) struct ReadStart {
    epoch: u64,
}

/// The cache.
pub(super) struct Cache {
    entries: Option<Entries<String, Arc<Entry>, Weight>>,
    changes: Mutex<Changes>,
    /// Notified when a read starts while the change feed is not followed.
    used: Notify,
    ttl: Duration,
}

/// The key of the replies at a path without parameters. Only paths of the legacy API are the same
/// with a trailing slash.
pub(super) fn path_key(path: &str) -> String {
    match path.starts_with("/v1/") {
        true => path.to_owned(),
        false => path.trim_end_matches('/').to_owned(),
    }
}

impl Cache {
    /// A cache of at most `entries_max` replies and `bytes_max` bytes; disabled if either is 0.
    pub(super) fn new(entries_max: usize, bytes_max: u64, ttl: Duration) -> Self {
        let min = bytes_max.checked_div(entries_max as u64).filter(|min| *min > 0);
        Self {
            entries: min.map(|min| Entries::with_weighter(entries_max, bytes_max, Weight { min })),
            changes: Mutex::new(Changes::default()),
            used: Notify::new(),
            ttl,
        }
    }

    /// The reply under a key, unless it is known to be stale.
    pub(super) fn get(&self, key: &str) -> Option<Arc<Entry>> {
        self.get_at(key, 0)
    }

    /// The same, if the reply is also known to be valid at an index.
    pub(super) fn get_at(&self, key: &str, index: u64) -> Option<Arc<Entry>> {
        let entries = self.entries.as_ref()?;
        let entry = entries.get(key)?;
        let now = Instant::now();
        let (is_followed, is_valid, is_known) = {
            let mut changes = self.changes.lock();
            changes.read_at = Some(now);
            let is_valid =
                changes.epoch == entry.read.epoch && changes.allow(entry.scope, entry.index);
            (changes.is_followed, is_valid, changes.known_up_to.max(entry.index) >= index)
        };
        let is_fresh = now.duration_since(entry.stored_at) < self.ttl;
        if is_valid && is_fresh {
            return is_known.then_some(entry);
        }
        // While the change feed is down, entries are kept but not served: the feed first replays
        // the missed changes.
        if is_followed || !is_fresh {
            entries.remove(key);
        }
        None
    }

    /// Starts a read whose reply may be stored. Must be called before the request is sent.
    pub(super) fn start_read(&self) -> ReadStart {
        let mut changes = self.changes.lock();
        changes.read_at = Some(Instant::now());
        if !changes.is_followed {
            self.used.notify_one();
        }
        ReadStart { epoch: changes.epoch }
    }

    /// Whether a read took place within [`IDLE_AFTER`], so that the change feed must be followed.
    pub(super) fn is_used(&self) -> bool {
        self.entries.is_some()
            && self.changes.lock().read_at.is_some_and(|at| at.elapsed() < IDLE_AFTER)
    }

    /// Whether replies are served and stored.
    pub(super) fn is_followed(&self) -> bool {
        self.changes.lock().is_followed
    }

    /// Waits for a read.
    pub(super) async fn until_used(&self) {
        while !self.is_used() {
            self.used.notified().await;
        }
    }

    /// Stores a reply, unless it is already stale or belongs to another cluster.
    pub(super) fn put(&self, key: String, entry: Entry) {
        let Some(entries) = &self.entries else { return };
        if entry.body.len() > BODY_BYTES_MAX {
            return;
        }
        let is_valid = {
            let changes = self.changes.lock();
            changes.epoch == entry.read.epoch && changes.allow(entry.scope, entry.index)
        };
        if is_valid {
            entries.insert(key, Arc::new(entry));
        }
    }

    /// Invalidates the replies that depend on an item: it changed at a log index.
    pub(super) fn item_changed(&self, item: u64, index: u64) {
        let mut changes = self.changes.lock();
        changes.newest_item = changes.newest_item.max(index);
        if index <= changes.floor {
            return;
        }
        if changes.items.len() >= CHANGED_ITEMS_MAX && !changes.items.contains_key(&item) {
            changes.floor = changes.newest_item;
            changes.items.clear();
        }
        let newest = changes.items.entry(item).or_default();
        *newest = index.max(*newest);
    }

    /// Invalidates all replies below a log index: any item may have changed up to it.
    pub(super) fn all_changed(&self, index: u64) {
        let mut changes = self.changes.lock();
        changes.newest_item = changes.newest_item.max(index);
        changes.floor = changes.floor.max(index);
        let floor = changes.floor;
        changes.items.retain(|_, changed| *changed > floor);
    }

    /// Notes that every change up to a log index is known, for the cluster of an epoch.
    pub(super) fn note_known(&self, epoch: u64, index: u64) {
        let mut changes = self.changes.lock();
        if changes.epoch == epoch {
            changes.known_up_to = changes.known_up_to.max(index);
        }
    }

    /// The log index up to which every change is known.
    pub(super) fn known_up_to(&self) -> u64 {
        self.changes.lock().known_up_to
    }

    /// Serves and stores replies from now on: the change feed of the cluster of an epoch is up to
    /// date.
    pub(super) fn resume(&self, epoch: u64) {
        let mut changes = self.changes.lock();
        changes.is_followed |= changes.epoch == epoch;
    }

    /// Serves and stores no replies until [`Self::resume`]: the change feed is down.
    pub(super) fn suspend(&self) {
        self.changes.lock().is_followed = false;
    }

    /// Suspends the cache for lack of reads, and clears it: the next replica whose change feed is
    /// followed may lag behind the entries.
    pub(super) fn suspend_and_clear(&self) {
        self.suspend();
        if let Some(entries) = &self.entries {
            entries.clear();
        }
    }

    /// Drops all replies and changes, and the replies to reads in flight.
    pub(super) fn reset(&self) {
        {
            let mut changes = self.changes.lock();
            let (epoch, read_at) = (changes.epoch + 1, changes.read_at);
            *changes = Changes { epoch, read_at, ..Changes::default() };
        }
        if let Some(entries) = &self.entries {
            entries.clear();
        }
    }

    /// The cluster that the indexes belong to: [`Cache::reset`] increments it.
    pub(super) fn epoch(&self) -> u64 {
        self.changes.lock().epoch
    }

    /// Removes the replies under these keys.
    pub(super) fn remove(&self, keys: &[String]) {
        if let Some(entries) = &self.entries {
            for key in keys {
                entries.remove(key);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TTL: Duration = Duration::from_secs(100);

    fn cache() -> Cache {
        let cache = Cache::new(100, 1_000_000, TTL);
        cache.resume(cache.epoch());
        cache
    }

    fn entry(scope: Scope, index: u64, read: ReadStart) -> Entry {
        Entry {
            status: StatusCode::OK,
            headers: HeaderMap::new(),
            body: Bytes::from_static(b"{}"),
            packed: OnceLock::new(),
            index,
            scope,
            stored_at: Instant::now(),
            read,
        }
    }

    fn put(cache: &Cache, key: &str, scope: Scope, index: u64) {
        cache.put(key.to_owned(), entry(scope, index, cache.start_read()));
    }

    fn has(cache: &Cache, key: &str) -> bool {
        cache.get(key).is_some()
    }

    #[tokio::test(start_paused = true)]
    async fn change_invalidates_its_item_and_all_lists() {
        let cache = cache();
        put(&cache, "5", Scope::Item(5), 10);
        put(&cache, "6", Scope::Item(6), 10);
        put(&cache, "all", Scope::AllItems, 10);
        cache.item_changed(5, 10);
        assert!(has(&cache, "5"), "the reply reflects this change");
        cache.item_changed(5, 11);
        assert!(!has(&cache, "5") && has(&cache, "6") && !has(&cache, "all"));
    }

    #[tokio::test(start_paused = true)]
    async fn reply_older_than_change_is_not_stored() {
        let cache = cache();
        let read = cache.start_read();
        cache.item_changed(5, 11);
        cache.put("5".into(), entry(Scope::Item(5), 10, read));
        cache.put("all".into(), entry(Scope::AllItems, 10, read));
        assert!(!has(&cache, "5") && !has(&cache, "all"));
        cache.put("5".into(), entry(Scope::Item(5), 11, read));
        assert!(has(&cache, "5"));
    }

    #[tokio::test(start_paused = true)]
    async fn changes_may_arrive_in_any_order() {
        let cache = cache();
        cache.item_changed(5, 20);
        cache.item_changed(5, 12);
        put(&cache, "5", Scope::Item(5), 15);
        assert!(!has(&cache, "5"));
        cache.all_changed(30);
        cache.item_changed(6, 25);
        put(&cache, "6", Scope::Item(6), 29);
        assert!(!has(&cache, "6"));
        put(&cache, "6", Scope::Item(6), 30);
        assert!(has(&cache, "6"));
    }

    #[tokio::test(start_paused = true)]
    async fn reply_is_valid_up_to_known_index() {
        let cache = cache();
        put(&cache, "5", Scope::Item(5), 10);
        let has_at = |index| cache.get_at("5", index).is_some();
        assert!(has_at(10) && !has_at(11));
        cache.note_known(cache.epoch(), 20);
        cache.note_known(cache.epoch(), 15);
        assert!(has_at(20) && !has_at(21));
        cache.item_changed(6, 21);
        cache.note_known(cache.epoch(), 21);
        assert!(has_at(21));
        cache.item_changed(5, 22);
        assert!(!has_at(10), "it is stale at each index");
    }

    #[tokio::test(start_paused = true)]
    async fn replies_expire() {
        let cache = cache();
        put(&cache, "5", Scope::Item(5), 10);
        tokio::time::advance(TTL - Duration::from_millis(1)).await;
        assert!(has(&cache, "5"));
        tokio::time::advance(Duration::from_millis(1)).await;
        assert!(!has(&cache, "5"));
    }

    #[tokio::test(start_paused = true)]
    async fn suspended_cache_keeps_entries_without_serving() {
        let cache = cache();
        put(&cache, "5", Scope::Item(5), 10);
        cache.suspend();
        put(&cache, "6", Scope::Item(6), 10);
        assert!(!has(&cache, "5"));
        cache.resume(cache.epoch());
        assert!(has(&cache, "5") && !has(&cache, "6"));
    }

    #[tokio::test(start_paused = true)]
    async fn read_of_former_cluster_is_not_stored() {
        let cache = cache();
        let read = cache.start_read();
        put(&cache, "6", Scope::Item(6), 1_000);
        cache.reset();
        cache.resume(cache.epoch());
        cache.put("5".into(), entry(Scope::Item(5), 1_000, read));
        assert!(!has(&cache, "5") && !has(&cache, "6"));
    }

    #[tokio::test(start_paused = true)]
    async fn cache_is_used_until_idle_timeout() {
        let cache = cache();
        assert!(!cache.is_used());
        let unused = tokio::time::timeout(2 * IDLE_AFTER, cache.until_used()).await;
        assert!(unused.is_err(), "no read has started");
        // Both a cache hit and a read from a member count.
        put(&cache, "a", Scope::Item(5), 1);
        for is_hit in [false, true] {
            match is_hit {
                true => assert!(has(&cache, "a")),
                false => assert_eq!(cache.start_read().epoch, cache.epoch()),
            }
            cache.until_used().await;
            tokio::time::advance(IDLE_AFTER / 2).await;
            assert!(cache.is_used());
            tokio::time::advance(IDLE_AFTER).await;
            assert!(!cache.is_used());
        }
        // It is empty then, and the next read wakes the follower of the change feed.
        cache.suspend_and_clear();
        cache.resume(cache.epoch());
        assert!(!has(&cache, "a"));
        cache.suspend();
        tokio::time::advance(IDLE_AFTER).await;
        let (woken, ()) =
            tokio::join!(tokio::time::timeout(IDLE_AFTER, cache.until_used()), async {
                cache.start_read();
            });
        woken.unwrap();
    }

    #[tokio::test(start_paused = true)]
    async fn changes_of_former_cluster_are_ignored() {
        let cache = cache();
        let before = cache.epoch();
        cache.reset();
        cache.note_known(before, 1_000);
        cache.resume(before);
        put(&cache, "5", Scope::Item(5), 10);
        assert!(!has(&cache, "5"));
        cache.resume(cache.epoch());
        put(&cache, "5", Scope::Item(5), 10);
        assert!(has(&cache, "5") && cache.get_at("5", 11).is_none());
    }

    #[tokio::test(start_paused = true)]
    async fn memory_is_bounded_and_eviction_is_safe() {
        let cache = Cache::new(10, 1_000_000, TTL);
        cache.resume(cache.epoch());
        for n in 0..1_000 {
            put(&cache, &n.to_string(), Scope::Item(n), 10);
        }
        assert!((0..1_000).filter(|n| has(&cache, &n.to_string())).count() <= 10);
        let changed_max = u64::try_from(CHANGED_ITEMS_MAX).unwrap();
        for item in 0..=changed_max {
            cache.item_changed(item, 100 + item);
        }
        assert!(cache.changes.lock().items.len() <= CHANGED_ITEMS_MAX);
        put(&cache, "0", Scope::Item(0), 99 + changed_max - 1);
        assert!(!has(&cache, "0"));
        let none = Cache::new(0, 1_000, TTL);
        none.resume(none.epoch());
        put(&none, "5", Scope::Item(5), 10);
        assert!(!has(&none, "5"));
    }
}
