//! Foreign nodes: calls with another secret, cluster or target are refused.

use std::time::Duration;

use pygmy_raft::{
    credentials::{CallHeader, SecretProof},
    member::ClusterId,
    network::{CallError, Refusal, Transport, http::HttpTransport},
};
use pygmy_storage::disk::Level;

use super::harness::{Cluster, DEADLINE, refused};

async fn cluster_id(cluster: &Cluster) -> ClusterId {
    let id = cluster.ids()[0];
    let status = cluster.ask(id, |node| async move { node.cluster_status().await }).await;
    status.cluster.unwrap()
}

fn proof(cluster: &Cluster) -> SecretProof {
    SecretProof::new(&cluster.name, "a secret of these tests")
}

async fn call(to: &Cluster, header: CallHeader) -> CallError {
    let transport = HttpTransport::new().unwrap();
    let body = b"not a request".to_vec();
    refused(transport.call(&to.slots[0].member.peer, header, body, DEADLINE).await)
}

fn refusal(error: CallError) -> Refusal {
    match error {
        CallError::Refused { refusal, .. } => refusal,
        other => panic!("not refused: {other}"),
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn foreign_call_is_refused_before_decoding() {
    let cluster = Cluster::started(3, 1).await;
    let id = cluster_id(&cluster).await;
    let member = CallHeader {
        cluster: Some(id),
        from: 2,
        target: 1,
        proof: proof(&cluster),
        level: Level::LATEST,
    };

    let other_secret = SecretProof::new(&cluster.name, "another secret of sixteen bytes");
    let header = CallHeader { proof: other_secret, ..member.clone() };
    let answer = refusal(call(&cluster, header).await);
    assert_eq!(answer, Refusal::WrongSecret);
    let other_name = SecretProof::new("another name", "a secret of these tests");
    let answer = refusal(call(&cluster, CallHeader { proof: other_name, ..member.clone() }).await);
    assert_eq!(answer, Refusal::WrongSecret);
    let answer = refusal(call(&cluster, CallHeader { target: 2, ..member.clone() }).await);
    assert_eq!(answer, Refusal::WrongTarget { target: 2, there: 1 });
    // Only the body of a member is decoded.
    let answer = refusal(call(&cluster, member).await);
    assert!(matches!(answer, Refusal::Malformed(_)), "{answer}");
}

#[tokio::test(flavor = "multi_thread")]
async fn members_of_other_cluster_are_refused() {
    // Both clusters have the same name and secret. Only their ids differ.
    let (one, other) = (Cluster::started(3, 1).await, Cluster::started(3, 1).await);
    let ids = (cluster_id(&one).await, cluster_id(&other).await);
    assert_ne!(ids.0, ids.1);
    for (to, theirs, ours) in [(&one, ids.0, ids.1), (&other, ids.1, ids.0)] {
        let header = CallHeader {
            cluster: Some(ours),
            from: 2,
            target: 1,
            proof: proof(to),
            level: Level::LATEST,
        };
        let expected = Refusal::WrongCluster { ours: ours.to_string(), theirs: theirs.to_string() };
        assert_eq!(refusal(call(to, header).await), expected);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn bootstrap_waits_for_node_with_wrong_secret() {
    let cluster = Cluster::stopped(3).await;
    cluster.adjust(3, |settings| settings.secret = "another secret of sixteen bytes".to_owned());
    for id in cluster.ids() {
        // The start succeeds or waits, because the bootstrap needs all members.
        let start = tokio::time::timeout(Duration::from_secs(2), cluster.try_start(id)).await;
        assert!(!matches!(start, Ok(Err(_))), "node {id} does not start: {start:?}");
    }
    assert!(cluster.ids().iter().all(|id| cluster.node(*id).leader().is_none()));
    // With the right secret, the bootstrap succeeds.
    cluster.crash(3).await;
    cluster.adjust(3, |_| {});
    cluster.start(3).await;
    cluster.all_serve().await;
}
