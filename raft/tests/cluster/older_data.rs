//! A cluster whose data is from before the lowest level that serves.

use std::{collections::BTreeMap, sync::Arc};

use futures_util::future::join_all;
use pygmy_raft::{
    environment::{Environment, Tokio},
    identity::Identity,
    member::NodeId,
    read_view::encode_raft,
    types::alias::{LeaderId, LogId, Membership, StoredMembership},
};
use pygmy_storage::{
    disk::{Level, Volume},
    persist::store::{StateStore, copy_snapshot},
};

use super::{
    full_disks::{MB, set_free},
    harness::{Cluster, SHORT, eventually, refused},
    restore::{backup_with_jump, member, restore_into},
};

/// Three stopped members of version 0.6.0, with one order.
async fn older_cluster() -> Cluster {
    let cluster = Cluster::stopped(3).await;
    let backup = backup_with_jump(Tokio::clock_ms(), 0);
    let members = cluster.slots.iter().map(|slot| (slot.id, Arc::new(slot.member.clone())));
    let members = BTreeMap::from_iter(members);
    let membership = Membership::new(vec![members.keys().copied().collect()], members).unwrap();
    let mut first_cluster_id = None;
    for id in cluster.ids() {
        let volume: Arc<dyn Volume> = Arc::new(cluster.memory(id));
        let restored = restore_into(volume.clone(), member(&cluster, id), &backup).0.unwrap();

        // Each restore begins a cluster of one member, so replace its membership and its id.
        let last = Some(LogId::new(LeaderId { term: 1, node_id: 1 }, restored.index));
        let raft = encode_raft(last, &StoredMembership::new(last, membership.clone()));
        let file = copy_snapshot(&*volume, &mut &backup[..], &raft, None, &mut || {}).unwrap();
        StateStore::open(volume.clone()).unwrap().0.install(file, &mut || {}).unwrap();
        let mut identity = Identity::load(&*volume).unwrap().unwrap();
        identity.cluster = *first_cluster_id.get_or_insert(restored.cluster);
        identity.store(&*volume).unwrap();

        cluster.adjust(id, |settings| {
            settings.level = Level::new(15);
            settings.version = "0.6.0".to_owned();
        });
    }
    cluster
}

async fn await_warning(cluster: &Cluster, id: NodeId, part: &str) {
    eventually(&format!("node {id} warns: {part}"), || async {
        let status = cluster.ask(id, |node| async move { node.cluster_status().await }).await;
        status.warnings.iter().any(|text| text.contains(part))
    })
    .await;
}

/// The older members would elect it, and as their leader it would serve nothing.
#[tokio::test(flavor = "multi_thread")]
async fn upgraded_minority_does_not_campaign() {
    let cluster = older_cluster().await;
    cluster.adjust(1, |_| {});
    join_all(cluster.ids().into_iter().map(|id| cluster.start(id))).await;
    await_warning(&cluster, 1, "runs version 0.6.0").await;
    // The order waits for a leader longer than an election takes.
    assert!(refused(cluster.buy(1, "early", SHORT).await).not_applied());
    assert_eq!(cluster.node(1).leader(), None);

    cluster.crash(2).await;
    cluster.adjust(2, |_| {});
    cluster.start(2).await;
    assert_eq!(cluster.buy_with_retries("upgraded").await, 2);
    assert_eq!(cluster.node(1).level(), Level::SERVED);
}

#[tokio::test(flavor = "multi_thread")]
async fn raise_waits_for_disk_space() {
    let cluster = older_cluster().await;
    let ids = cluster.ids();
    ids.iter().for_each(|id| cluster.adjust(*id, |_| {}));
    set_free(&cluster, &ids, MB);
    join_all(ids.iter().map(|id| cluster.start(*id))).await;
    await_warning(&cluster, cluster.leader().await, "cannot write feature level 16").await;

    set_free(&cluster, &ids, 500 * MB);
    assert_eq!(cluster.buy_with_retries("with space").await, 2);
}
