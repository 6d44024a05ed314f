//! Writes: proposes them on the leader, or forwards them from a follower to the leader.
//!
//! The entries of a non-atomic batch ([`Node::write_many`]) are pipelined: the Raft core gets them
//! in one message, and a follower forwards them in one call. Expensive writes first wait for
//! their [turn](super::pacing).

use std::{slice, sync::Arc, time::Duration};

use bytes::Bytes;
use futures_util::StreamExt;
use openraft::{
    Raft,
    errors::{ClientWriteError, Fatal},
    impls::OneshotResponder,
    raft::ClientWriteResult,
    raft::WriteOption,
    type_config::{TypeConfigExt, alias::InstantOf},
};
use pygmy_base::coalesce::coalesce;
use pygmy_storage::{
    apply::CHUNKS_PER_ENTRY,
    disk::Level,
    model::{Author, Command, KeyClaim, Proposal},
};
use tokio::sync::mpsc;

use super::{
    old_records::{DividedBatch, claim_of_order, late_retry, without_replays},
    pacing::{BULK_RETRY, Cost},
};
use crate::{
    environment::Environment,
    member::NodeId,
    node::Node,
    peer::Transport,
    proposal::{EntryData, LevelTooLow, NotLeader, Proposed, Reply, WriteError},
    sabotage,
    state_machine::StateMachine,
    types::TypeConfig,
};

/// The most writes that the Raft core gets in one batch.
const SUBMITTED_MAX: usize = 1024;

/// The pause before a write without a leader is retried.
const LEADER_RETRY: Duration = Duration::from_millis(20);

/// A write in the queue to the Raft core.
pub(super) struct Submitted<E: Environment> {
    entry: EntryData,
    responder: OneshotResponder<TypeConfig<E>, ClientWriteResult<TypeConfig<E>>>,
}

/// The results of a batch, one for each write, in order.
pub(super) type Results = Vec<Result<Reply, WriteError>>;

impl<E: Environment, T: Transport> Node<E, T> {
    /// Writes a command and waits for its outcome. Retries during an election until the deadline.
    ///
    /// Errors: see [`WriteError`]. Unless the error is `not_applied`, the outcome is unknown. A
    /// retry of the same command with the same key returns it.
    pub async fn write(
        &self,
        key: Option<KeyClaim>,
        command: Command,
        deadline: Duration,
    ) -> Result<Reply, WriteError> {
        self.write_as(Proposed { key, command, author: Author::default() }, deadline).await
    }

    /// Like [`write`](Self::write), with an author.
    pub async fn write_as(
        &self,
        proposed: Proposed,
        deadline: Duration,
    ) -> Result<Reply, WriteError> {
        let until = TypeConfig::<E>::now() + deadline;
        match self.cost_of(slice::from_ref(&proposed)) {
            cost if cost.is_free() => self.write_now(&proposed, until).await,
            // Boxed, so that it does not enlarge the future of each sale.
            cost => Box::pin(self.write_in_turn(proposed, cost, until)).await,
        }
    }

    async fn write_in_turn(
        &self,
        mut proposed: Proposed,
        cost: Cost,
        until: InstantOf<TypeConfig<E>>,
    ) -> Result<Reply, WriteError> {
        let (mut divided, end_of_wait) = (None, Self::end_of_wait(until));
        match &mut proposed.command {
            Command::ImportOrders(orders) => {
                *orders = self.search_imported(std::mem::take(orders), end_of_wait).await?;
            }
            // The record of a key for the whole batch must have the whole outcome.
            Command::PlaceOrders(batch)
                if cost.chunks > CHUNKS_PER_ENTRY && proposed.key.is_none() =>
            {
                let claims = batch.orders.iter().map(|one| one.key).collect();
                let replays = self.find_replays(claims, &proposed.author, end_of_wait).await?;
                if let Some(refusal) = late_retry(&replays) {
                    return Ok(refusal.clone());
                }
                divided = Some(DividedBatch::of(batch, replays));
            }
            _ => {}
        }
        let _turn = self.wait_for_turn(slice::from_ref(&proposed), end_of_wait).await?;
        loop {
            match self.write_now(&proposed, until).await {
                // The checkpoints of the leader may be behind.
                Err(WriteError::Overloaded) if Self::time_until(end_of_wait) > BULK_RETRY => {
                    TypeConfig::<E>::sleep(BULK_RETRY).await;
                }
                written => {
                    let Some(batch) = divided else { return written };
                    return written.map(|reply| batch.complete(reply));
                }
            }
        }
    }

