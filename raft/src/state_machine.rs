//! openraft's state machine, as a thin adapter of `storage`: decodes and applies entries, updates
//! the read views, and writes checkpoints and snapshots in the background.

mod checkpoint;
mod entry;
mod rebuild;
mod rewrite;
mod snapshot_builder;

use std::{
    io,
    sync::{Arc, atomic::AtomicU64},
    time::Duration,
};

use futures_util::{Stream, StreamExt, stream};
use openraft::{
    OptionalSend, RaftLogReader,
    storage::{ApplyResponder, EntryResponder, RaftStateMachine},
    type_config::TypeConfigExt,
};
use parking_lot::Mutex;
use pygmy_storage::{
    Error,
    disk::{Level, Volume},
    persist::{
        checkpoint::DirtyPages,
        snapshot,
        store::{self, Origin, StateStore},
    },
    state::Effects,
};

pub(crate) use self::rebuild::Rebuild;
pub use self::{checkpoint::CheckpointPolicy, snapshot_builder::SnapshotBuilder};
use self::{checkpoint::RunningCheckpoint, rebuild::Rebuilding};
use crate::{
    environment::{Environment, Throttle},
    log_store::{LogStore, lacks_data},
    proposal::Reply,
    read_view::{Head, ReadViews, decode_raft},
    sabotage,
    snapshot_file::SnapshotFile,
    types::{
        TypeConfig,
        alias::{Entry, LogId, Snapshot, SnapshotMeta, StoredMembership},
    },
};

/// The most entries that one apply publishes together. Then readers see them, and their clients get
/// replies.
const APPLY_BATCH_MAX: usize = 256;

/// The entries that a replay reads at a time.
const REPLAY_ENTRIES: u64 = 64;

/// Background work pauses for a multiple of the time that it works, so that it hardly delays
/// requests. The pauses are long enough for several members on one machine, which write their
/// checkpoints and build their snapshots at about the same time.
///
/// A checkpoint has shorter pauses, because it must keep up with the load. A member that installs a
/// snapshot is unavailable meanwhile, so its pauses are limited in total.
const CHECKPOINT_THROTTLE: Throttle = Throttle { ratio: 2, total_max: Duration::MAX };
pub(crate) const SNAPSHOT_THROTTLE: Throttle = Throttle { ratio: 8, total_max: Duration::MAX };
const INSTALL_THROTTLE: Throttle = Throttle { ratio: 4, total_max: Duration::from_secs(15) };

/// The interval at which an install without disk space is tried again.
const SPACE_RETRY: Duration = Duration::from_secs(1);

/// The state machine of one node.
pub struct StateMachine<E: Environment> {
    volume: Arc<dyn Volume>,
    store: Arc<Mutex<StateStore>>,
    /// Contains the state that entries are applied to.
    read_views: Arc<ReadViews>,
    /// The changes since the last checkpoint began.
    dirty: DirtyPages,
    /// Empty between two applies, and kept for its memory.
    effects: Effects,
    /// The bytes of titles in these changes.
    title_bytes: usize,
    /// The checkpoint that is being written.
    running: Option<RunningCheckpoint>,
    /// The request that the next checkpoint rewrites the state database.
    rewrite: Option<rewrite::Request>,
    /// The last checkpoint found no disk space. The next one waits its full interval.
    postponed: bool,
    /// The index after the last checkpoint, and when it began.
    last_checkpoint: (u64, openraft::type_config::alias::InstantOf<TypeConfig<E>>),
    policy: CheckpointPolicy,
    /// The log that is synced before each checkpoint. `None` in tests without a log.
    log: Option<LogStore<E>>,
    /// The highest feature level of entries that can be applied. An entry above it stops the node.
    level: Level,
    /// Whether openraft has not asked for the state yet.
    is_starting: bool,
    rebuilding: Rebuilding,
    /// Whether openraft may rely on a snapshot: it got one, or has asked for one to be built.
    has_snapshot: bool,
    /// The number of snapshot builds that have ended, with or without success.
    builds_ended: Arc<AtomicU64>,
}

