//! Writes backups to a directory or a bucket at an interval, and deletes old ones.
//!
//! The leader follows the schedule of the cluster, and a member the one in its file. The time of
//! the newest backup is in the registry or in the target, so a restart neither skips nor repeats
//! one. Names have the cluster id: a restored or emptied store never deletes the backups of the one
//! before.

use std::{
    path::{Path, PathBuf},
    sync::Arc,
    time::{Duration, SystemTime},
};

use pygmy_raft::{archive::Position, member::ClusterId, node::Freshness, production::Node};
use pygmy_rest::{
    backup_record::{BackupRecord, Newest},
    cluster_settings, registry,
};

use super::{
    conditions::{Backoff, Conditions},
    export,
};
use crate::{
    backup::{
        encoding::Recipients,
        names::{self, BACKUP},
        repository::{Repository, cause},
    },
    config::backup_schedule::{Keep, Schedule},
};

const CHECK_INTERVAL: Duration = Duration::from_secs(2);
/// After a failed export, which has read the whole state and may have filled the target. Also the
/// longest pause after other failures.
const RETRY_DELAY: Duration = Duration::from_secs(60);
const CLUSTER_TIMEOUT: Duration = Duration::from_secs(5);

/// A schedule with all that its backups depend on.
#[derive(PartialEq)]
struct Job {
    schedule: Schedule,
    cluster: ClusterId,
    /// Whether the schedule is that of the member's file.
    is_own: bool,
    encrypt_to: Vec<String>,
}

/// Runs the schedule of the member's file, or without one that of the cluster, until the node shuts
/// down.
pub(super) async fn run(node: Arc<Node>, own: Option<Schedule>, data_dir: PathBuf) {
    if own.is_some() {
        node.record_backup(SystemTime::UNIX_EPOCH);
    }
    let current = || {
        let cluster = node.cluster().filter(|_| node.has_recovered() && !node.is_draining())?;
        let settings = cluster_settings::current(&node).ok()?;
        let schedule = match &own {
            Some(own) => own.clone(),
            None => Schedule::of_cluster(&settings).filter(|_| node.is_leader())?,
        };
        Some(Job { schedule, cluster, is_own: own.is_some(), encrypt_to: settings.encrypt_to })
    };
    while !node.is_draining() {
        tokio::time::sleep(CHECK_INTERVAL).await;
        let Some(job) = current() else { continue };
        let conditions = Conditions::default();
        tokio::select! {
            () = job.run(&node, &data_dir, &conditions) => {}
            () = conditions.show_while(&node, || current().as_ref() == Some(&job)) => {}
        }
    }
}

impl Job {
    /// Runs until it is dropped.
    async fn run(&self, node: &Node, data_dir: &Path, conditions: &Conditions) {
        let (name, target) = (node.name(), &self.schedule.target);
        let fail = |error: anyhow::Error| {
            let warning = format!("{name} cannot write its backup to {target}: {}", cause(&error));
            conditions.set("write", Some(warning));
        };
        let mut newest = self.recorded(node);
        loop {
            while newest.is_some_and(|time| age(time) < self.schedule.interval) {
                tokio::time::sleep(CHECK_INTERVAL).await;
            }
            // A listing finds most faults without the cost of an export.
            let mut backoff = Backoff::up_to(RETRY_DELAY);
            let (repository, listed) = loop {
                match self.open(node, data_dir).await {
                    Ok(opened) => break opened,
                    Err(error) => fail(error),
                }
                backoff.pause().await;
            };
            if let Some(time) = listed.filter(|_| self.is_own && newest.is_none()) {
                node.record_backup(*newest.insert(time));
                conditions.set("write", None);
                continue;
            }
            let written = match self.write(node, &repository).await {
                Ok(written) => written,
                Err(error) => {
                    fail(error);
                    tokio::time::sleep(RETRY_DELAY).await;
                    continue;
                }
            };
            conditions.set("write", None);
            self.record(node, *newest.insert(SystemTime::now())).await;
            // Keys for backups often lack the right to delete, so this is no failed backup.
            let refused = self.expire(node, &repository).await.err().map(|error| {
                format!("{name} cannot delete old backups in {target}: {}", cause(&error))
            });
            conditions.set("delete", refused);
            tracing::info!(name = written, "wrote a backup");
        }
    }

