//! `[storage]`: checkpoints, snapshots, length of the log, memory, scheduled backups.

use std::{path::PathBuf, time::Duration};

use pygmy_raft::{node::Settings, state_machine::CheckpointPolicy};

use super::{
    backup_schedule::{Keep, Location, Schedule, Target},
    reader::Reader,
};

/// `[storage]` of a node.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StorageSection {
    /// Interval of checkpoints of the state.
    pub checkpoint_interval_ms: u64,
    /// Number of applied entries that start a checkpoint earlier.
    pub checkpoint_entries: u64,
    /// Number of applied entries between snapshots.
    pub snapshot_entries: u64,
    /// Number of log entries kept behind the newest snapshot. A follower that lags behind by fewer
    /// needs no snapshot.
    pub keep_log_entries: u64,
    /// Approximate maximum size of the log on disk.
    pub log_limit_mb: u64,
    /// Size of the page cache of the database.
    pub cache_mb: u64,
    /// The directory of scheduled backups.
    pub backup_dir: Option<PathBuf>,
    /// The bucket of scheduled backups, `s3://BUCKET/FOLDER`, in place of a directory.
    pub backup_url: Option<String>,
    /// Interval of scheduled backups.
    pub backup_interval_s: u64,
    /// Number of scheduled backups that are kept.
    pub backup_keep: usize,
}

impl StorageSection {
    pub(super) fn read(mut reader: Reader<'_>) -> Self {
        let default = Settings::default();
        let entries = 1..=1_000_000_000;
        let mut section = Self {
            checkpoint_interval_ms: reader
                .millis("checkpoint_interval_ms", default.checkpoint.interval, 1..=3_600_000)
                .value,
            checkpoint_entries: reader
                .number("checkpoint_entries", default.checkpoint.entries, entries.clone())
                .value,
            snapshot_entries: reader
                .number("snapshot_entries", default.snapshot_entries, entries.clone())
                .value,
            keep_log_entries: reader
                .number("keep_log_entries", default.keep_log_entries, entries)
                .value,
            log_limit_mb: reader
                .number("log_limit_mb", default.log_limit_bytes >> 20, 16..=1_048_576)
                .value,
            cache_mb: reader.number("cache_mb", 64, 1..=1_048_576).value,
            backup_dir: reader.directory_if_given("backup_dir"),
            backup_url: None,
            backup_interval_s: reader.number("backup_interval_s", 3600, 1..=31_536_000).value,
            backup_keep: reader.size("backup_keep", 24, 1..=10_000),
        };
        if let Some(url) = reader.text_if_given("backup_url") {
            if Location::parse(&url.value).is_none() {
                reader.refuse(&url.origin, "backup_url", "must look like \"s3://bucket/folder\"");
            } else if section.backup_dir.is_some() {
                let what = "is given together with storage.backup_dir; keep one of them";
                reader.refuse(&url.origin, "backup_url", what);
            }
            section.backup_url = Some(url.value);
        }
        reader.finish();
        section
    }

    /// The schedule of backups, if there is one.
    pub(crate) fn backup_schedule(&self) -> Option<Schedule> {
        let interval = Duration::from_secs(self.backup_interval_s);
        let target = match &self.backup_url {
            Some(url) => Target::Bucket(Location::parse(url)?),
            None => Target::Directory(self.backup_dir.clone()?),
        };
        Some(Schedule { target, interval, keep: Keep::Newest(self.backup_keep) })
    }

    /// Sets what this section configures.
    pub(super) fn apply(&self, settings: &mut Settings) {
        settings.checkpoint = CheckpointPolicy {
            entries: self.checkpoint_entries,
            interval: Duration::from_millis(self.checkpoint_interval_ms),
        };
        settings.snapshot_entries = self.snapshot_entries;
        settings.keep_log_entries = self.keep_log_entries;
        settings.log_limit_bytes = self.log_limit_mb << 20;
    }
}