    async fn write_now(
        &self,
        proposed: &Proposed,
        until: InstantOf<TypeConfig<E>>,
    ) -> Result<Reply, WriteError> {
        loop {
            let (leader, left) = self.leader_and_time_left(until)?;
            let written = match leader {
                Some(id) if id == self.id() => self.propose(proposed, left).await,
                // One reply for each command, or an error.
                Some(_) => all_replies(self.forward(vec![proposed.clone()], left).await)
                    .and_then(|mut replies| replies.pop().ok_or(WriteError::LeadershipLost)),
                None => Err(WriteError::NoLeader),
            };
            match written {
                Ok(reply) => return Ok(reply),
                Err(error) => self.wait_before_retry(error).await?,
            }
        }
    }

    /// Writes a non-atomic batch of commands, and waits for all outcomes: one for each command, in
    /// order. Other entries may be between them in the log.
    ///
    /// Errors: an outcome is missing. Unless the error is `not_applied`, each command may or may
    /// not have been applied. A retry of the same commands with the same keys returns the outcomes.
    pub async fn write_many(
        &self,
        commands: Vec<(Option<KeyClaim>, Command)>,
        deadline: Duration,
    ) -> Result<Vec<Reply>, WriteError> {
        self.write_many_as(&Author::default(), commands, deadline).await
    }

    /// Like [`write_many`](Self::write_many), with an author.
    pub async fn write_many_as(
        &self,
        author: &Author,
        commands: Vec<(Option<KeyClaim>, Command)>,
        deadline: Duration,
    ) -> Result<Vec<Reply>, WriteError> {
        let all: Vec<Proposed> = commands
            .into_iter()
            .map(|(key, command)| Proposed { key, command, author: author.clone() })
            .collect();
        let until = TypeConfig::<E>::now() + deadline;
        let cost = self.cost_of(&all);
        if cost.is_free() {
            return self.write_many_now(&all, until).await;
        }
        let end_of_wait = Self::end_of_wait(until);
        let claims = all.iter().map(claim_of_order).collect();
        let replays = match cost.chunks > CHUNKS_PER_ENTRY {
            true => self.find_replays(claims, author, end_of_wait).await?,
            false => vec![None; all.len()],
        };
        let rest = without_replays(all, &replays);
        let mut written = Vec::new().into_iter();
        if !rest.is_empty() {
            let _turn = self.wait_for_turn(&rest, end_of_wait).await?;
            written = self.write_many_now(&rest, until).await?.into_iter();
        }
        Ok(replays.into_iter().filter_map(|replay| replay.or_else(|| written.next())).collect())
    }

    async fn write_many_now(
        &self,
        proposed: &[Proposed],
        until: InstantOf<TypeConfig<E>>,
    ) -> Result<Vec<Reply>, WriteError> {
        loop {
            let (leader, left) = self.leader_and_time_left(until)?;
            let results = match leader {
                Some(id) if id == self.id() => self.propose_many(proposed, left).await,
                Some(_) => self.forward(proposed.to_vec(), left).await,
                None => vec![Err(WriteError::NoLeader)],
            };
            match all_replies(results) {
                Ok(replies) => return Ok(replies),
                Err(error) => self.wait_before_retry(error).await?,
            }
        }
    }

