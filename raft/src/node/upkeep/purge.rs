//! The purge of erased data: replaces each file of this member that may have data from before the
//! newest `Command::Purge`.
//!
//! A marker file has the index of the newest purge that this member has finished. It is written
//! last, and each step can be repeated, so a restart begins with the first step again. The index of
//! the command is in the state, so a member that was offline learns it from a snapshot, too.

use std::{
    sync::{Arc, Weak},
    time::Duration,
};

use openraft::type_config::TypeConfigExt;
use parking_lot::{Mutex, MutexGuard};
use pygmy_storage::{
    Error,
    disk::{self, Volume, codec},
    persist::store,
};

use super::{
    archive::PURGE_WAIT_MAX,
    background::PURGE_ENTRIES_MAX,
    scrub::{rebuild_snapshot, running},
};
use crate::{
    disk_state::{DiskState, LOW_BYTES},
    environment::Environment,
    node::Node,
    peer::Transport,
    state_machine::{SNAPSHOT_THROTTLE, StateMachine},
    types::{TypeConfig, spawn},
};

const MARKER: &str = "purged";
/// The pause between two purges of the log.
const LOG_PAUSE: Duration = Duration::from_millis(100);
/// The first and the longest pause before a failed step is repeated.
const RETRY_PAUSES: (Duration, Duration) = (Duration::from_secs(1), Duration::from_secs(60));
/// The disk space of a rewrite, as a multiple of the snapshot: an export, and the new database.
const REWRITE_SPACE_RATIO: u64 = 3;

/// The purges of one member.
pub(in crate::node) struct Purge(Mutex<Progress>);

struct Progress {
    /// The index in the marker.
    finished: Option<u64>,
    /// The step of the running purge.
    step: Option<String>,
}

impl Purge {
    /// Reads the marker. A damaged one counts as missing, so the purge is repeated.
    pub(super) fn load(volume: &dyn Volume) -> pygmy_storage::Result<Self> {
        let marker = disk::read_file(volume, MARKER)?;
        let finished = marker.and_then(|bytes| codec::unseal(&bytes, "the purge marker").ok());
        Ok(Self(Mutex::new(Progress { finished, step: None })))
    }

    fn progress(&self) -> MutexGuard<'_, Progress> {
        self.0.lock()
    }

    pub(in crate::node) fn finished(&self) -> Option<u64> {
        self.progress().finished
    }

    pub(in crate::node) fn step(&self) -> Option<String> {
        self.progress().step.clone()
    }
}

/// The steps of a purge.
#[derive(Debug, Clone, Copy)]
enum Step {
    /// First, so that a state that is rebuilt later has no erased data either.
    Snapshot,
    State,
    Log,
    Marker,
}

impl Step {
    const ALL: [Self; 4] = [Self::Snapshot, Self::State, Self::Log, Self::Marker];

    fn text(self) -> &'static str {
        match self {
            Self::Snapshot => "building a snapshot",
            Self::State => "rewriting the state database",
            Self::Log => "compacting the log",
            Self::Marker => "recording the purge",
        }
    }
}

