//! Network partitions: the majority continues, and the minority reports correct errors.

use std::{
    collections::BTreeMap,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use pygmy_raft::{
    node::{Freshness, ReadError},
    proposal::WriteError,
};
use pygmy_storage::model::Outcome;
use tokio::net::TcpListener;

use super::harness::{Cluster, DEADLINE, Load, SHORT, eventually, orders_by_reference, refused};

#[tokio::test(flavor = "multi_thread")]
async fn deposed_leader_refuses_while_majority_continues() {
    let cluster = Cluster::started(3, 100).await;
    let deposed = cluster.leader().await;
    let majority = cluster.others(deposed);
    cluster.isolate(deposed);

    // The deposed leader still considers itself the leader for a short time.
    let read = refused(cluster.read(deposed, Freshness::Linearizable, SHORT).await);
    assert_eq!(read, ReadError::NoLeader);
    let error = refused(cluster.buy(deposed, "isolated", SHORT).await);
    let bounded = Freshness::Stale(Some(Duration::from_millis(300)));
    let stale = refused(cluster.read(deposed, bounded, SHORT).await);
    assert!(matches!(stale, ReadError::TooStale { staleness_ms: Some(_) }), "{stale:?}");
    cluster.read(deposed, Freshness::Stale(None), SHORT).await.expect("stale reads are served");

    let leader = cluster.leader_among(&majority).await;
    assert_ne!(leader, deposed);
    let mut bought = BTreeMap::new();
    for number in 0..20 {
        let name = format!("majority-{number}");
        let applied = cluster.buy(majority[number % 2], &name, DEADLINE).await.unwrap();
        let Outcome::Ordered(order) = applied.outcome else { panic!("{applied:?}") };
        bought.insert(name, order);
    }
    let seen = cluster.read(deposed, Freshness::Stale(None), SHORT).await.unwrap();
    assert!(!orders_by_reference(&seen).contains_key("majority-19"));

    cluster.heal();
    cluster.all_serve().await;
    let view = cluster.assert_equal().await;
    let is_applied = orders_by_reference(&view).contains_key("isolated");
    assert!(!(is_applied && error.not_applied()), "applied, but the error was {error}");
    // A retry with the same key returns the outcome, and the order exists once.
    let order = cluster.buy_with_retries("isolated").await;
    bought.insert("isolated".to_owned(), order);
    cluster.assert_bought(&bought).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn leader_that_only_receives_is_replaced() {
    let cluster = Cluster::started(3, 100).await;
    let muted = cluster.leader().await;
    for other in cluster.others(muted) {
        cluster.cut_one_way(muted, other);
    }
    let majority = cluster.others(muted);
    let leader = cluster.leader_among(&majority).await;
    assert_ne!(leader, muted);
    let bought = {
        let order = cluster.buy(majority[0], "by the majority", DEADLINE).await.unwrap();
        let Outcome::Ordered(order) = order.outcome else { panic!("{order:?}") };
        BTreeMap::from([("by the majority".to_owned(), order)])
    };
    cluster.heal();
    cluster.all_serve().await;
    cluster.assert_bought(&bought).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn isolated_follower_does_not_depose_leader() {
    let cluster = Arc::new(Cluster::started(3, 100_000).await);
    let leader = cluster.leader().await;
    let term = cluster.node(leader).status().term;
    let isolated = cluster.others(leader)[0];
    let load = Load::start(&cluster, 2);
    cluster.isolate(isolated);
    load.await_orders(30).await;
    eventually("the isolated node is stale", || async {
        let bounded = Freshness::Stale(Some(Duration::from_millis(300)));
        cluster.read(isolated, bounded, SHORT).await.is_err()
    })
    .await;
    cluster.heal();
    load.await_orders(30).await;
    let bought = load.finish().await;
    cluster.all_serve().await;
    // The others refused its pre-vote, because they had a leader.
    assert_eq!(cluster.node(leader).status().term, term);
    cluster.assert_bought(&bought).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn minority_reports_correct_write_errors() {
    let cluster = Cluster::started(3, 100).await;
    let mut bought = cluster.buy_many("before", 3).await;
    let running = 1;
    for other in cluster.others(running) {
        cluster.crash(other).await;
    }
    let mut errors = Vec::new();
    for number in 0..3 {
        let name = format!("alone-{number}");
        errors.push((refused(cluster.buy(running, &name, SHORT).await), name));
    }
    let read = refused(cluster.read(running, Freshness::Linearizable, SHORT).await);
    assert_eq!(read, ReadError::NoLeader);
    let view = cluster.read(running, Freshness::Stale(None), SHORT).await.unwrap();
    assert_eq!(view.state.order_count(), 3, "an uncommitted order is visible");

    for other in cluster.others(running) {
        cluster.start(other).await;
    }
    cluster.all_serve().await;
    let view = cluster.assert_equal().await;
    for (error, name) in errors {
        let is_applied = orders_by_reference(&view).contains_key(&name);
        assert!(!(is_applied && error.not_applied()), "{name}: applied, but the error was {error}");
        let order = cluster.buy_with_retries(&name).await;
        bought.insert(name, order);
    }
    cluster.assert_bought(&bought).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn replicas_are_equal_after_partitions() {
    let cluster = Arc::new(Cluster::started(3, 100_000).await);
    let load = Load::start(&cluster, 4);
    for round in 0..4usize {
        load.await_orders(20).await;
        let leader = cluster.leader().await;
        let other = cluster.others(leader)[round % 2];
        match round {
            0 => cluster.isolate(leader),
            1 => cluster.cut(leader, other),
            2 => cluster.cut_one_way(other, leader),
            _ => cluster.isolate(other),
        }
        load.await_orders(20).await;
        cluster.heal();
    }
    load.await_orders(20).await;
    let bought = load.finish().await;
    cluster.all_serve().await;
    cluster.assert_bought(&bought).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn unsent_write_is_certainly_not_applied() {
    let cluster = Cluster::started(3, 100).await;
    // A follower crashes first, or the two followers would elect a new leader.
    let first = cluster.others(cluster.leader().await)[0];
    cluster.crash(first).await;
    let leader = cluster.leader().await;
    let last = cluster.others(leader).into_iter().find(|node| *node != first).unwrap();
    // The last node cannot win an election, so it still considers the crashed node the leader.
    cluster.crash(leader).await;
    // This server accepts connections and never answers.
    let silent = TcpListener::bind(cluster.peer(leader)).await.unwrap();
    let is_called = Arc::new(AtomicBool::new(false));
    let server = tokio::spawn({
        let is_called = is_called.clone();
        async move {
            let mut connections = Vec::new();
            loop {
                connections.push(silent.accept().await.unwrap());
                is_called.store(true, Ordering::Relaxed);
            }
        }
    });
    // Until then it may send the write on its old connection.
    eventually("the node connects again", async || is_called.load(Ordering::Relaxed)).await;
    let error = refused(cluster.buy(last, "never sent", SHORT).await);
    assert_eq!(error, WriteError::NoLeader);
    server.abort();
}
