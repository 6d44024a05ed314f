//! The clerks: clients that ship, refund and cancel their own orders, count stock, switch the stock
//! policy and start purges. They use an item of their own, so the stock of the others stays exact.
//! They also fill [carts] with an item that has a limit for each customer.
//!
//! Every request has a key and is retried after the faults, so the oracle knows every outcome.

mod carts;

use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex},
    time::Duration,
};

use openraft_rt::AsyncRuntime;
use pygmy_storage::{
    Result,
    model::{
        ChangeOrder, ChangeStock, Command, EntryKind, FullOrder, ItemId, KeyClaim, LineName,
        LogIndex, Order, OrderChange, OrderId, Outcome, PlaceOrder, PlaceOrderLine, Precondition,
        PutItem, RefundAmounts, ReservationChange, Reserve, StockChange, StockPolicy, StockReason,
    },
    query::View,
};

use crate::{
    Fault,
    clients::write,
    cluster::SimCluster,
    oracle::{ITEMS, ObservedOutcome},
    runtime::{Chance, Runtime},
    trace::lock,
};

pub(crate) const ITEM: ItemId = ITEMS + 1;
const PRICE_CENTS: u64 = 100;
/// The units of each order and reservation.
const UNITS: u64 = 3;
/// The duration of a reservation: longer than a run.
const TTL_MS: u64 = 3_600_000;

/// A write with its outcome, as far as the clerk knows it.
#[derive(Debug, Clone)]
pub(crate) struct Request {
    name: String,
    command: Command,
    observed: ObservedOutcome,
    is_of_cart: bool,
}

impl Request {
    /// Sends the request under its key. Returns the outcome, whether it is a replay, and the order.
    async fn send(
        &self,
        cluster: &SimCluster,
        chance: &Chance,
        attempts: u64,
    ) -> (ObservedOutcome, bool, Option<Arc<Order>>) {
        let mut command = self.command.clone();
        let mut key = Some(KeyClaim::new(&self.name, &command));
        if cluster.fault == Fault::CarelessClerk
            && let Command::ChangeOrder(change) = &mut command
        {
            (key, change.version) = (None, None);
        }
        let (observed, reply) = write(cluster, chance, attempts, key, &command).await;
        cluster.trace.event(format!("{} {observed:?}", self.name));
        let replayed = reply.as_ref().is_some_and(|reply| reply.applied.replayed);
        (observed, replayed, reply.and_then(|mut reply| reply.orders.pop()))
    }

    /// The index and the outcome, if the request changed the state.
    fn effect(&self) -> Option<(LogIndex, &Outcome)> {
        match &self.observed {
            ObservedOutcome::Known(_, Outcome::Rejected(_))
            | ObservedOutcome::NotApplied
            | ObservedOutcome::Unknown => None,
            ObservedOutcome::Known(index, outcome) => Some((*index, outcome)),
        }
    }
}

pub(crate) struct Clerk {
    cluster: Arc<SimCluster>,
    name: String,
    chance: Chance,
    requests: Arc<Mutex<Vec<Request>>>,
    number: u64,
    is_filling_cart: bool,
}

impl Clerk {
    pub(crate) fn new(
        cluster: Arc<SimCluster>,
        name: String,
        requests: Arc<Mutex<Vec<Request>>>,
    ) -> Self {
        let chance = Chance::new(cluster.seed, &name);
        Self { chance, cluster, name, requests, number: 0, is_filling_cart: false }
    }

    /// Works until a time.
    pub(crate) async fn work(mut self, until: Duration) {
        let item = Command::PutItem(PutItem {
            id: ITEM,
            title: "item of the clerks".to_owned(),
            topic: "simulated".to_owned(),
            price_cents: PRICE_CENTS,
            stock: Some(50),
            precondition: Precondition::Absent,
            ..PutItem::default()
        });
        while self.cluster.trace.is_before(until) {
            let command = match self.chance.index(23) {
                _ if self.cluster.slots().all(|slot| self.lacks_item(slot, ITEM)) => item.clone(),
                0..=4 => {
                    let policy =
                        StockPolicy { commits: self.chance.percent(75), ..StockPolicy::default() };
                    Command::SetStockPolicy(policy)
                }
                // A low count makes sold units wait again.
                5..=8 => Command::ChangeStock(ChangeStock {
                    item: ITEM,
                    change: StockChange::Set(self.chance.within(0, 40)),
                    reason: StockReason::Count,
                    reference: None,
                    precondition: Precondition::None,
                    fact: Default::default(),
                }),
                9 => Command::Purge(()),
                10..=12 => {
                    self.fill_cart(until).await;
                    continue;
                }
                _ => {
                    self.serve_customer(until).await;
                    continue;
                }
            };
            self.send(command).await;
        }
    }

