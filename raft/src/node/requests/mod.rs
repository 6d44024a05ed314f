//! The path of each write and read.
//!
//! Start with [`mod@write`] and [`read`]. A follower passes writes to the leader in [`forward`],
//! and [`read_index`] makes reads linearizable. [`service`] is the other end of each call between
//! members. Only bulk writes and changes of old orders wait in [`pacing`] and [`old_records`].

mod forward;
mod old_records;
mod pacing;
pub(super) mod read;
pub(super) mod read_index;
mod service;
mod write;

use std::{sync::Arc, time::Duration};

use tokio::sync::mpsc;

use super::Node;
use crate::{
    environment::Environment,
    peer::{Transport, commit_index::SentCommitIndex},
    types::spawn,
};

/// The timeout of a call that forwards writes to the leader.
const FORWARD_TIMEOUT: Duration = Duration::from_secs(5);

/// The requests in flight. When one of the queues is full, a request fails as overloaded.
pub(super) struct Requests<E: Environment> {
    read_index: mpsc::Sender<read_index::PendingRead>,
    submit: mpsc::Sender<write::Submitted<E>>,
    forward: mpsc::Sender<forward::Forward>,
    commit_index: SentCommitIndex,
    pacing: pacing::Pacing,
}

/// The receiving ends of the queues.
pub(super) struct Queues<E: Environment> {
    reads: mpsc::Receiver<read_index::PendingRead>,
    writes: mpsc::Receiver<write::Submitted<E>>,
    forwards: mpsc::Receiver<forward::Forward>,
}

impl<E: Environment> Requests<E> {
    pub(super) fn new(capacity: usize, commit_index: SentCommitIndex) -> (Self, Queues<E>) {
        let (read_index, reads) = mpsc::channel(capacity);
        let (submit, writes) = mpsc::channel(capacity);
        let (forward, forwards) = mpsc::channel(capacity);
        let requests =
            Self { read_index, submit, forward, commit_index, pacing: Default::default() };
        (requests, Queues { reads, writes, forwards })
    }

    pub(super) fn queue_lengths(&self) -> [(&'static str, usize); 3] {
        let Self { read_index, submit, forward, .. } = self;
        [("reads", length(read_index)), ("writes", length(submit)), ("forwards", length(forward))]
    }
}

fn length<T>(queue: &mpsc::Sender<T>) -> usize {
    queue.max_capacity() - queue.capacity()
}

/// Starts the tasks of this part.
pub(super) fn start<E: Environment, T: Transport>(node: &Arc<Node<E, T>>, queues: Queues<E>) {
    spawn::<E>(read_index::run_rounds(Arc::downgrade(node), queues.reads));
    spawn::<E>(write::run_submitter(node.raft.clone(), queues.writes));
    spawn::<E>(forward::run_forwarder(Arc::downgrade(node), queues.forwards, FORWARD_TIMEOUT));
}
