//! Feature levels: members of two versions in one cluster, and upgrades.

use std::{sync::Arc, time::Duration};

use futures_util::future::join_all;
use pygmy_raft::{
    credentials::{CallHeader, SecretProof},
    environment::Tokio,
    network::{CallError, Refusal, Transport, http::HttpTransport, wire},
    node::{Freshness, RaiseError},
    proposal::WriteError,
};
use pygmy_storage::{
    disk::{Level, codec},
    model::{Command, CreateItem, Outcome},
};

use super::harness::{Cluster, DEADLINE, Load, eventually, purchase, refused};

/// Waits until every running node has applied the command that raised the level.
pub(crate) async fn await_level(cluster: &Cluster, level: Level) {
    eventually(&format!("all nodes are at feature level {level}"), || async {
        cluster.running().into_iter().all(|id| cluster.node(id).level() == level)
    })
    .await;
}

/// Creates an item with a field of the newest feature level.
fn newest_command() -> Command {
    let (title, topic) = ("Newest".to_owned(), "tests".to_owned());
    Command::CreateItem(CreateItem { title, topic, is_stock_omitted: true, ..Default::default() })
}

async fn raise(cluster: &Cluster, id: u64, level: Option<Level>) -> Result<Level, RaiseError> {
    cluster.ask(id, move |node| async move { node.raise_level(level, DEADLINE).await }).await
}

#[tokio::test(flavor = "multi_thread")]
async fn level_rises_when_all_members_support_it() {
    let cluster = Arc::new(Cluster::stopped(3).await);
    cluster.adjust(3, |settings| {
        settings.level = Level::SERVED;
        settings.version = "0.7.0".to_owned();
    });
    cluster.start_all().await;
    cluster.put_item(100_000).await;
    let load = Load::start(&cluster, 2);
    load.await_orders(50).await;

    // Every node refuses, because one member runs the earlier version.
    for id in [1, 2] {
        let error = refused(raise(&cluster, id, None).await);
        let text = error.to_string();
        assert!(text.contains("node3 runs version 0.7.0, which supports level 16"), "{text}");
    }
    let unknown = Level::new(Level::LATEST.number() + 1);
    let error = refused(raise(&cluster, 1, Some(unknown)).await);
    assert!(matches!(error, RaiseError::Unknown { .. }), "{error}");
    let leader = cluster.leader().await;
    let status = || cluster.ask(leader, |node| async move { node.cluster_status().await });
    eventually("the leader knows every version", || async {
        let members = status().await.members;
        members
            .iter()
            .all(|(m, _)| m.version.as_deref() == Some(["tested", "0.7.0"][usize::from(m.id == 3)]))
    })
    .await;
    assert_eq!(status().await.available_level, Level::SERVED);
    assert_eq!(cluster.node(leader).level(), Level::SERVED);

    // The member with the earlier version misses entries that are purged, and then leads.
    cluster.crash(3).await;
    load.await_orders(200).await;
    cluster.start(3).await;
    eventually("node 3 leads", || async {
        let leader = cluster.leader().await;
        if leader != 3 {
            cluster.ask(leader, |node| async move { node.transfer_leadership().await }).await;
        }
        leader == 3
    })
    .await;
    load.await_orders(50).await;

    cluster.stop(3).await;
    cluster.adjust(3, |_| {});
    cluster.start(3).await;
    await_level(&cluster, Level::LATEST).await;
    load.await_orders(50).await;
    cluster.assert_bought(&load.finish().await).await;
    assert_eq!(raise(&cluster, 1, None).await.unwrap(), Level::LATEST);
}

/// The first write arrives before the leader has raised the level.
#[tokio::test(flavor = "multi_thread")]
async fn new_cluster_accepts_new_fields_at_once() {
    let cluster = Cluster::stopped(1).await;
    cluster.start(1).await;
    let reply = cluster.write(1, None, newest_command(), DEADLINE).await.unwrap();
    assert!(matches!(reply.applied.outcome, Outcome::Item(_)));
}

#[tokio::test(flavor = "multi_thread")]
async fn new_cluster_has_level_and_policy_before_reads() {
    let cluster = Cluster::stopped(1).await;
    cluster.start(1).await;
    let view = cluster.read(1, Freshness::Linearizable, DEADLINE).await.unwrap();
    assert!(view.state.policy_is_set());
    assert_eq!(cluster.node(1).level(), Level::LATEST);
}

#[tokio::test(flavor = "multi_thread")]
async fn new_field_is_refused_below_its_level() {
    let cluster = Cluster::stopped(3).await;
    cluster.adjust(3, |settings| settings.level = Level::SERVED);
    cluster.start_all().await;
    cluster.put_item(10).await;
    let put = async |id| cluster.write(id, None, newest_command(), DEADLINE).await;
    for id in [1, 2] {
        let error = refused(put(id).await);
        assert!(matches!(error, WriteError::LevelTooLow(_)) && error.not_applied(), "{error}");
    }
    cluster.assert_equal().await;

    cluster.stop(3).await;
    cluster.adjust(3, |_| {});
    cluster.start(3).await;
    await_level(&cluster, Level::LATEST).await;
    for id in cluster.ids() {
        let Outcome::Item(item) = put(id).await.unwrap().applied.outcome else { panic!() };
        assert_eq!(&*item.title, "Newest");
    }
    cluster.assert_equal().await;
}

