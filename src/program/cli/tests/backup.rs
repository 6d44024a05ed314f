//! `pygmy backup` and `pygmy restore` with files and data directories.

use std::{fs, path::Path, sync::Arc};

use pygmy_raft::{
    environment::{Environment, Tokio},
    read_view::encode_raft,
    types::alias::{LeaderId, LogId, StoredMembership},
};
use pygmy_rest::time;
use pygmy_storage::{
    Error,
    apply::{ApplyState, apply},
    disk::{DirVolume, MemoryVolume, Volume},
    model::{Command, PlaceOrder, PlaceOrderLine, Policy, Precondition, Proposal, PutItem},
    packed::History,
    persist::{snapshot, store::StateStore, verify},
    query::View,
    state::{Effects, State},
};

use super::*;

/// A backup of a state with an item and an order. It belongs to no cluster, so it can be checked
/// but not restored.
fn some_backup() -> Vec<u8> {
    backup_at([1_700_000_000_000; 2], &[])
}

/// A backup of a cluster with an item and an order from these times.
fn backup_of_node(times_ms: [u64; 2]) -> Vec<u8> {
    let last = LogId::new(LeaderId { term: 1, node_id: 1 }, 2);
    backup_at(times_ms, &encode_raft(Some(last), &StoredMembership::default()))
}

fn backup_at([item_ms, order_ms]: [u64; 2], raft: &[u8]) -> Vec<u8> {
    let mut working = ApplyState::new(State::default());
    let line = PlaceOrderLine { item: 7, quantity: 1, ..PlaceOrderLine::default() };
    let commands = [
        (item_ms, Command::SetPolicy(Policy::default())),
        (
            item_ms,
            Command::PutItem(PutItem {
                id: 7,
                title: "A title".into(),
                topic: "Tests".into(),
                price_cents: 100,
                stock: Some(10),
                precondition: Precondition::None,
                ..PutItem::default()
            }),
        ),
        (order_ms, Command::PlaceOrder(PlaceOrder { lines: vec![line], ..PlaceOrder::default() })),
    ];
    for (index, (stamp_ms, command)) in (0..).zip(commands) {
        let proposal = Proposal { stamp_ms, key: None, command, author: Default::default() };
        apply(&mut working, index, &proposal, &mut Effects::default());
    }
    working.set_raft(raft.into());
    let history = Arc::new(History::new(MemoryVolume::new().open_engine("state").unwrap()));
    let view = View { state: working.state().clone(), history };
    let mut bytes = Vec::new();
    snapshot::export(&view, &mut bytes).unwrap();
    bytes
}

/// The names of the files in a directory.
fn names(dir: &Path) -> Vec<String> {
    let entries = fs::read_dir(dir).unwrap();
    let mut names: Vec<_> =
        entries.map(|entry| entry.unwrap().file_name().into_string().unwrap()).collect();
    names.sort();
    names
}

#[tokio::test]
async fn backup_replaces_file_only_with_force() {
    let backup = some_backup();
    let given = backup.clone();
    let mock = Mock::start(move |seen| {
        assert_eq!(seen.line, "GET /v1/backup");
        assert_eq!(seen.headers["accept"], "application/octet-stream");
        MockReply::bytes(200, given.clone())
    })
    .await;
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("store.backup");
    let path = file.to_str().unwrap();
    let ran = pygmy(&mock.url, &["backup", path]).await;
    assert_eq!(ran.exit, Exit::Ok, "{}", ran.error);
    let expected = format!("{path}: index 2, 1 orders, 1 items, {} bytes (", backup.len());
    assert!(ran.out.starts_with(&expected), "{}", ran.out);
    assert_eq!(
        (fs::read(&file).unwrap(), names(dir.path())),
        (backup.clone(), vec!["store.backup".to_owned()])
    );

    let ran = pygmy(&mock.url, &["backup", path]).await;
    assert_eq!(ran.exit, Exit::No);
    assert!(ran.error.contains("pass --force to overwrite it"), "{}", ran.error);
    assert_eq!(mock.seen().len(), 1, "no request is sent if the file exists");
    fs::write(&file, "an older one").unwrap();
    let ran = pygmy(&mock.url, &["backup", path, "--force", "--json"]).await;
    assert_eq!(ran.exit, Exit::Ok, "{}", ran.error);
    let said: Value = serde_json::from_str(&ran.out).unwrap();
    let bytes = backup.len();
    let expected = json!({
        "file": path, "index": 2, "orders": 1, "items": 1, "bytes": bytes, "term": 0, "leader": 0,
        "log_time": "2023-11-14T22:13:20.000Z"
    });
    assert_eq!(said, expected);
    assert_eq!(fs::read(&file).unwrap(), backup);
}

