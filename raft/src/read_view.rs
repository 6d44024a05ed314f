//! What readers see of the state machine.
//!
//! Read views are created lazily: each one makes later writes copy the data that it shares
//! (copy-on-write), and dropping it costs time, too. For a follower that applies a batch of orders,
//! both together were an eighth of its work. So a view is created when a reader asks for one, and a
//! batch of entries without readers drops it. Later entries then change the state in place. A
//! reader of a few records needs no view: it peeks at the state between two entries.

use std::sync::{
    Arc, Mutex, MutexGuard,
    atomic::{AtomicBool, AtomicU8, AtomicU64, Ordering},
};

use arc_swap::{ArcSwap, ArcSwapOption};
use pygmy_storage::{
    Error,
    apply::ApplyState,
    disk::{Level, Record, codec},
    model::{Command, Registry, Token, TokenHash, Tokens},
    packed::{History, Packed, ReferenceIndex},
    query::{View, search::Index},
    state::State,
};

use crate::{
    hash_samples::HashSamples,
    records::{Decode, Encode},
    types::alias::{LogId, StoredMembership},
    watermark::Watermark,
};

/// With more peeks than these for a batch of entries, a view is created. Then readers need no lock.
const PEEKS_WITHOUT_VIEW_MAX: u64 = 128;

/// The state that entries are applied to, with its history and Raft metadata.
#[derive(Debug)]
pub(crate) struct Head {
    pub(crate) apply_state: ApplyState,
    pub(crate) history: Arc<History>,
    pub(crate) membership: StoredMembership,
    pub(crate) last_applied: Option<LogId>,
    pub(crate) hash_samples: HashSamples,
}

impl Head {
    /// Continues from a stored state and its history. Takes time in proportion to the idempotency
    /// records.
    pub(crate) fn new(view: View) -> pygmy_storage::Result<Self> {
        let (last_applied, membership) = decode_raft(view.state.raft())?;
        let hash_samples = HashSamples::new(&view.state);
        let (apply_state, history) = (ApplyState::new(view.state), view.history);
        Ok(Self { apply_state, history, membership, last_applied, hash_samples })
    }

    /// Continues with a copy of the packed history, and returns the old one.
    pub(crate) fn replace_history(&mut self, history: Arc<History>) -> Arc<History> {
        self.apply_state.set_history(&history);
        std::mem::replace(&mut self.history, history)
    }

    /// The index of the next entry.
    pub(crate) fn next(&self) -> u64 {
        next_index(self.apply_state.state())
    }

    pub(crate) fn view(&mut self) -> Arc<View> {
        self.apply_state.set_raft(encode_raft(self.last_applied, &self.membership));
        Arc::new(View { state: self.apply_state.state().clone(), history: self.history.clone() })
    }
}

/// The read views of a state machine, and its watermarks. Shared with readers.
#[derive(Debug)]
pub struct ReadViews {
    /// Locked while one entry is applied.
    head: Mutex<Head>,
    /// A view that contains every published entry, or none. Replaced only while `head` is locked.
    view: ArcSwapOption<View>,
    /// Whether a second reader used the view. Then the next batch of entries creates the next view,
    /// because there are enough readers.
    requested: AtomicBool,
    /// The peeks since the last batch of entries.
    peeks: AtomicU64,
    /// The number of applied entries, which is the index of the next one.
    applied: Watermark,
    checkpointed: Watermark,
    /// Whether so much waits for the next checkpoint that bulk writes must wait.
    is_checkpoint_behind: AtomicBool,
    /// The cluster's feature level, as a number.
    level: AtomicU8,
    log_time_ms: AtomicU64,
    /// The tokens of the newest state. Each request checks one, which must not create a view.
    tokens: ArcSwap<Tokens>,
    registry: ArcSwap<Registry>,
    references: ArcSwap<ReferenceIndex>,
    /// The search index over items. It lags behind the state, and is missing at first.
    index: ArcSwapOption<Index>,
    /// Whether a search used the index since the last call of `take_index_requested`.
    index_requested: AtomicBool,
}

