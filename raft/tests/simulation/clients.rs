//! The clients of the simulation: buyers, readers and a supplier.

use std::{
    sync::{Arc, Mutex},
    time::Duration,
};

use openraft_rt::AsyncRuntime;
use pygmy_raft::{
    node::Freshness,
    proposal::{Reply, WriteError},
};
use pygmy_storage::model::{
    ChangeStock, Command, KeyClaim, Outcome, PlaceOrder, PlaceOrderLine, Precondition, PutItem,
    StockChange, StockReason,
};

use crate::{
    cluster::{NoAnswer, SimCluster},
    oracle::{Delivery, ITEMS, ObservedOutcome, Purchase},
    runtime::{Chance, Runtime},
    slot::host,
    trace::lock,
};

const FIRST_STOCK: u64 = 50;
/// The timeout of a request.
const TIMEOUT: Duration = Duration::from_millis(700);

/// The requests of all clients, for the oracle.
#[derive(Default)]
pub(crate) struct Ledger {
    pub(crate) bought: Mutex<Vec<(Purchase, Option<KeyClaim>, Command)>>,
    pub(crate) delivered: Mutex<Vec<Delivery>>,
    /// Changes of stock with an unknown outcome.
    pub(crate) open: Mutex<Vec<(KeyClaim, Command)>>,
}

/// Sends a write to a node, once.
pub(crate) async fn write_once(
    cluster: &SimCluster,
    slot: usize,
    key: Option<KeyClaim>,
    command: &Command,
) -> Result<Reply, ObservedOutcome> {
    if cluster.slot(slot).avoided_until > cluster.trace.now() {
        return Err(ObservedOutcome::NotApplied);
    }
    let command = command.clone();
    let write = cluster.ask(slot, |node| async move { node.write(key, command, TIMEOUT).await });
    // The client's timeout is slightly longer than that of the node.
    match Runtime::timeout(TIMEOUT + Duration::from_millis(100), write).await {
        Ok(Ok(Ok(reply))) => Ok(reply),
        Ok(Ok(Err(error))) if error.not_applied() => Err(ObservedOutcome::NotApplied),
        Ok(Ok(Err(WriteError::LeadershipLost | WriteError::Timeout))) => {
            Err(ObservedOutcome::Unknown)
        }
        Ok(Ok(Err(error))) => {
            cluster.trace.violation(format!("unexpected write error: {error}"));
            Err(ObservedOutcome::Unknown)
        }
        Ok(Err(NoAnswer::Down)) => Err(ObservedOutcome::NotApplied),
        Ok(Err(NoAnswer::Lost)) | Err(_) => Err(ObservedOutcome::Unknown),
    }
}

/// Sends a write to random nodes until its outcome is known, at most `attempts` times.
pub(crate) async fn write(
    cluster: &SimCluster,
    chance: &Chance,
    attempts: u64,
    key: Option<KeyClaim>,
    command: &Command,
) -> (ObservedOutcome, Option<Reply>) {
    let mut observed = ObservedOutcome::NotApplied;
    for _ in 0..attempts {
        match write_once(cluster, chance.index(cluster.profile.nodes), key, command).await {
            Ok(reply) => {
                let applied = reply.applied.clone();
                return (ObservedOutcome::Known(applied.index, applied.outcome), Some(reply));
            }
            Err(ObservedOutcome::Unknown) => observed = ObservedOutcome::Unknown,
            Err(_) => {}
        }
        Runtime::sleep(chance.millis(5, 60)).await;
    }
    (observed, None)
}

/// Places orders until a time. Most have an idempotency key and are retried on any node, some of
/// them twice at the same time. The others have no key and are sent once.
pub(crate) async fn buy(
    cluster: Arc<SimCluster>,
    name: String,
    ledger: Arc<Ledger>,
    until: Duration,
) {
    let chance = Chance::new(cluster.seed, &name);
    let mut number = 0;
    while cluster.trace.is_before(until) {
        number += 1;
        let reference = format!("{name}-{number}");
        let (item, quantity) = (chance.within(1, ITEMS + 1), chance.within(1, 4));
        let command = Command::PlaceOrder(PlaceOrder {
            lines: vec![PlaceOrderLine { item, quantity, ..PlaceOrderLine::default() }],
            customer: Some(name.clone()),
            reference: Some(reference.clone()),
            ..PlaceOrder::default()
        });
        let key = (!chance.percent(10)).then(|| KeyClaim::new(&reference, &command));
        let attempts = if key.is_some() { chance.within(1, 5) } else { 1 };
        let began = cluster.trace.now();
        let twice = key.is_some() && chance.percent(15);
        if twice {
            let (target, command, other) =
                (cluster.clone(), command.clone(), chance.index(cluster.profile.nodes));
            let duplicate = async move { drop(write_once(&target, other, key, &command).await) };
            drop(cluster.scope.spawn(duplicate));
        }
        let (mut observed, reply) = write(&cluster, &chance, attempts, key, &command).await;
        if observed == ObservedOutcome::NotApplied && twice {
            observed = ObservedOutcome::Unknown;
        }
        cluster.trace.event(format!("{reference} key {} {observed:?}", key.is_some()));
        match &observed {
            ObservedOutcome::Known(index, outcome) => {
                cluster.oracle.observe_write(began, *index, &reference);
                match outcome {
                    Outcome::Ordered(_) => cluster.trace.count("orders confirmed"),
                    _ => cluster.trace.count("orders rejected"),
                }
                if reply.is_some_and(|reply| reply.applied.replayed) {
                    cluster.trace.count("outcomes replayed");
                }
            }
            ObservedOutcome::NotApplied => cluster.trace.count("orders not applied"),
            ObservedOutcome::Unknown => cluster.trace.count("orders with unknown outcome"),
        }
        let purchase = Purchase { reference, item, quantity, observed };
        lock(&ledger.bought).push((purchase, key, command));
        Runtime::sleep(chance.millis(1, 15)).await;
    }
}

