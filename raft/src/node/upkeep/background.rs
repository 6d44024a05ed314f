//! Periodic background work: checkpoints, snapshots, log purges, and the leader's own writes (the
//! initial policy, ticks of log time, restocking).
//!
//! The checks peek at the state, because a read view makes the next entries copy what they change.

use std::{sync::Weak, time::Duration};

use openraft::type_config::{TypeConfigExt, alias::InstantOf};
use pygmy_storage::{
    model::{Command, Currency},
    state::State,
};

use crate::{
    environment::Environment,
    node::{Node, after},
    peer::Transport,
    proposal::Proposed,
    state_machine::StateMachine,
    types::TypeConfig,
};

/// The interval of checks for due work.
const CHECK_INTERVAL: Duration = Duration::from_millis(200);
/// The most entries of one purge. It blocks the log writer for a few milliseconds; a purge of a
/// million entries would block it for 250 ms.
pub(super) const PURGE_ENTRIES_MAX: u64 = 20_000;
/// The time after which an unfinished snapshot is requested again: there may have been no disk
/// space for it.
const SNAPSHOT_RETRY: Duration = Duration::from_secs(60);
/// The longest series of ticks. The other background work waits for its end.
const TICKING_MAX: Duration = Duration::from_secs(1);
/// The timeout of the leader's own writes.
const OWN_WRITE_TIMEOUT: Duration = Duration::from_secs(5);

/// Shown while `key_limit` shortens the retention of idempotency keys.
const KEYS_REMOVED_EARLY: &str = "idempotency keys are removed before key_retention_hours, because \
    more than key_limit are in use; raise key_limit with `pygmy policy set`";

/// The index at which a snapshot was last requested, and when.
type Requested<E> = Option<(u64, InstantOf<TypeConfig<E>>)>;

/// Runs until the node is dropped or its Raft core has stopped.
pub(super) async fn run<E: Environment, T: Transport>(node: Weak<Node<E, T>>) {
    let (mut keys_logged, mut requested, mut restocked) = (false, None, None);
    while let Some(node) = after(&node, CHECK_INTERVAL).await {
        node.drive_checkpoint().await;
        node.drive_snapshot(&mut requested).await;
        node.drive_purge();
        node.forget_source().await;
        if node.is_leader() && !node.is_open() {
            node.open().await;
        }
        if node.is_leader() && node.is_open() {
            node.leave_joint_consensus().await;
            node.tick().await;
            node.restock(&mut restocked).await;
            node.check_key_retention(&mut keys_logged);
        }
    }
}

impl<E: Environment, T: Transport> Node<E, T> {
    async fn drive_checkpoint(&self) {
        let driven = self
            .raft
            .with_state_machine(|machine: &mut StateMachine<E>| {
                let driven = machine.drive_checkpoint();
                Box::pin(async move { driven })
            })
            .await;
        if let Ok(Err(error)) = driven {
            self.stop_after_checkpoint(&error).await;
        }
    }

    /// The log still has all entries. But a disk that fails for the state cannot be trusted with
    /// the log either.
    pub(super) async fn stop_after_checkpoint(&self, error: &std::io::Error) {
        tracing::error!(%error, "a checkpoint failed; this node must stop");
        self.shut_down_core().await;
    }

    /// Builds a snapshot after enough new entries, by number or by bytes, and purges the log up to
    /// some distance below it. openraft's own policy is off, because it can purge entries that are
    /// not applied yet.
    async fn drive_snapshot(&self, requested: &mut Requested<E>) {
        let status = self.status();
        let applied = status.applied_index.unwrap_or(0);
        let snapshot = status.snapshot_index.unwrap_or(0);
        // A snapshot would copy the damaged history, and its rebuild needs the log.
        if self.history_damage().is_some() {
            return;
        }
        // Under load, a snapshot can be due at each check, so the purge must not wait for a pause.
        if self.snapshot_is_due(applied, snapshot, requested)
            && let Err(error) = self.raft.trigger().snapshot().await
        {
            tracing::warn!(%error, "the Raft core stopped before a snapshot");
            return;
        }
        // Purge only entries that both a synced snapshot and a synced checkpoint cover, and keep
        // the newest of these for lagging followers and the archive. The limit of bytes has the
        // last word.
        let covered = snapshot.min(self.read_views.checkpointed().saturating_sub(1));
        let limit = self.settings.log_limit_bytes;
        let mut lagging = self.members_up();
        lagging.retain(|_, acknowledged| *acknowledged < Some(applied));
        let upto = covered
            .saturating_sub(self.settings.keep_log_entries)
            .min(self.upkeep.scrub.transfers.needed_after(&lagging).unwrap_or(u64::MAX))
            .min(self.archived_index())
            .max(self.log.index_before(limit / 4).min(covered));
        let purged = status.purged_index.unwrap_or(0);
        // Purge in steps, because each purge writes a record. The steps are short, because a purge
        // blocks the log writer.
        let step = (self.settings.snapshot_entries / 8).clamp(1, PURGE_ENTRIES_MAX);
        let bytes = self.log.bytes_after(purged).saturating_sub(self.log.bytes_after(upto));
        if (upto >= purged + step || (upto > purged && bytes >= limit / 16))
            && let Err(error) =
                self.raft.trigger().purge_log(upto.min(purged + PURGE_ENTRIES_MAX)).await
        {
            tracing::warn!(%error, "the Raft core stopped before a purge");
        }
    }

