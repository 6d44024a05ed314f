//! Forwards writes from a follower to the leader, in batches.
//!
//! The leader refuses a call as a whole. So a call has only requests that it would refuse for the
//! same reasons.

use std::{
    collections::VecDeque,
    pin::pin,
    sync::{Arc, Weak},
    time::Duration,
};

use openraft::type_config::TypeConfigExt;
use pygmy_storage::{
    disk::{Level, Record},
    model::{Command, PutItemsRow},
};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc, oneshot};

use super::write::Results;
use crate::{
    environment::Environment,
    member::{Member, NodeId},
    node::Node,
    peer::{
        CallError, Refusal, Transport,
        call::call,
        wire::{BODY_BYTES_MAX, PeerRequest, PeerResponse},
    },
    proposal::{LevelTooLow, Proposed, WriteError},
    types::{TypeConfig, spawn},
};

/// The most writes in one call to the leader. Only a single request with more of them exceeds it.
const FORWARD_BATCH_MAX: usize = 256;

/// The most bytes of one such call and of its reply: below the limit of peer calls, with a margin.
const FORWARD_BYTES_MAX: usize = BODY_BYTES_MAX / 4 * 3;

/// The most bytes of a write without its lines or rows. Metadata has half of it.
const WRITE_BYTES: usize = 8 << 10;
/// The most bytes of a line or row. Replies contain the titles and SKUs.
const LINE_BYTES: usize = 1300;

/// The most records of an erasure that take no more bytes than a line.
const ERASED_PER_LINE: usize = 32;

/// The most bytes of the lines of a reservation or an order, in units of [`LINE_BYTES`]. A command
/// that changes it does not contain them.
const RESERVED_LINES_MAX: usize = 150;

/// The most calls in flight. Meanwhile further writes queue up and form larger batches.
const FORWARD_CALLS_MAX: usize = 4;

/// The interval at which a pending call checks whether its receiver still leads.
const LEADER_CHECK: Duration = Duration::from_millis(50);

/// How long a call to a former leader continues. After a transfer its reply may be on the way.
const FORMER_LEADER_TIMEOUT: Duration = Duration::from_millis(500);

/// The writes of one request, in the queue to the leader.
pub(super) struct Forward {
    proposed: Vec<Proposed>,
    /// An upper bound of the bytes that the writes or their replies take in a call.
    bytes: usize,
    /// Whether they get a call of their own, because they may need a higher feature level.
    is_alone: bool,
    /// Signals that the writes are about to be sent. They must not be sent if the receiver is gone.
    sending: oneshot::Sender<()>,
    reply: oneshot::Sender<Results>,
}

impl<E: Environment, T: Transport> Node<E, T> {
    pub(super) async fn forward(&self, proposed: Vec<Proposed>, deadline: Duration) -> Results {
        let (reply, results) = oneshot::channel();
        let (sending, mut sent) = oneshot::channel();
        let bytes = proposed.iter().map(|one| wire_bytes(&one.command)).sum();
        // The level never falls, so the leader refuses no other write for this reason.
        let level = self.level();
        let is_alone = level < Level::LATEST && Record::of(&proposed).level > level;
        if self
            .requests
            .forward
            .try_send(Forward { proposed, bytes, is_alone, sending, reply })
            .is_err()
        {
            return vec![Err(WriteError::Overloaded)];
        }
        let if_sent = match TypeConfig::<E>::timeout(deadline, results).await {
            Ok(Ok(results)) => return results,
            // The call was given up, or the forwarder was dropped.
            Ok(Err(_)) => WriteError::LeadershipLost,
            Err(_) => WriteError::Timeout,
        };
        sent.close();
        // Without the signal, the request was not sent and will not be.
        vec![Err(if sent.try_recv().is_ok() { if_sent } else { WriteError::NoLeader })]
    }
}

