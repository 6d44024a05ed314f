//! Whether the data of this node can be trusted: it is no old copy, and equals that of the others.

pub(super) mod admission;
pub(super) mod divergence;
mod exclusion;
mod old_copy;
mod recovery;
mod snapshot_receiver;

use std::{
    sync::{Arc, Weak, atomic::AtomicU64},
    time::Duration,
};

use openraft::type_config::TypeConfigExt;
use pygmy_storage::disk::Volume;

use super::Node;
use crate::{
    environment::Environment,
    peer::Transport,
    sabotage,
    types::{TypeConfig, spawn},
};

/// The interval of surveys.
const INTERVAL: Duration = Duration::from_secs(1);
/// The interval after the start, until the start check has ended and the members' clocks were
/// compared. Writes wait for both.
const FIRST_INTERVAL: Duration = Duration::from_millis(50);

/// The evidence that decides the [standing](super::standing) of this node.
pub(super) struct Integrity {
    start_check: admission::StartCheck,
    /// The index of the newest committed membership that this node was told of.
    told_membership: AtomicU64,
    comparison: divergence::Comparison,
    incoming: tokio::sync::Mutex<Option<snapshot_receiver::Incoming>>,
}

impl Integrity {
    pub(super) fn load(volume: &dyn Volume) -> pygmy_storage::Result<Self> {
        snapshot_receiver::remove_incoming(volume)?;
        let comparison = divergence::Comparison::load(volume)?;
        let (start_check, told_membership, incoming) = Default::default();
        Ok(Self { start_check, told_membership, comparison, incoming })
    }

    pub(super) fn comparison(&self) -> &divergence::Comparison {
        &self.comparison
    }
}

/// Starts the tasks of this part.
pub(super) fn start<E: Environment, T: Transport>(node: &Arc<Node<E, T>>) {
    spawn::<E>(run_checks(Arc::downgrade(node)));
    spawn::<E>(exclusion::run(Arc::downgrade(node)));
    spawn::<E>(recovery::await_recovery(Arc::downgrade(node)));
}

/// Runs until the node is dropped, stops or is excluded.
async fn run_checks<E: Environment, T: Transport>(node: Weak<Node<E, T>>) {
    if sabotage::active(sabotage::VOTE_BEFORE_CHECK) {
        node.upgrade().inspect(|node| node.end_start_check());
        TypeConfig::<E>::sleep(INTERVAL).await;
    }
    while let Some(node) = node.upgrade() {
        if node.is_stopping() {
            node.forget_survey();
            // Releases the requests that wait. The Raft core refuses them.
            return node.end_start_check();
        }
        node.survey_and_check().await;
        let is_ready = !node.standing.is_checking() && node.log_time_ms().is_some();
        drop(node);
        TypeConfig::<E>::sleep(if is_ready { INTERVAL } else { FIRST_INTERVAL }).await;
    }
}

impl<E: Environment, T: Transport> Node<E, T> {
    /// One survey with all checks of its replies.
    async fn survey_and_check(&self) {
        let is_starting = self.standing.is_checking();
        let (mut has_answer, mut has_listened) = (false, false);
        if is_starting {
            self.resolve_members().await;
            // Before the calls, so that the last ones follow the call of a member.
            has_listened = self.has_listened();
            has_answer = self.has_no_witness() && !self.configured_members().await.is_empty();
        }
        if !self.members().is_empty() {
            has_answer |= self.survey().await.keys().any(|id| *id != self.id());
        }
        let outdated = self.compare_membership().await.or_else(|| self.compare_durable_index());
        if let Some(cause) = outdated.or_else(|| self.compare_hashes()) {
            return self.exclude(&cause).await;
        }
        if is_starting && (has_answer || has_listened) {
            self.end_start_check();
        }
        self.check_clocks();
    }
}
