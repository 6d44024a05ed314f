//! Checks of the feature level during an upgrade: it cannot be raised before every member supports
//! the next one, and then excludes the old build.

use std::{
    collections::BTreeMap,
    fs,
    path::{Path, PathBuf},
    time::Duration,
};

use anyhow::{Context, Result, ensure};
use serde_json::Value;
use tokio::time::{Instant, sleep};

use super::fleet::{Fleet, Version};

/// The timeout for the level to be raised and applied by all members.
const RAISE_TIMEOUT: Duration = Duration::from_secs(60);
/// The timeout for the old build to refuse a directory, or for the cluster to refuse the old build.
const REFUSAL_TIMEOUT: Duration = Duration::from_secs(60);
/// The interval at which a condition is polled.
const POLL: Duration = Duration::from_millis(100);

/// The feature level in a member's reply.
async fn level(fleet: &Fleet<'_>, member: usize) -> Result<u64> {
    fleet.get(member, "/v1/cluster").await?["level"].as_u64().context("a status without a level")
}

/// Checks that the level cannot be raised while a member runs the old build.
pub(super) async fn expect_refusal(fleet: &Fleet<'_>) -> Result<()> {
    let (asked, old) = (fleet.any(Version::New).await?, fleet.members(Version::Old));
    let before = level(fleet, asked).await?;
    let output = fleet.cli(&fleet.url(asked), &["cluster", "raise-level", "--json"]).await?;
    if output.status.success() {
        let reply: Value = serde_json::from_slice(&output.stdout)?;
        // Both builds support the same level.
        ensure!(reply["level"] == before, "raised with old members in the cluster: {reply}");
        return Ok(());
    }
    let text = String::from_utf8_lossy(&output.stderr);
    for name in old {
        ensure!(text.contains(name), "the refusal does not name {name}: {text}");
    }
    let after = level(fleet, asked).await?;
    ensure!(after == before, "the refused request changed the level from {before} to {after}");
    fleet.say(&format!("level {before} stays: {}", text.trim()));
    Ok(())
}

/// Raises the level of an upgraded cluster. Returns whether there was a higher one.
pub(super) async fn raise(fleet: &Fleet<'_>) -> Result<bool> {
    let before = level(fleet, 0).await?;
    let deadline = Instant::now() + RAISE_TIMEOUT;
    let output = loop {
        let output = fleet.cli(&fleet.facade_url(), &["cluster", "raise-level", "--json"]).await?;
        if output.status.success() {
            break output;
        }
        // A member that replies too late counts as one without support.
        let errors = String::from_utf8_lossy(&output.stderr);
        ensure!(Instant::now() < deadline, "pygmy cluster raise-level: {errors}");
        sleep(POLL).await;
    };
    let reply: Value = serde_json::from_slice(&output.stdout)?;
    let raised = reply["level"].as_u64().context("a reply without a level")?;
    if raised == before {
        fleet.say(&format!("both builds have feature level {before}"));
        return Ok(false);
    }
    for member in 0..fleet.members(Version::New).len() {
        while level(fleet, member).await? != raised {
            ensure!(Instant::now() < deadline, "a member stays below feature level {raised}");
            sleep(POLL).await;
        }
    }
    fleet.say(&format!("the feature level was raised from {before} to {raised}"));
    Ok(true)
}

