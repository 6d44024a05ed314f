//! Reads the old records of a bulk request on a blocking thread, before the request enters the log.
//!
//! Such a request can name a thousand records in as many chunks. If `apply` read them, all sales
//! would stop for seconds. Instead an import carries the result of this node's search, and a batch
//! leaves out the orders that were placed before.

use std::{collections::BTreeMap, sync::Arc};

use openraft::type_config::{TypeConfigExt, alias::InstantOf};
use pygmy_storage::{
    apply::BATCH_REFUSALS_MAX,
    model::{
        Author, BatchOutcome, BatchRefusal, Command, KeyClaim, Outcome, PastOrder, PlaceOrders,
        Rejection,
    },
    query::{Searches, View},
};
use tokio::sync::OwnedMutexGuard;

use crate::{
    environment::Environment,
    node::{Freshness, Node, ReadError},
    peer::Transport,
    proposal::{Proposed, Reply, WriteError},
    types::TypeConfig,
};

/// For each write, the reply that the record of its key decides, if there is one.
pub(super) type Replays = Vec<Option<Reply>>;

impl<E: Environment, T: Transport> Node<E, T> {
    /// Whether the caller must [search](View::search_facts) the history before it writes a command.
    pub fn needs_search(&self, command: &Command) -> bool {
        self.read_views.needs_search(command)
    }

    /// Waits until the state has all confirmed writes, and no other search runs. The thread of a
    /// search must get the lock, because it outlasts a request that times out.
    async fn begin_search(
        &self,
        until: InstantOf<TypeConfig<E>>,
    ) -> Result<OwnedMutexGuard<Searches>, WriteError> {
        let lock = Arc::clone(&self.requests.pacing.searches).lock_owned();
        let searches = TypeConfig::<E>::timeout(Self::time_until(until), lock).await;
        let searches = searches.map_err(|_| WriteError::Overloaded)?;
        match self.await_fresh(Freshness::Linearizable, Self::time_until(until)).await {
            Ok(()) => Ok(searches),
            Err(ReadError::ShuttingDown) => Err(WriteError::ShuttingDown),
            Err(_) if self.leader_id().is_none() => Err(WriteError::NoLeader),
            Err(_) => Err(WriteError::Overloaded),
        }
    }

    async fn await_search<R: Send + 'static>(
        until: InstantOf<TypeConfig<E>>,
        search: impl Future<Output = pygmy_storage::Result<R>> + Send,
    ) -> Result<R, WriteError> {
        let found = TypeConfig::<E>::timeout(Self::time_until(until), search).await;
        found.map_err(|_| WriteError::Overloaded)?.map_err(|error| {
            tracing::error!(%error, "cannot read the old records of a write");
            WriteError::Overloaded
        })
    }

    /// The orders of an import, each with the order of the store that it is.
    pub(super) async fn search_imported(
        &self,
        mut orders: Vec<PastOrder>,
        until: InstantOf<TypeConfig<E>>,
    ) -> Result<Vec<PastOrder>, WriteError> {
        let mut searches = self.begin_search(until).await?;
        let view = self.read_views.checked_view().ok_or(WriteError::ShuttingDown)?;
        let search = E::offload(move || searches.search(&view, &mut orders).map(|()| orders));
        Self::await_search(until, search).await
    }

    /// The replays of orders with these claims.
    pub(super) async fn find_replays(
        &self,
        claims: Vec<Option<KeyClaim>>,
        author: &Author,
        until: InstantOf<TypeConfig<E>>,
    ) -> Result<Replays, WriteError> {
        let lock = self.begin_search(until).await?;
        // No key ages by a downtime or a jump, and 0 stands for the time of the newest entry.
        let time = self.log_time().filter(|time| time.downtime_end_ms.is_none());
        let now_ms = time.map_or(0, |time| time.before_jump_ms);
        let search = {
            let given: Vec<KeyClaim> = claims.iter().flatten().copied().collect();
            let mut head = self.read_views.head().map_err(|_| WriteError::ShuttingDown)?;
            let (view, keys) = (head.view(), head.apply_state.with_keys(&given, author));
            let pin = view.pin();
            E::offload(move || {
                let _held = (lock, pin?);
                let mut found = keys.replays(&given, now_ms)?.into_iter();
                let applied = claims.iter().map(|claim| claim.and_then(|_| found.next()?));
                with_orders(&view, applied.map(|applied| applied.map(Reply::from)).collect())
            })
        };
        Self::await_search(until, search).await
    }
}

