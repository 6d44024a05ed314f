//! A checkpoint that rewrites the whole state database, for a purge of erased data.
//!
//! It takes the place of an ordinary checkpoint: entries are applied in the meantime, and the next
//! checkpoint writes their changes into the new database.

use std::{io, sync::Arc};

use openraft::type_config::TypeConfigExt;
use pygmy_storage::packed::{History, Packed};
use tokio::sync::oneshot;

use super::{
    CHECKPOINT_THROTTLE, StateMachine,
    checkpoint::{CheckpointResult, RunningCheckpoint},
};
use crate::{environment::Environment, types::TypeConfig};

/// Gets the result of a rewrite. It is dropped if the node must stop.
pub(super) type Request = oneshot::Sender<pygmy_storage::Result<()>>;

impl<E: Environment> StateMachine<E> {
    /// Makes the next checkpoint a rewrite. After `Ok` the new database is durable with all entries
    /// that are applied now, and the old one is deleted.
    pub(crate) fn request_rewrite(&mut self) -> oneshot::Receiver<pygmy_storage::Result<()>> {
        let (request, result) = oneshot::channel();
        self.rewrite = Some(request);
        result
    }

    pub(super) fn start_rewrite(&mut self, request: Request) {
        let (done, ended) = oneshot::channel();
        let (view, covers) = (self.read_views.view(), self.read_views.next());
        let dirty = std::mem::take(&mut self.dirty);
        self.title_bytes = 0;
        let from = std::mem::replace(&mut self.last_checkpoint.0, covers);
        self.running = Some(RunningCheckpoint { from, covers, is_rewrite: true, ended });
        let (store, log) = (self.store.clone(), self.log.clone());
        let rewrite = move || -> io::Result<CheckpointResult> {
            let mut store = store.lock();
            let (result, reply) = match store.copy(&view, &mut E::throttle(CHECKPOINT_THROTTLE)) {
                Ok(copy) => {
                    let (history, packed) = store.switch_to(copy)?;
                    (CheckpointResult::Rewritten(history, packed), Ok(()))
                }
                Err(error) => (CheckpointResult::NotRewritten(dirty), Err(error)),
            };
            // The receivers of both channels are gone if the node has stopped.
            let _ = request.send(reply);
            Ok(result)
        };
        let task = async move {
            // Like each checkpoint, it must not contain an entry that the log may lose.
            let synced = match &log {
                Some(log) => log.sync().await,
                None => Ok(()),
            };
            let _ = done.send(match synced {
                Ok(()) => E::offload_bulk(rewrite).await,
                Err(error) => Err(error),
            });
        };
        drop(TypeConfig::<E>::spawn(task));
    }

    pub(super) fn end_rewrite(
        &self,
        history: Arc<History>,
        packed: Packed,
        covers: u64,
    ) -> io::Result<()> {
        // First, because the old history lacks some of the rows that are evicted.
        let old = self.read_views.head()?.replace_history(history);
        self.read_views.evict_packed(packed, covers)?;
        // Closing a database blocks on the disk.
        drop(TypeConfig::<E>::spawn(E::offload(move || drop(old))));
        Ok(())
    }
}
