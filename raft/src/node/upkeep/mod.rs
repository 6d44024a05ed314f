//! Work that no sale waits for: checkpoints, snapshots, backups, scrubbing and purges.

mod archive;
mod background;
pub(super) mod backup;
mod log_scrub;
mod purge;
pub(super) mod purge_status;
mod scrub;
mod search_index;
mod unknown_skus;

use std::sync::{Arc, atomic::AtomicBool};

use parking_lot::Mutex;
use pygmy_storage::disk::Volume;

use super::Node;
use crate::{
    archive::Progress,
    environment::Environment,
    peer::{Transport, client::snapshot::SnapshotTransfers},
    types::spawn,
};

/// The progress of this work.
pub(super) struct Upkeep<E: Environment> {
    scrub: scrub::Scrub<E>,
    purge: purge::Purge,
    archive: Mutex<Option<Progress>>,
    has_archive_fault: AtomicBool,
}

impl<E: Environment> Upkeep<E> {
    pub(super) fn load(
        volume: &dyn Volume,
        transfers: Arc<SnapshotTransfers<E>>,
    ) -> pygmy_storage::Result<Self> {
        let (scrub, purge) = (scrub::Scrub::new(transfers), purge::Purge::load(volume)?);
        Ok(Self { scrub, purge, archive: Mutex::default(), has_archive_fault: false.into() })
    }

    pub(super) fn purge(&self) -> &purge::Purge {
        &self.purge
    }
}

/// Starts the tasks of this part.
pub(super) fn start<E: Environment, T: Transport>(node: &Arc<Node<E, T>>) {
    spawn::<E>(background::run(Arc::downgrade(node)));
    spawn::<E>(scrub::run(Arc::downgrade(node)));
    spawn::<E>(log_scrub::run(Arc::downgrade(node)));
    spawn::<E>(unknown_skus::run(Arc::downgrade(node)));
}