    /// The start of the names of its backups.
    fn prefix(&self, node: &Node) -> String {
        match self.is_own {
            true => format!("{}-{}-", node.name(), self.cluster),
            false => format!("{}-", self.cluster),
        }
    }

    /// Also returns the time of the newest backup in the target.
    async fn open(
        &self,
        node: &Node,
        data_dir: &Path,
    ) -> anyhow::Result<(Repository, Option<SystemTime>)> {
        // The schedule of a file is bounded by `backup_keep`.
        let data_dir = (!self.is_own).then_some(data_dir);
        let repository = Repository::open(&self.schedule.target, data_dir).await?;
        let newest = self.list(node, &repository).await?.pop();
        Ok((repository, newest.map(|(_, time)| time)))
    }

    /// Its backups, oldest first: names sort by index, whatever the clock shows.
    async fn list(
        &self,
        node: &Node,
        repository: &Repository,
    ) -> anyhow::Result<Vec<(String, SystemTime)>> {
        let (mut files, prefix) = (repository.list("").await?.files, self.prefix(node));
        files.retain(|(name, _)| names::stem(name, BACKUP).is_some_and(|n| n.starts_with(&prefix)));
        Ok(files)
    }

    /// Returns the name of the backup. It replaces one with the same index.
    async fn write(&self, node: &Node, repository: &Repository) -> anyhow::Result<String> {
        let (recipients, prefix) = (Recipients::parse(&self.encrypt_to)?, self.prefix(node));
        repository.remove_abandoned("", &prefix).await?;
        let view = node.read(Freshness::Linearizable, CLUSTER_TIMEOUT).await?;
        let position = match self.is_own {
            true => format!("{:020}", view.index()),
            false => names::position(Position::of(&view.state)),
        };
        let name = format!("{prefix}{position}{BACKUP}{}", recipients.suffix());
        export::write(node, view, (repository, &name), &recipients).await?;
        Ok(name)
    }

    /// Deletes old backups, but never the newest one. Their age is the difference of the log times
    /// in their names, because the clock of this machine or of the target may be wrong.
    async fn expire(&self, node: &Node, repository: &Repository) -> anyhow::Result<()> {
        let (files, prefix) = (self.list(node, repository).await?, self.prefix(node));
        let log_time = |name: &str| {
            let position = names::parse_position(names::stem(name, BACKUP)?.strip_prefix(&prefix)?);
            Some(Duration::from_millis(position?.log_time_ms))
        };
        let newest = files.last().and_then(|(name, _)| log_time(name)).unwrap_or_default();
        for (newer, (name, _)) in files.iter().rev().enumerate().skip(1).rev() {
            let is_old = match self.schedule.keep {
                Keep::Newest(count) => newer >= count,
                Keep::For(kept) => {
                    log_time(name).is_some_and(|at| newest.saturating_sub(at) > kept)
                }
            };
            if is_old {
                repository.delete(name).await?;
            }
        }
        Ok(())
    }

    /// The time of the newest backup of the cluster's schedule.
    fn recorded(&self, node: &Node) -> Option<SystemTime> {
        let newest = BackupRecord::of(node).newest.filter(|_| !self.is_own)?;
        let is_same = newest.cluster == self.cluster.to_string()
            && newest.target == self.schedule.target.to_string();
        is_same.then_some(newest.written)
    }

    async fn record(&self, node: &Node, written: SystemTime) {
        if self.is_own {
            return node.record_backup(written);
        }
        let (cluster, target) = (self.cluster.to_string(), self.schedule.target.to_string());
        let newest = Newest { cluster, target, member: node.id(), written };
        let update = registry::update(node, CLUSTER_TIMEOUT, |record: &mut BackupRecord| {
            record.newest = Some(newest.clone());
            Ok(())
        });
        if update.await.is_err() {
            tracing::warn!("a backup was not recorded; the next leader repeats it");
        }
    }
}

/// A time far in the future is from a wrong clock.
fn age(time: SystemTime) -> Duration {
    time.elapsed().unwrap_or_else(|ahead| ahead.duration())
}