/// Forwards queued writes to the leader in batches, until the node is dropped.
pub(super) async fn run_forwarder<E: Environment, T: Transport>(
    node: Weak<Node<E, T>>,
    mut queue: mpsc::Receiver<Forward>,
    timeout: Duration,
) {
    let calls = Arc::new(Semaphore::new(FORWARD_CALLS_MAX));
    let mut waiting = VecDeque::new();
    loop {
        // The permit comes first, so that the batch contains all writes that queue up before it.
        let Ok(permit) = calls.clone().acquire_owned().await else { return };
        if waiting.is_empty() {
            let mut arrived = Vec::new();
            if queue.recv_many(&mut arrived, FORWARD_BATCH_MAX).await == 0 {
                return;
            }
            waiting.extend(arrived);
        }
        let Some(node) = node.upgrade() else { return };
        let batch = take_batch(&mut waiting);
        let send = async move { send_while_leading(&node, batch, timeout, permit).await };
        spawn::<E>(send);
    }
}

/// Sends a batch to the leader, and gives the call up when another member leads: the former leader
/// may be paused. The permit is free for calls to the new one at once.
async fn send_while_leading<E: Environment, T: Transport>(
    node: &Node<E, T>,
    batch: Vec<Forward>,
    timeout: Duration,
    permit: OwnedSemaphorePermit,
) {
    // The requests of a batch that is dropped unsent end with `NoLeader`.
    let Some((id, leader)) = node.leader() else { return };
    let mut sending = pin!(send_batch(node, (id, &leader), batch, timeout));
    while node.leader_id().is_none_or(|now| now == id) {
        if TypeConfig::<E>::timeout(LEADER_CHECK, &mut sending).await.is_ok() {
            return;
        }
    }
    drop(permit);
    drop(TypeConfig::<E>::timeout(FORMER_LEADER_TIMEOUT, sending).await);
}

/// An upper bound of the bytes that a write or its reply takes in a call.
fn wire_bytes(command: &Command) -> usize {
    let lines = match command {
        Command::PlaceOrder(order) => order.lines.len(),
        Command::PlaceOrderOfBatch(one) => one.order.lines.len(),
        Command::PlaceOrders(batch) => batch.orders.iter().map(|one| one.order.lines.len()).sum(),
        Command::Reserve(reserve) => reserve.lines.len(),
        Command::ReplaceLines(replace) => replace.lines.len(),
        Command::CancelOrder(cancel) => cancel.lines.len(),
        Command::ConfirmReservation { .. }
        | Command::ExtendReservation { .. }
        | Command::ReleaseReservation { .. } => RESERVED_LINES_MAX,
        // These can name each line by its SKU.
        Command::ConfirmCharged(_)
        | Command::ChangeReservationIf { .. }
        | Command::ChannelOrder(_)
        | Command::ChangeOrder(_) => RESERVED_LINES_MAX + RESERVED_LINES_MAX / 4,
        Command::ReturnUnits(returned) => returned.lines.len() + returned.sold.lines.len(),
        Command::Erase(erase) => {
            let records = erase.orders.len() + erase.reservations.len() + erase.keys.len();
            records.div_ceil(ERASED_PER_LINE)
        }
        // Each row has a title and a topic, and perhaps metadata and codes.
        Command::PutItems(items) => {
            let lines = |row: &PutItemsRow| {
                2 + 4 * usize::from(row.metadata.is_some()) + usize::from(row.codes.is_some())
            };
            items.rows.iter().map(lines).sum()
        }
        Command::NoteRefusals(refusals) => refusals.len(),
        // Their writers limit their bytes. Each takes a call of its own.
        Command::ImportOrders(_)
        | Command::BookStock(_)
        | Command::SetCountPart(_)
        | Command::ChangeRegistry(_) => {
            return FORWARD_BYTES_MAX;
        }
        _ => 0,
    };
    let orders = match command {
        Command::PlaceOrders(batch) => batch.orders.len(),
        _ => 1,
    };
    orders * WRITE_BYTES + lines * LINE_BYTES
}

/// Takes the writes for one call. Those of one request stay together.
fn take_batch(waiting: &mut VecDeque<Forward>) -> Vec<Forward> {
    let mut batch = Vec::new();
    let (mut writes, mut bytes) = (0, 0);
    while let Some(next) = waiting.front() {
        writes += next.proposed.len();
        bytes += next.bytes;
        let fits = writes <= FORWARD_BATCH_MAX && bytes <= FORWARD_BYTES_MAX;
        let is_alone = next.is_alone || batch.first().is_some_and(|first: &Forward| first.is_alone);
        if (!fits || is_alone) && !batch.is_empty() {
            break;
        }
        batch.extend(waiting.pop_front());
    }
    batch
}

