//! Scrubbing: checks the snapshot and the packed history in the background, because nothing else
//! reads them before they are needed.
//!
//! A damaged or missing snapshot is rebuilt from the state, and damaged history from the snapshot
//! and the log. The log has [a check of its own](super::log_scrub).

use std::{
    io::{self, Read},
    sync::{
        Arc, Weak,
        atomic::{AtomicBool, AtomicU64, Ordering},
    },
    time::Duration,
};

use futures_util::future::join4;
use openraft::{
    async_runtime::watch::WatchReceiver,
    type_config::{TypeConfigExt, alias::InstantOf},
};
use parking_lot::{Mutex, MutexGuard};
use pygmy_storage::{
    Error,
    disk::{Key, Volume},
    persist::{snapshot, store},
    state::packed_chunks,
};

use crate::{
    backoff::Backoff,
    environment::Environment,
    node::Node,
    peer::{Transport, client::snapshot::SnapshotTransfers},
    state_machine::{Rebuild, SNAPSHOT_THROTTLE, StateMachine},
    types::TypeConfig,
};

/// The interval of checks for due work, and the time from the start to the first pass.
const TICK: Duration = Duration::from_millis(500);
/// The time between two passes: this multiple of the duration of a pass, and at least the minimum.
const INTERVAL_RATIO: u32 = 100;
const INTERVAL_MIN: Duration = Duration::from_secs(60);
/// The chunks of history, and the bytes of a snapshot, that are checked between two pauses.
const CHUNKS_PER_PAUSE: usize = 16;
const BYTES_PER_PAUSE: usize = 1 << 20;
/// The first and the longest pause between two rebuilds of a snapshot, or of the history.
pub(super) const REBUILD_PAUSES: (Duration, Duration) =
    (Duration::from_secs(1), Duration::from_secs(60));
/// How long a damaged leader waits for its successor. It confirms no write during a rebuild.
const SUCCESSOR_AWAITED: Duration = Duration::from_secs(5);

/// The state of a node's checks.
pub(super) struct Scrub<E: Environment> {
    pub(super) transfers: Arc<SnapshotTransfers<E>>,
    /// The fault of the snapshot, until a check finds an intact one.
    snapshot_fault: Mutex<Option<String>>,
    /// The damage of the log, until it is repaired.
    log_damage: Mutex<Option<LogDamage>>,
    /// Whether the last rebuild of the state has found no intact snapshot and log.
    lacks_source: AtomicBool,
}

pub(super) struct LogDamage {
    pub(super) detail: String,
    /// Whether a start could do without the damaged files.
    pub(super) has_fallback: bool,
}

impl<E: Environment> Scrub<E> {
    pub(super) fn new(transfers: Arc<SnapshotTransfers<E>>) -> Self {
        let (snapshot_fault, log_damage, lacks_source) = Default::default();
        Self { transfers, snapshot_fault, log_damage, lacks_source }
    }

    pub(super) fn log_damage(&self) -> MutexGuard<'_, Option<LogDamage>> {
        self.log_damage.lock()
    }
}

/// Runs until the node is dropped or stops. A long pass delays neither the other nor the warnings.
pub(super) async fn run<E: Environment, T: Transport>(node: Weak<Node<E, T>>) {
    join4(scrub_snapshot(&node), scrub_history(&node), repair_history(&node), report(&node)).await;
}

/// The node, unless it is dropped or stops.
pub(super) fn running<E: Environment, T: Transport>(
    node: &Weak<Node<E, T>>,
) -> Option<Arc<Node<E, T>>> {
    let node = node.upgrade()?;
    let is_stopped = node.raft.metrics().borrow_watched().running_state.is_err();
    (!is_stopped && !node.standing.is_stopping()).then_some(node)
}

pub(super) async fn next_tick<E: Environment, T: Transport>(
    node: &Weak<Node<E, T>>,
) -> Option<Arc<Node<E, T>>> {
    TypeConfig::<E>::sleep(TICK).await;
    running(node)
}

/// When the next pass is due, after one that began at this time.
pub(super) fn next_pass<E: Environment>(
    began: InstantOf<TypeConfig<E>>,
) -> InstantOf<TypeConfig<E>> {
    let now = TypeConfig::<E>::now();
    now + ((now - began) * INTERVAL_RATIO).max(INTERVAL_MIN)
}

/// Checks the snapshot periodically and after a suspicious transfer, and rebuilds a damaged one.
async fn scrub_snapshot<E: Environment, T: Transport>(weak: &Weak<Node<E, T>>) -> Option<()> {
    let (mut due, mut pause) = (TypeConfig::<E>::now(), REBUILD_PAUSES.0);
    loop {
        let node = next_tick(weak).await?;
        let began = TypeConfig::<E>::now();
        // Transfers cannot shorten the pause between two rebuilds.
        let is_suspect = node.upkeep.scrub.transfers.take_suspicion()
            && node.upkeep.scrub.snapshot_fault.lock().is_none();
        if began < due && !is_suspect {
            continue;
        }
        drop(node);
        due = match check_snapshot(weak).await? || rebuild_snapshot(weak).await? {
            true => {
                pause = REBUILD_PAUSES.0;
                next_pass::<E>(began)
            }
            false => {
                let retry = TypeConfig::<E>::now() + pause;
                pause = (pause * 2).min(REBUILD_PAUSES.1);
                retry
            }
        };
    }
}