/// The claim of a write that places one order.
pub(super) fn claim_of_order(write: &Proposed) -> Option<KeyClaim> {
    let is_order = matches!(write.command, Command::PlaceOrder(_) | Command::PlaceOrderOfBatch(_));
    write.key.filter(|_| is_order)
}

/// The writes that must enter the log.
pub(super) fn without_replays(writes: Vec<Proposed>, replays: &[Option<Reply>]) -> Vec<Proposed> {
    let new = writes.into_iter().zip(replays).filter(|(_, replay)| replay.is_none());
    new.map(|(write, _)| write).collect()
}

/// The refusal of a retry whose key has expired. It refuses a whole atomic batch.
pub(super) fn late_retry(replays: &[Option<Reply>]) -> Option<&Reply> {
    replays.iter().flatten().find(|reply| {
        matches!(reply.applied.outcome, Outcome::Rejected(Rejection::KeyForgotten { .. }))
    })
}

/// Adds the orders to their replies. Reads each chunk once.
fn with_orders(view: &View, mut replays: Replays) -> pygmy_storage::Result<Replays> {
    let mut placed = Vec::new();
    for reply in replays.iter_mut().flatten() {
        if let Outcome::Ordered(id) = reply.applied.outcome {
            placed.push((id, reply));
        }
    }
    placed.sort_by_key(|(id, _)| *id);
    for (id, reply) in placed {
        reply.orders.extend(view.order(id)?);
    }
    Ok(replays)
}

/// An atomic batch, divided into the orders that their keys decide, and the rest for the log.
pub(super) struct DividedBatch {
    replays: Replays,
    /// The position in the whole batch of each order of the rest.
    rest: Vec<u32>,
}

fn refusal(replay: &Option<Reply>) -> Option<(&Rejection, bool)> {
    let applied = &replay.as_ref()?.applied;
    let Outcome::Rejected(reason) = &applied.outcome else { return None };
    Some((reason, applied.replayed))
}

impl DividedBatch {
    /// Removes the orders that were placed before. Those that were refused stay, so that the entry
    /// refuses the batch. If they are more than its outcome lists, they decide it without the rest.
    pub(in crate::node) fn of(batch: &mut PlaceOrders, replays: Replays) -> Self {
        let is_decided = replays.iter().filter_map(refusal).count() > BATCH_REFUSALS_MAX;
        let mut rest = Vec::new();
        for ((position, order), replay) in
            (0..).zip(std::mem::take(&mut batch.orders)).zip(&replays)
        {
            if !is_decided && replay.as_ref().is_none_or(|reply| reply.orders.is_empty()) {
                rest.push(position);
                batch.orders.push(order);
            }
        }
        Self { replays, rest }
    }

    /// The reply to the whole batch, from the reply to the rest.
    pub(super) fn complete(self, mut reply: Reply) -> Reply {
        let Outcome::Batch(of_rest) = &reply.applied.outcome else { return reply };
        let mut whole = BatchOutcome::clone(of_rest);
        whole.replayed.iter_mut().for_each(|(at, _)| *at = self.rest[*at as usize]);
        whole.refused.iter_mut().for_each(|one| one.position = self.rest[one.position as usize]);
        let mut orders: BTreeMap<_, _> = reply.orders.drain(..).map(|one| (one.id, one)).collect();
        for (position, replay) in (0..).zip(&self.replays) {
            whole.count = position + 1;
            if let Some(order) = replay.as_ref().and_then(|reply| reply.orders.first()) {
                whole.replayed.push((position, order.id));
                orders.insert(order.id, Arc::clone(order));
            } else if let Some((reason, replayed)) =
                refusal(replay).filter(|_| self.rest.is_empty())
            {
                whole.refused.push(BatchRefusal { position, reason: reason.clone(), replayed });
            }
        }
        whole.replayed.sort_unstable();
        whole.refused.truncate(BATCH_REFUSALS_MAX);
        reply.orders = whole.orders().filter_map(|id| orders.get(&id).cloned()).collect();
        reply.applied.outcome = Outcome::Batch(Arc::new(whole));
        reply
    }
}