impl<E: Environment> StateMachine<E> {
    /// Opens the state in a volume. Also returns the source that it was read from.
    pub fn open(
        volume: Arc<dyn Volume>,
        policy: CheckpointPolicy,
    ) -> pygmy_storage::Result<(Self, Origin)> {
        let (store, view, origin) = StateStore::open(volume.clone())?;
        let head = Head::new(view)?;
        let machine = Self {
            is_starting: true,
            rebuilding: Rebuilding::No,
            has_snapshot: false,
            builds_ended: Arc::default(),
            volume,
            store: Arc::new(Mutex::new(store)),
            last_checkpoint: (head.next(), TypeConfig::<E>::now()),
            read_views: Arc::new(ReadViews::new(head)),
            dirty: DirtyPages::default(),
            effects: Effects::default(),
            title_bytes: 0,
            running: None,
            rewrite: None,
            postponed: false,
            policy,
            log: None,
            level: Level::LATEST,
        };
        Ok((machine, origin))
    }

    /// Syncs this log before each checkpoint, so that no checkpoint contains an entry that the log
    /// may lose.
    pub fn sync_before_checkpoint(&mut self, log: LogStore<E>) {
        self.log = Some(log);
    }

    /// Refuses entries above this feature level, as an earlier version does.
    pub(crate) fn set_max_level(&mut self, level: Level) {
        self.level = level;
    }

    /// The read views of this state.
    pub fn read_views(&self) -> Arc<ReadViews> {
        self.read_views.clone()
    }

    /// The newest applied entry.
    pub fn last_applied(&self) -> io::Result<Option<LogId>> {
        Ok(self.read_views.head()?.last_applied)
    }

    /// The counter of snapshot builds that have ended, with or without success.
    pub(crate) fn builds_ended(&self) -> Arc<AtomicU64> {
        self.builds_ended.clone()
    }

    /// Applies the log up to a snapshot that is newer than the checkpoint, if the log leads to it.
    /// Otherwise openraft installs the snapshot, which copies the whole history and waits for disk
    /// space.
    async fn replay_to_snapshot(&mut self) -> io::Result<()> {
        let Some(mut log) = self.log.clone() else { return Ok(()) };
        let volume = self.volume.clone();
        // An unreadable snapshot is reported when openraft asks for it.
        let newest = E::offload(move || store::newest_snapshot(&*volume)).await.ok().flatten();
        let meta = newest.and_then(|(_, header, _)| snapshot_meta(&header.raft).ok());
        let Some(last) = meta.and_then(|meta| meta.last_log_id) else { return Ok(()) };
        let next = self.read_views.next();
        if last.index < next || log.purged_index().is_some_and(|purged| purged >= next) {
            return Ok(());
        }
        // A snapshot has committed entries only. A log with its last entry has all of them.
        let found = log.try_get_log_entries(last.index..=last.index).await?;
        if found.first().is_none_or(|entry| entry.log_id != last) {
            return Ok(());
        }
        self.replay(log, last.index + 1).await
    }

    /// Applies the entries of the log that precede an index.
    async fn replay(&mut self, mut log: LogStore<E>, end: u64) -> io::Result<()> {
        while self.read_views.next() < end {
            let from = self.read_views.next();
            let to = end.min(from + REPLAY_ENTRIES);
            let entries = log.try_get_log_entries(from..to).await?;
            if entries.first().is_none_or(|entry| entry.log_id.index != from) {
                return Err(Error::corrupt("the log", format!("it lacks entry {from}")).into());
            }
            Box::pin(self.apply(entries_stream::<E>(entries))).await?;
        }
        Ok(())
    }

    /// Applies one entry, and returns its reply if that is wanted and can be loaded.
    ///
    /// Errors: the entry has had no effect.
    fn apply_entry(
        &mut self,
        entry: &Entry,
        is_awaited: bool,
        effects: &mut Effects,
    ) -> io::Result<Option<Reply>> {
        let mut head = self.read_views.head()?;
        let applied = head.apply(entry, self.level, effects)?;
        self.title_bytes += head.apply_state.take_title_bytes(effects, &mut self.dirty);
        let Some((proposal, applied)) = applied.filter(|_| is_awaited) else { return Ok(None) };
        let (applied, history) = (head.locate(&proposal, applied), head.history.clone());
        drop(head);
        Ok(applied.reply(&history))
    }

