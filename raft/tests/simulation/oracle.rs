//! The oracle: checks the invariants of Raft and of the store, on all messages of the nodes and all
//! replies to clients.

use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex},
    time::Duration,
};

use openraft::{EntryPayload, vote::RaftLeaderId};
use pygmy_raft::{
    member::NodeId,
    network::{Transport, wire::PeerRequest},
    node::Node,
};
use pygmy_storage::{
    disk::codec,
    model::{ItemId, Order, OrderId, Outcome, Rejection},
    persist::verify,
    query::View,
    state::Check,
};

use crate::{
    runtime::Sim,
    trace::{Trace, lock},
};

/// The items of the buyers, numbered from 1.
pub(crate) const ITEMS: u64 = 3;

/// The outcome of a write, as far as its client knows.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum ObservedOutcome {
    /// The index and the outcome.
    Known(u64, Outcome),
    /// No attempt was applied, and none will be.
    NotApplied,
    /// Some attempt may have been applied, or may be applied later.
    Unknown,
}

/// An order, as far as its client knows.
#[derive(Debug, Clone)]
pub(crate) struct Purchase {
    /// The order's reference, which identifies it.
    pub(crate) reference: String,
    pub(crate) item: ItemId,
    pub(crate) quantity: u64,
    pub(crate) observed: ObservedOutcome,
}

/// A change of stock with a known outcome.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Delivery {
    pub(crate) index: u64,
    pub(crate) item: ItemId,
    pub(crate) delta: i64,
}

/// A request with its real-time interval and its position in the log.
#[derive(Debug, Clone)]
struct Span {
    began: Duration,
    ended: Duration,
    /// The index of a write's own entry, or of the newest entry that a read has shown.
    index: u64,
    is_write: bool,
    /// Describes the request in a violation.
    #[allow(dead_code, reason = "read by Debug")]
    request: String,
}

#[derive(Debug, Default)]
struct Observed {
    /// Node processes, by the term and the node id with which they lead.
    leaders: BTreeMap<(u64, NodeId), String>,
    /// Hashes of entries, by index, term and node id of the leader.
    entries: BTreeMap<(u64, u64, NodeId), u128>,
    /// State hashes by index, with the first node that had each.
    states: BTreeMap<u64, (u128, String)>,
    /// The newest index that each node has shown to a reader.
    shown: BTreeMap<String, u64>,
    spans: Vec<Span>,
}

/// Observes all messages and replies, and records violations in the trace.
#[derive(Debug)]
pub(crate) struct Oracle {
    trace: Arc<Trace>,
    observed: Mutex<Observed>,
}

impl Oracle {
    pub(crate) fn new(trace: Arc<Trace>) -> Arc<Self> {
        Arc::new(Self { trace, observed: Mutex::default() })
    }

    /// Checks a request from a node process.
    ///
    /// Election safety: only one process ever leads with a leader id. In openraft this id is the
    /// pair of term and node id; a term can have several leaders, with increasing node ids. Log
    /// matching: an index and a leader id identify one entry.
    pub(crate) fn observe_request(&self, incarnation: &str, body: &[u8]) {
        let Ok(request) = codec::unseal::<PeerRequest<Sim>>(body, "a request") else { return };
        let mut observed = lock(&self.observed);
        if let Some(leader) = leader_in(&request) {
            let first = observed.leaders.entry(leader).or_insert_with(|| {
                self.trace.count("leaders");
                incarnation.to_owned()
            });
            self.trace.expect(first == incarnation, || {
                format!("{first} and {incarnation} both lead as {leader:?} (term, node)")
            });
        }
        let PeerRequest::Append(rpc, ..) = request else { return };
        for entry in &rpc.entries {
            let bytes = match &entry.payload {
                EntryPayload::Normal(data) => data.0.to_vec(),
                EntryPayload::Blank => Vec::new(),
                EntryPayload::Membership(membership) => {
                    let members: Vec<_> = membership.nodes().collect();
                    codec::encode(&(membership.get_joint_config(), members))
                }
            };
            let hash = codec::hash128(0, &bytes);
            let leader = entry.log_id.leader_id;
            let log_id = (entry.log_id.index, leader.term, leader.node_id);
            let first = *observed.entries.entry(log_id).or_insert(hash);
            self.trace
                .expect(first == hash, || format!("two entries at (index, term, node) {log_id:?}"));
        }
    }

