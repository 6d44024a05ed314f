//! Backups, and new clusters that are restored from them.

use std::{
    io::{Cursor, Read, Write},
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
};

use pygmy_raft::{
    environment::{Environment, Tokio},
    identity::Identity,
    member::{Member, NodeId},
    node::{Backup, Freshness, StartError},
    read_view::encode_raft,
    restore::{Phase, RestoreError, Restored, restore},
    types::alias::{LeaderId, LogId, StoredMembership},
};
use pygmy_storage::{
    Error, Result,
    apply::{ApplyState, apply},
    disk::{Engine, MemoryVolume, NewFile, Scratch, Volume},
    model::{
        Command, KeyClaim, LogTimeMs, Outcome, Policy, Proposal, PutItem, ReservationStatus,
        Reserve,
    },
    packed::History,
    persist::{snapshot, store::StateStore},
    query::View,
    state::Effects,
};

use super::harness::{Cluster, DEADLINE, Disk, ITEM, Load, eventually, purchase, refused};

/// The bytes of a node's backup.
async fn backup_of(cluster: &Cluster, id: NodeId) -> Vec<u8> {
    cluster.ask(id, |node| async move { read_all(node.backup(&node.view()).unwrap()).await }).await
}

async fn read_all(mut backup: Backup<Tokio>) -> Vec<u8> {
    let mut bytes = Vec::new();
    while let Some((chunk, rest)) = backup.next().await.unwrap() {
        bytes.extend_from_slice(&chunk);
        backup = rest;
    }
    bytes
}

/// Restores a backup. Also returns the phases.
pub(super) fn restore_into(
    volume: Arc<dyn Volume>,
    member: (NodeId, Member),
    backup: &[u8],
) -> Attempt {
    let mut phases = Vec::new();
    let bytes: Arc<[u8]> = backup.into();
    let mut open = || Ok(Box::new(Cursor::new(bytes.clone())) as Box<dyn Read>);
    let restored =
        restore::<Tokio>(&volume, member, u64::MAX, &mut open, &mut |phase| phases.push(phase));
    phases.dedup();
    (restored, phases)
}

pub(super) type Attempt = (std::result::Result<Restored, RestoreError>, Vec<Phase>);

pub(super) fn member(cluster: &Cluster, id: NodeId) -> (NodeId, Member) {
    let slot = cluster.slots.iter().find(|slot| slot.id == id).unwrap();
    (id, slot.member.clone())
}

