//! Lets a node start with a damaged log whose repair was interrupted.
//!
//! A repair waits for a snapshot, which can take minutes. So the node first writes a checkpoint,
//! continues the log in a new file, and copies its vote and all later entries there. A marker then
//! names that file. A start that finds the marker deletes the earlier files, and counts their
//! entries as purged. The running node still reads them, for followers that lag.

use std::io;

use pygmy_storage::{
    Result,
    disk::{self, Batch, Key, Volume, codec},
    persist::store,
};
use serde::{Deserialize, Serialize};
use tokio::sync::oneshot;

use super::{LOG_ENGINE, LogStore, format, stopped, writer::Op};
use crate::{environment::Environment, records, types::alias::LogId};

const MARKER: &str = "log-fallback";

/// The part of the log that a start needs.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Fallback {
    first_file: u64,
    /// The key of the first record that was copied, or else of the next one.
    first_record: u64,
    /// A checkpoint has the entries up to this one.
    #[serde(with = "records")]
    covered: LogId,
}

impl<E: Environment> LogStore<E> {
    /// Copies all that a checkpoint at this entry lacks into a new file, and syncs it. `None` if
    /// the engine has no files.
    ///
    /// Errors: the disk is full, or one of these entries is damaged.
    pub(crate) async fn prepare_fallback(&self, covered: LogId) -> io::Result<Option<Fallback>> {
        let engine = self.shared.engine.clone();
        let Some(first_file) = E::offload(move || engine.begin_file()).await? else {
            return Ok(None);
        };
        let (done, copied) = oneshot::channel();
        self.submit(Op::Copy { after: covered.index, done })?;
        let first_record = copied.await.map_err(|_| stopped())??;
        self.rewrite_metadata().await?;
        Ok(Some(Fallback { first_file, first_record, covered }))
    }
}

impl Fallback {
    pub(crate) fn store(&self, volume: &dyn Volume) -> Result<()> {
        disk::write_file(volume, MARKER, &codec::seal(self))
    }

    pub(crate) fn discard(volume: &dyn Volume) -> Result<()> {
        volume.remove_file(MARKER)
    }

    /// Ends an interrupted repair, before the log is opened. Can be interrupted too.
    pub(crate) fn take(volume: &dyn Volume) -> Result<()> {
        let Some(bytes) = disk::read_file(volume, MARKER)? else { return Ok(()) };
        let Self { first_file, first_record, covered } = codec::unseal(&bytes, MARKER)?;
        // No entries lead from an older snapshot to the log. `node::upkeep::scrub` builds another.
        store::remove_snapshots_before(volume, covered.index)?;
        volume.cut_journal(LOG_ENGINE, first_file)?;
        let (engine, mut batch) = (volume.open_journal(LOG_ENGINE)?, Batch::default());
        // The engine may have copied earlier records, also damaged ones, to reclaim their space.
        for pair in engine.scan(&Key::LogEntries(0).family()) {
            let (key, _) = pair?;
            if key[..] >= Key::LogEntries(first_record).encode(0)[..] {
                break;
            }
            batch.delete(key);
        }
        if format::get::<LogId>(&*engine, Key::LogPurged)? < Some(covered) {
            format::put_purged(&mut batch, covered)?;
        }
        engine.write(batch)?;
        engine.sync()?;
        tracing::warn!(index = covered.index, "replaced the damaged log by a checkpoint");
        Self::discard(volume)
    }
}