impl ReadViews {
    pub(crate) fn new(head: Head) -> Self {
        let next = head.next();
        let state = head.apply_state.state();
        let (level, log_time_ms) = (state.level().number(), state.log_time_ms());
        Self {
            tokens: ArcSwap::new(state.tokens().clone()),
            registry: ArcSwap::new(state.registry().clone()),
            references: ArcSwap::new(state.reference_index().clone()),
            view: ArcSwapOption::empty(),
            head: Mutex::new(head),
            requested: AtomicBool::new(false),
            peeks: AtomicU64::new(0),
            applied: Watermark::new(next),
            checkpointed: Watermark::new(next),
            is_checkpoint_behind: AtomicBool::new(false),
            level: AtomicU8::new(level),
            log_time_ms: AtomicU64::new(log_time_ms),
            index: ArcSwapOption::empty(),
            index_requested: AtomicBool::new(false),
        }
    }

    /// The newest state. Creates a view if there is none since the last batch of entries; that may
    /// wait for one entry that is being applied.
    ///
    /// # Panics
    ///
    /// After a panic in an apply, which leaves no valid state and stops the node.
    pub fn view(&self) -> Arc<View> {
        self.checked_view().expect("every entry was applied completely")
    }

    /// Like [`view`](Self::view); `None` after a panic in an apply.
    pub(crate) fn checked_view(&self) -> Option<Arc<View>> {
        if let Some(view) = self.view.load_full() {
            if !self.requested.load(Ordering::Relaxed) {
                self.requested.store(true, Ordering::Relaxed);
            }
            return Some(view);
        }
        let mut head = self.head.lock().ok()?;
        Some(self.view.load_full().unwrap_or_else(|| self.refresh_view(&mut head)))
    }

    /// Reads the newest state, if possible without creating a view. `read` delays the next entry,
    /// so it must only clone a few records. `None` after a panic in an apply.
    pub(crate) fn peek<R>(&self, read: impl FnOnce(&State) -> R) -> Option<R> {
        // Counts no further than needed, so that many readers do not contend for the counter.
        let is_rare = self.peeks.load(Ordering::Relaxed) < PEEKS_WITHOUT_VIEW_MAX
            && self.peeks.fetch_add(1, Ordering::Relaxed) < PEEKS_WITHOUT_VIEW_MAX;
        if is_rare {
            if let Some(view) = &*self.view.load() {
                return Some(read(&view.state));
            }
            // The head can be ahead of a view, which a later reader would get.
            if let Ok(head) = self.head.try_lock()
                && self.view.load().is_none()
            {
                return Some(read(head.apply_state.state()));
            }
        }
        self.checked_view().map(|view| read(&view.state))
    }

    fn refresh_view(&self, head: &mut Head) -> Arc<View> {
        let view = head.view();
        self.view.store(Some(view.clone()));
        view
    }

