//! Checks the log in the background, because a node with a damaged log cannot start.
//!
//! While the node runs, its state has the effect of each applied entry. So it repairs the log as it
//! [purges erased data](super::purge): it builds a snapshot, purges the entries up to there, and
//! replaces the files. Before all that it prepares a [`Fallback`], in case it is killed meanwhile.

use std::{
    io,
    sync::{Arc, Weak},
    time::Duration,
};

use futures_util::future::{BoxFuture, join};
use openraft::type_config::TypeConfigExt;
use pygmy_storage::state::Check;

use super::{
    purge::{StepError, compact_log, replace_snapshot, upgrade},
    scrub::{LogDamage, REBUILD_PAUSES, next_pass, next_tick, running},
};
use crate::{
    backoff::Backoff,
    disk_state::DiskState,
    environment::{Environment, Throttle},
    log_store::Fallback,
    node::Node,
    peer::Transport,
    state_machine::{SNAPSHOT_THROTTLE, StateMachine},
    types::TypeConfig,
};

/// For a check that an operator waits for.
const UNTHROTTLED: Throttle = Throttle { ratio: 0, total_max: Duration::MAX };

/// How long a shutdown waits for a fallback, and the interval of its checks.
const REPAIR_AWAITED: Duration = Duration::from_secs(10);
const REPAIR_POLL: Duration = Duration::from_millis(50);

/// Runs until the node is dropped or stops.
pub(super) async fn run<E: Environment, T: Transport>(node: Weak<Node<E, T>>) {
    join(scrub(&node), report(&node)).await;
}

async fn scrub<E: Environment, T: Transport>(weak: &Weak<Node<E, T>>) -> Option<()> {
    let mut backoff = Backoff::<E>::new(REBUILD_PAUSES.0, REBUILD_PAUSES.1);
    // The start has read the whole log.
    let mut due = next_pass::<E>(TypeConfig::<E>::now());
    loop {
        let is_damaged = next_tick(weak).await?.has_log_damage();
        let began = TypeConfig::<E>::now();
        if is_damaged && backoff.is_due() {
            match repair(weak).await {
                Ok(()) => tracing::warn!("replaced the damaged log by a snapshot"),
                Err(StepError::Stopped) => return None,
                Err(error) => tracing::warn!(%error, "cannot repair the log; retrying"),
            }
            backoff.pause();
        } else if !is_damaged && began >= due {
            if let Err(StepError::Storage(error)) = check(weak, SNAPSHOT_THROTTLE).await
                && !error.is_damage()
            {
                running(weak)?.warnings.note(format!("cannot check the log: {error}"));
            }
            due = next_pass::<E>(began);
        }
    }
}

/// Reads the whole log, and records its damage.
async fn check<E: Environment, T: Transport>(
    weak: &Weak<Node<E, T>>,
    throttle: Throttle,
) -> Result<(), StepError> {
    let log = weak.upgrade().ok_or(StepError::Stopped)?.log.clone();
    // Dropped with this task, so that a shutdown does not wait for the end of the log.
    let alive = Arc::new(());
    let task = Arc::downgrade(&alive);
    let checked = E::offload_bulk(move || {
        let mut pause = E::throttle(throttle);
        log.check(&mut || {
            pause();
            task.strong_count() > 0
        })
    });
    let checked = checked.await;
    if let (Err(error), Some(node)) = (&checked, weak.upgrade())
        && error.is_damage()
    {
        let damage = || LogDamage { detail: error.to_string(), has_fallback: false };
        node.upkeep.scrub.log_damage().get_or_insert_with(damage);
        node.report_log();
    }
    Ok(checked?)
}

