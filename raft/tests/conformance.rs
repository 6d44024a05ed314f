//! openraft's conformance suite for log stores and state machines, on every engine, and further
//! tests of the log store.

use std::{io::ErrorKind, sync::Arc, time::Duration};

use bytes::Bytes;
use futures_util::TryStreamExt;
use openraft::{
    RaftLogReader, RaftSnapshotBuilder, StorageError,
    storage::{IOFlushed, RaftLogStorage, RaftStateMachine},
    testing::log::{StoreBuilder, Suite},
    type_config::TypeConfigExt,
    vote::RaftLeaderId,
};
use pygmy_raft::{
    environment::Tokio,
    log_store::LogStore,
    proposal::EntryData,
    state_machine::{CheckpointPolicy, StateMachine, entries_stream},
    types::{
        TypeConfig,
        alias::{Entry, LeaderId, LogId, Payload, Vote},
    },
};
use pygmy_storage::{
    disk::{DirVolume, Engine, MemoryVolume, Volume},
    model::{Command, PlaceOrder, PlaceOrderLine, Proposal, PutItem},
};

const POLICY: CheckpointPolicy =
    CheckpointPolicy { entries: 3, interval: Duration::from_secs(3600) };

struct InMemory;

impl StoreBuilder<TypeConfig<Tokio>, LogStore<Tokio>, StateMachine<Tokio>> for InMemory {
    async fn build(
        &self,
    ) -> Result<((), LogStore<Tokio>, StateMachine<Tokio>), StorageError<TypeConfig<Tokio>>> {
        let volume = Arc::new(MemoryVolume::new());
        let log = LogStore::open(volume.open_journal("log").unwrap(), 1 << 20).unwrap();
        let (machine, _) = StateMachine::open(volume, POLICY).unwrap();
        Ok(((), log, machine))
    }
}

/// Opens the engine of the log in a volume.
type Open = fn(&DirVolume) -> pygmy_storage::Result<Arc<dyn Engine>>;

struct OnDisk(Open);

impl StoreBuilder<TypeConfig<Tokio>, LogStore<Tokio>, StateMachine<Tokio>, tempfile::TempDir>
    for OnDisk
{
    async fn build(
        &self,
    ) -> Result<
        (tempfile::TempDir, LogStore<Tokio>, StateMachine<Tokio>),
        StorageError<TypeConfig<Tokio>>,
    > {
        let dir = tempfile::tempdir().unwrap();
        let volume = Arc::new(DirVolume::open(dir.path(), 8 << 20).unwrap());
        let log = LogStore::open((self.0)(&volume).unwrap(), 1 << 20).unwrap();
        let (machine, _) = StateMachine::open(volume, POLICY).unwrap();
        Ok((dir, log, machine))
    }
}

#[tokio::test]
async fn memory_engine_passes_openraft_suite() {
    Suite::test_all(InMemory).await.unwrap();
}

#[tokio::test]
async fn journal_passes_openraft_suite() {
    Suite::test_all(OnDisk(|volume| volume.open_journal("log"))).await.unwrap();
}

#[tokio::test]
async fn sled_engine_passes_openraft_suite() {
    Suite::test_all(OnDisk(|volume| volume.open_engine("log"))).await.unwrap();
}

fn id(term: u64, index: u64) -> LogId {
    LogId { leader_id: LeaderId::new(term, 1), index }
}

fn entry(term: u64, index: u64, bytes: usize) -> Entry {
    Entry {
        log_id: id(term, index),
        payload: Payload::Normal(EntryData(Bytes::from(vec![7; bytes]))),
    }
}

async fn append(log: &mut LogStore<Tokio>, entries: Vec<Entry>) {
    let (done, flushed) = TypeConfig::<Tokio>::oneshot();
    log.append(entries, IOFlushed::signal(done)).await.unwrap();
    flushed.await.unwrap().unwrap();
}

fn open(engine: &Arc<dyn Engine>) -> LogStore<Tokio> {
    // The cache is small, so that reads come from the engine.
    LogStore::open(engine.clone(), 4000).unwrap()
}

async fn indexes(log: &mut LogStore<Tokio>) -> Vec<(u64, u64)> {
    let entries = log.try_get_log_entries(..).await.unwrap();
    entries.iter().map(|e| (e.log_id.leader_id.term, e.log_id.index)).collect()
}

