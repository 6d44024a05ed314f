//! The simulated network. It delays, loses, repeats and reorders messages, and links can be cut
//! or held.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{Arc, Mutex},
    time::Duration,
};

use bytes::Bytes;
use openraft::EntryPayload;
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
use pygmy_storage::{
    disk::codec,
    model::{Command, Proposal},
};
use tokio::sync::oneshot;

use crate::{
    oracle::Oracle,
    runtime::{Chance, Runtime, Scope, Sim},
    trace::lock,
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
    /// Whether the node has started with an old copy of its directory.
    pub(crate) is_old_copy: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Message {
    Request,
    Reply,
}

/// The additional delay of a request from one host to another; `None` drops it.
pub(crate) type Rule = fn(&str, &str, &PeerRequest<Sim>) -> Option<Duration>;

/// The faults of the links.
#[derive(Debug, Default)]
struct Faults {
    /// Links that drop all messages, as pairs of sending and receiving host.
    cut: BTreeSet<(String, String)>,
    /// The messages that wait until they are released, with the calling and the called host.
    held: BTreeSet<(Message, String, String)>,
    /// A host whose link to another one is held, both ways, once that one has got its next entries.
    held_at_entries: BTreeSet<(String, String)>,
    rule: Option<Rule>,
    /// Two hosts between which no message is dropped or held.
    pinned: Option<[String; 2]>,
    /// Links that are cut when the first membership is sent on them.
    cut_at_membership: BTreeSet<(String, String)>,
    /// Hosts that get each command as one without effect, like a flipped bit in their memory.
    garbled: Vec<String>,
    /// A host that reaches another one only after a lookup, which ends at this time.
    slow_name: Option<([String; 2], Duration)>,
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
    /// The hosts that have refused a snapshot for lack of space.
    pub(crate) without_space: Mutex<BTreeSet<String>>,
    chance: Chance,
    /// The additional delay of a snapshot.
    snapshot_time: Duration,
    /// The scope of messages in flight: they arrive even if the sender has crashed.
    scope: Arc<Scope>,
    oracle: Arc<Oracle>,
}

impl Network {
    pub(crate) fn new(
        seed: u64,
        snapshot_time: Duration,
        scope: Arc<Scope>,
        oracle: Arc<Oracle>,
    ) -> Arc<Self> {
        let network = Self {
            listeners: Mutex::default(),
            faults: Mutex::default(),
            without_space: Mutex::default(),
            chance: Chance::new(seed, "network"),
            snapshot_time,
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

    /// Tells the nodes that a host reaches that the connections of its exited process have closed.
    pub(crate) fn close_connections(&self, from: &str, id: NodeId) {
        let listeners = lock(&self.listeners).clone();
        for (address, Listener { node, scope, .. }) in listeners {
            if !lock(&self.faults).cut.contains(&(from.to_owned(), host_of(&address))) {
                drop(scope.spawn(node.peer_disconnected(id)));
            }
        }
    }

    fn listener(&self, address: &str) -> Option<Listener> {
        lock(&self.listeners).get(address).cloned()
    }

    /// Cuts one direction of a link.
    pub(crate) fn cut(&self, from: String, to: String) {
        lock(&self.faults).cut.insert((from, to));
    }

    /// Restores one direction of a link.
    pub(crate) fn restore(&self, from: String, to: String) {
        lock(&self.faults).cut.remove(&(from, to));
    }

    /// Delivers the next entries from a host to another one, and then holds all messages between
    /// the two, beginning with the reply.
    pub(crate) fn hold_at_entries(&self, from: String, to: String) {
        lock(&self.faults).held_at_entries.insert((from, to));
    }

    /// Delivers the held replies to the calls from a host to another one.
    pub(crate) fn release_replies(&self, from: String, to: String) {
        let (link, mut faults) = ((from, to), lock(&self.faults));
        faults.held_at_entries.remove(&link);
        faults.held.remove(&(Message::Reply, link.0, link.1));
    }

    /// Delivers the held requests between two hosts.
    pub(crate) fn release_requests(&self, one: String, other: String) {
        let held = &mut lock(&self.faults).held;
        held.remove(&(Message::Request, one.clone(), other.clone()));
        held.remove(&(Message::Request, other, one));
    }

    async fn await_release(&self, message: Message, from: &str, to: &str) {
        let call = (message, host_of(from), host_of(to));
        while !self.is_pinned(from, to) && lock(&self.faults).held.contains(&call) {
            Runtime::sleep(Duration::from_millis(2)).await;
        }
    }

    pub(crate) fn set_rule(&self, rule: Rule) {
        lock(&self.faults).rule = Some(rule);
    }

    /// Cuts links from a host when it sends the next membership on them.
    pub(crate) fn cut_at_membership(&self, from: String, to: Vec<String>) {
        lock(&self.faults).cut_at_membership =
            to.into_iter().map(|to| (from.clone(), to)).collect();
    }

    /// Lets some hosts get each command as one without effect.
    pub(crate) fn set_garbled(&self, hosts: Vec<String>) {
        lock(&self.faults).garbled = hosts;
    }

    /// Applies the faults that depend on the entries of an append. Returns whether it has changed.
    fn tamper(&self, from: &str, to: &str, request: &mut PeerRequest<Sim>) -> bool {
        let PeerRequest::Append(rpc, ..) = request else { return false };
        let (link, mut faults) = ((from.to_owned(), host_of(to)), lock(&self.faults));
        let is_garbled = faults.garbled.contains(&link.1);
        if !rpc.entries.is_empty() && faults.held_at_entries.remove(&link) {
            let (from, to) = (|| link.0.clone(), || link.1.clone());
            faults.held.extend([
                (Message::Reply, from(), to()),
                (Message::Request, from(), to()),
                (Message::Request, to(), from()),
            ]);
        }
        for entry in &mut rpc.entries {
            match &mut entry.payload {
                EntryPayload::Normal(data) if is_garbled => {
                    let stamp_ms = Proposal::decode(&data.0).unwrap().stamp_ms;
                    data.0 = Proposal::encode_parts(stamp_ms, None, &Command::Tick).into();
                }
                EntryPayload::Membership(_) if faults.cut_at_membership.remove(&link) => {
                    faults.cut.insert(link.clone());
                }
                EntryPayload::Normal(_) | EntryPayload::Membership(_) | EntryPayload::Blank => {}
            }
        }
        is_garbled
    }

    /// Makes the lookup of a host name take some time from now on, for one host.
    pub(crate) fn delay_lookup(&self, from: String, host: String, time: Duration) {
        lock(&self.faults).slow_name = Some(([from, host], self.scope.trace.now() + time));
    }

    /// Keeps the link between two hosts free of losses and of held messages.
    pub(crate) fn set_pinned(&self, hosts: Option<[String; 2]>) {
        lock(&self.faults).pinned = hosts;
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
        let mut faults = lock(&self.faults);
        (faults.cut, faults.held, faults.held_at_entries) = Default::default();
        drop(faults);
        self.set_reliable();
    }

    /// Whether a message between two hosts or addresses is dropped.
    fn is_lost(&self, from: &str, to: &str) -> bool {
        let is_pinned = self.is_pinned(from, to);
        let (link, faults) = ((host_of(from), host_of(to)), lock(&self.faults));
        !is_pinned && (faults.cut.contains(&link) || self.chance.percent(faults.loss))
    }

    fn is_pinned(&self, from: &str, to: &str) -> bool {
        let hosts = [from, to].map(host_of);
        lock(&self.faults).pinned.as_ref().is_some_and(|p| hosts.iter().all(|it| p.contains(it)))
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
        self.await_release(Message::Request, &from, &to).await;
        let name = describe(&body);
        let broken =
            |detail: &str| CallError::Broken { address: to.clone(), detail: detail.to_owned() };
        let mut request = codec::unseal::<PeerRequest<Sim>>(&body, "a request").ok();
        let is_changed = request.as_mut().is_some_and(|request| self.tamper(&from, &to, request));
        let body = request.as_ref().filter(|_| is_changed).map_or(body, |r| codec::seal(r).into());
        let is_promise = request.as_ref().is_some_and(is_promise);
        let is_snapshot = matches!(request, Some(PeerRequest::Snapshot(_)));
        if is_snapshot && self.listener(&to).is_some() {
            Runtime::sleep(self.snapshot_time).await;
        }
        let rule = lock(&self.faults).rule.zip(request.as_ref());
        let ruled = rule.map(|(rule, request)| rule(&from, &host_of(&to), request));
        Runtime::sleep(self.delay() + ruled.flatten().unwrap_or_default()).await;
        if self.is_lost(&from, &to) || ruled == Some(None) {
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
        let Listener { node, scope, is_old_copy } = listener;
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
        self.scope.trace.expect(!(is_old_copy && is_promise && answer.is_ok()), || {
            format!("{to} has an old copy of its directory, and answered {name} of {from}")
        });
        self.oracle.observe_state(&to, &node);
        drop(node);
        self.await_release(Message::Reply, &from, &to).await;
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
                if is_snapshot && matches!(refusal, Refusal::DiskFull(_)) {
                    lock(&self.without_space).insert(host_of(&to));
                }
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
    /// Whether the node has started with an old copy of its directory.
    pub(crate) is_old_copy: bool,
    pub(crate) network: Arc<Network>,
}

impl SimTransport {
    /// The time until the name of an address is resolved.
    fn lookup_time(&self, address: &str) -> Duration {
        let slow = lock(&self.network.faults).slow_name.clone();
        let slow = slow.filter(|([from, host], _)| *from == self.from && *host == host_of(address));
        slow.map_or(Duration::ZERO, |(_, end)| end.saturating_sub(self.network.scope.trace.now()))
    }
}

impl Transport for SimTransport {
    async fn resolve(&self, address: &str) {
        Runtime::sleep(self.lookup_time(address)).await;
    }

    async fn is_refused(&self, address: &str) -> bool {
        self.network.listener(address).is_none()
    }

    async fn call(
        &self,
        address: &str,
        header: CallHeader,
        body: Vec<u8>,
        timeout: Duration,
    ) -> Result<Vec<u8>, CallError> {
        if !self.lookup_time(address).is_zero() {
            let detail = "the lookup has no answer yet".to_owned();
            return Err(CallError::Unreachable { address: address.to_owned(), detail });
        }
        let network = &self.network;
        let body = Bytes::from(body);
        if self.is_old_copy && codec::unseal(&body, "a request").as_ref().is_ok_and(is_promise) {
            let from = &self.from;
            network.scope.trace.violation(format!("{from} has an old copy, and campaigns"));
        }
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

/// The host in an address.
fn host_of(address: &str) -> String {
    address.split(':').next().unwrap_or(address).to_owned()
}

/// Whether a request asks for a vote or an acknowledgement.
fn is_promise(request: &PeerRequest<Sim>) -> bool {
    use PeerRequest::{Append, GetVote, PreVote, Snapshot, TransferLeader, Vote};
    matches!(request, Append(..) | Vote(_) | PreVote(_) | TransferLeader(_) | Snapshot(_) | GetVote)
}

/// Whether a request may arrive twice: Raft's own messages. No link repeats a call, and a forwarded
/// write relies on that: after a refusal it counts as not applied.
fn is_repeatable(body: &[u8]) -> bool {
    match codec::unseal::<PeerRequest<Sim>>(body, "a request") {
        Ok(
            PeerRequest::Append(..)
            | PeerRequest::Vote(_)
            | PeerRequest::PreVote(_)
            | PeerRequest::TransferLeader(_)
            | PeerRequest::Snapshot(_),
        ) => true,
        Ok(
            PeerRequest::Propose(_)
            | PeerRequest::ReadIndex(_)
            | PeerRequest::GetVote
            | PeerRequest::Status
            | PeerRequest::Hello
            | PeerRequest::Adopt(_)
            | PeerRequest::Join(_)
            | PeerRequest::Promote
            | PeerRequest::Change(_)
            | PeerRequest::Moved(_)
            | PeerRequest::Control(_)
            | PeerRequest::Remind(_)
            | PeerRequest::GetProcess(()),
        )
        | Err(_) => false,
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
