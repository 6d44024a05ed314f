//! The records of the log, and the Raft metadata of checkpoints, snapshots and backups.

use std::sync::Arc;

use openraft::{
    RaftLogReader,
    storage::{IOFlushed, RaftLogStorage},
    type_config::TypeConfigExt,
};
use pygmy_raft::{
    inline::Inline,
    log_store::LogStore,
    member::NodeId,
    read_view::{decode_raft, encode_raft},
    types::{TypeConfig, alias::StoredMembership},
};
use pygmy_storage::disk::{Key, Level, MemoryEngine, Record, blob, codec};

use super::{
    expect_golden, line,
    samples::{entries, leader_vote, log_id, member, stored_membership},
};

#[tokio::test]
async fn log_records_have_golden_bytes() {
    let engine = Arc::new(MemoryEngine::new());
    let open = || LogStore::<Inline>::open(engine.clone(), 1 << 20).unwrap();
    let mut log = open();
    log.purge(log_id(70_000)).await.unwrap();
    let (done, flushed) = TypeConfig::<Inline>::oneshot();
    log.append(entries(), IOFlushed::signal(done)).await.unwrap();
    flushed.await.unwrap().unwrap();
    log.save_committed(Some(log_id(70_002))).await.unwrap();
    log.save_vote(&leader_vote()).await.unwrap();

    let keys = [
        ("vote", Key::LogVote),
        ("committed", Key::LogCommitted),
        ("purged", Key::LogPurged),
        ("entries", Key::LogEntries(70_001)),
    ];
    let stored = |(name, key)| line(name, &blob::get(&*engine, key).unwrap().expect(name));
    expect_golden("log.txt", &keys.map(stored));

    let mut log = open();
    assert_eq!(log.read_vote().await.unwrap(), Some(leader_vote()));
    assert_eq!(log.read_committed().await.unwrap(), Some(log_id(70_002)));
    assert_eq!(log.get_log_state().await.unwrap().last_purged_log_id, Some(log_id(70_000)));
    assert_eq!(log.try_get_log_entries(70_001..70_004).await.unwrap(), entries());
}

#[test]
fn raft_metadata_has_golden_bytes() {
    let values = [
        ("empty", None, StoredMembership::default()),
        ("joint", Some(log_id(70_002)), stored_membership()),
    ];
    let lines = values.map(|(name, last_applied, membership)| {
        let bytes = encode_raft(last_applied, &membership).to_vec();
        assert_eq!(decode_raft(&bytes).unwrap(), (last_applied, membership));
        line(name, &Record { level: Level::FIRST, bytes })
    });
    expect_golden("metadata.txt", &lines);
}

#[test]
fn invalid_membership_is_damage() {
    let decode = |voters: &[&[NodeId]]| {
        let no_log_id = None::<()>;
        decode_raft(&codec::encode(&(no_log_id, no_log_id, voters, vec![(1u64, member(1))])))
    };
    assert!(decode(&[&[1]]).is_ok());
    for voters in [&[&[][..]][..], &[&[1], &[]], &[&[1, 2]]] {
        let error = decode(voters).unwrap_err();
        assert!(error.is_damage() && error.to_string().contains("invalid membership"), "{error}");
    }
}