/// The leader cannot decode the write, and so cannot name the reason itself.
#[tokio::test(flavor = "multi_thread")]
async fn upgraded_follower_names_missing_level() {
    let cluster = Cluster::stopped(3).await;
    for id in 1..=3 {
        cluster.adjust(id, |settings| settings.level = Level::SERVED);
    }
    cluster.start_all().await;
    cluster.put_item(10).await;
    let upgraded = cluster.others(cluster.leader().await)[0];
    cluster.stop(upgraded).await;
    cluster.adjust(upgraded, |_| {});
    cluster.start(upgraded).await;
    let error = refused(cluster.write(upgraded, None, newest_command(), DEADLINE).await);
    assert!(matches!(error, WriteError::LevelTooLow(_)), "{error}");
}

/// A follower forwards concurrent writes in one call.
#[tokio::test(flavor = "multi_thread")]
async fn refused_field_fails_no_other_write() {
    let cluster = Cluster::stopped(3).await;
    cluster.adjust(3, |settings| settings.level = Level::SERVED);
    cluster.start_all().await;
    cluster.put_item(100).await;
    let follower = cluster.others(cluster.leader().await)[0];
    let results = cluster.ask(follower, move |node| async move {
        let commands =
            (0..20).map(|n| if n % 4 == 1 { newest_command() } else { purchase("plain") });
        join_all(commands.map(|command| node.write(None, command, DEADLINE))).await
    });
    for (n, result) in results.await.into_iter().enumerate() {
        let is_refused = matches!(result, Err(WriteError::LevelTooLow(_)));
        assert!(if n % 4 == 1 { result.is_err() } else { !is_refused }, "{n}: {result:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn earlier_version_is_refused_after_raise() {
    let cluster = Cluster::started(3, 10).await;
    await_level(&cluster, Level::LATEST).await;
    let cluster_id =
        cluster.ask(1, |node| async move { node.cluster_status().await.cluster }).await;

    let header = CallHeader {
        cluster: None,
        from: 0,
        target: 0,
        proof: SecretProof::new(&cluster.name, "a secret of these tests"),
        level: Level::FIRST,
    };
    let call = async |header: CallHeader, request: wire::PeerRequest<Tokio>| {
        let (transport, address) = (HttpTransport::new().unwrap(), cluster.peer(1));
        transport.call(address, header, codec::seal(&request), Duration::from_secs(5)).await
    };
    let join = wire::PeerRequest::Join(cluster.slots[2].member.clone());
    let by_member = CallHeader { cluster: cluster_id, from: 3, target: 1, ..header.clone() };
    for (header, request) in [(header.clone(), join), (by_member, wire::PeerRequest::Status)] {
        // The first release does not know this refusal, so it gets the reason as text.
        let error = refused(call(header, request).await);
        let CallError::Refused { refusal: Refusal::Malformed(text), .. } = error else {
            panic!("{error}");
        };
        let both =
            format!("has feature level {} and this member's version can do only 1", Level::LATEST);
        assert!(text.contains(&both) && text.contains("install version tested"), "{text}");
    }
    // `Hello` is answered, in a form that the first release knows.
    let reply = call(header, wire::PeerRequest::Hello).await.unwrap();
    assert_eq!(codec::unseal_body(&reply, "a reply").unwrap().0, Level::FIRST);

    // The earlier version does not start on data of a later level.
    cluster.stop(3).await;
    cluster.adjust(3, |settings| settings.level = Level::SERVED);
    let error = refused(cluster.try_start(3).await).to_string();
    assert!(error.contains("run a newer build"), "{error}");
    cluster.adjust(3, |_| {});
    cluster.start(3).await;
    cluster.all_serve().await;
    cluster.assert_equal().await;
}

/// The node alone is no majority, so its data stays below level 16, like that of an old cluster.
#[tokio::test(flavor = "multi_thread")]
async fn member_before_served_level_is_told_its_ways() {
    let cluster = Cluster::stopped(3).await;
    cluster.start(1).await;
    let proof = SecretProof::new(&cluster.name, "a secret of these tests");
    let header = CallHeader { cluster: None, from: 0, target: 0, proof, level: Level::new(15) };
    let join = codec::seal(&wire::PeerRequest::<Tokio>::Join(cluster.slots[2].member.clone()));
    let transport = HttpTransport::new().unwrap();
    let error = refused(transport.call(cluster.peer(1), header, join, DEADLINE).await).to_string();
    for way in ["upgrade all members to 0.7.0", "stop all members"] {
        assert!(error.contains(way), "{error}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn level_waits_for_stopped_members() {
    let cluster = Cluster::stopped(3).await;
    for id in cluster.ids() {
        cluster.adjust(id, |settings| settings.level = Level::SERVED);
    }
    cluster.start_all().await;
    cluster.put_item(10).await;
    let mut upgraded = cluster.ids();
    let down = upgraded.pop().unwrap();
    for id in upgraded {
        cluster.stop(id).await;
        cluster.adjust(id, |_| {});
        cluster.start(id).await;
    }
    cluster.all_serve().await;
    cluster.crash(down).await;
    let error = refused(raise(&cluster, 1, None).await).to_string();
    assert!(error.contains("node3 does not answer"), "{error}");
    cluster.buy_with_retries("meanwhile").await;
    assert_eq!(cluster.node(1).level(), Level::SERVED);
    cluster.adjust(down, |_| {});
    cluster.start(down).await;
    await_level(&cluster, Level::LATEST).await;
    cluster.assert_equal().await;
}