    /// The leader's id and the time left for a write.
    fn leader_and_time_left(
        &self,
        until: InstantOf<TypeConfig<E>>,
    ) -> Result<(Option<NodeId>, Duration), WriteError> {
        if self.is_draining() {
            return Err(WriteError::ShuttingDown);
        }
        let now = TypeConfig::<E>::now();
        if now >= until {
            return Err(WriteError::NoLeader);
        }
        // A leader of an earlier version would accept writes below this level.
        let leader = self.leader_id().filter(|_| self.level() >= Level::SERVED);
        Ok((leader, until - now))
    }

    /// Waits before a write is retried.
    ///
    /// Errors: the write must not be retried, because it may have been applied or another attempt
    /// would fail as well.
    async fn wait_before_retry(&self, error: WriteError) -> Result<(), WriteError> {
        let is_retryable = match error {
            WriteError::NoLeader | WriteError::NotLeader(_) | WriteError::ShuttingDown => true,
            // The leader of a new cluster raises its feature level before this node serves reads.
            WriteError::LevelTooLow(_) => !self.has_recovered(),
            WriteError::LeadershipLost
            | WriteError::Timeout
            | WriteError::Overloaded
            | WriteError::DiskFull(_) => false,
        };
        if !is_retryable || self.is_draining() {
            return Err(error);
        }
        TypeConfig::<E>::sleep(LEADER_RETRY).await;
        Ok(())
    }

    /// Proposes a write on this node, with the current log time.
    pub(in crate::node) async fn propose(
        &self,
        proposed: &Proposed,
        deadline: Duration,
    ) -> Result<Reply, WriteError> {
        if self.is_draining() {
            return Err(WriteError::ShuttingDown);
        }
        // A follower that forwards an import knows only its own checkpoints.
        let is_import = matches!(proposed.command, Command::ImportOrders(_));
        if is_import && self.read_views.is_checkpoint_behind() {
            return Err(WriteError::Overloaded);
        }
        let (responder, outcome) = OneshotResponder::new_pair();
        let submitted = Submitted { entry: self.stamp(proposed, deadline).await?, responder };
        if self.requests.submit.try_send(submitted).is_err() {
            return Err(WriteError::Overloaded);
        }
        match TypeConfig::<E>::timeout(deadline, outcome).await {
            // Every entry with a proposal has a reply.
            Ok(Ok(Ok(response))) => response.data.ok_or(WriteError::LeadershipLost),
            Ok(Ok(Err(error))) => Err(write_error(error)),
            // The Raft core has stopped. The write may or may not have been applied.
            Ok(Err(_)) => Err(WriteError::LeadershipLost),
            Err(_) => Err(WriteError::Timeout),
        }
    }

    /// Proposes a batch on this node, with the current log time, in one message to the Raft core.
    pub(super) async fn propose_many(&self, all: &[Proposed], deadline: Duration) -> Results {
        // A single write goes through the queue, which batches it with others.
        if let [one] = all {
            return vec![self.propose(one, deadline).await];
        }
        let count = all.len();
        if self.is_draining() {
            return vec![Err(WriteError::ShuttingDown); count];
        }
        let mut data = Vec::with_capacity(count);
        for proposed in all {
            match self.stamp(proposed, deadline).await {
                Ok(entry) => data.push(entry),
                Err(error) => return vec![Err(error); count],
            }
        }
        let mut results = Vec::with_capacity(count);
        let ended = TypeConfig::<E>::timeout(deadline, async {
            let mut written = match self.raft.client_write_many(data, WriteOption::default()).await
            {
                Ok(written) => written,
                Err(error) => return results.push(Err(core_stopped(&error))),
            };
            while let Some(one) = written.next().await {
                results.push(match one {
                    Ok(Ok(response)) => response.response.ok_or(WriteError::LeadershipLost),
                    Ok(Err(error)) => Err(write_error(error)),
                    Err(error) => Err(core_stopped(&error)),
                });
            }
        });
        // Writes without a result may or may not have been applied.
        let missing = match ended.await {
            Ok(()) => WriteError::LeadershipLost,
            Err(_) => WriteError::Timeout,
        };
        results.resize(count, Err(missing));
        results
    }