    /// State machine safety: all nodes have the same state at an index.
    pub(crate) fn observe_state(&self, name: &str, node: &Node<Sim, impl Transport>) {
        self.observe_view(name, &node.view());
    }

    fn observe_view(&self, name: &str, view: &View) {
        let Some(index) = view.state.applied() else { return };
        let hash = view.state.state_hash();
        let mut observed = lock(&self.observed);
        let (first, by) = observed.states.entry(index).or_insert_with(|| (hash, name.to_owned()));
        self.trace.expect(*first == hash, || {
            format!("the states of {name} and {by} differ at index {index}")
        });
    }

    /// Checks a state that a node has shown to a reader: never older than one that it has shown
    /// before, even after a restart.
    pub(crate) fn observe_shown(&self, name: &str, view: &View) {
        self.observe_view(name, view);
        let index = view.index();
        let mut observed = lock(&self.observed);
        let before = observed.shown.insert(name.to_owned(), index).unwrap_or(0);
        self.trace.expect(before <= index, || {
            format!("{name} showed index {index} after it had shown {before}")
        });
    }

    /// Records a write with a known outcome. It took effect between its beginning and its end.
    pub(crate) fn observe_write(&self, began: Duration, index: u64, request: &str) {
        self.observe_span(began, index, true, request);
    }

    /// Records a linearizable read.
    pub(crate) fn observe_read(&self, began: Duration, index: u64, request: &str) {
        self.observe_span(began, index, false, request);
    }

    fn observe_span(&self, began: Duration, index: u64, is_write: bool, request: &str) {
        let (ended, request) = (self.trace.now(), request.to_owned());
        lock(&self.observed).spans.push(Span { began, ended, index, is_write, request });
    }

    /// Linearizability: a request that ended before another one began precedes it in the log. So a
    /// read contains every write that ended before it began, and none that began after its end.
    pub(crate) fn check_real_time(&self) {
        let mut spans = lock(&self.observed).spans.clone();
        spans.sort_by_key(|span| span.began);
        let mut by_end = spans.clone();
        by_end.sort_by_key(|span| span.ended);
        let mut newest: Option<Span> = None;
        let mut ended = by_end.into_iter().peekable();
        for span in spans {
            while let Some(earlier) = ended.next_if(|earlier| earlier.ended < span.began) {
                if newest.as_ref().is_none_or(|newest| newest.index < earlier.index) {
                    newest = Some(earlier);
                }
            }
            let Some(newest) = &newest else { continue };
            // A read may have the same index as the write before it.
            let holds = match span.is_write {
                true => span.index > newest.index,
                false => span.index >= newest.index,
            };
            self.trace.expect(holds, || {
                format!("not linearizable: {span:?} began after {newest:?} ended")
            });
        }
    }

    /// Checks that all replicas have the same state, and verifies each.
    pub(crate) fn check_replicas(&self, views: &[(String, Arc<View>)]) {
        for (name, view) in views {
            self.observe_view(name, view);
            match verify::verify(view) {
                Ok(checks) => {
                    for Check { name: check, mismatches, .. } in checks {
                        self.trace.expect(mismatches.is_empty(), || {
                            format!("{name}: {check}: {mismatches:?}")
                        });
                    }
                }
                Err(error) => self.trace.violation(format!("{name} cannot be verified: {error}")),
            }
        }
        let hash = |view: &View| (view.state.applied(), view.state.state_hash());
        let first = views.first().map(|(_, view)| hash(view));
        for (name, view) in views {
            self.trace.expect(Some(hash(view)) == first, || {
                format!("the state of {name} differs from that of the first node")
            });
        }
    }

