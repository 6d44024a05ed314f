//! Writes the snapshots that openraft asks for.

use std::{
    io,
    marker::PhantomData,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
};

use openraft::RaftSnapshotBuilder;
use pygmy_storage::{disk::Volume, packed::Pin, persist::store, query::View};

use super::{SNAPSHOT_THROTTLE, is_retried, snapshot_meta};
use crate::{
    environment::Environment,
    snapshot_file::SnapshotFile,
    types::{
        TypeConfig,
        alias::{Snapshot, SnapshotMeta, StoredMembership},
    },
};

/// Builds a snapshot of one read view, while the state machine continues to apply entries.
pub struct SnapshotBuilder<E> {
    volume: Arc<dyn Volume>,
    view: Arc<View>,
    builds_ended: Arc<AtomicU64>,
    /// Keeps the history that the view refers to, while checkpoints continue.
    _pin: Option<Pin>,
    _environment: PhantomData<fn() -> E>,
}

impl<E> SnapshotBuilder<E> {
    pub(super) fn new(
        volume: Arc<dyn Volume>,
        view: Arc<View>,
        builds_ended: Arc<AtomicU64>,
    ) -> Self {
        // The newest view has all of its history, so pinning it cannot fail. If it did, the export
        // would return an error.
        Self { volume, builds_ended, _pin: view.pin().ok(), view, _environment: PhantomData }
    }
}

impl<E: Environment> RaftSnapshotBuilder<TypeConfig<E>> for SnapshotBuilder<E> {
    type SnapshotData = SnapshotFile;

    async fn build_snapshot(&mut self) -> io::Result<Snapshot> {
        let (volume, view) = (self.volume.clone(), self.view.clone());
        let meta = snapshot_meta(view.state.raft())?;
        tracing::info!(index = ?meta.last_log_id.map(|id| id.index), "building a snapshot");
        let built = {
            let volume = volume.clone();
            let build =
                move || store::build_snapshot(&*volume, &view, &mut E::throttle(SNAPSHOT_THROTTLE));
            E::offload_bulk(build).await
        };
        self.builds_ended.fetch_add(1, Ordering::Release);
        let (name, bytes) = match built {
            Err(error) if is_retried(&error) || error.is_damage() => {
                match error.is_damage() {
                    true => tracing::error!(%error, "no snapshot was built"),
                    false => tracing::warn!(
                        %error,
                        "the disk is full: no snapshot was built, retrying later"
                    ),
                }
                // openraft ignores a snapshot that is not newer than the last one.
                let none = SnapshotFile::missing(volume);
                let last_membership = StoredMembership::default();
                let meta = SnapshotMeta { last_log_id: None, last_membership };
                return Ok(Snapshot { meta, snapshot: none });
            }
            built => built?,
        };
        tracing::info!(index = ?meta.last_log_id.map(|id| id.index), bytes, "built a snapshot");
        Ok(Snapshot { meta, snapshot: SnapshotFile::new(volume, name, bytes) })
    }
}