#[tokio::test]
async fn failed_backup_leaves_no_file() {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("store.backup");
    let path = file.to_str().unwrap();
    let mut damaged = some_backup();
    damaged[40] ^= 1;
    let cut = some_backup()[..60].to_vec();
    for (bytes, word) in
        [(damaged, "damaged"), (cut, "truncated"), (b"<html>".to_vec(), "truncated")]
    {
        let mock = Mock::start(move |_| MockReply::bytes(200, bytes.clone())).await;
        let ran = pygmy(&mock.url, &["backup", path]).await;
        assert_eq!(ran.exit, Exit::No, "{word}");
        assert!(ran.error.contains(word) && ran.error.contains("create another"), "{}", ran.error);
        assert!(names(dir.path()).is_empty());
    }
    let mock = Mock::start(|_| MockReply::problem(503, "overloaded", None, true)).await;
    let ran = pygmy(&mock.url, &["backup", path]).await;
    assert_eq!(ran.exit, Exit::Unavailable, "{}", ran.error);
    assert!(names(dir.path()).is_empty());
    // The file of an interrupted backup is replaced. The file of a running backup is locked.
    let partial = dir.path().join("store.backup.partial");
    fs::write(&partial, vec![0; 100_000]).unwrap();
    let mock = Mock::start(|_| MockReply::bytes(200, some_backup())).await;
    let held = fs::File::open(&partial).unwrap();
    held.lock().unwrap();
    let ran = pygmy(&mock.url, &["backup", path]).await;
    assert_eq!(ran.exit, Exit::No);
    assert!(ran.error.contains("another backup is being written"), "{}", ran.error);
    drop(held);
    let ran = pygmy(&mock.url, &["backup", path]).await;
    assert_eq!(ran.exit, Exit::Ok, "{}", ran.error);
    assert_eq!(names(dir.path()), ["store.backup"]);
    let ran = pygmy(&mock.url, &["backup", dir.path().join("none/x").to_str().unwrap()]).await;
    assert_eq!(ran.exit, Exit::No);
    assert!(ran.error.contains("cannot write"), "{}", ran.error);
}

#[tokio::test]
async fn backup_is_checked_without_store() {
    let closed = "http://127.0.0.1:1";
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("store.backup");
    let path = file.to_str().unwrap();
    fs::write(&file, some_backup()).unwrap();
    let ran = pygmy(closed, &["backup", "--check", path]).await;
    assert_eq!(ran.exit, Exit::Ok, "{}", ran.error);
    assert!(ran.out.contains("index 2, 1 orders, 1 items"), "{}", ran.out);
    fs::write(&file, &some_backup()[..100]).unwrap();
    let ran = pygmy(closed, &["backup", "--check", path]).await;
    assert_eq!(ran.exit, Exit::No);
    assert!(ran.error.contains("not a complete backup"), "{}", ran.error);
    let ran = pygmy(closed, &["backup", "--check", "/nowhere/x"]).await;
    assert_eq!(ran.exit, Exit::Usage);
    assert!(ran.error.contains("cannot read"), "{}", ran.error);
}

#[tokio::test]
async fn backup_shows_term_and_leader() {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("store.backup");
    let last = LogId::new(LeaderId { term: 7, node_id: 3 }, 2);
    let raft = encode_raft(Some(last), &StoredMembership::default());
    fs::write(&file, backup_at([1_700_000_000_000; 2], &raft)).unwrap();
    let ran = pygmy("http://127.0.0.1:1", &["backup", "--check", file.to_str().unwrap()]).await;
    assert!(ran.out.contains("term 7, leader 3"), "{}", ran.out);
}

/// Restores a backup into a data directory; this needs no store.
async fn restore(data: &Path, file: &Path) -> Ran {
    restore_with(data, file, &[]).await
}

async fn restore_with(data: &Path, file: &Path, flags: &[&str]) -> Ran {
    let words = ["pygmy", "restore", "--single", "--data", data.to_str().unwrap()];
    let words = words.into_iter().chain([file.to_str().unwrap()]).chain(flags.iter().copied());
    let cli = Cli::try_parse_from(words).unwrap();
    match execute(cli.command).await {
        Ok(CommandOutput { text, note, exit }) => {
            Ran { out: text, error: note.unwrap_or_default(), exit }
        }
        Err(CommandError { message, exit }) => Ran { out: String::new(), error: message, exit },
    }
}