/// Reads from random nodes until a time, mostly linearizable, sometimes stale.
pub(crate) async fn read(cluster: Arc<SimCluster>, name: String, until: Duration) {
    let chance = Chance::new(cluster.seed, &name);
    while cluster.trace.is_before(until) {
        let slot = chance.index(cluster.profile.nodes);
        let linearizable = chance.percent(70);
        let freshness = if linearizable { Freshness::Linearizable } else { Freshness::Stale(None) };
        read_once(cluster.clone(), slot, freshness).await;
        Runtime::sleep(chance.millis(2, 30)).await;
    }
}

/// Reads from a node, and tells the oracle what it has shown.
pub(crate) async fn read_once(cluster: Arc<SimCluster>, slot: usize, freshness: Freshness) {
    let (began, linearizable) = (cluster.trace.now(), freshness == Freshness::Linearizable);
    let (oracle, address) = (cluster.oracle.clone(), host(slot));
    let read = cluster.ask(slot, |node| async move {
        let view = node.read(freshness, TIMEOUT).await?;
        oracle.observe_shown(&address, &view);
        if linearizable {
            oracle.observe_read(began, view.index(), &address);
        }
        Ok::<u64, pygmy_raft::node::ReadError>(view.index())
    });
    match read.await {
        Ok(Ok(index)) => {
            cluster.trace.event(format!("read {freshness:?} {index} from {slot}"));
            cluster.trace.count(if linearizable { "linearizable reads" } else { "stale reads" });
        }
        Ok(Err(error)) => cluster.trace.event(format!("failed to read from {slot}: {error}")),
        Err(_) => {}
    }
}

/// Creates the items, and changes their stock until a time: mostly deliveries, sometimes losses.
pub(crate) async fn supply(cluster: Arc<SimCluster>, ledger: Arc<Ledger>, until: Duration) {
    let chance = Chance::new(cluster.seed, "supplier");
    for item in 1..=ITEMS {
        let command = Command::PutItem(PutItem {
            id: item,
            title: format!("item {item}"),
            topic: "simulated".to_owned(),
            price_cents: 100 * item,
            stock: Some(FIRST_STOCK),
            precondition: Precondition::Absent,
            ..PutItem::default()
        });
        change(&cluster, &chance, &ledger, 100, &format!("item-{item}"), command).await;
    }
    let mut number = 0;
    while cluster.trace.is_before(until) {
        Runtime::sleep(chance.millis(100, 300)).await;
        number += 1;
        let item = chance.within(1, ITEMS + 1);
        let is_loss = chance.percent(20);
        let units =
            i64::try_from(chance.within(1, if is_loss { 3 } else { 30 })).expect("it is small");
        let command = Command::ChangeStock(ChangeStock {
            item,
            change: StockChange::Delta(if is_loss { -units } else { units }),
            reason: if is_loss { StockReason::Damaged } else { StockReason::Received },
            reference: None,
            precondition: Precondition::None,
            fact: Default::default(),
        });
        change(&cluster, &chance, &ledger, 3, &format!("supply-{number}"), command).await;
    }
}

async fn change(
    cluster: &SimCluster,
    chance: &Chance,
    ledger: &Ledger,
    attempts: u64,
    name: &str,
    command: Command,
) {
    let key = KeyClaim::new(name, &command);
    let began = cluster.trace.now();
    let (observed, _) = write(cluster, chance, attempts, Some(key), &command).await;
    cluster.trace.event(format!("{name} {observed:?}"));
    match observed {
        ObservedOutcome::Known(index, outcome) => {
            cluster.oracle.observe_write(began, index, name);
            record_change(ledger, &command, index, &outcome);
        }
        ObservedOutcome::NotApplied => {}
        ObservedOutcome::Unknown => lock(&ledger.open).push((key, command)),
    }
}

/// Records a change of stock with its known outcome.
pub(crate) fn record_change(ledger: &Ledger, command: &Command, index: u64, outcome: &Outcome) {
    let Outcome::Item(item) = outcome else { return };
    let delta = match command {
        Command::ChangeStock(ChangeStock { change: StockChange::Delta(delta), .. }) => *delta,
        Command::PutItem(put) => i64::try_from(put.stock.unwrap_or(0)).expect("it is small"),
        _ => 0,
    };
    lock(&ledger.delivered).push(Delivery { index, item: item.id, delta });
}