#[tokio::test]
async fn commit_index_is_written_without_further_operations() {
    let engine = MemoryVolume::new().open_journal("log").unwrap();
    let mut log = open(&engine);
    append(&mut log, vec![entry(1, 0, 10), entry(1, 1, 10)]).await;
    log.save_committed(Some(id(1, 1))).await.unwrap();
    let written = async {
        while open(&engine).read_committed().await.unwrap() != Some(id(1, 1)) {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    };
    tokio::time::timeout(Duration::from_secs(30), written).await.expect("it is written");
}

#[tokio::test]
async fn packed_records_survive_truncation_purge_and_restart() {
    let volume = MemoryVolume::new();
    let engine = volume.open_journal("log").unwrap();
    let mut log = open(&engine);
    let vote = Vote::new_committed(1, 1);
    log.save_vote(&vote).await.unwrap();
    append(&mut log, (0..300).map(|i| entry(1, i, 200)).collect()).await;
    // An entry that is larger than any record.
    append(&mut log, vec![entry(1, 300, 200_000), entry(1, 301, 10)]).await;
    assert!(indexes(&mut log).await.into_iter().eq((0..302).map(|i| (1, i))));

    // Truncate in the middle of a record, and append in another term.
    log.truncate_after(Some(id(1, 137))).await.unwrap();
    append(&mut log, (138..150).map(|i| entry(2, i, 100)).collect()).await;
    log.purge(id(1, 50)).await.unwrap();
    log.save_committed(Some(id(2, 140))).await.unwrap();
    let expected: Vec<_> = (51..138).map(|i| (1, i)).chain((138..150).map(|i| (2, i))).collect();
    assert_eq!(indexes(&mut log).await, expected);
    log.sync().await.unwrap();

    let mut log = open(&engine);
    assert_eq!(indexes(&mut log).await, expected);
    assert_eq!(log.read_vote().await.unwrap(), Some(vote));
    assert_eq!(log.read_committed().await.unwrap(), Some(id(2, 140)));
    let state = log.get_log_state().await.unwrap();
    assert_eq!((state.last_purged_log_id, state.last_log_id), (Some(id(1, 50)), Some(id(2, 149))));

    let some = log.limited_get_log_entries(60, 150).await.unwrap();
    assert_eq!(some[0].log_id.index, 60);
    // A range that is not in the cache, as after a restart.
    let old = tokio::time::timeout(Duration::from_secs(10), log.try_get_log_entries(60..70)).await;
    let old = old.expect("the read ends").unwrap();
    assert!(old.iter().map(|e| e.log_id.index).eq(60..70));

    log.truncate_after(Some(id(1, 60))).await.unwrap();
    assert_eq!(log.get_log_state().await.unwrap().last_log_id, Some(id(1, 60)));
    log.purge(id(1, 60)).await.unwrap();
    assert_eq!(log.get_log_state().await.unwrap().last_log_id, Some(id(1, 60)));
    assert_eq!(log.read_committed().await.unwrap(), Some(id(1, 60)), "clamped to the log");
    assert!(indexes(&mut open(&engine)).await.is_empty());
}

#[tokio::test]
async fn only_acknowledged_operations_survive_power_cut() {
    let volume = MemoryVolume::new();
    let engine = volume.open_journal("log").unwrap();
    let memory = volume.engine("log").unwrap();
    let mut log = open(&engine);
    append(&mut log, (0..10).map(|i| entry(1, i, 10)).collect()).await;
    log.save_vote(&Vote::new(5, 2)).await.unwrap();

    memory.fail_next_syncs(1);
    let (done, flushed) = TypeConfig::<Tokio>::oneshot();
    log.append(vec![entry(1, 10, 10)], IOFlushed::signal(done)).await.unwrap();
    assert!(flushed.await.unwrap().is_err(), "acknowledged after a failed sync");
    assert!(log.save_vote(&Vote::new(6, 2)).await.is_err(), "accepted after a failed sync");

    volume.power_cut(|_| 0);
    let mut log = open(&engine);
    assert_eq!(indexes(&mut log).await.len(), 10);
    assert_eq!(log.read_vote().await.unwrap(), Some(Vote::new(5, 2)));
}

/// While the disk is full, no append is acknowledged, and none fails.
#[tokio::test]
async fn writer_waits_for_disk_space() {
    let volume = MemoryVolume::new();
    let engine = volume.open_journal("log").unwrap();
    let memory = volume.engine("log").unwrap();
    let mut log = open(&engine);
    append(&mut log, vec![entry(1, 0, 10)]).await;
    memory.set_free_bytes(Some(0));
    let (done, mut flushed) = TypeConfig::<Tokio>::oneshot();
    log.append(vec![entry(1, 1, 10)], IOFlushed::signal(done)).await.unwrap();
    let early = tokio::time::timeout(Duration::from_millis(300), &mut flushed).await;
    assert!(early.is_err(), "acknowledged without disk space: {early:?}");
    memory.set_free_bytes(None);
    flushed.await.unwrap().unwrap();
    assert_eq!(indexes(&mut log).await, [(1, 0), (1, 1)]);

    // A node that shuts down does not wait.
    memory.set_free_bytes(Some(0));
    log.fail_when_full();
    assert!(log.save_vote(&Vote::new(5, 2)).await.is_err());
}

#[tokio::test]
async fn queued_appends_share_syncs() {
    let dir = tempfile::tempdir().unwrap();
    let volume = DirVolume::open(dir.path(), 8 << 20).unwrap();
    let mut log: LogStore<Tokio> =
        LogStore::open(volume.open_journal("log").unwrap(), 1 << 20).unwrap();
    let mut flushed = Vec::new();
    for index in 0..500 {
        let (done, waiting) = TypeConfig::<Tokio>::oneshot();
        log.append(vec![entry(1, index, 100)], IOFlushed::signal(done)).await.unwrap();
        flushed.push(waiting);
    }
    for waiting in flushed {
        waiting.await.unwrap().unwrap();
    }
    let stats = log.stats();
    assert_eq!(stats.entries, 500);
    assert!(stats.syncs < 250, "{} syncs for 500 appends", stats.syncs);
}

#[tokio::test]
async fn damaged_or_missing_record_is_refused() {
    let volume = MemoryVolume::new();
    let engine = volume.open_journal("log").unwrap();
    let memory = volume.engine("log").unwrap();
    let mut log = open(&engine);
    for round in 0..5u64 {
        append(&mut log, (round * 10..round * 10 + 10).map(|i| entry(1, i, 10)).collect()).await;
    }
    drop(log);
    let key = pygmy_storage::disk::Key::LogEntries(20).encode(0);
    let good = engine.get(&key).unwrap().unwrap();

    let mut flipped = good.clone();
    flipped[30] ^= 4;
    memory.corrupt(&key, flipped);
    let error = LogStore::<Tokio>::open(engine.clone(), 1000).unwrap_err();
    assert!(error.is_damage() && error.to_string().contains("checksum"), "{error}");

    let mut batch = pygmy_storage::disk::Batch::default();
    batch.delete(key);
    engine.write(batch).unwrap();
    let error = LogStore::<Tokio>::open(engine.clone(), 1000).unwrap_err();
    assert!(error.is_damage() && error.to_string().contains("follows"), "{error}");

    memory.corrupt(&key, good);
    LogStore::<Tokio>::open(engine, 1000).unwrap();
}

#[tokio::test]
async fn install_waits_for_disk_space() {
    let volume = MemoryVolume::new();
    let mut log = open(&volume.open_journal("log").unwrap());
    let (mut machine, _) = StateMachine::open(Arc::new(volume.clone()), POLICY).unwrap();
    machine.sync_before_checkpoint(log.clone());
    let blank = || vec![Entry { log_id: id(1, 0), payload: Payload::Blank }];
    append(&mut log, blank()).await;
    machine.apply(entries_stream(blank())).await.unwrap();
    let built = machine.get_snapshot_builder().await.build_snapshot().await.unwrap();

    volume.fail_new_data(Some(ErrorKind::StorageFull));
    let free_space = async {
        while volume.new_data_errors() < 2 {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
        volume.fail_new_data(None);
    };
    let install = machine.install_snapshot(&built.meta, built.snapshot.clone());
    let both = async { tokio::join!(install, free_space) };
    let (installed, ()) =
        tokio::time::timeout(Duration::from_secs(30), both).await.expect("it is tried again");
    installed.unwrap();

    // A node that shuts down does not wait.
    volume.fail_new_data(Some(ErrorKind::StorageFull));
    log.fail_when_full();
    machine.install_snapshot(&built.meta, built.snapshot).await.unwrap_err();
}

/// As in the replay at a start, all entries come in one call.
#[tokio::test]
async fn apply_waits_for_checkpoints_of_long_titles() {
    let policy = CheckpointPolicy { entries: u64::MAX, ..POLICY };
    let (mut machine, _) =
        StateMachine::<Tokio>::open(Arc::new(MemoryVolume::new()), policy).unwrap();
    let item =
        |id| PutItem { id, title: "t".repeat(1000), stock: Some(1000), ..PutItem::default() };
    let line = |item| PlaceOrderLine { item, quantity: 1, ..PlaceOrderLine::default() };
    let order = PlaceOrder { lines: (1..=100).map(line).collect(), ..PlaceOrder::default() };
    let commands =
        (1..=100).map(item).map(Command::PutItem).chain(vec![Command::PlaceOrder(order); 400]);
    let entries = (0..).zip(commands).map(|(index, command)| {
        let data =
            Proposal { stamp_ms: 1, key: None, command, author: Default::default() }.encode();
        Entry { log_id: id(1, index), payload: Payload::Normal(EntryData(data.into())) }
    });
    machine.apply(entries_stream(entries.collect())).await.unwrap();
    // 180 orders have 16 MiB of titles. The checkpoint of the next 180 may still be running.
    let checkpointed = machine.read_views().checkpointed();
    assert!([280, 460].contains(&checkpointed), "{checkpointed}");
}

#[tokio::test]
async fn large_entries_wait_without_their_data() {
    let volume = Arc::new(MemoryVolume::new());
    let mut log = open(&volume.open_journal("log").unwrap());
    let (mut machine, _) = StateMachine::open(volume, POLICY).unwrap();
    machine.sync_before_checkpoint(log.clone());
    let line = PlaceOrderLine { item: 1, quantity: 1, ..PlaceOrderLine::default() };
    let large = PlaceOrder { lines: vec![line; 30_000], ..PlaceOrder::default() };
    let item = PutItem { id: 1, title: "t".into(), ..PutItem::default() };
    let commands = vec![Command::PlaceOrder(large); 20].into_iter().chain([Command::PutItem(item)]);
    let entries = (0..).zip(commands).map(|(index, command)| {
        let data =
            Proposal { stamp_ms: 1, key: None, command, author: Default::default() }.encode();
        Entry { log_id: id(1, index), payload: Payload::Normal(EntryData(data.into())) }
    });
    append(&mut log, entries.collect()).await;

    let waiting: Vec<Entry> = log.entries_stream(0..21).await.try_collect().await.unwrap();
    let has_data = |entry: &&Entry| matches!(&entry.payload, Payload::Normal(d) if !d.0.is_empty());
    assert_eq!((waiting.len(), waiting.iter().filter(has_data).count()), (21, 1));
    machine.apply(entries_stream(waiting)).await.unwrap();
    assert_eq!(machine.last_applied().unwrap(), Some(id(1, 20)));
}

#[tokio::test]
async fn checkpoint_is_never_ahead_of_log() {
    let volume = Arc::new(MemoryVolume::new());
    let mut log = open(&volume.open_journal("log").unwrap());
    let (mut machine, _) = StateMachine::open(volume.clone(), POLICY).unwrap();
    machine.sync_before_checkpoint(log.clone());
    let blank = |index| Entry { log_id: id(1, index), payload: Payload::Blank };

    append(&mut log, vec![blank(0)]).await;
    machine.apply(entries_stream(vec![blank(0)])).await.unwrap();
    machine.checkpoint_now().await.unwrap();

    // The other members have the next entry, so it is committed and applied. This log fails to sync
    // it.
    volume.engine("log").unwrap().fail_next_syncs(1);
    log.append(vec![blank(1)], IOFlushed::noop()).await.unwrap();
    machine.apply(entries_stream(vec![blank(1)])).await.unwrap();
    assert!(machine.checkpoint_now().await.is_err());

    volume.power_cut(|_| 0);
    let (machine, _) = StateMachine::<Tokio>::open(volume, POLICY).unwrap();
    assert_eq!(machine.last_applied().unwrap(), Some(id(1, 0)));
}
