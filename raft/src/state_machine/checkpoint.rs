//! Decides when a checkpoint is due, and writes it while further entries are applied.

use std::{io, sync::Arc, time::Duration};

use openraft::type_config::TypeConfigExt;
use pygmy_storage::{
    packed::{History, Packed},
    persist::checkpoint::DirtyPages,
    query::View,
};
use tokio::sync::oneshot;

use super::{CHECKPOINT_THROTTLE, StateMachine, is_retried};
use crate::{environment::Environment, types::TypeConfig};

/// With this many [bytes of titles](pygmy_storage::apply::ApplyState::take_title_bytes) a
/// checkpoint starts at once, because it is written from memory. Until the previous one has ended,
/// no further entry is applied.
const CHECKPOINT_TITLE_BYTES: usize = 16 << 20;
/// The same during a rewrite, which takes too long for sales to wait for it.
const REWRITE_TITLE_BYTES: usize = 256 << 20;
/// With this many, bulk writes wait for the previous checkpoint, so that `apply` need not.
const BULK_TITLE_BYTES: usize = 4 << 20;

/// When to write a checkpoint.
#[derive(Debug, Clone, Copy)]
pub struct CheckpointPolicy {
    /// After this many entries.
    pub entries: u64,
    /// After this time, if there were any entries.
    pub interval: Duration,
}

/// A checkpoint that is being written.
pub(super) struct RunningCheckpoint {
    /// The first index that it covers.
    pub(super) from: u64,
    /// The index after the last one that it covers.
    pub(super) covers: u64,
    pub(super) is_rewrite: bool,
    pub(super) ended: oneshot::Receiver<io::Result<CheckpointResult>>,
}

/// The result of a checkpoint.
pub(super) enum CheckpointResult {
    Done(Packed),
    /// Nothing was written, because the disk is full. The next checkpoint covers these changes;
    /// after a restart the log replays them.
    NoSpace(DirtyPages),
    /// The state database was replaced by a copy, which has this history.
    Rewritten(Arc<History>, Packed),
    /// The copy failed, and nothing has changed. The next checkpoint covers these changes.
    NotRewritten(DirtyPages),
}

impl<E: Environment> StateMachine<E> {
    /// Whether a checkpoint must start before the next entry is applied.
    pub(super) fn needs_checkpoint_now(&self) -> bool {
        let is_rewriting = self.running.as_ref().is_some_and(|running| running.is_rewrite);
        let limit = if is_rewriting { REWRITE_TITLE_BYTES } else { CHECKPOINT_TITLE_BYTES };
        self.title_bytes >= limit && !self.postponed
    }

    /// Handles the end of a running checkpoint, and starts one if it is due. It also runs
    /// periodically without an apply, so that an idle node writes its last entries, removes
    /// erased data and indexes old references.
    pub(crate) fn drive_checkpoint(&mut self) -> io::Result<()> {
        self.end_or_start_checkpoint()?;
        let is_behind = self.running.is_some() && self.title_bytes >= BULK_TITLE_BYTES;
        self.read_views.set_checkpoint_behind(is_behind);
        Ok(())
    }

    fn end_or_start_checkpoint(&mut self) -> io::Result<()> {
        if let Some(RunningCheckpoint { from, covers, ended, .. }) = &mut self.running {
            let (from, covers) = (*from, *covers);
            match ended.try_recv() {
                Err(oneshot::error::TryRecvError::Empty) => return Ok(()),
                Err(oneshot::error::TryRecvError::Closed) => {
                    return Err(io::Error::other("the task that wrote a checkpoint was lost"));
                }
                Ok(result) => {
                    self.running = None;
                    self.end_checkpoint(from, covers, result?)?;
                }
            }
        }
        if let Some(request) = self.rewrite.take() {
            self.start_rewrite(request);
            return Ok(());
        }
        let next = self.read_views.next();
        let entries = next.saturating_sub(self.last_checkpoint.0);
        let is_time = TypeConfig::<E>::now() - self.last_checkpoint.1 >= self.policy.interval;
        let is_full = entries >= self.policy.entries || self.read_views.has_many_unsaved_sums()?;
        let due = (is_full && !self.postponed)
            || (is_time && (entries > 0 || self.read_views.has_history_to_rewrite()?));
        if due {
            self.start_checkpoint(next);
        }
        Ok(())
    }

    fn end_checkpoint(
        &mut self,
        from: u64,
        covers: u64,
        written: CheckpointResult,
    ) -> io::Result<()> {
        self.postponed = matches!(written, CheckpointResult::NoSpace(_));
        match written {
            CheckpointResult::Done(packed) => self.read_views.evict_packed(packed, covers),
            CheckpointResult::Rewritten(history, packed) => {
                self.end_rewrite(history, packed, covers)
            }
            CheckpointResult::NoSpace(dirty) | CheckpointResult::NotRewritten(dirty) => {
                self.dirty.merge(dirty);
                self.last_checkpoint.0 = from;
                Ok(())
            }
        }
    }

    pub(super) fn start_checkpoint(&mut self, next: u64) {
        let (done, ended) = oneshot::channel();
        let store = self.store.clone();
        let View { state, history } = View::clone(&self.read_views.view());
        let dirty = std::mem::take(&mut self.dirty);
        self.title_bytes = 0;
        let from = self.last_checkpoint.0;
        self.running = Some(RunningCheckpoint { from, covers: next, is_rewrite: false, ended });
        self.last_checkpoint = (next, TypeConfig::<E>::now());
        let (log, postponed) = (self.log.clone(), self.postponed);
        let task = async move {
            // The other members may commit an entry, and this node may apply it, before this node's
            // own log has synced it. After a power cut the state would then be ahead of the log,
            // with a gap between the two.
            let synced = match &log {
                Some(log) => log.sync().await,
                None => Ok(()),
            };
            let write = move || {
                let mut store = store.lock();
                let mut throttle = E::throttle(CHECKPOINT_THROTTLE);
                match store.checkpoint(&state, &dirty, &mut throttle) {
                    Ok(packed) => Ok(CheckpointResult::Done(packed)),
                    Err(error) if is_retried(&error) => {
                        // Log this once, and not at each interval.
                        if !postponed {
                            tracing::warn!(%error, "the disk is full: checkpoints are postponed");
                        }
                        Ok(CheckpointResult::NoSpace(dirty))
                    }
                    // The node replaces a damaged database. Until then the log has the changes.
                    Err(_) if history.damage().is_some() => {
                        Ok(CheckpointResult::NotRewritten(dirty))
                    }
                    Err(error) => Err(error.into()),
                }
            };
            let result = match synced {
                Ok(()) => E::offload_bulk(write).await,
                Err(error) => Err(error),
            };
            if let Err(error) = &result {
                tracing::error!(%error, "writing a checkpoint failed; this node must stop");
            }
            // The receiver is gone if the state machine was dropped.
            let _ = done.send(result);
        };
        drop(TypeConfig::<E>::spawn(task));
    }

    /// Writes a checkpoint of all applied entries and waits for it. For a clean shutdown.
    pub async fn checkpoint_now(&mut self) -> io::Result<()> {
        self.await_checkpoint().await?;
        self.start_checkpoint(self.read_views.next());
        self.await_checkpoint().await
    }

    pub(super) async fn await_checkpoint(&mut self) -> io::Result<()> {
        match self.running.take() {
            Some(RunningCheckpoint { from, covers, ended, .. }) => {
                let written = ended.await.map_err(io::Error::other)??;
                self.end_checkpoint(from, covers, written)
            }
            None => Ok(()),
        }
    }
}