/// Checks the snapshot and records the result. Returns `false` if it must be rebuilt.
async fn check_snapshot<E: Environment, T: Transport>(weak: &Weak<Node<E, T>>) -> Option<bool> {
    let (volume, expected) =
        running(weak).map(|n| (n.volume.clone(), n.status().snapshot_index))?;
    // Dropped with this task, so that a shutdown does not wait for the end of the file.
    let alive = Arc::new(());
    let task = Arc::downgrade(&alive);
    let checked = E::offload(move || {
        snapshot_fault(&*volume, expected, task, E::throttle(SNAPSHOT_THROTTLE))
    });
    let checked = checked.await;
    let node = running(weak)?;
    let fault = checked.unwrap_or_else(|error| {
        // For instance without file descriptors. A rebuild would fail, too, and stop the node.
        node.warnings.note(format!("cannot check the snapshot of {}: {error}", node.name()));
        None
    });
    node.upkeep.scrub.transfers.set_damaged(fault.is_some());
    let is_intact = fault.is_none();
    *node.upkeep.scrub.snapshot_fault.lock() = fault;
    node.report_snapshot();
    Some(is_intact)
}

/// Builds a snapshot from the state. Returns whether an intact one exists afterwards.
pub(super) async fn rebuild_snapshot<E: Environment, T: Transport>(
    weak: &Weak<Node<E, T>>,
) -> Option<bool> {
    let node = running(weak)?;
    if node.history_damage().is_some() {
        return Some(false);
    }
    let raft = node.raft.clone();
    drop(node);
    let counter = raft.with_state_machine(|machine: &mut StateMachine<E>| {
        let counter = machine.builds_ended();
        Box::pin(async move { counter })
    });
    let builds_ended: Arc<AtomicU64> = counter.await.ok()?;
    let before = builds_ended.load(Ordering::Acquire);
    while builds_ended.load(Ordering::Acquire) == before {
        // Repeated, because openraft ignores a request until it has seen the end of the last build.
        raft.trigger().snapshot().await.ok()?;
        next_tick(weak).await?;
    }
    let is_intact = check_snapshot(weak).await?;
    if is_intact {
        tracing::info!("rebuilt the snapshot from the state");
    }
    Some(is_intact)
}

/// Reads the newest snapshot completely and returns its fault, if any. `expected` is the index of
/// the snapshot that the Raft core relies on.
///
/// Errors: the check failed for a reason other than the file.
fn snapshot_fault(
    volume: &dyn Volume,
    expected: Option<u64>,
    task: Weak<()>,
    throttle: impl FnMut(),
) -> pygmy_storage::Result<Option<String>> {
    let newest = || loop {
        let Some((name, header, _)) = store::newest_snapshot(volume)? else { return Ok(None) };
        match volume.open_uncached(&name) {
            // Replaced by a newer one.
            Err(error) if error.is_missing() => {}
            opened => return opened.map(|(file, _)| (header.applied >= expected).then_some(file)),
        }
    };
    let verified = newest().and_then(|file| {
        let input = file.map(|file| ScrubReader { file, bytes: 0, task, throttle });
        input.map(|mut input| snapshot::verify(&mut input)).transpose()
    });
    match verified {
        Ok(Some(_)) => Ok(None),
        Ok(None) => Ok(expected.map(|_| "it is missing, or its header is damaged".to_owned())),
        Err(Error::Corrupt { detail, .. }) => Ok(Some(detail)),
        Err(error) => Err(error),
    }
}

/// A throttled reader that fails once its task is dropped.
struct ScrubReader<F> {
    file: Box<dyn Read + Send>,
    /// Bytes since the last pause.
    bytes: usize,
    task: Weak<()>,
    throttle: F,
}

impl<F: FnMut()> Read for ScrubReader<F> {
    fn read(&mut self, bytes: &mut [u8]) -> io::Result<usize> {
        if self.task.strong_count() == 0 {
            return Err(io::Error::other("the node is shutting down"));
        }
        if self.bytes >= BYTES_PER_PAUSE {
            self.bytes = 0;
            (self.throttle)();
        }
        self.file.read(bytes).inspect(|read| self.bytes += read)
    }
}