    /// Compares the orders in the store with the replies that the clients got.
    pub(crate) fn check_orders(&self, view: &View, bought: &[Purchase], delivered: &[Delivery]) {
        let Ok(page) = view.list_orders(&Default::default(), None, usize::MAX >> 1) else {
            return self.trace.violation("the orders cannot be read");
        };
        // The orders of the clerks have their own check.
        let orders = page.rows.into_iter().map(|row| row.order);
        let orders: Vec<_> = orders.filter(|order| order.lines[0].item <= ITEMS).collect();
        let mut found: BTreeMap<&str, Vec<&Order>> = BTreeMap::new();
        for order in &orders {
            found.entry(order.reference.as_deref().unwrap_or_default()).or_default().push(order);
        }
        for purchase in bought {
            let orders = found.remove(purchase.reference.as_str()).unwrap_or_default();
            let stored: Vec<(u64, OrderId)> = orders.iter().map(|o| (o.index, o.id)).collect();
            let expected = match &purchase.observed {
                ObservedOutcome::Known(index, Outcome::Ordered(id)) => stored == [(*index, *id)],
                ObservedOutcome::Known(_, _) | ObservedOutcome::NotApplied => stored.is_empty(),
                ObservedOutcome::Unknown => stored.len() <= 1,
            };
            self.trace.expect(expected, || format!("{purchase:?} has the orders {stored:?}"));
            let wanted = (purchase.item, purchase.quantity);
            let same = orders.iter().all(
                |order| matches!(&order.lines[..], [line] if (line.item, line.quantity) == wanted),
            );
            self.trace.expect(same, || format!("{purchase:?} has other lines: {orders:?}"));
        }
        let unexpected = found.keys();
        self.trace.expect(found.is_empty(), || format!("no client placed {unexpected:?}"));
        self.check_stock(&orders, bought, delivered);
    }

    /// Replays all changes of stock in log order: no item is oversold, and an order is rejected
    /// only if there was not enough stock.
    fn check_stock(&self, orders: &[Arc<Order>], bought: &[Purchase], delivered: &[Delivery]) {
        enum Event<'a> {
            Delivered(&'a Delivery),
            Sold(&'a Order),
            OutOfStock { item: ItemId, requested: u64, available: u64 },
            UnknownItem(ItemId),
        }
        let mut events: Vec<(u64, Event<'_>)> = Vec::new();
        events.extend(delivered.iter().map(|d| (d.index, Event::Delivered(d))));
        events.extend(orders.iter().map(|order| (order.index, Event::Sold(order))));
        for purchase in bought {
            match &purchase.observed {
                ObservedOutcome::Known(
                    index,
                    Outcome::Rejected(Rejection::OutOfStock { item, requested, available, .. }),
                ) => {
                    let (item, requested, available) = (*item, *requested, *available);
                    events.push((*index, Event::OutOfStock { item, requested, available }));
                }
                ObservedOutcome::Known(
                    index,
                    Outcome::Rejected(Rejection::UnknownItem { item, .. }),
                ) => {
                    events.push((*index, Event::UnknownItem(*item)));
                }
                ObservedOutcome::Known(_, Outcome::Rejected(rejection)) => {
                    self.trace.violation(format!("{purchase:?} was rejected: {rejection}"));
                }
                ObservedOutcome::Known(..)
                | ObservedOutcome::NotApplied
                | ObservedOutcome::Unknown => {}
            }
        }
        events.sort_by_key(|(index, _)| *index);
        let mut stock: BTreeMap<ItemId, i64> = BTreeMap::new();
        for (index, event) in events {
            match event {
                Event::Delivered(delivery) => {
                    *stock.entry(delivery.item).or_default() += delivery.delta;
                }
                Event::Sold(order) => {
                    for line in &order.lines {
                        let left = stock.entry(line.item).or_default();
                        *left -= i64::try_from(line.quantity).expect("purchases are small");
                        self.trace.expect(*left >= 0, || format!("oversold at index {index}"));
                    }
                }
                Event::UnknownItem(item) => self.trace.expect(!stock.contains_key(&item), || {
                    format!("item {item} was unknown at index {index}, but created before")
                }),
                Event::OutOfStock { item, requested, available } => {
                    let left = stock.get(&item).copied().unwrap_or_default();
                    let expected = i64::try_from(available) == Ok(left) && requested > available;
                    self.trace.expect(expected, || {
                        format!(
                            "item {item} was out of stock at index {index}: requested {requested}, \
                             available {available}, actual stock {left}"
                        )
                    });
                }
            }
        }
    }
}

/// The leader that sent a request, as term and node id, for the check of election safety.
fn leader_in(request: &PeerRequest<Sim>) -> Option<(u64, NodeId)> {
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
        | PeerRequest::Remind(_)
        | PeerRequest::GetProcess(()) => None,
    }
}