    /// Publishes applied entries: first to readers, then to the clients that wait for replies.
    fn publish_batch(
        &mut self,
        effects: &mut Effects,
        replies: &mut Vec<(ApplyResponder<TypeConfig<E>>, Option<Reply>)>,
    ) -> io::Result<()> {
        self.dirty.take(effects);
        self.read_views.publish()?;
        for (responder, reply) in replies.drain(..) {
            responder.send(reply);
        }
        Ok(())
    }

    /// Replaces the stored state by an accepted snapshot. Waits while the disk is full, unless the
    /// node is shutting down. Dropping the future ends the wait.
    async fn import_snapshot(
        &self,
        name: String,
        mut throttle: impl FnMut() + Send + 'static,
    ) -> pygmy_storage::Result<Head> {
        let mut is_logged = false;
        loop {
            let (store, name) = (self.store.clone(), name.clone());
            let import = move || {
                let mut store = store.lock();
                let head = store.import_snapshot(&name, &mut throttle).and_then(Head::new);
                (head, throttle)
            };
            let (head, returned) = E::offload_bulk(import).await;
            throttle = returned;
            match head {
                Err(error) if error.is_full() && !self.is_shutting_down() => {
                    if !is_logged {
                        tracing::warn!(
                            %error,
                            "the disk is full: waiting for space to install a snapshot"
                        );
                        is_logged = true;
                    }
                }
                head => return head,
            }
            TypeConfig::<E>::sleep(SPACE_RETRY).await;
        }
    }

    fn is_shutting_down(&self) -> bool {
        self.log.as_ref().is_some_and(LogStore::fails_when_full)
    }
}

impl<E: Environment> RaftStateMachine<TypeConfig<E>> for StateMachine<E> {
    type SnapshotData = SnapshotFile;
    type SnapshotBuilder = SnapshotBuilder<E>;

    async fn applied_state(&mut self) -> io::Result<(Option<LogId>, StoredMembership)> {
        // The first call of openraft at a start. The log is known from here on.
        if self.is_starting {
            self.rebuild().await?;
            self.is_starting = false;
            self.replay_to_snapshot().await?;
        }
        let head = self.read_views.head()?;
        Ok((head.last_applied, head.membership.clone()))
    }

    async fn apply<S>(&mut self, mut entries: S) -> io::Result<()>
    where
        S: Stream<Item = io::Result<EntryResponder<TypeConfig<E>>>> + Unpin + OptionalSend,
    {
        if self.rebuilding == Rebuilding::Failed {
            return Err(io::Error::other("the damaged state could not be rebuilt"));
        }
        let mut effects = std::mem::take(&mut self.effects);
        let mut replies = Vec::new();
        let mut unpublished = 0;
        while let Some(item) = entries.next().await {
            let (mut entry, responder) = item?;
            if let Some(log) = self.log.as_ref().filter(|_| lacks_data(&entry)) {
                entry = Box::pin(log.complete(entry.log_id)).await?;
            }
            let reply = match self.apply_entry(&entry, responder.is_some(), &mut effects) {
                Ok(reply) => reply,
                Err(error) => {
                    self.publish_batch(&mut effects, &mut replies)?;
                    self.rebuild_after(error).await?;
                    self.apply_entry(&entry, responder.is_some(), &mut effects)?
                }
            };
            if let Some(responder) = responder {
                if replies.is_empty() {
                    replies.reserve(APPLY_BATCH_MAX.min(1 + entries.size_hint().0));
                }
                replies.push((responder, reply));
            }
            unpublished += 1;
            let is_heavy = self.needs_checkpoint_now();
            if unpublished >= APPLY_BATCH_MAX || is_heavy {
                self.publish_batch(&mut effects, &mut replies)?;
                unpublished = 0;
            }
            if is_heavy {
                Box::pin(self.await_checkpoint()).await?;
                self.start_checkpoint(self.read_views.next());
            }
        }
        self.publish_batch(&mut effects, &mut replies)?;
        self.effects = effects;
        self.drive_checkpoint()
    }

    async fn get_snapshot_builder(&mut self) -> Self::SnapshotBuilder {
        let view = self.read_views.view();
        self.has_snapshot = true;
        SnapshotBuilder::new(self.volume.clone(), view, self.builds_ended.clone())
    }

