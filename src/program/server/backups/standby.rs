//! Checks that each voter can write the archive and the scheduled backups, before it must do so as
//! the leader. Directories and the variables for S3 belong to each machine.
//!
//! The leader runs the same probe as the others. So it hands the leadership over only to a member
//! that passes where it fails, and the leadership cannot go round in a circle.

use std::{
    path::{Path, PathBuf},
    sync::Arc,
    time::Duration,
};

use anyhow::ensure;
use pygmy_raft::{member::ClusterId, production::Node};
use pygmy_rest::cluster_settings;
use tokio::time::{Instant, sleep};

use super::{
    archive::LAG_MAX,
    conditions::{Backoff, Conditions},
};
use crate::{
    backup::{
        archive::Archive,
        repository::{Repository, cause},
    },
    config::backup_schedule::Target,
};

/// The interval at which the settings and the lag of the archive are checked.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// The interval of probes while all is well. Each one is two or three requests.
const PROBE_INTERVAL: Duration = Duration::from_secs(300);
/// The same while the archive is behind.
const PROBE_INTERVAL_MIN: Duration = Duration::from_secs(4);
const RETRY_MAX: Duration = Duration::from_secs(8);
/// A shorter failure causes no warning and no transfer of the leadership.
const FAILURE_TOLERATED: Duration = Duration::from_secs(5);

/// What the leader writes to a target.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Duty {
    Archive,
    Backups,
}

/// Runs until the node shuts down.
pub(super) async fn run(node: Arc<Node>, duty: Duty, data_dir: PathBuf) {
    let current = || {
        let cluster = node.cluster().filter(|_| node.has_recovered() && !node.is_draining())?;
        let settings = cluster_settings::current(&node).ok()?;
        let target = match duty {
            Duty::Archive => settings.archive_to?,
            Duty::Backups => settings.backup_to?,
        };
        let mut voters = node.members();
        voters.retain(|(_, _, is_voter)| *is_voter);
        // A learner never leads, and an only voter always does.
        let is_standby = voters.len() > 1 && voters.iter().any(|(id, ..)| *id == node.id());
        Some(Probe { duty, cluster, target: Target::parse(&target).filter(|_| is_standby)? })
    };
    while !node.is_draining() {
        sleep(CHECK_INTERVAL).await;
        let Some(probe) = current() else { continue };
        let conditions = Conditions::default();
        tokio::select! {
            () = probe.repeat(&node, &data_dir, &conditions) => {}
            () = conditions.show_while(&node, || current().as_ref() == Some(&probe)) => {}
        }
        probe.record_fault(&node, false);
    }
}

#[derive(PartialEq)]
struct Probe {
    duty: Duty,
    cluster: ClusterId,
    target: Target,
}

impl Probe {
    /// Runs until it is dropped.
    async fn repeat(&self, node: &Node, data_dir: &Path, conditions: &Conditions) {
        let is_behind = || {
            let lag = Duration::from_millis(node.archive().map_or(0, |progress| progress.lag_ms));
            self.duty == Duty::Archive && lag > LAG_MAX
        };
        loop {
            let (began, mut backoff) = (Instant::now(), Backoff::up_to(RETRY_MAX));
            // The target may be down for all members, so an earlier success proves nothing now.
            self.record_fault(node, is_behind() && !node.is_leader());
            while let Err(error) = self.write(node, data_dir).await {
                if began.elapsed() >= FAILURE_TOLERATED {
                    self.record_fault(node, true);
                    conditions.set("probe", Some(self.warning(node, &error)));
                }
                backoff.pause().await;
            }
            self.record_fault(node, false);
            conditions.set("probe", None);
            let passed = Instant::now();
            sleep(PROBE_INTERVAL_MIN).await;
            while passed.elapsed() < PROBE_INTERVAL && !is_behind() {
                sleep(CHECK_INTERVAL).await;
            }
        }
    }

    fn record_fault(&self, node: &Node, has_fault: bool) {
        if self.duty == Duty::Archive {
            node.record_archive_fault(has_fault);
        }
    }

    /// Writes a small file to the target.
    async fn write(&self, node: &Node, data_dir: &Path) -> anyhow::Result<()> {
        let repository = Repository::open(&self.target, Some(data_dir)).await?;
        let (cluster, id) = (self.cluster.to_string(), node.id());
        let path = match self.duty {
            Duty::Archive => {
                let has_base = node.archive().is_some_and(|progress| progress.restorable.is_some());
                let bases = Archive::new(repository.clone(), &cluster).bases().await?;
                // The directory of a volume that is not mounted can be written, too.
                ensure!(!has_base || !bases.is_empty(), "it lacks the files of the leader");
                format!("{cluster}/probe-{id}")
            }
            Duty::Backups => format!("probe-{cluster}-{id}"),
        };
        repository.put(&path, b"probe".to_vec()).await?;
        // Keys for backups often lack the right to delete.
        let _ = repository.delete(&path).await;
        Ok(())
    }

    fn warning(&self, node: &Node, error: &anyhow::Error) -> String {
        let key = match self.duty {
            Duty::Archive => "archive_to",
            Duty::Backups => "backup_to",
        };
        let remedy = match self.target {
            Target::Directory(_) => {
                "mount the shared directory there, and let the service write it"
            }
            Target::Bucket(_) => "check the bucket, and the AWS_* variables of that member",
        };
        let (name, target, cause) = (node.name(), &self.target, cause(error));
        format!("{name} fails the test of {key}={target}: {cause}; {remedy}")
    }
}