    /// Locks the state for applying an entry.
    ///
    /// Errors: an earlier apply panicked and left the state incomplete.
    pub(crate) fn head(&self) -> std::io::Result<MutexGuard<'_, Head>> {
        self.head.lock().map_err(|_| std::io::Error::other("an entry could not be applied"))
    }

    /// Errors: like [`head`](Self::head).
    pub(crate) fn into_head(self) -> std::io::Result<Head> {
        self.head.into_inner().map_err(|_| std::io::Error::other("an entry could not be applied"))
    }

    /// Like [`head`](Self::head), unless that would wait.
    pub(crate) fn try_head(&self) -> Option<MutexGuard<'_, Head>> {
        self.head.try_lock().ok()
    }

    pub(crate) fn is_checkpoint_behind(&self) -> bool {
        self.is_checkpoint_behind.load(Ordering::Relaxed)
    }

    pub(crate) fn set_checkpoint_behind(&self, is_behind: bool) {
        self.is_checkpoint_behind.store(is_behind, Ordering::Relaxed);
    }

    /// Publishes a batch of applied entries: updates the watermarks and wakes their waiters.
    pub(crate) fn publish(&self) -> std::io::Result<()> {
        let mut head = self.head()?;
        self.peeks.store(0, Ordering::Relaxed);
        if self.requested.swap(false, Ordering::Relaxed) {
            self.refresh_view(&mut head);
        } else {
            self.view.store(None);
        }
        let next = head.next();
        self.publish_counters(head.apply_state.state());
        drop(head);
        self.applied.set(next);
        Ok(())
    }

    /// The state hashes at some recent indexes, oldest first.
    pub(crate) fn state_hashes(&self) -> Vec<(u64, u128)> {
        let hashes =
            self.head().map(|head| head.hash_samples.with_current(head.apply_state.state()));
        hashes.unwrap_or_default()
    }

    /// Whether a checkpoint has work without new entries: erased data, references to index, old
    /// summaries, or sums of sales to save.
    pub(crate) fn has_history_to_rewrite(&self) -> std::io::Result<bool> {
        let history = Arc::clone(&self.head()?.history);
        Ok(history.has_erased_data()
            || history.index().lacks_detail(self.level())
            || history.has_unsaved_sums(self.level())
            || self.references.load().is_being_built(self.level()))
    }

    /// Whether the sums of sales that wait for a checkpoint should not grow further.
    pub(crate) fn has_many_unsaved_sums(&self) -> std::io::Result<bool> {
        let level = self.level();
        Ok(self.head()?.history.has_many_unsaved_sums(level))
    }

    pub(crate) fn needs_search(&self, command: &Command) -> bool {
        command.needs_search() && self.references.load().needs_search(command, self.level())
    }

    fn publish_counters(&self, state: &State) {
        self.level.store(state.level().number(), Ordering::Release);
        self.log_time_ms.store(state.log_time_ms(), Ordering::Release);
        if !Arc::ptr_eq(&self.tokens.load(), state.tokens()) {
            self.tokens.store(state.tokens().clone());
        }
        if !Arc::ptr_eq(&self.references.load(), state.reference_index()) {
            self.references.store(state.reference_index().clone());
        }
        if !Arc::ptr_eq(&self.registry.load(), state.registry()) {
            self.registry.store(state.registry().clone());
        }
    }

    /// The registry of the newest state.
    pub fn registry(&self) -> Arc<Registry> {
        self.registry.load_full()
    }

    /// A token of the newest state.
    pub fn token(&self, hash: &TokenHash) -> Option<Arc<Token>> {
        self.tokens.load().get(hash).cloned()
    }

    /// The same, even if it was revoked.
    pub fn token_or_revoked(&self, hash: &TokenHash) -> Option<Arc<Token>> {
        self.tokens.load().get_or_revoked(hash).cloned()
    }

    /// The log time of the newest entry.
    pub(crate) fn log_time_ms(&self) -> u64 {
        self.log_time_ms.load(Ordering::Acquire)
    }

    /// The feature level of the cluster.
    pub(crate) fn level(&self) -> Level {
        Level::new(self.level.load(Ordering::Acquire))
    }

    /// Evicts rows that a checkpoint has packed, up to the index `covers`, from memory.
    pub(crate) fn evict_packed(&self, packed: Packed, covers: u64) -> std::io::Result<()> {
        let mut head = self.head()?;
        head.apply_state.evict_packed(packed);
        self.view.store(None);
        drop(head);
        self.checkpointed.set(covers);
        Ok(())
    }

    /// Replaces the state with that of a snapshot.
    pub(crate) fn replace(&self, head: Head) -> std::io::Result<()> {
        let mut current = self.head()?;
        let next = head.next();
        let replaced = std::mem::replace(&mut *current, head);
        self.view.store(None);
        self.publish_counters(current.apply_state.state());
        drop(current);
        // Dropping a whole state takes long: not while readers wait for the lock.
        drop(replaced);
        self.applied.set(next);
        self.checkpointed.set(next);
        Ok(())
    }

    /// The index of the next entry.
    pub(crate) fn next(&self) -> u64 {
        self.applied.get()
    }

    /// The index of the newest applied entry; `None` before the first.
    pub fn applied(&self) -> Option<u64> {
        self.applied.get().checked_sub(1)
    }

    /// The index of the first entry that no checkpoint contains.
    pub fn checkpointed(&self) -> u64 {
        self.checkpointed.get()
    }

    /// Waits until the entry at `index` is applied, and returns a state that contains it. Never
    /// returns if the node stops before that.
    pub async fn at_index(&self, index: u64) -> Arc<View> {
        self.wait_for(index).await;
        match self.checked_view().filter(|view| next_index(&view.state) > index) {
            Some(view) => view,
            None => std::future::pending().await,
        }
    }

    /// Waits until the entry at `index` is applied.
    pub(crate) async fn wait_for(&self, index: u64) {
        self.applied.wait_past(index).await;
    }

    /// Waits until an entry after `index` is applied.
    pub async fn wait_past(&self, index: u64) {
        self.applied.wait_past(index.saturating_add(1)).await;
    }

    /// The search index. Use it with views that are created after this call.
    pub fn search_index(&self) -> Option<Arc<Index>> {
        self.index_requested.store(true, Ordering::Relaxed);
        self.index.load_full()
    }

    /// Whether the search index was used since the last call.
    pub(crate) fn take_index_requested(&self) -> bool {
        self.index_requested.swap(false, Ordering::Relaxed)
    }

    /// Updates the search index to the current state. Returns whether it was out of date. For one
    /// caller at a time, and not on an async thread: the first index of a large catalog takes
    /// seconds.
    pub(crate) fn update_search_index(&self) -> bool {
        let before = self.index.load_full();
        let advanced = Index::advance(before.as_deref(), &self.view().state);
        let is_new = advanced.is_some();
        if let Some(index) = advanced {
            self.index.store(Some(Arc::new(index)));
        }
        is_new
    }
}