#[tokio::test(flavor = "multi_thread")]
async fn cluster_is_restored_from_backup_under_load() {
    let old = Arc::new(Cluster::started(3, 100_000).await);
    // More orders than the log keeps, so that there are snapshots and purges.
    let mut before = old.buy_many("before", 120).await;
    let load = Load::start(&old, 3);
    load.await_orders(10).await;
    let leader = old.leader().await;
    let from = old.others(leader)[0];
    // A follower may lag behind all confirmed orders.
    eventually("it has new orders", || async { old.node(from).view().state.order_count() > 120 })
        .await;
    let backup = backup_of(&old, from).await;
    load.await_orders(10).await;
    let bought = load.finish().await;
    let header = snapshot::verify(&mut &backup[..]).unwrap();
    let index = header.applied.unwrap();
    assert!(header.orders > 120);
    for id in old.ids() {
        old.crash(id).await;
    }

    let new = Cluster::stopped(3).await;
    let (restored, phases) = restore_into(Arc::new(new.memory(2)), member(&new, 2), &backup);
    let restored = restored.unwrap();
    assert_eq!(phases, [Phase::Checking, Phase::Copying, Phase::Loading]);
    assert_eq!((restored.index, restored.orders, restored.items), (index, header.orders, 1));
    new.start(2).await;
    new.all_serve().await;
    // The log begins after the backup.
    assert_eq!(new.node(2).status().purged_index, Some(index));
    // Orders up to the backup's last id are in it, and all later ones are not.
    before.extend(bought.into_iter().filter(|(_, order)| *order <= header.orders));
    let view = new.assert_equal().await;
    assert_eq!(view.state.order_count(), header.orders);
    for (name, order) in &before {
        let retry = new.buy(2, name, DEADLINE).await.unwrap();
        assert!(retry.replayed, "{name}");
        assert_eq!(retry.outcome, Outcome::Ordered(*order), "{name}");
    }
    let first = new.buy(2, "after", DEADLINE).await.unwrap();
    assert!(first.index > index && !first.replayed, "{first:?}");
    assert_eq!(first.outcome, Outcome::Ordered(header.orders + 1));

    // The others join with empty disks, and get a snapshot.
    for id in [1, 3] {
        new.adjust(id, |settings| settings.join = true);
        new.start(id).await;
    }
    new.all_serve().await;
    eventually("all three vote", || async {
        let members = new.node(2).members();
        members.len() == 3 && members.iter().all(|(_, _, voter)| *voter)
    })
    .await;
    before.extend(new.buy_many("with all", 20).await);
    before.insert("after".to_owned(), header.orders + 1);
    new.assert_bought(&before).await;
    // The restored node is now an ordinary member: the others continue without it.
    new.crash(2).await;
    new.buy_with_retries("without it").await;
    new.start(2).await;
    new.all_serve().await;
    new.assert_equal().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn old_members_are_foreign_to_restored_cluster() {
    let cluster = Cluster::started(3, 100).await;
    cluster.buy_many("before", 3).await;
    let backup = backup_of(&cluster, 1).await;
    cluster.buy_many("lost", 3).await;
    for id in cluster.ids() {
        cluster.crash(id).await;
    }
    // The same addresses, names and secret; one disk is new.
    let volume = MemoryVolume::new();
    let (restored, _) = restore_into(Arc::new(volume.clone()), member(&cluster, 1), &backup);
    let identity = Identity::load(&volume).unwrap().unwrap();
    assert_eq!(identity.cluster, restored.unwrap().cluster);
    assert_ne!(
        Some(identity.cluster),
        Identity::load(&cluster.memory(2)).unwrap().map(|i| i.cluster)
    );
    cluster.set_disk(1, Disk::Memory(volume));
    for id in cluster.ids() {
        cluster.start(id).await;
    }
    cluster.leader_among(&[2, 3]).await;
    cluster.leader_among(&[1]).await;
    // A new leader may not have applied all entries yet, so the reads are linearizable.
    cluster.all_serve().await;
    for (id, orders) in [(1, 3), (2, 6), (3, 6)] {
        let view = cluster.read(id, Freshness::Linearizable, DEADLINE).await.unwrap();
        assert_eq!(view.state.order_count(), orders, "node {id}");
    }
    // The nodes of both clusters report the other one, and continue.
    let ids = [1, 2].map(|id| Identity::load(&cluster.memory(id)).unwrap().unwrap().cluster);
    for id in cluster.ids() {
        eventually(&format!("node {id} reports the other cluster"), || async {
            let status = cluster.ask(id, |node| async move { node.cluster_status().await }).await;
            let names_both =
                |text: &String| ids.iter().all(|cluster| text.contains(&cluster.to_string()));
            status.warnings.iter().any(names_both)
        })
        .await;
    }
    // Without `--join` an empty disk is refused, as in any cluster that exists.
    cluster.crash(3).await;
    cluster.crash(2).await;
    cluster.set_disk(2, Disk::Memory(MemoryVolume::new()));
    let error = refused(cluster.try_start(2).await);
    assert!(matches!(error, StartError::DataGone { .. }), "{error}");
}

/// A backup of a store in which the log time of an order and a reservation is in the future.
pub(super) fn backup_with_jump(now_ms: LogTimeMs, ahead_ms: u64) -> Vec<u8> {
    let mut state = ApplyState::default();
    let title = "The tested item".to_owned();
    let put = PutItem { id: ITEM, title, stock: Some(100), ..PutItem::default() };
    let Command::PlaceOrder(order) = purchase("held") else { unreachable!("it is an order") };
    let reserve = Reserve { lines: order.lines, ttl_ms: 1000, ..Reserve::default() };
    let entries = [
        (now_ms, None, Command::SetPolicy(Policy::default())),
        (now_ms, None, Command::PutItem(put)),
        (now_ms + ahead_ms, Some("bought"), purchase("bought")),
        (now_ms + ahead_ms, None, Command::Reserve(reserve)),
    ];
    let mut last = None;
    for (index, (stamp_ms, key, command)) in (0..).zip(entries) {
        let key = key.map(|key| KeyClaim::new(key, &command));
        let proposal = Proposal { stamp_ms, key, command, author: Default::default() };
        apply(&mut state, index, &proposal, &mut Effects::default());
        last = Some(LogId::new(LeaderId { term: 1, node_id: 1 }, index));
    }
    state.set_raft(encode_raft(last, &StoredMembership::default()));
    let history = Arc::new(History::new(MemoryVolume::new().open_engine("state").unwrap()));
    let mut backup = Vec::new();
    snapshot::export(&View { state: state.state().clone(), history }, &mut backup).unwrap();
    backup
}

async fn reports_jump(cluster: &Cluster) -> bool {
    let status = cluster.ask(1, |node| async move { node.cluster_status().await }).await;
    status.warnings.iter().any(|text| text.contains("pygmy restore --correct-times"))
}

#[tokio::test(flavor = "multi_thread")]
async fn log_time_in_future_is_reported_and_corrected() {
    const HOUR: u64 = 3_600_000;
    for ahead_ms in [25 * HOUR, 20 * 365 * 24 * HOUR] {
        let now_ms = Tokio::clock_ms();
        let backup = backup_with_jump(now_ms, ahead_ms);
        let cluster = Cluster::stopped(1).await;
        let memory = Arc::new(cluster.memory(1));
        let (restored, _) = restore_into(memory, member(&cluster, 1), &backup);
        assert_eq!(restored.unwrap().log_time_ms, now_ms + ahead_ms);
        cluster.start(1).await;
        eventually("the node reports its log time", || reports_jump(&cluster)).await;
        cluster.crash(1).await;

        cluster.set_disk(1, Disk::Memory(MemoryVolume::new()));
        let volume: Arc<dyn Volume> = Arc::new(cluster.memory(1));
        let mut open = || Ok(Box::new(Cursor::new(backup.clone())) as Box<dyn Read>);
        let member = member(&cluster, 1);
        restore::<Tokio>(&volume, member, now_ms, &mut open, &mut |_| {}).unwrap();
        cluster.start(1).await;
        cluster.all_serve().await;
        let retry = cluster.buy(1, "bought", DEADLINE).await.unwrap();
        assert_eq!((retry.replayed, retry.outcome), (true, Outcome::Ordered(1)));
        let new = cluster.buy_with_retries("new").await;
        let view = cluster.assert_equal().await;
        let placed_ms = |id| view.order(id).unwrap().unwrap().placed_ms;
        assert_eq!(placed_ms(1), now_ms);
        assert!((now_ms..=Tokio::clock_ms() + 1000).contains(&placed_ms(new)));
        // The clocks were compared before the first write.
        assert!(!reports_jump(&cluster).await);
        eventually("the reservation expires", || async {
            let view = cluster.node(1).view();
            view.reservation(1).unwrap().status == ReservationStatus::Expired
        })
        .await;
    }
}

/// A stopped cluster of one node, and a backup of it.
async fn cluster_and_backup() -> (Cluster, Vec<u8>) {
    let cluster = Cluster::started(1, 100).await;
    cluster.buy_many("before", 30).await;
    let backup = backup_of(&cluster, 1).await;
    cluster.crash(1).await;
    (cluster, backup)
}

#[tokio::test(flavor = "multi_thread")]
async fn damaged_backup_is_refused_before_any_write() {
    let (cluster, backup) = cluster_and_backup().await;
    let volume = MemoryVolume::new();
    let attempt = |bytes: &[u8]| {
        let (result, _) = restore_into(Arc::new(volume.clone()), member(&cluster, 1), bytes);
        assert!(volume.files().unwrap().is_empty() && volume.engines().unwrap().is_empty());
        refused(result)
    };
    let lengths = (0..backup.len()).step_by(97).chain([8, backup.len() - 1]);
    for length in lengths {
        let error = attempt(&backup[..length]);
        assert!(matches!(error, RestoreError::Damaged(_)), "{length}: {error}");
    }
    for offset in (0..backup.len()).step_by(89) {
        let mut bytes = backup.clone();
        bytes[offset] ^= 0x10;
        let error = attempt(&bytes);
        // A damaged format number looks like a newer format.
        let is_expected = matches!(
            error,
            RestoreError::Damaged(_) | RestoreError::Storage(Error::UnknownFormat { .. })
        );
        assert!(is_expected, "{offset}: {error}");
    }
    let error = attempt(b"id,title,topic,price_cents,stock\n1,a,b,2,3\n");
    assert!(error.to_string().contains("pygmy backup --check"), "{error}");
    let mut longer = backup.clone();
    longer.push(0);
    assert!(matches!(attempt(&longer), RestoreError::Damaged(_)));

    // A backup from before the first entry.
    let mut empty = Vec::new();
    let (_, view, _) = StateStore::open(Arc::new(MemoryVolume::new())).unwrap();
    snapshot::export(&view, &mut empty).unwrap();
    assert!(matches!(attempt(&empty), RestoreError::Empty));
}

#[tokio::test(flavor = "multi_thread")]
async fn restore_refuses_nonempty_directory() {
    let (cluster, backup) = cluster_and_backup().await;
    let used = cluster.memory(1);
    let (result, phases) = restore_into(Arc::new(used.clone()), member(&cluster, 1), &backup);
    let error = refused(result);
    assert!(matches!(error, RestoreError::NotEmpty { .. }), "{error}");
    assert!(error.to_string().contains("move the directory away"), "{error}");
    assert!(phases.is_empty());
    cluster.start(1).await;
    cluster.all_serve().await;
    assert_eq!(cluster.node(1).view().state.order_count(), 30);
    // A restored directory is not empty either.
    let restored = Arc::new(MemoryVolume::new());
    assert!(restore_into(restored.clone(), member(&cluster, 1), &backup).0.is_ok());
    let error = refused(restore_into(restored, member(&cluster, 1), &backup).0);
    assert!(matches!(error, RestoreError::NotEmpty { .. }), "{error}");
}

/// After an interruption at any write, the directory is still empty or no node starts on it. A
/// second restore completes it.
#[tokio::test(flavor = "multi_thread")]
async fn interrupted_restore_can_be_repeated() {
    let (cluster, backup) = cluster_and_backup().await;
    let mut refusals = 0;
    let mut writes = 0;
    loop {
        let volume = MemoryVolume::new();
        let left = Arc::new(AtomicUsize::new(writes));
        let failing = FailingVolume { volume: volume.clone(), left };
        let (result, _) = restore_into(Arc::new(failing), member(&cluster, 1), &backup);
        if result.is_ok() {
            break;
        }
        let is_started = !volume.files().unwrap().is_empty();
        cluster.set_disk(1, Disk::Memory(volume.clone()));
        if is_started {
            let error = refused(cluster.try_start(1).await);
            assert!(matches!(error, StartError::UnfinishedRestore { .. }), "{writes}: {error}");
            assert!(error.to_string().contains("Run it again"), "{error}");
            refusals += 1;
        }
        let (result, _) = restore_into(Arc::new(volume), member(&cluster, 1), &backup);
        result.unwrap_or_else(|error| panic!("interrupted after {writes} writes: {error}"));
        cluster.start(1).await;
        cluster.all_serve().await;
        assert_eq!(cluster.node(1).view().state.order_count(), 30, "{writes}");
        cluster.crash(1).await;
        writes += 1;
    }
    assert!(refusals > 6, "a node refused only {refusals} interrupted restores");
}

/// A volume that fails after a number of changes: commits of files, openings and removals.
#[derive(Debug, Clone)]
struct FailingVolume {
    volume: MemoryVolume,
    left: Arc<AtomicUsize>,
}

impl FailingVolume {
    fn count_change(&self) -> Result<()> {
        let decrement = |left: usize| left.checked_sub(1);
        match self.left.try_update(Ordering::Relaxed, Ordering::Relaxed, decrement) {
            Ok(_) => Ok(()),
            Err(_) => Err(Error::io("writing", std::io::Error::other("power failure"))),
        }
    }
}

impl Volume for FailingVolume {
    fn open_engine(&self, name: &str) -> Result<Arc<dyn Engine>> {
        self.count_change()?;
        self.volume.open_engine(name)
    }
    fn engines(&self) -> Result<Vec<String>> {
        self.volume.engines()
    }
    fn remove_engine(&self, name: &str) -> Result<()> {
        self.count_change()?;
        self.volume.remove_engine(name)
    }
    fn create_file(&self, name: &str) -> Result<Box<dyn NewFile>> {
        self.count_change()?;
        let (file, volume) = (self.volume.create_file(name)?, self.clone());
        Ok(Box::new(FailingFile { file, volume }))
    }
    fn open_file(&self, name: &str) -> Result<(Box<dyn Read + Send>, u64)> {
        self.volume.open_file(name)
    }
    fn files(&self) -> Result<Vec<String>> {
        self.volume.files()
    }
    fn remove_file(&self, name: &str) -> Result<()> {
        self.count_change()?;
        self.volume.remove_file(name)
    }
    fn rename_file(&self, from: &str, to: &str) -> Result<()> {
        self.count_change()?;
        self.volume.rename_file(from, to)
    }
    fn scratch(&self) -> Result<Scratch> {
        self.volume.scratch()
    }
    fn location(&self) -> String {
        self.volume.location()
    }
}

struct FailingFile {
    file: Box<dyn NewFile>,
    volume: FailingVolume,
}

impl Write for FailingFile {
    fn write(&mut self, bytes: &[u8]) -> std::io::Result<usize> {
        self.file.write(bytes)
    }
    fn flush(&mut self) -> std::io::Result<()> {
        self.file.flush()
    }
}

impl NewFile for FailingFile {
    fn commit(self: Box<Self>) -> Result<()> {
        self.volume.count_change()?;
        self.file.commit()
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn slow_backup_contains_one_index() {
    let cluster = Cluster::started(1, 1000).await;
    cluster.buy_many("before", 20).await;
    let (backup, expected) = cluster
        .ask(1, |node| async move {
            let view = node.view();
            let mut expected = Vec::new();
            snapshot::export(&view, &mut expected).unwrap();
            let dropped = node.backup(&view).unwrap();
            drop(dropped.next().await.unwrap());
            (node.backup(&view).unwrap(), expected)
        })
        .await;
    cluster.buy_many("meanwhile", 100).await;
    let bytes = cluster.ask(1, |_| read_all(backup)).await;
    assert!(bytes == expected, "the backup differs from the snapshot of its view");
    assert_eq!(cluster.node(1).view().state.order_count(), 120);
}