/// Checks that the old build refuses the data of an upgraded member, and does not change its log,
/// snapshots and identity.
pub(super) async fn expect_data_refused(fleet: &Fleet<'_>) -> Result<()> {
    let member = fleet.follower(Version::New).await?;
    fleet.stop(member).await?;
    let data = fleet.data(member);
    let before = contents(&data)?;
    let from = fleet.log(member)?.len();
    fleet.launch(member, Version::Old, &[])?;
    let deadline = Instant::now() + REFUSAL_TIMEOUT;
    let status = loop {
        if let Some(status) = fleet.exit_status(member) {
            break status;
        }
        ensure!(Instant::now() < deadline, "the old build runs on data of a later level");
        sleep(POLL).await;
    };
    let log = fleet.log(member)?.split_off(from);
    ensure!(!status.success(), "the old build ended without an error on data of a later level");
    ensure!(log.contains("run a newer build"), "the old build does not say what to do: {log}");
    let mut changed = changed(&before, &contents(&data)?);
    changed.retain(|path| !is_rewritten_by_open(path));
    ensure!(changed.is_empty(), "the old build changed the data that it refused: {changed:?}");
    let reason = log.trim().lines().last().unwrap_or_default().to_owned();
    fleet.say(&format!("the old build refuses the data of the upgraded cluster: {reason}"));
    fleet.launch(member, Version::New, &[])?;
    fleet.await_ready(member).await
}

/// Checks that the cluster refuses a member of the old build that joins with an empty directory.
pub(super) async fn expect_join_refused(fleet: &Fleet<'_>) -> Result<()> {
    let member = fleet.follower(Version::New).await?;
    fleet.stop(member).await?;
    fleet.empty(member)?;
    let from = fleet.log(member)?.len();
    fleet.launch(member, Version::Old, &["--join"])?;
    let deadline = Instant::now() + REFUSAL_TIMEOUT;
    let reason = loop {
        let log = fleet.log(member)?.split_off(from);
        if let Some(line) = log.lines().find(|line| line.contains("can do only")) {
            break line.to_owned();
        }
        ensure!(Instant::now() < deadline, "no reason why the old build cannot join: {log}");
        sleep(POLL).await;
    };
    fleet.say(&format!("the cluster refuses a member of the old build: {reason}"));
    fleet.kill(member).await?;
    fleet.empty(member)?;
    fleet.join(member, Version::New).await
}

/// Whether a start may change this file. Each start removes temporary files, including preallocated
/// disk space. sled also rewrites its metadata when it opens a state database. Its records are
/// verified when the new build starts again.
fn is_rewritten_by_open(path: &Path) -> bool {
    let is_state = path.iter().any(|part| part.to_string_lossy().starts_with("state-"));
    is_state || path.extension().is_some_and(|extension| extension == "tmp")
}

/// Every file below a directory, with its bytes.
fn contents(directory: &Path) -> Result<BTreeMap<PathBuf, Vec<u8>>> {
    let mut files = BTreeMap::new();
    let mut unread = vec![directory.to_owned()];
    while let Some(directory) = unread.pop() {
        for entry in fs::read_dir(&directory)? {
            let path = entry?.path();
            if path.is_dir() {
                unread.push(path);
            } else {
                let bytes = fs::read(&path)?;
                files.insert(path, bytes);
            }
        }
    }
    Ok(files)
}

/// The files that differ.
fn changed(
    before: &BTreeMap<PathBuf, Vec<u8>>,
    after: &BTreeMap<PathBuf, Vec<u8>>,
) -> Vec<PathBuf> {
    let paths = before.keys().chain(after.keys().filter(|path| !before.contains_key(*path)));
    paths.filter(|path| before.get(*path) != after.get(*path)).cloned().collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn changed_returns_new_lost_and_different_files() {
        let files = |files: &[(&str, &str)]| -> BTreeMap<PathBuf, Vec<u8>> {
            files.iter().map(|(path, bytes)| (path.into(), bytes.as_bytes().to_vec())).collect()
        };
        let before = files(&[("a", "1"), ("b", "1"), ("c", "1")]);
        let after = files(&[("a", "1"), ("b", "2"), ("d", "1")]);
        assert_eq!(changed(&before, &after), ["b", "c", "d"].map(PathBuf::from));
        assert!(changed(&before, &before).is_empty());
        assert!(is_rewritten_by_open(Path::new("data/db/state-0000000001/snap.1")));
        assert!(!is_rewritten_by_open(Path::new("data/db/log/1")));
    }
}
