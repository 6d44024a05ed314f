//! The simulated network. It delays, loses, repeats and reorders messages, and links can be cut.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{Arc, Mutex},
    time::Duration,
};

use bytes::Bytes;
use openraft::vote::RaftLeaderId;
use openraft_rt::AsyncRuntime;
use pygmy_raft::{
    credentials::CallHeader,
    member::NodeId,
    network::{
        CallError, Refusal, Transport,
        wire::{PeerRequest, PeerResponse},
    },
    node::Node,
};
use pygmy_storage::codec;
use tokio::sync::oneshot;

use crate::{
    oracle::Oracle,
    runtime::{Chance, Runtime, Scope, Sim, lock},
};

/// The time after which a silent connection is closed.
const SILENCE_MAX: Duration = Duration::from_secs(4);

/// A node in the simulation.
pub(crate) type SimNode = Node<Sim, SimTransport>;

/// A listening node, with the scope of its process.
#[derive(Clone)]
pub(crate) struct Listener {
    pub(crate) node: Arc<SimNode>,
    pub(crate) scope: Arc<Scope>,
}

/// The faults of the links.
#[derive(Debug, Default)]
struct Faults {
    /// Links that drop all messages, as pairs of sender and receiver.
    cut: BTreeSet<(String, String)>,
    /// The percentage of lost messages.
    loss: u64,
    /// The percentage of repeatable messages that arrive twice.
    repeats: u64,
    /// The longest delay in milliseconds.
    delay_ms: u64,
}

/// All links and listeners.
pub(crate) struct Network {
    listeners: Mutex<BTreeMap<String, Listener>>,
    faults: Mutex<Faults>,
    chance: Chance,
    /// The scope of messages in flight: they arrive even if the sender has crashed.
    scope: Arc<Scope>,
    oracle: Arc<Oracle>,
}

impl Network {
    pub(crate) fn new(seed: u64, scope: Arc<Scope>, oracle: Arc<Oracle>) -> Arc<Self> {
        let network = Self {
            listeners: Mutex::default(),
            faults: Mutex::default(),
            chance: Chance::new(seed, "network"),
            scope,
            oracle,
        };
        network.set_reliable();
        Arc::new(network)
    }

    pub(crate) fn listen(&self, address: &str, listener: Listener) {
        lock(&self.listeners).insert(address.to_owned(), listener);
    }

    pub(crate) fn stop_listening(&self, address: &str) {
        lock(&self.listeners).remove(address);
    }

    fn listener(&self, address: &str) -> Option<Listener> {
        lock(&self.listeners).get(address).cloned()
    }

    /// Cuts one direction of a link.
    pub(crate) fn cut(&self, from: &str, to: &str) {
        lock(&self.faults).cut.insert((from.to_owned(), to.to_owned()));
    }

    /// Restores one direction of a link.
    pub(crate) fn restore(&self, from: &str, to: &str) {
        lock(&self.faults).cut.remove(&(from.to_owned(), to.to_owned()));
    }

    pub(crate) fn set_unreliable(&self, loss: u64, repeats: u64, delay_ms: u64) {
        let mut faults = lock(&self.faults);
        (faults.loss, faults.repeats, faults.delay_ms) = (loss, repeats, delay_ms);
    }

    /// Sets short delays without losses. Cut links stay cut.
    pub(crate) fn set_reliable(&self) {
        self.set_unreliable(0, 5, 4);
    }

    /// Restores all links.
    pub(crate) fn restore_all(&self) {
        lock(&self.faults).cut.clear();
        self.set_reliable();
    }

    fn is_cut(&self, from: &str, to: &str) -> bool {
        lock(&self.faults).cut.contains(&(from.to_owned(), to.to_owned()))
    }

    fn is_lost(&self, from: &str, to: &str) -> bool {
        let loss = lock(&self.faults).loss;
        self.is_cut(from, to) || self.chance.percent(loss)
    }

    fn delay(&self) -> Duration {
        let longest = lock(&self.faults).delay_ms;
        // Most delays are short and some are long, so that messages overtake each other.
        match self.chance.percent(80) {
            true => self.chance.millis(0, longest.div_ceil(4)) + Duration::from_micros(100),
            false => self.chance.millis(0, longest) + Duration::from_micros(100),
        }
    }

