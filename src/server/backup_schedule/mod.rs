//! Writes backups of a node to a directory or a bucket at an interval, and deletes the oldest ones.
//!
//! The target is the only record of the schedule, so a restart neither skips nor repeats a backup.
//! Names have the member and the cluster id: members can share a target, and a restored or emptied
//! store never deletes the backups of the one before.

mod bucket;
mod directory;

use std::{
    sync::Arc,
    time::{Duration, SystemTime},
};

use bytes::Bytes;
use pygmy_raft::{node::Freshness, production::Node};
use tokio::sync::mpsc;

use crate::config::backup_schedule::{Schedule, Target};

/// The released target of log lines.
const LOG: &str = "pygmy::backup_schedule";

/// Shorter than the time for which the status shows a warning.
const CHECK_INTERVAL: Duration = Duration::from_secs(2);
/// After a failed export. It has read the whole state, and may have filled the target.
const RETRY_DELAY: Duration = Duration::from_secs(60);
const READ_TIMEOUT: Duration = Duration::from_secs(5);
const SUFFIX: &str = ".backup";

/// A backup for a target.
struct NewBackup {
    /// The start of the names of this member's backups, of which `keep` are kept.
    prefix: String,
    keep: usize,
    name: String,
    /// It ends early if the export fails, so the target must check it.
    content: mpsc::Receiver<Bytes>,
}

impl Schedule {
    /// Runs until the node shuts down.
    pub(crate) async fn run(self, node: Arc<Node>) {
        node.record_backup(SystemTime::UNIX_EPOCH);
        let target = match &self.target {
            Target::Directory(directory) => directory.display().to_string(),
            Target::Bucket(location) => location.to_string(),
        };
        let warn = |error: &anyhow::Error| {
            let (name, cause) = (node.name(), cause(error));
            node.warn(format!("{name} cannot write its backup to {target}: {cause}"));
        };
        let mut newest = None;
        while !node.is_draining() {
            tokio::time::sleep(CHECK_INTERVAL).await;
            let Some(cluster) = node.cluster().filter(|_| node.has_recovered()) else { continue };
            let prefix = format!("{}-{cluster}-", node.name());
            // The target is listed only once, because S3 charges for each request.
            if newest.is_none() {
                let listed = self.newest(&prefix).await.inspect_err(warn);
                let Ok(listed) = listed else { continue };
                newest = listed.inspect(|time| node.record_backup(*time));
            }
            // A time far in the future is from a wrong clock.
            let age = newest.map(|time| time.elapsed().unwrap_or_else(|ahead| ahead.duration()));
            if age.is_some_and(|age| age < self.interval) {
                continue;
            }
            let Err(error) = self.write(&node, prefix).await else {
                node.record_backup(*newest.insert(SystemTime::now()));
                continue;
            };
            for _ in 0..RETRY_DELAY.as_secs() / CHECK_INTERVAL.as_secs() {
                warn(&error);
                tokio::time::sleep(CHECK_INTERVAL).await;
            }
        }
    }

    async fn newest(&self, prefix: &str) -> anyhow::Result<Option<SystemTime>> {
        match &self.target {
            Target::Directory(directory) => directory::newest(directory, prefix).await,
            Target::Bucket(location) => location.newest(prefix).await,
        }
    }

    async fn write(&self, node: &Node, prefix: String) -> anyhow::Result<()> {
        let view = node.read(Freshness::Linearizable, READ_TIMEOUT).await?;
        // Names sort by index, whatever the clock shows. An unchanged store replaces its newest
        // backup.
        let name = format!("{prefix}{:020}{SUFFIX}", view.index());
        let mut backup = node.backup(&view)?;
        drop(view);
        let (chunks, content) = mpsc::channel(1);
        let export = async move {
            while let Some((chunk, rest)) = backup.next().await?
                && chunks.send(chunk).await.is_ok()
            {
                backup = rest;
            }
            anyhow::Ok(())
        };
        let new = NewBackup { prefix, keep: self.keep, name: name.clone(), content };
        let store = async {
            match &self.target {
                Target::Directory(directory) => directory::write(directory, new).await,
                Target::Bucket(location) => location.write(new).await,
            }
        };
        let (exported, stored) = tokio::join!(export, store);
        exported.and(stored)?;
        tracing::info!(target: LOG, name, "wrote a backup");
        Ok(())
    }
}

/// The part of an error that is the same for each attempt: without file names and request ids.
fn cause(error: &anyhow::Error) -> String {
    let text = error.root_cause().to_string();
    // The code of an S3 error document.
    let code = text.split_once("<Code>").and_then(|(_, rest)| rest.split('<').next());
    code.or_else(|| text.rsplit(": ").next()).unwrap_or_default().to_owned()
}