    fn lacks_item(&self, slot: usize, item: ItemId) -> bool {
        self.cluster.node(slot).is_none_or(|node| node.view().item(item).is_none())
    }

    /// Sells units, and changes the order several times.
    async fn serve_customer(&mut self, until: Duration) {
        let Some(order) = self.sell().await else { return };
        let mut version = order.index;
        for _ in 0..self.chance.within(2, 9) {
            if !self.cluster.trace.is_before(until) {
                return;
            }
            // The version of the sale is stale after the first change.
            let required = [None, None, Some(version), Some(order.index)][self.chance.index(4)];
            let change = ChangeOrder::new(order.id, required, self.choose_change());
            let (request, _) = self.send(Command::ChangeOrder(change)).await;
            version = request.effect().map_or(version, |(index, _)| index);
        }
    }

    /// Places an order, or confirms a reservation if it has not changed.
    async fn sell(&mut self) -> Option<Arc<Order>> {
        let lines = vec![PlaceOrderLine { item: ITEM, quantity: UNITS, ..Default::default() }];
        if self.chance.percent(70) {
            let order = PlaceOrder { lines, ..PlaceOrder::default() };
            return self.send(Command::PlaceOrder(order)).await.1;
        }
        let reserve = Reserve { lines, ttl_ms: TTL_MS, ..Reserve::default() };
        let (request, _) = self.send(Command::Reserve(reserve)).await;
        let (version, Outcome::Reservation(held)) = request.effect()? else { return None };
        let id = held.id;
        let change = |change| Command::ChangeReservationIf { id, version, change };
        if self.chance.percent(30) {
            self.send(change(ReservationChange::Extend { ttl_ms: 2 * TTL_MS })).await;
        }
        let (_, order) = self.send(change(ReservationChange::Confirm(Box::default()))).await;
        if order.is_none() {
            self.send(Command::ReleaseReservation { id }).await;
        }
        order
    }

    fn choose_change(&self) -> OrderChange {
        let lines = vec![(LineName::Item(ITEM), 1)];
        let refund = RefundAmounts::new(Some(self.chance.within(1, PRICE_CENTS)), None);
        let (restock, reason) = (self.chance.percent(70), None);
        match self.chance.index(10) {
            0..=3 => OrderChange::Ship { lines, reference: None },
            4..=5 => OrderChange::Return { lines, restock, refund, reason },
            6..=7 => OrderChange::Return { lines: Vec::new(), restock: false, refund, reason },
            8 => OrderChange::Cancel { refund: RefundAmounts::default(), reason },
            _ => OrderChange::Patch {
                label: Some(Some(format!("label {}", self.number))),
                metadata: None,
                customer: None,
                reference: None,
            },
        }
    }

    async fn send(&mut self, command: Command) -> (Request, Option<Arc<Order>>) {
        self.number += 1;
        let Self { cluster, chance, name, number, requests, is_filling_cart } = &*self;
        let name = format!("{name}-{number}");
        let (observed, is_of_cart) = (ObservedOutcome::Unknown, *is_filling_cart);
        let mut request = Request { name, command, observed, is_of_cart };
        let began = cluster.trace.now();
        let (observed, _, order) = request.send(cluster, chance, chance.within(1, 5)).await;
        if let ObservedOutcome::Known(index, _) = observed {
            cluster.oracle.observe_write(began, index, &request.name);
        }
        request.observed = observed;
        lock(requests).push(request.clone());
        Runtime::sleep(chance.millis(1, 30)).await;
        (request, order)
    }
}

/// Retries all requests with an unknown outcome, which get one, and some with a known one, which
/// must get the same one. Needs the newest feature level.
pub(crate) async fn resolve(cluster: &SimCluster, requests: &mut [Request]) {
    let chance = Chance::new(cluster.seed, "resolve clerks");
    let mut wrong = Vec::new();
    for request in requests {
        let is_unknown = request.observed == ObservedOutcome::Unknown;
        if request.observed == ObservedOutcome::NotApplied || !(is_unknown || chance.percent(30)) {
            continue;
        }
        let (observed, replayed, _) = request.send(cluster, &chance, 20).await;
        if is_unknown && matches!(observed, ObservedOutcome::Known(..)) {
            cluster.trace.count("requests of clerks resolved");
            request.observed = observed;
        } else if !replayed || observed != request.observed {
            wrong.push(format!("{request:?} has {observed:?}"));
        }
    }
    cluster.trace.expect(wrong.is_empty(), || format!("wrong replay: {}", wrong[0]));
}