    async fn install_snapshot(
        &mut self,
        meta: &SnapshotMeta,
        snapshot: SnapshotFile,
    ) -> io::Result<()> {
        // A checkpoint of the replaced state must not be written after the installed one.
        if let Some(RunningCheckpoint { ended, .. }) = self.running.take() {
            ended.await.map_err(io::Error::other)??;
        }
        let (store, volume) = (self.store.clone(), self.volume.clone());
        let accept = move || {
            let file = snapshot.into_volume(&volume)?;
            let mut throttle = E::throttle(INSTALL_THROTTLE);
            let store = store.lock();
            let accepted = store.accept_snapshot(&file, &mut throttle);
            accepted.map(|name| (name, throttle))
        };
        let (name, throttle) = E::offload(accept).await?;
        let head = self.import_snapshot(name, throttle).await?;
        if head.last_applied != meta.last_log_id {
            let detail = format!("it holds {:?}, not {:?}", head.last_applied, meta.last_log_id);
            return Err(Error::corrupt("the snapshot", detail).into());
        }
        let state = head.apply_state.state();
        tracing::info!(
            index = state.applied(),
            items = state.item_count(),
            orders = state.order_count(),
            "installed a snapshot"
        );
        self.has_snapshot = true;
        self.dirty.clear();
        self.last_checkpoint = (head.next(), TypeConfig::<E>::now());
        self.read_views.replace(head)
    }

    async fn get_current_snapshot(&mut self) -> io::Result<Option<Snapshot>> {
        let (volume, applied) = (self.volume.clone(), self.read_views.applied());
        let is_purged = self.log.as_ref().is_some_and(|log| log.purged_index().is_some());
        let is_needed = self.has_snapshot || is_purged;
        match E::offload(move || current_snapshot(volume, applied)).await {
            Ok(Some(snapshot)) => {
                self.has_snapshot = true;
                return Ok(Some(snapshot));
            }
            Ok(None) if !is_needed => return Ok(None),
            Ok(None) => {}
            Err(error @ Error::Io { .. }) if is_needed => {
                tracing::warn!(%error, "cannot read the snapshot");
            }
            Err(error) => return Err(error.into()),
        }
        // openraft stops without a snapshot. `node::upkeep::scrub` rebuilds the file from this
        // state or a later one.
        let head = self.read_views.head()?;
        let (last_log_id, last_membership) = (head.last_applied, head.membership.clone());
        let meta = SnapshotMeta { last_log_id, last_membership };
        Ok(Some(Snapshot { meta, snapshot: SnapshotFile::missing(self.volume.clone()) }))
    }
}

/// The newest snapshot of a volume. At a start, openraft installs one that is newer than the state
/// and stops if that fails, so such a file is checked completely.
fn current_snapshot(
    volume: Arc<dyn Volume>,
    applied: Option<u64>,
) -> pygmy_storage::Result<Option<Snapshot>> {
    let Some((name, header, bytes)) = store::newest_snapshot(&*volume)? else { return Ok(None) };
    let file = SnapshotFile::new(volume, name, bytes);
    if header.applied > applied {
        match snapshot::verify(&mut file.open()?) {
            Ok(_) => {}
            Err(error) if error.is_damage() => return Ok(None),
            Err(error) => return Err(error),
        }
    }
    Ok(Some(Snapshot { meta: snapshot_meta(&header.raft)?, snapshot: file }))
}

/// The metadata of a snapshot, decoded from its header.
pub(crate) fn snapshot_meta(raft: &[u8]) -> pygmy_storage::Result<SnapshotMeta> {
    let (last_log_id, last_membership) = decode_raft(raft)?;
    Ok(SnapshotMeta { last_log_id, last_membership })
}

/// Whether a checkpoint or snapshot that failed with this error is retried later. Any other error
/// stops the node.
fn is_retried(error: &Error) -> bool {
    sabotage::active(sabotage::IGNORE_FAILED_SYNC)
        || error.is_full() && !sabotage::active(sabotage::STOP_WHEN_FULL)
}

/// A stream of entries, to apply them without a Raft core.
pub fn entries_stream<E: Environment>(
    entries: Vec<Entry>,
) -> impl Stream<Item = io::Result<EntryResponder<TypeConfig<E>>>> + Unpin + Send {
    stream::iter(entries.into_iter().map(|entry| Ok((entry, None))))
}