#[tokio::test]
async fn restore_refusals_name_next_step() {
    let dir = tempfile::tempdir().unwrap();
    let (data, file) = (dir.path().join("data"), dir.path().join("store.backup"));
    let ran = restore(&data, &file).await;
    assert_eq!(ran.exit, Exit::Usage);
    assert!(ran.error.contains("cannot read"), "{}", ran.error);

    fs::write(&file, &some_backup()[..100]).unwrap();
    let ran = restore(&data, &file).await;
    assert_eq!(ran.exit, Exit::No);
    assert!(ran.error.contains("truncated") && ran.error.contains("--check"), "{}", ran.error);
    // A complete backup of a node that has not joined a cluster.
    fs::write(&file, some_backup()).unwrap();
    let ran = restore(&data, &file).await;
    assert_eq!(ran.exit, Exit::No);
    assert!(ran.error.contains("the backup is empty"), "{}", ran.error);
    assert_eq!(names(dir.path()), ["store.backup"], "a refused restore leaves no directory");

    fs::create_dir(&data).unwrap();
    fs::write(data.join("notes.txt"), "mine").unwrap();
    let ran = restore(&data, &file).await;
    assert_eq!(ran.exit, Exit::No);
    for word in ["notes.txt", data.to_str().unwrap(), "move the directory away"] {
        assert!(ran.error.contains(word), "{}", ran.error);
    }
    fs::remove_file(data.join("notes.txt")).unwrap();
    let _running = pygmy_storage::disk::DirVolume::open(&data, 8 << 20).unwrap();
    let ran = restore(&data, &file).await;
    assert_eq!(ran.exit, Exit::No);
    assert!(ran.error.contains("in use by another process"), "{}", ran.error);
}

/// Verifies a restored state and returns its log time.
fn log_time_in(data: &Path) -> u64 {
    let view = loop {
        let volume = DirVolume::open(data, 8 << 20);
        match volume.and_then(|volume| StateStore::open(Arc::new(volume))) {
            // The threads of sled release its files shortly after the last handle is dropped.
            Err(Error::Locked { .. }) => std::thread::yield_now(),
            opened => break opened.unwrap().1,
        }
    };
    for check in verify::verify(&view).unwrap() {
        assert!(check.mismatches.is_empty(), "{check:?}");
    }
    view.state.log_time_ms()
}

#[tokio::test]
async fn restore_corrects_log_time_in_future_on_request() {
    let dir = tempfile::tempdir().unwrap();
    let (data, file) = (|name: &str| dir.path().join(name), dir.path().join("store.backup"));
    let before_ms = Tokio::clock_ms();
    let ahead_ms = before_ms + 25 * 3_600_000;
    fs::write(&file, backup_of_node([before_ms, ahead_ms])).unwrap();

    let ran = restore(&data("unchanged"), &file).await;
    assert_eq!(ran.exit, Exit::Ok, "{}", ran.error);
    for word in ["--correct-times", &time(ahead_ms)] {
        assert!(ran.error.contains(word), "{}", ran.error);
    }
    assert_eq!(log_time_in(&data("unchanged")), ahead_ms);

    let ran = restore_with(&data("corrected"), &file, &["--correct-times"]).await;
    assert_eq!((ran.exit, ran.error.as_str()), (Exit::Ok, ""));
    let corrected_ms = log_time_in(&data("corrected"));
    assert!((before_ms..=Tokio::clock_ms()).contains(&corrected_ms), "{corrected_ms}");
    let (before, after) = (time(ahead_ms), time(corrected_ms));
    let expected = format!("The log time was {before}. It and all later times are now {after}");
    assert!(ran.out.contains(&expected), "{}", ran.out);

    let ran = restore_with(&data("json"), &file, &["--correct-times", "--json"]).await;
    let report: Value = serde_json::from_str(&ran.out).unwrap();
    assert_eq!(report["log_time"], time(log_time_in(&data("json"))));
    assert_eq!(report["corrected_from"], time(ahead_ms));

    // The clock may be wrong, if it contradicts every time in the backup.
    fs::write(&file, backup_of_node([ahead_ms; 2])).unwrap();
    let ran = restore_with(&data("doubtful"), &file, &["--correct-times"]).await;
    assert_eq!(ran.exit, Exit::Ok, "{}", ran.error);
    assert!(ran.error.contains("If the clock is wrong, set it"), "{}", ran.error);
}

#[tokio::test]
async fn restore_keeps_log_time_in_past() {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("store.backup");
    let log_time_ms = Tokio::clock_ms() - 1000;
    fs::write(&file, backup_of_node([log_time_ms; 2])).unwrap();
    for (name, flags, expected) in [
        ("plain", &[][..], "Next:"),
        ("corrected", &["--correct-times"][..], "No time is later than"),
    ] {
        let data = dir.path().join(name);
        let ran = restore_with(&data, &file, flags).await;
        assert_eq!((ran.exit, ran.error.as_str()), (Exit::Ok, ""), "{name}");
        assert!(ran.out.contains(expected), "{}", ran.out);
        let next = format!("Next: pygmy serve --single --data {}", data.display());
        assert!(ran.out.contains(&next), "{}", ran.out);
        assert_eq!(log_time_in(&data), log_time_ms);
    }
}