async fn send_batch<E: Environment, T: Transport>(
    node: &Node<E, T>,
    (id, leader): (NodeId, &Member),
    batch: Vec<Forward>,
    timeout: Duration,
) {
    let header = node.credentials.header(id);
    if let Err(error) = node.transport.reach(&leader.peer, &header, timeout).await {
        return tracing::debug!(%error, "the leader is unreachable for forwarded writes");
    }
    let mut proposed = Vec::new();
    let mut replies = Vec::with_capacity(batch.len());
    for Forward { proposed: writes, sending, reply, .. } in batch {
        if sending.send(()).is_ok() {
            replies.push((writes.len(), reply));
            proposed.extend(writes);
        }
    }
    if proposed.is_empty() {
        return;
    }
    let count = proposed.len();
    let results = call_leader(node, id, leader, proposed, timeout).await;
    let mut results = match results {
        Ok(results) if results.len() == count => results,
        Ok(_) => vec![Err(WriteError::LeadershipLost); count],
        Err(error) => vec![Err(error); count],
    };
    for (count, reply) in replies {
        let rest = results.split_off(count);
        let _ = reply.send(std::mem::replace(&mut results, rest));
    }
}

async fn call_leader<E: Environment, T: Transport>(
    node: &Node<E, T>,
    id: NodeId,
    member: &Member,
    proposed: Vec<Proposed>,
    timeout: Duration,
) -> Result<Results, WriteError> {
    let request = PeerRequest::<E>::Propose(proposed);
    let Node { transport, credentials, .. } = node;
    match call(transport, credentials, id, &member.peer, &request, timeout).await {
        Ok(PeerResponse::Propose(results)) => Ok(results),
        Ok(_) => Err(WriteError::LeadershipLost),
        Err(error) => {
            tracing::debug!(%error, "forwarding writes to the leader failed");
            // A leader of an earlier version cannot decode a write that needs a higher level.
            if matches!(error, CallError::Refused { refusal: Refusal::Malformed(_), .. })
                && let PeerRequest::Propose(writes) = &request
                && let [needed, cluster] =
                    [Record::of(writes).level, node.level()].map(Level::number)
                && needed > cluster
            {
                return Err(WriteError::LevelTooLow(LevelTooLow { needed, cluster }));
            }
            Err(match error.not_delivered() {
                true => WriteError::NoLeader,
                false => WriteError::LeadershipLost,
            })
        }
    }
}

#[cfg(test)]
mod tests {
    use pygmy_storage::model::{BatchOrder, PlaceOrder, PlaceOrderLine, PlaceOrders};

    use super::*;

    fn order(lines: usize) -> PlaceOrder {
        let line = PlaceOrderLine { item: 1, quantity: 1, ..PlaceOrderLine::default() };
        PlaceOrder { lines: vec![line; lines], ..PlaceOrder::default() }
    }

    fn waiting(command: &Command, count: usize) -> VecDeque<Forward> {
        let forwards = (0..count).map(|_| Forward {
            proposed: vec![Proposed {
                key: None,
                command: command.clone(),
                author: Default::default(),
            }],
            bytes: wire_bytes(command),
            is_alone: false,
            sending: oneshot::channel().0,
            reply: oneshot::channel().0,
        });
        forwards.collect()
    }

    #[test]
    fn forwarded_batch_is_bounded_in_writes_and_bytes() {
        let single = Command::PlaceOrder(order(1));
        assert_eq!(take_batch(&mut waiting(&single, 1000)).len(), FORWARD_BATCH_MAX);
        // The largest batch of the REST interface gets a call of its own, because of its reply.
        let orders = vec![BatchOrder { key: None, order: order(100) }; 100];
        let mut large = waiting(&Command::PlaceOrders(PlaceOrders { orders }), 3);
        for left in [2, 1, 0] {
            assert_eq!((take_batch(&mut large).len(), large.len()), (1, left));
        }
        let long = Command::PlaceOrder(order(100));
        let taken = take_batch(&mut waiting(&long, 1000));
        let bytes: usize = taken.iter().map(|forward| forward.bytes).sum();
        assert!(taken.len() > 50 && bytes <= FORWARD_BYTES_MAX, "{} in {bytes}", taken.len());
    }
}