/// A payment or a shipment: its index, its order, its kind, and its cents or units. The amount of a
/// cancellation is left out.
type Fact = (LogIndex, OrderId, &'static str, u64);

/// Compares the journal and the shipments with the outcomes, and checks the conditional changes.
pub(crate) fn check(cluster: &SimCluster, view: &View, requests: &[Request]) {
    let trace = &cluster.trace;
    carts::check(trace, view, requests);
    let mut confirmed: Vec<Fact> = Vec::new();
    // The changes of each order and reservation: their indexes, and the versions that they require.
    let mut changes = BTreeMap::new();
    for request in requests {
        let Some((index, outcome)) = request.effect() else { continue };
        if let (Outcome::Ordered(order), false) = (outcome, request.is_of_cart) {
            confirmed.push((index, *order, "sale", UNITS * PRICE_CENTS));
        }
        match &request.command {
            Command::ChangeOrder(ChangeOrder { order, version, change, .. }) => {
                changes.insert(("order", *order, index), *version);
                let (kind, amount) = match change {
                    OrderChange::Ship { .. } => ("shipment", 1),
                    OrderChange::Cancel { .. } => ("cancellation", 0),
                    OrderChange::Return { lines, refund, .. } => {
                        (if lines.is_empty() { "refund" } else { "return" }, refund.cents.unwrap())
                    }
                    _ => continue,
                };
                trace.count(kind);
                confirmed.push((index, *order, kind, amount));
            }
            Command::ChangeReservationIf { id, version, .. } => {
                trace.count("conditional change of a reservation");
                changes.insert(("reservation", *id, index), Some(*version));
            }
            Command::ChangeStock(_) => trace.count("count"),
            Command::SetStockPolicy(_) => trace.count("stock policy"),
            Command::Purge(()) => trace.count("purge"),
            _ => {}
        }
    }
    let stale = changes.iter().find(|&(&(kind, id, index), version)| {
        version.is_some_and(|version| {
            changes.range((kind, id, version + 1)..(kind, id, index)).next().is_some()
        })
    });
    trace.expect(stale.is_none(), || format!("applied with a stale version: {stale:?}"));

    let mut stored = match stored(view, &mut confirmed) {
        Ok(stored) => stored,
        Err(error) => return trace.violation(format!("cannot read the journal: {error}")),
    };
    stored.sort_unstable();
    confirmed.sort_unstable();
    for (name, is_shipment) in [("wrong journal", false), ("wrong shipments", true)] {
        let [stored, confirmed] = [&stored, &confirmed].map(|facts| {
            facts.iter().filter(|fact| (fact.2 == "shipment") == is_shipment).collect::<Vec<_>>()
        });
        trace.expect(stored == confirmed, || {
            let at = stored.iter().zip(&confirmed).take_while(|(one, other)| one == other).count();
            format!("{name}: stored {:?}, confirmed {:?}", stored.get(at), confirmed.get(at))
        });
    }
}

/// The rows of the journal, and the shipments. Adds the sales of the buyers and of the carts to
/// `confirmed`: other checks compare their orders with their replies.
fn stored(view: &View, confirmed: &mut Vec<Fact>) -> Result<Vec<Fact>> {
    let mut stored = Vec::new();
    let mut journal = view.journal(0..u64::MAX, None)?;
    while let Some(row) = journal.read()? {
        let cents = if row.kind == EntryKind::Cancellation { 0 } else { row.money.cents };
        stored.push((row.index, row.order, row.kind.as_str(), cents));
    }
    for FullOrder { order, amendment, .. } in
        view.list_orders(&Default::default(), None, usize::MAX >> 1)?.rows
    {
        if order.lines[0].item != ITEM {
            confirmed.push((order.index, order.id, "sale", order.total_cents));
        }
        for shipment in amendment.iter().flat_map(|amendment| &amendment.shipments) {
            let units = shipment.lines.iter().map(|(_, units)| units).sum();
            stored.push((shipment.index, order.id, "shipment", units));
        }
    }
    Ok(stored)
}