    /// Whether a snapshot is due. If so, records the request.
    fn snapshot_is_due(&self, applied: u64, snapshot: u64, last: &mut Requested<E>) -> bool {
        let now = TypeConfig::<E>::now();
        let requested = match *last {
            Some((index, at)) if now - at < SNAPSHOT_RETRY => index.max(snapshot),
            _ => snapshot,
        };
        // While it is unknown which replica is right, a member that returns should get the log or
        // an earlier snapshot, and decide. The limit of bytes has the last word.
        let due = (applied.saturating_sub(requested) >= self.settings.snapshot_entries
            && !self.has_diverged())
            || (applied > requested
                && self.log.bytes_after(requested) >= self.settings.log_limit_bytes / 2);
        if due {
            *last = Some((applied, now));
        }
        due
    }

    /// Gives a new cluster its feature level and policy, or raises the level of older data.
    async fn open(&self) {
        // A new leader may not have applied the entries that have opened the cluster.
        let last = self.status().last_log_index.unwrap_or(0);
        let replay = TypeConfig::<E>::timeout(OWN_WRITE_TIMEOUT, self.read_views.wait_for(last));
        if replay.await.is_err() || self.is_open() {
            return;
        }
        if self.read_views.peek(State::policy_is_set) == Some(false) {
            self.set_initial_level().await;
            self.set_initial_policy().await;
        } else {
            self.raise_older_data().await;
        }
    }

    async fn set_initial_policy(&self) {
        let mut policy = self.settings.policy.clone();
        // A client may have set other decimals already. With items, each attempt would be refused.
        let decimals = Currency::decimals_of(self.view().state.policy().currency);
        if decimals != Currency::DECIMALS_DEFAULT {
            policy.currency = None;
        }
        let proposed =
            Proposed { key: None, command: Command::SetPolicy(policy), author: Default::default() };
        // After a failure the policy is still not set, so the next check retries this.
        if let Err(error) = self.propose(&proposed, OWN_WRITE_TIMEOUT).await {
            tracing::debug!(%error, "setting the initial policy failed; retrying");
        }
    }

    /// Proposes ticks while a reservation is due to expire, an open count is outdated, or the
    /// change of a location has not reached all items. Each one does a part, and the writes of
    /// clients are applied between them.
    ///
    /// A tick has the time of an expiry, and announces no jump. So a clock that is wrong while no
    /// client writes leaves log time no further ahead than the reservations last.
    async fn tick(&self) {
        let until = TypeConfig::<E>::now() + TICKING_MAX;
        while let Some(time) = self.log_time()
            && let Some(Some(due_ms)) = self.read_views.peek(|s| {
                let has_work =
                    s.next_swept_item().is_some() || !s.outdated_counts(s.log_time_ms()).is_empty();
                s.last_expiry_ms(time.before_jump_ms).or(has_work.then(|| s.log_time_ms()))
            })
            && TypeConfig::<E>::now() < until
            && self.check_disk_space().is_ok()
        {
            let tick = async {
                self.skip_downtime(time, due_ms).await?;
                self.write_at(due_ms, &Command::Tick).await
            };
            // After a failure the reservation is still held, so the next check retries this.
            if !matches!(TypeConfig::<E>::timeout(OWN_WRITE_TIMEOUT, tick).await, Ok(Some(()))) {
                return tracing::debug!("advancing log time failed; retrying");
            }
        }
    }

    /// Warns while `key_limit` shortens the retention of idempotency keys: then a late retry is
    /// applied a second time.
    fn check_key_retention(&self, is_logged: &mut bool) {
        let Some(kept_ms) = self.read_views.peek(State::shortened_key_retention_ms).flatten()
        else {
            return;
        };
        if !std::mem::replace(is_logged, true) {
            tracing::warn!(kept_s = kept_ms / 1000, "{KEYS_REMOVED_EARLY}");
        }
        self.warnings.show(KEYS_REMOVED_EARLY.to_owned());
    }

    /// Restocks sold-out items at the interval of the policy.
    async fn restock(&self, last: &mut Option<InstantOf<TypeConfig<E>>>) {
        let interval_ms = self.read_views.peek(|state| state.policy().restock_interval_ms);
        let Some(interval_ms) = interval_ms.flatten() else { return };
        let now = TypeConfig::<E>::now();
        let restocked_at = *last.get_or_insert(now);
        if now - restocked_at < Duration::from_millis(interval_ms) {
            return;
        }
        *last = Some(now);
        let view = self.view();
        if !view.state.has_sold_out() || view.state.maintenance() {
            return;
        }
        let proposed =
            Proposed { key: None, command: Command::Restock, author: Default::default() };
        match self.propose(&proposed, OWN_WRITE_TIMEOUT).await {
            Ok(reply) => tracing::info!(outcome = ?reply.applied.outcome, "restocked"),
            Err(error) => {
                tracing::warn!(%error, "restocking failed; retrying after the next interval");
            }
        }
    }
}