/// Deletes the applied entries, after an intact snapshot and a checkpoint both have them.
async fn repair<E: Environment, T: Transport>(weak: &Weak<Node<E, T>>) -> Result<(), StepError> {
    if upgrade(weak)?.lacks_log_fallback()
        && let Err(error) = prepare_fallback(weak).await
    {
        tracing::warn!(%error, "cannot save the intact part of the log");
    }
    let index = upgrade(weak)?.read_views.applied().unwrap_or(0);
    replace_snapshot(weak, index).await?;
    while upgrade(weak)?.read_views.checkpointed() <= index {
        next_tick(weak).await;
    }
    let log = upgrade(weak)?.log.clone();
    log.rewrite_metadata().await.map_err(|_| StepError::Stopped)?;
    compact_log(weak, index).await?;
    // If the check fails, the new files are damaged too.
    let volume = upgrade(weak)?.volume.clone();
    upgrade(weak)?.set_log_fallback(false);
    E::offload(move || Fallback::discard(&*volume)).await?;
    check(weak, SNAPSHOT_THROTTLE).await?;
    *upgrade(weak)?.upkeep.scrub.log_damage() = None;
    Ok(())
}

async fn prepare_fallback<E: Environment, T: Transport>(weak: &Weak<Node<E, T>>) -> io::Result<()> {
    let Some(node) = weak.upgrade() else { return Ok(()) };
    // The rebuild of a damaged state needs the old files, and a checkpoint waits for disk space.
    if node.history_damage().is_some() || node.disk_state() == DiskState::Full {
        return Err(io::Error::other("the state is damaged, or the disk is full"));
    }
    let Some(applied) = node.read_views.head()?.last_applied else { return Ok(()) };
    let checkpoint = node.raft.with_state_machine(|machine: &mut StateMachine<E>| {
        Box::pin(async move { machine.checkpoint_now().await })
    });
    if let Err(error) = checkpoint.await.map_err(io::Error::other)? {
        node.stop_after_checkpoint(&error).await;
        return Err(error);
    }
    let Some(fallback) = node.log.prepare_fallback(applied).await? else { return Ok(()) };
    let volume = node.volume.clone();
    E::offload(move || fallback.store(&*volume)).await?;
    node.set_log_fallback(true);
    tracing::warn!(index = applied.index, "saved the intact part of the log");
    Ok(())
}

async fn report<E: Environment, T: Transport>(weak: &Weak<Node<E, T>>) -> Option<()> {
    loop {
        next_tick(weak).await?.report_log();
    }
}

impl<E: Environment, T: Transport> Node<E, T> {
    /// Checks the log now, for `/v1/verify`. Internal.
    pub fn check_log(self: &Arc<Self>) -> BoxFuture<'_, Check> {
        Box::pin(async {
            let failure = check(&Arc::downgrade(self), UNTHROTTLED).await.err();
            let mismatches = failure.iter().map(ToString::to_string).collect();
            Check { name: "log: checksums", counted: "intact".to_owned(), mismatches }
        })
    }

    fn has_log_damage(&self) -> bool {
        self.upkeep.scrub.log_damage().is_some()
    }

    /// Whether the node could not start again.
    pub(in crate::node) fn lacks_log_fallback(&self) -> bool {
        self.upkeep.scrub.log_damage().as_ref().is_some_and(|damage| !damage.has_fallback)
    }

    fn set_log_fallback(&self, exists: bool) {
        if let Some(damage) = &mut *self.upkeep.scrub.log_damage() {
            damage.has_fallback = exists;
        }
    }

    /// Delays a shutdown until the node could start again.
    pub(in crate::node) async fn await_log_fallback(&self) {
        let until = TypeConfig::<E>::now() + REPAIR_AWAITED;
        while self.lacks_log_fallback() && TypeConfig::<E>::now() < until {
            TypeConfig::<E>::sleep(REPAIR_POLL).await;
        }
    }

    fn report_log(&self) {
        let damage = self.upkeep.scrub.log_damage().as_ref().map(|damage| damage.detail.clone());
        let Some(damage) = damage else { return };
        self.warnings.note(format!(
            "the log of {0} is damaged ({damage}); {0} replaces it by a snapshot, which needs free \
             disk space and an intact state. Leave {0} running, and check its disk",
            self.name()
        ));
    }
}