    /// Encodes the log entry of a write, with its log time.
    ///
    /// Errors: the cluster's feature level is too low for the command or for any write, the
    /// members' clocks were not compared in time, or there is no disk space.
    async fn stamp(
        &self,
        Proposed { key, command, author }: &Proposed,
        deadline: Duration,
    ) -> Result<EntryData, WriteError> {
        if self.level() < Level::SERVED {
            return Err(WriteError::NoLeader);
        }
        // A member with a larger disk must be able to replace one whose disk is full.
        if !matches!(command, Command::ReserveNodeId { .. }) {
            self.check_disk_space()?;
        }
        let stamp_ms = match self.log_time() {
            _ if sabotage::active(sabotage::LEADER_CLOCK) => E::clock_ms(),
            Some(time) if time.is_announced() => time.now_ms,
            _ => self.prepare_log_time(deadline).await?,
        };
        let encoded = Proposal::encode_with(stamp_ms, key.as_ref(), command, author);
        let needed = Level::new(encoded[0]);
        if needed > self.level() && !matches!(command, Command::RaiseLevel(_)) {
            // A new leader may not have applied the entry that raised the level yet.
            let last = self.status().last_log_index.unwrap_or(0);
            drop(TypeConfig::<E>::timeout(deadline, self.read_views.at_index(last)).await);
            let (needed, cluster) = (needed.number(), self.level().number());
            if needed > cluster {
                return Err(WriteError::LevelTooLow(LevelTooLow { needed, cluster }));
            }
        }
        Ok(EntryData(Bytes::from(encoded)))
    }
}

/// The replies of a batch, if all writes have one. Otherwise the first error after which the
/// outcome is unknown, or else the first error.
fn all_replies(results: Results) -> Result<Vec<Reply>, WriteError> {
    let mut replies = Vec::with_capacity(results.len());
    let mut failed: Option<WriteError> = None;
    for result in results {
        match result {
            Ok(reply) => replies.push(reply),
            Err(error) if failed.as_ref().is_none_or(WriteError::not_applied) => {
                failed = Some(error);
            }
            Err(_) => {}
        }
    }
    match failed {
        None => Ok(replies),
        // The Raft core appends all entries of a batch or none, so this is not expected. If it
        // happened, `not_applied` would be wrong for the batch.
        Some(error) if error.not_applied() && !replies.is_empty() => {
            Err(WriteError::LeadershipLost)
        }
        Some(error) => Err(error),
    }
}

/// Converts openraft's error for a write.
fn write_error<E: Environment>(error: ClientWriteError<TypeConfig<E>>) -> WriteError {
    match error {
        ClientWriteError::ForwardToLeader(to) => {
            let leader = to.leader_id.zip(to.leader_node.map(Arc::unwrap_or_clone));
            WriteError::NotLeader(NotLeader { leader })
        }
        ClientWriteError::LogEntryDiscarded(_)
        | ClientWriteError::ChangeMembershipError(_)
        | ClientWriteError::PreconditionFailed(_) => WriteError::LeadershipLost,
    }
}

/// The error for a write that was in flight when the Raft core stopped. It may or may not have been
/// applied.
fn core_stopped<E: Environment>(error: &Fatal<TypeConfig<E>>) -> WriteError {
    tracing::error!(%error, "the Raft core stopped during a write");
    WriteError::LeadershipLost
}

/// Passes queued writes to the Raft core, one message for each batch, until the node is dropped.
/// Without batches, each write would wake the core and cost one iteration of its loop.
pub(super) async fn run_submitter<E: Environment>(
    raft: Raft<TypeConfig<E>, StateMachine<E>>,
    mut queue: mpsc::Receiver<Submitted<E>>,
) {
    let mut writes = Vec::new();
    while queue.recv_many(&mut writes, SUBMITTED_MAX).await > 0 {
        coalesce(&mut writes, SUBMITTED_MAX, || queue.try_recv().ok()).await;
        let batch = writes.drain(..).map(|write| (write.entry, Some(write.responder)));
        if let Err(error) = raft.write_many(batch).await {
            tracing::error!(%error, "the Raft core stopped during a write");
        }
    }
}
