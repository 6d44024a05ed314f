//! Writes backups of a node to a directory at an interval, and deletes the oldest ones.
//!
//! The directory is the only record of the schedule, so a restart neither skips nor repeats a
//! backup. Names have the member and the cluster id: members can share a directory, and a restored
//! or emptied store never deletes the backups of the one before.

use std::{
    fs::{self, File},
    io::{BufReader, Write},
    path::{Path, PathBuf},
    sync::Arc,
    time::{Duration, SystemTime},
};

use anyhow::Context;
use pygmy_raft::node::Freshness;
use pygmy_storage::snapshot;
use tokio::task::spawn_blocking;

use crate::{http::node::Node, partial_file::Partial};

/// Shorter than the time for which the status shows a warning.
const CHECK_INTERVAL: Duration = Duration::from_secs(2);
/// After a failed export. It has read the whole state, and may have filled the target.
const RETRY_DELAY: Duration = Duration::from_secs(60);
const READ_TIMEOUT: Duration = Duration::from_secs(5);
const SUFFIX: &str = ".backup";

/// Where and how often backups are written.
#[derive(Debug, Clone)]
pub(crate) struct Schedule {
    /// It is never created: a missing one is probably a volume that is not mounted.
    pub(crate) directory: PathBuf,
    pub(crate) interval: Duration,
    pub(crate) keep: usize,
}

impl Schedule {
    /// Runs until the node shuts down.
    pub(crate) async fn run(self, node: Arc<Node>) {
        node.record_backup(SystemTime::UNIX_EPOCH);
        let warn = |error: &anyhow::Error| {
            let (name, directory) = (node.name(), self.directory.display());
            // The causes in between name the file, which differs with each attempt.
            let cause = error.root_cause().to_string();
            let cause = cause.rsplit(": ").next().unwrap_or_default();
            node.warn(format!("{name} cannot write its backup to {directory}: {cause}"));
        };
        while !node.is_draining() {
            tokio::time::sleep(CHECK_INTERVAL).await;
            let Some(cluster) = node.cluster().filter(|_| node.has_recovered()) else { continue };
            let prefix = format!("{}-{cluster}-", node.name());
            match self.is_due(&node, &prefix).await {
                Ok(false) => {}
                Ok(true) => {
                    let Err(error) = self.write(&node, &prefix).await else { continue };
                    for _ in 0..RETRY_DELAY.as_secs() / CHECK_INTERVAL.as_secs() {
                        warn(&error);
                        tokio::time::sleep(CHECK_INTERVAL).await;
                    }
                }
                Err(error) => warn(&error),
            }
        }
    }

    async fn is_due(&self, node: &Node, prefix: &str) -> anyhow::Result<bool> {
        let (directory, prefix) = (self.directory.clone(), prefix.to_owned());
        let newest = spawn_blocking(move || {
            let newest = list(&directory, &prefix, SUFFIX)?.pop();
            newest.map(|file| fs::metadata(file)?.modified()).transpose()
        });
        let Some(written) = newest.await?? else { return Ok(true) };
        node.record_backup(written);
        // A time far in the future is from a wrong clock.
        let age = written.elapsed().unwrap_or_else(|ahead| ahead.duration());
        Ok(age >= self.interval)
    }

    async fn write(&self, node: &Node, prefix: &str) -> anyhow::Result<()> {
        let view = node.read(Freshness::Linearizable, READ_TIMEOUT).await?;
        // Names sort by index, whatever the clock shows. An unchanged store replaces its newest
        // backup.
        let file = self.directory.join(format!("{prefix}{:020}{SUFFIX}", view.index()));
        let mut backup = node.backup(&view)?;
        drop(view);
        let (directory, own, target) = (self.directory.clone(), prefix.to_owned(), file.clone());
        let mut partial = spawn_blocking(move || {
            // Left by a process that was killed.
            list(&directory, &own, ".partial")?.iter().try_for_each(fs::remove_file)?;
            anyhow::Ok(Partial::create_private(&target, "backup")?)
        })
        .await??;
        while let Some((chunk, rest)) = backup.next().await? {
            backup = rest;
            partial =
                spawn_blocking(move || partial.out.write_all(&chunk).map(|()| partial)).await??;
        }
        let (Self { directory, keep, .. }, prefix) = (self.clone(), prefix.to_owned());
        spawn_blocking(move || {
            snapshot::verify(&mut BufReader::new(File::open(&partial.path)?))?;
            // The clock of a file server may differ from this one.
            partial.out.set_modified(SystemTime::now())?;
            partial.commit()?;
            let all = list(&directory, &prefix, SUFFIX)?;
            all.iter().rev().skip(keep).try_for_each(fs::remove_file).context("deleting a backup")
        })
        .await??;
        tracing::info!(file = %file.display(), "wrote a backup");
        Ok(())
    }
}

/// The files with a prefix and a suffix, sorted by name.
fn list(directory: &Path, prefix: &str, suffix: &str) -> std::io::Result<Vec<PathBuf>> {
    let mut found = Vec::new();
    for entry in fs::read_dir(directory)? {
        let name = entry?.file_name();
        if name.to_str().is_some_and(|name| name.starts_with(prefix) && name.ends_with(suffix)) {
            found.push(directory.join(name));
        }
    }
    found.sort();
    Ok(found)
}