    /// Delivers a request and its reply. If one of them is lost, the caller gets no answer until
    /// the connection is closed after [`SILENCE_MAX`].
    async fn deliver(
        self: Arc<Self>,
        incarnation: String,
        from: String,
        to: String,
        header: CallHeader,
        body: Bytes,
        reply: oneshot::Sender<Result<Vec<u8>, CallError>>,
    ) {
        let name = describe(&body);
        let broken =
            |detail: &str| CallError::Broken { address: to.clone(), detail: detail.to_owned() };
        Runtime::sleep(self.delay()).await;
        if self.is_lost(&from, &to) {
            self.scope.trace.event(format!("{from} -> {to} {name} lost"));
            Runtime::sleep(SILENCE_MAX).await;
            let _ = reply.send(Err(broken("no answer")));
            return;
        }
        let Some(listener) = self.listener(&to) else {
            let (address, detail) = (to.clone(), "connection refused".to_owned());
            let _ = reply.send(Err(CallError::Unreachable { address, detail }));
            return;
        };
        self.oracle.observe_request(&incarnation, &body);
        self.scope.trace.event(format!("{from} -> {to} {name}"));
        let Listener { node, scope } = listener;
        let (done, answered) = oneshot::channel();
        let handler = scope.spawn(async move {
            let answer = node.clone().handle_peer(header, body).await;
            let _ = done.send((answer, node));
        });
        drop(handler);
        let Ok((answer, node)) = answered.await else {
            // The receiver crashed during the request.
            let _ = reply.send(Err(broken("reset by the peer")));
            return;
        };
        self.oracle.observe_state(&to, &node);
        drop(node);
        Runtime::sleep(self.delay()).await;
        if self.is_lost(&to, &from) {
            self.scope.trace.event(format!("{from} <- {to} {name} lost"));
            Runtime::sleep(SILENCE_MAX).await;
            let _ = reply.send(Err(broken("no answer")));
            return;
        }
        let answer = match answer {
            Ok(bytes) => {
                let size = bytes.len();
                self.scope
                    .trace
                    .event(format!("{from} <- {to} {name} {size} {}", short_hash(&bytes)));
                if let Ok(PeerResponse::<Sim>::SnapshotDone(_)) = codec::unseal(&bytes, "a reply") {
                    self.scope.trace.count("snapshots installed");
                }
                Ok(bytes)
            }
            Err(refusal) => {
                self.scope.trace.event(format!("{from} <- {to} {name} refused: {refusal}"));
                if let Refusal::Malformed(_) = refusal
                    && scope.is_alive()
                {
                    self.scope.trace.count("calls refused as malformed");
                }
                Err(CallError::Refused { address: to, refusal })
            }
        };
        let _ = reply.send(answer);
    }
}

/// The transport of one node.
#[derive(Clone)]
pub(crate) struct SimTransport {
    pub(crate) from: String,
    /// The name of the node's process.
    pub(crate) incarnation: String,
    pub(crate) network: Arc<Network>,
}

impl Transport for SimTransport {
    async fn call(
        &self,
        address: &str,
        header: CallHeader,
        body: Vec<u8>,
        timeout: Duration,
    ) -> Result<Vec<u8>, CallError> {
        let network = &self.network;
        let body = Bytes::from(body);
        let repeats = lock(&network.faults).repeats;
        if network.chance.percent(repeats) && is_repeatable(&body) {
            let (ignored_reply, _) = oneshot::channel();
            let (header, body) = (header.clone(), body.clone());
            network.scope.trace.count("messages repeated");
            drop(network.scope.spawn(network.clone().deliver(
                self.incarnation.clone(),
                self.from.clone(),
                address.to_owned(),
                header,
                body,
                ignored_reply,
            )));
        }
        let (reply, answered) = oneshot::channel();
        let (incarnation, from) = (self.incarnation.clone(), self.from.clone());
        let delivery =
            network.clone().deliver(incarnation, from, address.to_owned(), header, body, reply);
        // The task keeps the reply's sender if the message is lost, so that the caller waits.
        let _delivery = network.scope.spawn(delivery);
        match Runtime::timeout(timeout, answered).await {
            Ok(Ok(answer)) => answer,
            Ok(Err(_)) | Err(_) => {
                Err(CallError::Timeout { address: address.to_owned(), waited: timeout })
            }
        }
    }
}

/// Whether a request may arrive twice: Raft's own messages, and writes with idempotency keys.
fn is_repeatable(body: &[u8]) -> bool {
    match codec::unseal::<PeerRequest<Sim>>(body, "a request") {
        Ok(
            PeerRequest::Append(..)
            | PeerRequest::Vote(_)
            | PeerRequest::PreVote(_)
            | PeerRequest::TransferLeader(_)
            | PeerRequest::Snapshot(_),
        ) => true,
        Ok(PeerRequest::Propose(all)) => all.iter().all(|one| one.key.is_some()),
        Ok(
            PeerRequest::ReadIndex(_)
            | PeerRequest::GetVote
            | PeerRequest::Status
            | PeerRequest::Hello
            | PeerRequest::Adopt(_)
            | PeerRequest::Join(_)
            | PeerRequest::Promote
            | PeerRequest::Change(_)
            | PeerRequest::Moved(_)
            | PeerRequest::Control(_)
            | PeerRequest::GetProcess(()),
        )
        | Err(_) => false,
    }
}

/// The leader that sent a request, as term and node id, for the check of election safety.
pub(crate) fn leader_in(request: &PeerRequest<Sim>) -> Option<(u64, NodeId)> {
    match request {
        PeerRequest::Append(rpc, ..) => {
            Some((rpc.vote.leader_id.term(), *rpc.vote.leader_id.node_id()))
        }
        PeerRequest::Snapshot(chunk) => {
            Some((chunk.vote.leader_id.term(), *chunk.vote.leader_id.node_id()))
        }
        PeerRequest::Vote(_)
        | PeerRequest::PreVote(_)
        | PeerRequest::TransferLeader(_)
        | PeerRequest::ReadIndex(_)
        | PeerRequest::GetVote
        | PeerRequest::Propose(_)
        | PeerRequest::Status
        | PeerRequest::Hello
        | PeerRequest::Adopt(_)
        | PeerRequest::Join(_)
        | PeerRequest::Promote
        | PeerRequest::Change(_)
        | PeerRequest::Moved(_)
        | PeerRequest::Control(_)
        | PeerRequest::GetProcess(()) => None,
    }
}

fn describe(body: &[u8]) -> String {
    // The first byte of the body is the number of the variant.
    let variant = codec::unseal_body(body, "a request").ok().and_then(|(_, b)| b.first().copied());
    format!("request {} {} {}", variant.unwrap_or(u8::MAX), body.len(), short_hash(body))
}

fn short_hash(bytes: &[u8]) -> String {
    format!("{:08x}", codec::hash128(0, bytes) >> 96)
}
