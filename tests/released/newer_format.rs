//! Data of a newer version is refused and stays unchanged.

use std::{
    collections::BTreeMap,
    fs::{self, File},
    path::{Path, PathBuf},
};

use pygmy_client::mock::{Mock, MockReply};
use pygmy_harness::{
    cluster::{Cluster, Spec},
    process::pygmy,
    until,
};
use pygmy_storage::disk::{Batch, DirVolume, Engine, Key, Volume};
use tempfile::TempDir;
use xxhash_rust::xxh3::xxh3_64;

use super::release::RELEASES;

/// A format version that no build supports yet.
const NEWER: u8 = 250;
/// Bytes of a record before its body: the version and the checksum.
const HEADER_BYTES: usize = 9;
/// The state database, below the data directory.
const STATE: &str = "db/state-0000000001";

/// The record with another version and a matching checksum.
fn with_version(record: &[u8], version: u8) -> Vec<u8> {
    let body = &record[HEADER_BYTES..];
    let checksum = xxh3_64(body) ^ u64::from(version).wrapping_mul(0x9e37_79b9_7f4a_7c15);
    [&[version][..], &checksum.to_le_bytes(), body].concat()
}

/// The record as a newer version would write it.
fn newer(record: &[u8]) -> Vec<u8> {
    assert_eq!(with_version(record, record[0]), record, "this test computes another checksum");
    with_version(record, NEWER)
}

fn rewrite_record(engine: &dyn Engine, key: Key) {
    let key = key.encode(0);
    let record = engine.get(&key).unwrap().unwrap();
    let mut batch = Batch::default();
    batch.put(key, newer(&record));
    engine.write(batch).unwrap();
    engine.sync().unwrap();
}

/// Rewrites a snapshot or backup like a newer version: each frame has the newer version, and the
/// last frame has the hash of all earlier ones.
fn rewrite_snapshot(path: &Path) {
    const MAGIC_BYTES: usize = 8;
    const HASH_BYTES: usize = 32;
    let old = fs::read(path).unwrap();
    let mut new = old[..MAGIC_BYTES].to_vec();
    let mut rest = &old[MAGIC_BYTES..];
    while let Some((length, frames)) = rest.split_first_chunk() {
        let (frame, next) = frames.split_at(u32::from_le_bytes(*length) as usize);
        let mut frame = frame.to_vec();
        if next.is_empty() {
            let hash = frame.len() - HASH_BYTES;
            frame[hash..].copy_from_slice(blake3::hash(&new).as_bytes());
            frame = with_version(&frame, NEWER);
        } else {
            frame = newer(&frame);
        }
        new.extend_from_slice(length);
        new.extend(frame);
        rest = next;
    }
    assert_eq!(new.len(), old.len());
    fs::write(path, new).unwrap();
}

/// All files below a directory, except `snap.*`: sled writes this index each time it opens a
/// database. When it opens a database for the first time it also pads it, which `rewrite` has
/// already caused here.
fn files(directory: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let mut files = BTreeMap::new();
    let mut directories = vec![directory.to_owned()];
    while let Some(directory) = directories.pop() {
        for entry in fs::read_dir(directory).unwrap() {
            let path = entry.unwrap().path();
            if path.is_dir() {
                directories.push(path);
            } else if path.file_stem().is_none_or(|stem| stem != "snap") {
                files.insert(path.clone(), fs::read(path).unwrap());
            }
        }
    }
    files
}

fn expect_unchanged(directory: &Path, before: &BTreeMap<PathBuf, Vec<u8>>) {
    let after = files(directory);
    assert!(before.keys().eq(after.keys()), "{:?} became {:?}", before.keys(), after.keys());
    for (path, bytes) in before {
        assert!(after[path] == *bytes, "{} was changed", path.display());
    }
}

fn expect_advice(message: &str) {
    for text in [&format!("version {NEWER}"), "newer"] {
        assert!(message.contains(text), "{text:?} is missing in: {message}");
    }
}

/// Starts a member on a data directory in which `rewrite` has replaced a record by a newer one.
async fn expect_start_refused(rewrite: impl FnOnce(&Path)) {
    let mut cluster = Cluster::prepare(Spec::one());
    RELEASES[0].unpack(cluster.directory());
    let data = cluster.data("node1");
    rewrite(&data);
    // Threads of sled may hold the lock for some time after the database is closed.
    let database = File::open(data.join(STATE).join("db")).unwrap();
    until("the state database is closed", async || database.try_lock().ok()).await;
    drop(database);

    let before = files(&data);
    cluster.start_node("node1");
    let status = cluster.await_end("node1").await;
    assert_eq!(status.code(), Some(1), "{status}");
    expect_advice(&cluster.log("node1"));
    expect_unchanged(&data, &before);
}

#[tokio::test]
async fn newer_identity_is_refused() {
    expect_start_refused(|data| {
        let path = data.join("files/identity");
        fs::write(&path, newer(&fs::read(&path).unwrap())).unwrap();
    })
    .await;
}

#[tokio::test]
async fn newer_log_is_refused() {
    expect_start_refused(|data| {
        let volume = DirVolume::open(data, 8 << 20).unwrap();
        rewrite_record(&*volume.open_journal("log").unwrap(), Key::LogVote);
    })
    .await;
}

#[tokio::test]
async fn newer_state_is_refused() {
    expect_start_refused(|data| {
        let volume = DirVolume::open(data, 8 << 20).unwrap();
        rewrite_record(&*volume.open_engine("state-0000000001").unwrap(), Key::Meta);
    })
    .await;
}

#[tokio::test]
async fn newer_backup_is_refused() {
    let directory = TempDir::new().unwrap();
    let release = RELEASES[0].unpack(directory.path());
    let (backup, data) = (release.backup(), directory.path().join("restored"));
    rewrite_snapshot(&backup);
    let (backup, data_text) = (backup.to_str().unwrap(), data.to_str().unwrap());
    for args in
        [&["backup", "--check", backup][..], &["restore", "--single", "--data", data_text, backup]]
    {
        let output = pygmy(args).await;
        assert_eq!(output.status.code(), Some(1), "{output:?}");
        expect_advice(&String::from_utf8(output.stderr).unwrap());
    }
    assert!(!data.exists(), "a refused restore leaves no directory");
}

#[tokio::test]
async fn complete_download_from_newer_store_is_kept() {
    let directory = TempDir::new().unwrap();
    let backup = RELEASES[0].unpack(directory.path()).backup();
    rewrite_snapshot(&backup);
    let (whole, file) = (fs::read(backup).unwrap(), directory.path().join("new.backup"));
    let mut changed = whole.clone();
    changed[whole.len() / 2] ^= 1;
    for (bytes, exit) in [(whole[..whole.len() - 1].to_vec(), 1), (changed, 1), (whole, 0)] {
        let store = Mock::start(move |seen| match seen.line.as_str() {
            "GET /v1/cluster/settings" => MockReply::json(200, serde_json::json!({})),
            _ => MockReply::bytes(200, bytes.clone()),
        })
        .await;
        let output = pygmy(&["backup", file.to_str().unwrap(), "--url", &store.url]).await;
        assert_eq!((output.status.code(), file.exists()), (Some(exit), exit == 0), "{output:?}");
    }
}
