//! Scripted runs: two faults that meet in one particular order. They repeat exactly.

mod changes;
mod clocks;
mod copies;
mod elections;
mod forwarding;
mod late_replies;
mod moves;
mod preferred;
mod replicas;
mod twins;

use std::{sync::Arc, time::Duration};

use openraft_rt::AsyncRuntime;
use pygmy_raft::{
    member_change::{Action, ChangeError, MemberChange},
    node::Freshness,
};
use pygmy_storage::model::{Applied, Command, KeyClaim, PlaceOrder, PlaceOrderLine, PutItem};

use crate::{
    Fault, clients, cluster::SimCluster, liveness, profile::Profile, runtime::Runtime, slot::host,
    trace::Run,
};

type Cluster = Arc<SimCluster>;

const SECOND: Duration = Duration::from_secs(1);
/// The longest script, in virtual time. It outlasts the five minutes of a doubted clock.
const SCRIPT_MAX: Duration = Duration::from_secs(400);

/// Runs a script on a cluster with one item, in which slot 0 leads. It must cause no violation.
fn check<F>(profile: Profile, script: impl FnOnce(Cluster) -> F + Send + 'static)
where
    F: Future<Output = ()> + Send,
{
    let violations = run(profile, script).violations;
    assert!(violations.is_empty(), "{violations:#?}");
}

/// Like [`check`], for a script that breaks the assumptions of the oracle. It must end.
fn run<F>(profile: Profile, script: impl FnOnce(Cluster) -> F + Send + 'static) -> Run
where
    F: Future<Output = ()> + Send,
{
    Runtime::run(async move {
        let cluster = SimCluster::new(1, profile, Fault::None);
        let scripted = cluster.clone();
        let script = cluster.scope.spawn(async move {
            scripted.slots().for_each(|slot| scripted.start(slot));
            assert!(crate::recover(&scripted).await);
            let item = PutItem { id: 1, stock: Some(100_000), ..PutItem::default() };
            clients::write_once(&scripted, 0, None, &Command::PutItem(item)).await.unwrap();
            change(&scripted, Action::Transfer, 0).await.unwrap();
            script(scripted).await;
        });
        let has_ended = matches!(Runtime::timeout(SCRIPT_MAX, script).await, Ok(Ok(())));
        cluster.end();
        let run = cluster.trace.to_run();
        assert!(has_ended, "{:#?}", run.violations);
        run
    })
}

/// Waits until a condition holds, at most this many seconds.
async fn within<F: Future<Output = bool>>(seconds: u32, what: &str, condition: impl Fn() -> F) {
    let holds = async {
        while !condition().await {
            Runtime::sleep(Duration::from_millis(20)).await;
        }
    };
    tokio::select! {
        biased;
        () = holds => {}
        () = Runtime::sleep(SECOND * seconds) => panic!("{what}: not within {seconds} s"),
    }
}

/// Sends one order to a node, once. Its name is its idempotency key.
async fn buy(cluster: &SimCluster, slot: usize, name: &str) -> Option<Applied> {
    let line = PlaceOrderLine { item: 1, quantity: 1, ..PlaceOrderLine::default() };
    let command = Command::PlaceOrder(PlaceOrder { lines: vec![line], ..PlaceOrder::default() });
    let key = Some(KeyClaim::new(name, &command));
    Some(clients::write_once(cluster, slot, key, &command).await.ok()?.applied)
}

async fn buy_many(cluster: &SimCluster, slot: usize, prefix: &str, count: u64) {
    for name in (0..count).map(|number| format!("{prefix}-{number}")) {
        within(10, &name, || async { buy(cluster, slot, &name).await.is_some() }).await;
    }
}

/// The number of orders in a linearizable read, once the node answers one.
async fn order_count(cluster: &SimCluster, slot: usize) -> u64 {
    assert!(liveness::recover(cluster, &[slot]).await);
    let read =
        cluster.ask(slot, |node| async move { node.read(Freshness::Linearizable, SECOND).await });
    read.await.unwrap().unwrap().state.order_count()
}

/// Requests a change with force, at the leader.
async fn change(cluster: &SimCluster, action: Action, slot: usize) -> Result<(), ChangeError> {
    let change = MemberChange { action, member: host(slot), force: true };
    within(10, "a leader", || async { cluster.leader().is_some() }).await;
    let request = |node: Arc<crate::network::SimNode>| async move {
        node.change_member(&change, 10 * SECOND).await
    };
    cluster.ask(cluster.leader().unwrap_or(0), request).await.unwrap()
}

/// Whether the status of the cluster at a node has a warning with this text.
async fn warns(cluster: &SimCluster, slot: usize, text: &str) -> bool {
    let status = cluster.ask(slot, |node| async move { node.cluster_status().await }).await;
    status.is_ok_and(|status| status.warnings.iter().any(|warning| warning.contains(text)))
}

/// Cuts the link between two slots, both ways.
fn cut(cluster: &SimCluster, one: usize, other: usize) {
    cluster.network.cut(host(one), host(other));
    cluster.network.cut(host(other), host(one));
}
