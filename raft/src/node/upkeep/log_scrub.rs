//! Checks the log in the background, because a node with a damaged log cannot start.
//!
//! While the node runs, its state has the effect of each applied entry. So it repairs the log as it
//! [purges erased data](super::purge): it builds a snapshot, purges the entries up to there, and
//! replaces the files.

use std::{
    sync::{Arc, Weak},
    time::Duration,
};

use futures_util::future::{BoxFuture, join};
use openraft::type_config::TypeConfigExt;
use pygmy_storage::state::Check;

use super::{
    purge::{StepError, compact_log, replace_snapshot, upgrade},
    scrub::{REBUILD_PAUSES, next_pass, next_tick, running},
};
use crate::{
    backoff::Backoff,
    environment::{Environment, Throttle},
    node::Node,
    peer::Transport,
    state_machine::SNAPSHOT_THROTTLE,
    types::TypeConfig,
};

/// For a check that an operator waits for.
const UNTHROTTLED: Throttle = Throttle { ratio: 0, total_max: Duration::MAX };

/// How long a shutdown waits for a repair, and the interval of its checks.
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
        node.upkeep.scrub.log_damage().get_or_insert_with(|| error.to_string());
        node.report_log();
    }
    Ok(checked?)
}

/// Deletes the applied entries, after an intact snapshot and a checkpoint both have them.
async fn repair<E: Environment, T: Transport>(weak: &Weak<Node<E, T>>) -> Result<(), StepError> {
    let index = upgrade(weak)?.read_views.applied().unwrap_or(0);
    replace_snapshot(weak, index).await?;
    while upgrade(weak)?.read_views.checkpointed() <= index {
        next_tick(weak).await;
    }
    let log = upgrade(weak)?.log.clone();
    log.rewrite_metadata().await.map_err(|_| StepError::Stopped)?;
    compact_log(weak, index).await?;
    check(weak, SNAPSHOT_THROTTLE).await?;
    *upgrade(weak)?.upkeep.scrub.log_damage() = None;
    Ok(())
}

async fn report<E: Environment, T: Transport>(weak: &Weak<Node<E, T>>) -> Option<()> {
    loop {
        next_tick(weak).await?.report_log();
    }
}

impl<E: Environment, T: Transport> Node<E, T> {
    /// Checks the log now, for `/v1/verify`. Internal.
    #[doc(hidden)]
    pub fn check_log(self: &Arc<Self>) -> BoxFuture<'_, Check> {
        Box::pin(async {
            let failure = check(&Arc::downgrade(self), UNTHROTTLED).await.err();
            let mismatches = failure.iter().map(ToString::to_string).collect();
            Check { name: "log: checksums", counted: "intact".to_owned(), mismatches }
        })
    }

    pub(in crate::node) fn has_log_damage(&self) -> bool {
        self.upkeep.scrub.log_damage().is_some()
    }

    /// Lets a repair end before a shutdown, because the node could not start again without it.
    pub(in crate::node) async fn await_log_repair(&self) {
        let until = TypeConfig::<E>::now() + REPAIR_AWAITED;
        while self.has_log_damage() && TypeConfig::<E>::now() < until {
            TypeConfig::<E>::sleep(REPAIR_POLL).await;
        }
    }

    fn report_log(&self) {
        let Some(damage) = self.upkeep.scrub.log_damage().clone() else { return };
        self.warnings.note(format!(
            "the log of {0} is damaged ({damage}); {0} replaces it by a snapshot, which needs free \
             disk space and an intact state. Do not stop {0} while this warning lasts, and check \
             its disk",
            self.name()
        ));
    }
}
