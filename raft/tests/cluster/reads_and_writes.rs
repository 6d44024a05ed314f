//! Writes, reads and leadership transfers on a healthy cluster.

use std::{sync::Arc, time::Duration};

use pygmy_raft::{node::Freshness, proposal::WriteError};
use pygmy_storage::model::{
    Command, KeyClaim, Outcome, PlaceOrderLine, Policy, Rejection, ReservationStatus, Reserve,
};

use super::harness::{
    Cluster, DEADLINE, ITEM, Load, SHORT, eventually, orders_by_reference, purchase,
};

#[tokio::test(flavor = "multi_thread")]
async fn bootstrap_elects_one_leader() {
    let cluster = Cluster::started(3, 1).await;
    let leader = cluster.leader().await;
    let leading: Vec<_> =
        cluster.ids().into_iter().filter(|id| cluster.node(*id).is_leader()).collect();
    assert_eq!(leading, [leader]);
    for id in cluster.ids() {
        let status = cluster.ask(id, |node| async move { node.cluster_status().await }).await;
        assert_eq!(status.leader, Some(leader));
        assert_eq!(status.members.len(), 3);
        assert!(status.members.iter().all(|(member, _)| member.voter));
    }
    eventually("the leader hears from all members", || async {
        let status = cluster.ask(leader, |node| async move { node.cluster_status().await }).await;
        status.members.iter().all(|(_, up)| *up)
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn forwarded_write_is_applied_once() {
    let cluster = Cluster::started(3, 10).await;
    let leader = cluster.leader().await;
    for follower in cluster.others(leader) {
        let name = format!("through-{follower}");
        let first = cluster.buy(follower, &name, DEADLINE).await.unwrap();
        assert!(!first.replayed);
        // A retry through any node returns the same outcome, and places no second order.
        for id in cluster.ids() {
            let retry = cluster.buy(id, &name, DEADLINE).await.unwrap();
            assert!(retry.replayed);
            assert_eq!((retry.index, &retry.outcome), (first.index, &first.outcome));
        }
    }
    let view = cluster.assert_equal().await;
    assert_eq!(view.state.order_count(), 2);
    assert_eq!(view.item(ITEM).unwrap().stock, 8);
}

#[tokio::test(flavor = "multi_thread")]
async fn batch_has_consecutive_log_entries() {
    let cluster = Cluster::started(3, 1000).await;
    let leader = cluster.leader().await;
    let follower = cluster.others(leader)[0];
    for (id, prefix) in [(leader, "leader"), (follower, "follower")] {
        // More writes than a call to the leader usually contains.
        let commands: Vec<_> = (0..300)
            .map(|number| {
                let name = format!("{prefix}-{number}");
                let command = purchase(&name);
                (Some(KeyClaim::new(&name, &command)), command)
            })
            .collect();
        let write = || {
            let commands = commands.clone();
            cluster.ask(id, move |node| async move { node.write_many(commands, DEADLINE).await })
        };
        let replies = write().await.unwrap();
        for (number, reply) in replies.iter().enumerate() {
            let reference = reply.orders[0].reference.as_deref();
            assert_eq!(reference, Some(format!("{prefix}-{number}").as_str()), "in order");
            let index = replies[0].applied.index + number as u64;
            assert_eq!((reply.applied.index, reply.applied.replayed), (index, false));
        }
        for (retry, first) in write().await.unwrap().iter().zip(&replies) {
            assert!(retry.applied.replayed);
            assert_eq!(retry.orders, first.orders);
        }
    }
    assert_eq!(cluster.assert_equal().await.state.order_count(), 600);
}

#[tokio::test(flavor = "multi_thread")]
async fn batch_on_deposed_leader_is_all_or_nothing() {
    let cluster = Cluster::started(3, 1000).await;
    let leader = cluster.leader().await;
    cluster.isolate(leader);
    let majority = cluster.others(leader);
    cluster.leader_among(&majority).await;
    let commands: Vec<_> = (0..5).map(|n| (None, purchase(&format!("lost-{n}")))).collect();
    let write =
        cluster.ask(leader, move |node| async move { node.write_many(commands, SHORT).await });
    let error = write.await.unwrap_err();
    cluster.heal();
    let view = cluster.assert_equal().await;
    let placed = view.state.order_count();
    // The deposed leader may or may not have appended the batch, depending on the timing.
    assert!(placed == 0 || !error.not_applied(), "{error}: {placed} orders");
    assert!(placed == 0 || placed == 5);
}

#[tokio::test(flavor = "multi_thread")]
async fn rejection_is_same_outcome_on_every_node() {
    let cluster = Cluster::started(3, 1).await;
    cluster.buy_with_retries("the last one").await;
    for id in cluster.ids() {
        let name = format!("too late {id}");
        let applied = cluster.buy(id, &name, DEADLINE).await.unwrap();
        let refused = Rejection::OutOfStock { line: 0, item: ITEM, requested: 1, available: 0 };
        assert_eq!(applied.outcome, Outcome::Rejected(refused));
        // A rejected request occupies its key, too.
        let other = Command::Restock;
        let key = KeyClaim::new(&name, &other);
        let reused = cluster.write(id, Some(key), other, DEADLINE).await.unwrap();
        assert_eq!(reused.applied.outcome, Outcome::Rejected(Rejection::KeyReused));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn linearizable_read_contains_all_confirmed_writes() {
    let cluster = Cluster::started(3, 100).await;
    for round in 0..10u64 {
        for writer in cluster.ids() {
            let name = format!("{round}-{writer}");
            let applied = cluster.buy(writer, &name, DEADLINE).await.unwrap();
            for reader in cluster.ids() {
                let view = cluster.read(reader, Freshness::Linearizable, DEADLINE).await.unwrap();
                assert!(view.index() >= applied.index, "node {reader} does not show {name}");
                let view = cluster
                    .read(reader, Freshness::AtIndex(applied.index), DEADLINE)
                    .await
                    .unwrap();
                assert!(view.index() >= applied.index);
            }
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn reservation_expires_without_writes() {
    let cluster = Cluster::started(3, 10).await;
    let lines = vec![PlaceOrderLine { item: ITEM, quantity: 4, ..PlaceOrderLine::default() }];
    let reserve = Reserve { lines, ttl_ms: 700, ..Reserve::default() };
    let leader = cluster.leader().await;
    let reply = cluster.write(leader, None, Command::Reserve(reserve), DEADLINE).await.unwrap();
    let Outcome::Reservation(held) = reply.applied.outcome else { panic!("{reply:?}") };
    assert_eq!(held.status, ReservationStatus::Held);
    let stale = |id| cluster.node(id).view();
    eventually("the reservation has ended on every node", || async {
        let ended = |id| stale(id).reservation(held.id).is_some_and(|r| r.ended.is_some());
        cluster.ids().into_iter().all(ended)
    })
    .await;
    let view = cluster.assert_equal().await;
    let ended = view.reservation(held.id).unwrap();
    assert_eq!(ended.status, ReservationStatus::Expired);
    assert!(view.state.log_time_ms() >= held.expires_ms, "expired before its time");
    let item = view.item(ITEM).unwrap();
    assert_eq!((item.stock, item.reserved), (10, 0));
}

#[tokio::test(flavor = "multi_thread")]
async fn initial_policy_is_set_once() {
    let cluster = Cluster::stopped(3).await;
    for id in cluster.ids() {
        let policy = Policy { key_limit: 100 + id, restock_quantity: 10 * id, ..Policy::default() };
        cluster.adjust(id, move |settings| settings.policy = policy.clone());
    }
    cluster.start_all().await;
    eventually("the policy is set", || async {
        cluster.ids().iter().all(|id| cluster.node(*id).view().state.policy_is_set())
    })
    .await;
    let initial = cluster.assert_equal().await.state.policy().clone();
    let by = initial.key_limit - 100;
    assert!(cluster.ids().contains(&by) && initial.restock_quantity == 10 * by, "{initial:?}");

    // A new leader with other settings does not change it.
    let leader = cluster.leader().await;
    cluster.ask(leader, |node| async move { node.transfer_leadership().await }).await;
    eventually("another one leads", || async { !cluster.node(leader).is_leader() }).await;
    cluster.all_serve().await;
    tokio::time::sleep(Duration::from_millis(500)).await;
    assert_eq!(cluster.assert_equal().await.state.policy(), &initial);
}

#[tokio::test(flavor = "multi_thread")]
async fn leadership_transfer_loses_no_write() {
    let cluster = Arc::new(Cluster::started(3, 100_000).await);
    let load = Load::start(&cluster, 4);
    load.await_orders(20).await;
    for _ in 0..3 {
        let before = cluster.leader().await;
        cluster.ask(before, |node| async move { node.transfer_leadership().await }).await;
        eventually("another one leads", || async { !cluster.node(before).is_leader() }).await;
        load.await_orders(20).await;
    }
    let bought = load.finish().await;
    cluster.assert_bought(&bought).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn stopped_node_refuses_writes() {
    let cluster = Cluster::started(3, 10).await;
    let leader = cluster.leader().await;
    let follower = cluster.others(leader)[0];
    let node = cluster.node(follower);
    cluster.ask(follower, |node| async move { node.stop().await }).await;
    let command = purchase("too late");
    let refused = node.write(None, command, DEADLINE).await.unwrap_err();
    assert_eq!(refused, WriteError::ShuttingDown);
    assert!(refused.not_applied());
    drop(node);
    cluster.crash(follower).await;
    cluster.buy_with_retries("by the others").await;
    let view = cluster.assert_equal().await;
    assert!(!orders_by_reference(&view).contains_key("too late"));
}

#[tokio::test(flavor = "multi_thread")]
async fn five_nodes_tolerate_two_crashes() {
    let cluster = Arc::new(Cluster::started(5, 100_000).await);
    let load = Load::start(&cluster, 3);
    load.await_orders(20).await;
    let leader = cluster.leader().await;
    let other = cluster.others(leader)[0];
    cluster.crash(leader).await;
    cluster.crash(other).await;
    load.await_orders(50).await;
    cluster.all_serve().await;
    cluster.start(leader).await;
    cluster.start(other).await;
    load.await_orders(20).await;
    let bought = load.finish().await;
    cluster.all_serve().await;
    cluster.assert_bought(&bought).await;
}
