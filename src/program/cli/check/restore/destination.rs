//! The data directory that a restore fills.

use std::{
    fs, io,
    os::unix::fs::DirBuilderExt,
    path::{self, PathBuf},
    sync::Arc,
};

use anyhow::Context;
use pygmy_raft::restore::{Phase, RestoreError, Restored, check_empty};
use pygmy_storage::{
    Error,
    disk::{DirVolume, Volume},
    model::LogTimeMs,
};

use crate::{
    cli::check::backup_source::{BackupFile, as_damage, bar},
    config::NodeConfig,
    ownership::{Handover, Owner},
};

/// The folder for downloads and replays. It is on the disk that must hold the store anyway.
const SCRATCH: &str = "restore.tmp";
/// Approximate progress in bytes between two calls while the state is loaded.
const STEP_BYTES: u64 = 1 << 20;

/// A locked, empty data directory. Dropping it removes the scratch folder, and the directory if it
/// was created in vain.
pub(super) struct Destination {
    root: PathBuf,
    volume: Arc<DirVolume>,
    /// Set if root restores for another user.
    handover: Option<Handover>,
}

impl Destination {
    /// The files go to the owner of the directory or its parent, or else to that of the `service`.
    pub(super) fn open(config: &NodeConfig, service: Option<Owner>) -> anyhow::Result<Self> {
        let root = path::absolute(&config.node.data_dir)?;
        let scratch = root.join(SCRATCH);
        if scratch.exists() && !DirVolume::is_locked(&root) {
            // Left by a restore that was killed.
            fs::remove_dir_all(&scratch)
                .with_context(|| format!("removing {}", scratch.display()))?;
        }
        if let Some(found) = DirVolume::foreign_entry(&root)?.filter(|found| found != SCRATCH) {
            return Err(
                RestoreError::NotEmpty { location: root.display().to_string(), found }.into()
            );
        }
        let handover = Owner::foreign(&root).or(service).map(|owner| Handover::new(&root, owner));
        let volume = Arc::new(DirVolume::open(&root, config.storage.cache_mb << 20)?);
        check_empty(&*volume)?;
        let destination = Self { root, volume, handover };
        let created = fs::DirBuilder::new().mode(0o700).create(&scratch);
        created.with_context(|| format!("creating {}", scratch.display()))?;
        Ok(destination)
    }

    pub(super) fn scratch(&self) -> PathBuf {
        self.root.join(SCRATCH)
    }

    /// Creates the node from a backup. Replaces times later than `latest_ms` by it.
    pub(super) fn restore(
        self,
        config: &NodeConfig,
        backup: &BackupFile,
        latest_ms: LogTimeMs,
    ) -> anyhow::Result<Restored> {
        let bar = bar("checking");
        let mut open = || match backup.open(&bar) {
            Ok(content) => Ok(content as Box<dyn io::Read>),
            Err(error) => Err(Error::io("reading the backup", io::Error::other(error))),
        };
        let mut at = None;
        let mut progress = |phase| {
            if at.replace(phase) != Some(phase) {
                bar.set_message(match phase {
                    Phase::Checking => "checking",
                    Phase::Copying => "copying",
                    Phase::Loading => "loading",
                });
                bar.set_position(0);
            } else if phase == Phase::Loading {
                // The written size differs from the size of the backup, so this is an estimate.
                bar.set_position((bar.position() + STEP_BYTES).min(bar.length().unwrap_or(0)));
            }
        };
        let (volume, row) = (self.volume.clone() as Arc<dyn Volume>, config.member());
        let member = (row.id, row.into());
        let restored =
            pygmy_raft::production::restore(&volume, member, latest_ms, &mut open, &mut progress);
        let restored = restored.map_err(|error| match error {
            RestoreError::Storage(error) => match as_damage(error) {
                error if error.is_damage() => RestoreError::Damaged(error),
                error => RestoreError::Storage(error),
            },
            other => other,
        })?;
        let root = self.root.display();
        self.keep_owner().with_context(|| {
            format!(
                "{root} was restored, but still belongs to root; change its owner with chown -R"
            )
        })?;
        Ok(restored)
    }

    fn keep_owner(&self) -> io::Result<()> {
        self.handover.as_ref().map_or(Ok(()), Handover::complete)
    }
}

impl Drop for Destination {
    fn drop(&mut self) {
        // After an error here, the next restore removes the folder and sets the owner.
        let _ = fs::remove_dir_all(self.scratch());
        self.volume.remove_if_unused();
        let _ = self.keep_owner();
    }
}