fn next_index(state: &State) -> u64 {
    state.applied().map_or(0, |index| index + 1)
}

/// Encodes the Raft metadata that is stored with a state: the last applied entry and the
/// membership.
///
/// In the form of the first feature level the first byte is 0 or 1, the tag of an `Option`. In
/// later forms it is the number of the level.
pub fn encode_raft(last_applied: Option<LogId>, membership: &StoredMembership) -> Arc<[u8]> {
    let Record { level, mut bytes } = Record::of(&(Encode(&last_applied), Encode(membership)));
    if level > Level::FIRST {
        bytes.insert(0, level.number());
    }
    bytes.into()
}

/// Decodes the form of [`encode_raft`].
pub fn decode_raft(bytes: &[u8]) -> Result<(Option<LogId>, StoredMembership), Error> {
    let what = "last applied and membership";
    let (Decode(last_applied), Decode(membership)) = match bytes {
        [] => return Ok((None, StoredMembership::default())),
        [0 | 1, ..] => codec::decode(bytes, what)?,
        [level, body @ ..] => codec::decode_form(Level::LATEST.allow(*level, what)?, body, what)?,
    };
    Ok((last_applied, membership))
}

#[cfg(test)]
mod tests {
    use std::panic::{AssertUnwindSafe, catch_unwind};

    use futures_util::FutureExt;
    use pygmy_storage::{
        apply,
        disk::MemoryVolume,
        model::{Command, Policy, Proposal},
        persist::store::StateStore,
        state::Effects,
    };

    use super::*;

    fn read_views() -> ReadViews {
        let (_, view, _) = StateStore::open(Arc::new(MemoryVolume::default())).unwrap();
        ReadViews::new(Head::new(view).unwrap())
    }