/// Checks the packed history periodically. A read that finds damage marks the database.
async fn scrub_history<E: Environment, T: Transport>(weak: &Weak<Node<E, T>>) -> Option<()> {
    let mut due = TypeConfig::<E>::now();
    loop {
        let node = next_tick(weak).await?;
        let began = TypeConfig::<E>::now();
        if began < due {
            continue;
        }
        // A pass holds neither the view nor its history: an install would not free their space.
        let (mut chunks, history) = {
            let view = node.view();
            (
                packed_chunks(&view.state).chain(view.history.archive_pages()),
                Arc::downgrade(&view.history),
            )
        };
        drop(node);
        while let Some(history) = history.upgrade() {
            let step: Vec<Key> = chunks.by_ref().take(CHUNKS_PER_PAUSE).collect();
            if step.is_empty() {
                break;
            }
            let check = move || {
                let mut throttle = E::throttle(SNAPSHOT_THROTTLE);
                let checked = step.into_iter().try_for_each(|key| history.check_chunk(key));
                throttle();
                checked
            };
            let checked = E::offload_bulk(check).await;
            let node = running(weak)?;
            match checked {
                Ok(()) => continue,
                Err(error) if error.is_damage() => {}
                Err(error) => {
                    let name = node.name();
                    node.warnings.note(format!("cannot check the history of {name}: {error}"));
                }
            }
            break;
        }
        due = next_pass::<E>(began);
    }
}

/// Rebuilds the state database when a read has found damage in it.
async fn repair_history<E: Environment, T: Transport>(weak: &Weak<Node<E, T>>) -> Option<()> {
    let mut backoff = Backoff::<E>::new(REBUILD_PAUSES.0, REBUILD_PAUSES.1);
    let mut intact_at = TypeConfig::<E>::now();
    loop {
        let node = next_tick(weak).await?;
        let Some(damage) = node.history_damage() else {
            intact_at = TypeConfig::<E>::now();
            continue;
        };
        let awaits_successor = node.is_leader()
            && !node.is_only_voter()
            && TypeConfig::<E>::now() - intact_at < SUCCESSOR_AWAITED;
        if awaits_successor || node.has_no_source() || !backoff.is_due() {
            continue;
        }
        node.report_history(&damage);
        let raft = node.raft.clone();
        drop(node);
        let rebuilt = raft.with_state_machine(|machine: &mut StateMachine<E>| machine.rebuild());
        match rebuilt.await.ok()? {
            Ok(end) => {
                running(weak)?
                    .upkeep
                    .scrub
                    .lacks_source
                    .store(end == Rebuild::NoSource, Ordering::Relaxed);
                backoff.pause();
            }
            Err(error) => {
                tracing::error!(%error, "rebuilding the state failed; this node must stop");
                running(weak)?.shut_down_core().await;
            }
        }
    }
}

/// Shows the faults while they last.
async fn report<E: Environment, T: Transport>(weak: &Weak<Node<E, T>>) -> Option<()> {
    loop {
        let node = next_tick(weak).await?;
        node.report_snapshot();
        node.report_transfers();
        node.report_items();
        if let Some(damage) = node.history_damage() {
            node.report_history(&damage);
        }
    }
}

impl<E: Environment, T: Transport> Node<E, T> {
    /// The first damage that a read has found in the state database.
    pub(in crate::node) fn history_damage(&self) -> Option<String> {
        self.read_views.head().ok()?.history.damage().map(str::to_owned)
    }

    fn report_items(&self) {
        let view = self.read_views.head().ok();
        if let Some(item) = view.and_then(|view| view.history.inconsistent_item()) {
            self.warnings.note(format!(
                "the units of item {item} do not add up, so its offer may be wrong. Run `pygmy \
                 verify`, which checks all items, and report its output as a bug"
            ));
        }
    }

    fn report_snapshot(&self) {
        let Some(fault) = self.upkeep.scrub.snapshot_fault.lock().clone() else { return };
        if self.history_damage().is_none() {
            self.warnings.note(format!(
                "the snapshot of {0} is unusable ({fault}); {0} rebuilds it from its state, which \
                 needs free disk space. If this recurs, check the disk",
                self.name()
            ));
        }
    }

    /// Whether neither the snapshot nor the log can rebuild the state.
    fn has_no_source(&self) -> bool {
        self.upkeep.scrub.snapshot_fault.lock().is_some() && self.log.purged_index().is_some()
    }

    fn report_history(&self, damage: &str) {
        let name = self.name();
        let remedy = match self.has_no_source()
            || self.upkeep.scrub.lacks_source.load(Ordering::Relaxed)
        {
            true => format!(
                "its snapshot or its log is unusable, too, and it may not start again. If other \
                 members have the data, stop {name}, move its directory away and start it with \
                 `--join`. Otherwise export the items and the recent orders while it runs, copy \
                 its directory, and restore a backup"
            ),
            false => format!(
                "{name} rebuilds it from its snapshot and its log, which needs free disk space. \
                 If this recurs, check the disk"
            ),
        };
        self.warnings.note(format!("the state database of {name} is damaged ({damage}); {remedy}"));
    }

    fn report_transfers(&self) {
        for (id, error) in self.upkeep.scrub.transfers.failing() {
            let member = self.members().into_iter().find(|(other, ..)| *other == id);
            if let Some((_, member, _)) = member.filter(|_| self.is_leader()) {
                self.warnings.note(format!(
                    "{0} cannot catch up: the snapshot transfers from {1} keep failing ({error}); \
                     check the log and the disk of {0}, and the network between the two",
                    member.name,
                    self.name()
                ));
            }
        }
    }
}