/// Why a step did not end.
#[derive(Debug, thiserror::Error)]
pub(super) enum StepError {
    #[error("the node is shutting down")]
    Stopped,
    #[error("the disk has too little free space")]
    NoSpace,
    #[error("the disk is full or has damage")]
    NoSnapshot,
    #[error(transparent)]
    Storage(#[from] Error),
}

impl<E: Environment, T: Transport> Node<E, T> {
    /// Starts a purge if the state has a newer one than the marker, and none is running.
    pub(super) fn drive_purge(self: &Arc<Self>) {
        let head = self.read_views.head().ok();
        let Some(index) = head.and_then(|head| head.apply_state.state().purge_index()) else {
            return;
        };
        let mut progress = self.upkeep.purge.progress();
        if progress.step.is_none() && progress.finished < Some(index) {
            progress.step = Some(Step::Snapshot.text().to_owned());
            spawn::<E>(run(Arc::downgrade(self), index));
        }
    }
}

/// Runs until the purge at an index is finished, or the node is dropped or stops.
async fn run<E: Environment, T: Transport>(weak: Weak<Node<E, T>>, index: u64) -> Option<()> {
    tracing::info!(index, "purging erased data");
    for step in Step::ALL {
        let mut pause = RETRY_PAUSES.0;
        loop {
            running(&weak)?.upkeep.purge.progress().step = Some(step.text().to_owned());
            let result = match step {
                Step::Snapshot => replace_snapshot(&weak, index).await,
                Step::State => rewrite_state(&weak).await,
                Step::Log => compact_log(&weak, index).await,
                Step::Marker => write_marker(&weak, index).await,
            };
            match result {
                Ok(()) => break,
                Err(StepError::Stopped) => return None,
                Err(error) => postpone(&weak, step, &error, pause).await?,
            }
            pause = (pause * 2).min(RETRY_PAUSES.1);
        }
    }
    *running(&weak)?.upkeep.purge.progress() = Progress { finished: Some(index), step: None };
    tracing::info!(index, "purged erased data");
    Some(())
}

/// Pauses after a failed step, and shows its error in the meantime.
async fn postpone<E: Environment, T: Transport>(
    weak: &Weak<Node<E, T>>,
    step: Step,
    error: &StepError,
    pause: Duration,
) -> Option<()> {
    let reason = format!("{} is postponed: {error}", step.text());
    for _ in 0..pause.as_secs() {
        let node = running(weak)?;
        let name = node.name();
        node.warnings.note(format!("erased data may still be in the files of {name}; {reason}"));
        node.upkeep.purge.progress().step = Some(reason.clone());
        drop(node);
        TypeConfig::<E>::sleep(Duration::from_secs(1)).await;
    }
    Some(())
}

pub(super) fn upgrade<E: Environment, T: Transport>(
    weak: &Weak<Node<E, T>>,
) -> Result<Arc<Node<E, T>>, StepError> {
    running(weak).ok_or(StepError::Stopped)
}

/// Leaves only snapshots that contain the purge. Waits for a build even if an installed snapshot is
/// new enough, because a running build may be from before the purge.
pub(super) async fn replace_snapshot<E: Environment, T: Transport>(
    weak: &Weak<Node<E, T>>,
    index: u64,
) -> Result<(), StepError> {
    // The first build that ends may be such an older one.
    for _ in 0..2 {
        if upgrade(weak)?.disk_state() != DiskState::Enough {
            return Err(StepError::NoSpace);
        }
        let is_intact = rebuild_snapshot(weak).await.ok_or(StepError::Stopped)?;
        let node = upgrade(weak)?;
        if is_intact && node.status().snapshot_index >= Some(index) {
            let volume = node.volume.clone();
            let remove = move || -> pygmy_storage::Result<bool> {
                // The Raft core records a received snapshot before it is installed.
                let newest = store::newest_snapshot(&*volume)?;
                if newest.is_none_or(|(_, header, _)| header.applied < Some(index)) {
                    return Ok(false);
                }
                store::remove_snapshots_before(&*volume, index).map(|()| true)
            };
            if E::offload(remove).await? {
                return Ok(node.discard_incoming(index).await?);
            }
        }
    }
    Err(StepError::NoSnapshot)
}

/// Replaces the state database, unless that would take the disk space that sales need.
async fn rewrite_state<E: Environment, T: Transport>(
    weak: &Weak<Node<E, T>>,
) -> Result<(), StepError> {
    let (raft, volume) = upgrade(weak).map(|node| (node.raft.clone(), node.volume.clone()))?;
    let has_space = move || -> pygmy_storage::Result<bool> {
        let bytes = store::newest_snapshot(&*volume)?.map_or(0, |(.., bytes)| bytes);
        let needed = bytes * REWRITE_SPACE_RATIO + LOW_BYTES;
        Ok(volume.space()?.is_none_or(|space| space.free_bytes >= needed))
    };
    if !E::offload(has_space).await? {
        return Err(StepError::NoSpace);
    }
    let requested = raft.with_state_machine(|machine: &mut StateMachine<E>| {
        let result = machine.request_rewrite();
        Box::pin(std::future::ready(result))
    });
    let result = requested.await.map_err(|_| StepError::Stopped)?;
    drop(raft);
    Ok(result.await.map_err(|_| StepError::Stopped)??)
}

/// Purges the log up to an index that the snapshot and the checkpoint contain, and replaces its
/// files. A member that lags further gets the snapshot, and an archive begins with a new base.
pub(super) async fn compact_log<E: Environment, T: Transport>(
    weak: &Weak<Node<E, T>>,
    index: u64,
) -> Result<(), StepError> {
    let deadline = TypeConfig::<E>::now() + PURGE_WAIT_MAX;
    while upgrade(weak)?.archived_index() < index && TypeConfig::<E>::now() < deadline {
        TypeConfig::<E>::sleep(LOG_PAUSE).await;
    }
    loop {
        let node = upgrade(weak)?;
        let purged = node.status().purged_index;
        if purged >= Some(index) {
            break;
        }
        let upto = index.min(purged.unwrap_or(0) + PURGE_ENTRIES_MAX);
        node.raft.trigger().purge_log(upto).await.map_err(|_| StepError::Stopped)?;
        drop(node);
        TypeConfig::<E>::sleep(LOG_PAUSE).await;
    }
    let log = upgrade(weak)?.log.clone();
    log.sync().await.map_err(|_| StepError::Stopped)?;
    Ok(E::offload(move || log.compact(&mut E::throttle(SNAPSHOT_THROTTLE))).await?)
}

async fn write_marker<E: Environment, T: Transport>(
    weak: &Weak<Node<E, T>>,
    index: u64,
) -> Result<(), StepError> {
    let volume = upgrade(weak)?.volume.clone();
    Ok(E::offload(move || disk::write_file(&*volume, MARKER, &codec::seal(&index))).await?)
}