    /// Applies entries that each change something, and publishes them as one batch.
    fn apply_batch(read_views: &ReadViews, entries: u64) {
        let command = Command::SetPolicy(Policy::default());
        let proposal = Proposal { stamp_ms: 1, key: None, command, author: Default::default() };
        for _ in 0..entries {
            let mut head = read_views.head().unwrap();
            let index = head.next();
            apply::apply(&mut head.apply_state, index, &proposal, &mut Effects::default());
        }
        read_views.publish().unwrap();
    }

    #[test]
    fn view_contains_all_applied_entries() {
        let read_views = read_views();
        assert_eq!((read_views.applied(), read_views.view().state.applied()), (None, None));
        for entries in [1, 3, 1, 2] {
            apply_batch(&read_views, entries);
            let newest = read_views.applied();
            assert_eq!(read_views.view().state.applied(), newest);
            // Without new entries it is the same view.
            assert!(Arc::ptr_eq(&read_views.view(), &read_views.view()));
        }
        assert_eq!(read_views.applied(), Some(6));
    }

    /// The index of the view that the next reader would get without a lock.
    fn kept_view(read_views: &ReadViews) -> Option<u64> {
        read_views.view.load().as_ref()?.state.applied()
    }

    #[test]
    fn view_is_kept_only_for_readers() {
        let read_views = read_views();
        apply_batch(&read_views, 1);
        assert_eq!(kept_view(&read_views), None);
        let read_once = Arc::downgrade(&read_views.view());
        apply_batch(&read_views, 1);
        assert!(read_once.upgrade().is_none(), "later entries would copy what it shares");
        assert_eq!(kept_view(&read_views), None);
        // After a second reader, the next batch creates the next view.
        let _ = [read_views.view(), read_views.view()];
        apply_batch(&read_views, 1);
        assert_eq!(kept_view(&read_views), Some(2));
        apply_batch(&read_views, 1);
        assert_eq!(kept_view(&read_views), None);
    }

    #[test]
    fn few_peeks_create_no_view() {
        let read_views = read_views();
        let created = || kept_view(&read_views);
        for newest in 0..3 {
            apply_batch(&read_views, 1);
            for _ in 0..PEEKS_WITHOUT_VIEW_MAX {
                assert_eq!(read_views.peek(State::applied), Some(Some(newest)));
            }
        }
        assert_eq!(created(), None);
        assert_eq!((read_views.peek(State::applied), created()), (Some(Some(2)), Some(2)));
    }

    #[test]
    fn views_never_go_back_during_apply() {
        let read_views = read_views();
        std::thread::scope(|scope| {
            for _ in 0..2 {
                scope.spawn(|| {
                    let mut peeks = [true, true, false].into_iter().cycle();
                    let mut seen = None;
                    while seen < Some(20_000) {
                        let applied = read_views.applied();
                        let now = match peeks.next() {
                            Some(true) => read_views.peek(State::applied).unwrap(),
                            _ => read_views.view().state.applied(),
                        };
                        assert!(now >= applied, "{now:?} was shown when {applied:?} was applied");
                        assert!(now >= seen, "{now:?} was shown after {seen:?}");
                        seen = now;
                    }
                });
            }
            while read_views.applied() < Some(20_000) {
                apply_batch(&read_views, 7);
            }
        });
    }

    #[test]
    fn waiter_gets_no_old_view_after_panic() {
        let read_views = read_views();
        apply_batch(&read_views, 1);
        apply_batch(&read_views, 1);
        let panicked = catch_unwind(AssertUnwindSafe(|| {
            let _head = read_views.head().unwrap();
            panic!("in apply");
        }));
        assert!(panicked.is_err() && read_views.publish().is_err());
        assert_eq!(read_views.applied(), Some(1));
        assert!(read_views.at_index(1).now_or_never().is_none());
        assert!(read_views.checked_view().is_none() && read_views.peek(|_| ()).is_none());
    }
}
