//! Transfers of snapshots that are interrupted.

use pygmy_raft::{
    credentials::{CallHeader, SecretProof},
    environment::Tokio,
    network::{
        Refusal,
        wire::{PeerRequest, SnapshotChunk},
    },
};
use pygmy_storage::disk::{Level, codec};

use super::harness::{Cluster, Disk, eventually};

#[tokio::test(flavor = "multi_thread")]
async fn restarted_transfer_is_no_disk_fault() {
    let dir = tempfile::tempdir().unwrap();
    let cluster = Cluster::stopped(1).await;
    let id = cluster.ids()[0];
    cluster.set_disk(id, Disk::Dir(dir.path().join("data")));
    cluster.start_all().await;
    cluster.put_item(1).await;
    let send = |transfer, last| {
        cluster.ask(id, move |node| {
            let proof = SecretProof::new(&node.settings().cluster_name, &node.settings().secret);
            let (cluster, level) = (node.cluster(), Level::LATEST);
            let header = CallHeader { cluster, from: id, target: id, proof, level };
            let (vote, data) = (openraft::Vote::new(1, id), vec![7; 100].into());
            let chunk =
                SnapshotChunk { vote, meta: Default::default(), transfer, offset: 0, data, last };
            node.handle_peer(header, codec::seal(&PeerRequest::<Tokio>::Snapshot(chunk)).into())
        })
    };
    send(1, false).await.unwrap();
    // The file is stored, and only then refused for its content.
    let refusal = send(2, true).await.unwrap_err();
    assert!(matches!(refusal, Refusal::Malformed(_)), "{refusal}");
}

/// Each transfer to the isolated member ends with a lost connection.
#[tokio::test(flavor = "multi_thread")]
async fn leader_warns_when_resends_fail() {
    let cluster = Cluster::started(3, 1000).await;
    let (lagging, bought) = cluster.isolate_until_purge().await;
    let leader = cluster.leader_among(&cluster.others(lagging)).await;
    eventually("the leader warns", || async {
        let status = cluster.ask(leader, |node| async move { node.cluster_status().await }).await;
        status.warnings.iter().any(|text| text.contains(&format!("node{lagging} cannot catch up")))
    })
    .await;
    cluster.heal();
    cluster.assert_bought(&bought).await;
}
