//! Rebuilds a damaged state database from the newest snapshot and the log.
//!
//! Readers keep the damaged state until the new one has reached the same index, so they never see
//! an older one. No further entry is applied meanwhile, but the member still votes and
//! acknowledges. The damaged database is deleted last.

use std::{io, mem, sync::Arc};

use futures_util::future::BoxFuture;
use openraft::type_config::TypeConfigExt;

use super::{SPACE_RETRY, StateMachine};
use crate::{
    environment::Environment,
    read_view::{Head, ReadViews},
    types::TypeConfig,
};

/// The end of an attempt to rebuild the state.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Rebuild {
    /// The state has no known damage.
    Done,
    /// No intact log continues an intact snapshot. The damaged state stays.
    NoSource,
    /// The disk is full. The damaged state stays.
    NoSpace,
}

/// Whether the state machine rebuilds its state.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Rebuilding {
    No,
    /// The entries that it applies are those of the replay.
    Yes,
    /// Its state is incomplete. It applies nothing until the node has stopped.
    Failed,
}

impl<E: Environment> StateMachine<E> {
    fn is_damaged(&self) -> io::Result<bool> {
        Ok(self.read_views.head()?.history.damage().is_some())
    }

    /// Replaces the state database by an older one, if the log has all entries between the two.
    async fn older_state(&mut self) -> io::Result<Result<Head, Rebuild>> {
        let Some(log) = self.log.clone() else { return Ok(Err(Rebuild::NoSource)) };
        let after = |index: Option<u64>| index.map_or(0, |index| index + 1);
        let (first, end) = (after(log.purged_index()), after(log.last_index()));
        let (store, next) = (self.store.clone(), self.read_views.next());
        // An interrupted install has left a newer snapshot, and only a start can continue there.
        let last = if self.is_starting { u64::MAX } else { next };
        let rebuild = move || {
            let mut store = store.lock();
            let view = store.rebuild(|from| {
                (next..=last).contains(&from)
                    || (first..next).contains(&from) && end >= next && log.can_read(from..next)
            })?;
            view.map(Head::new).transpose()
        };
        match E::offload_bulk(rebuild).await {
            Ok(Some(head)) => {
                tracing::warn!(
                    from = head.next(),
                    "the state was marked as damaged; rebuilding it from the snapshot and the log"
                );
                self.dirty.clear();
                self.title_bytes = 0;
                self.last_checkpoint = (head.next(), TypeConfig::<E>::now());
                Ok(Ok(head))
            }
            Ok(None) => Ok(Err(Rebuild::NoSource)),
            Err(error) if error.is_full() => Ok(Err(Rebuild::NoSpace)),
            Err(error) => Err(error.into()),
        }
    }

    /// Rebuilds the state, if a read has found damage in it.
    ///
    /// Errors: the node must stop.
    pub(crate) fn rebuild(&mut self) -> BoxFuture<'_, io::Result<Rebuild>> {
        Box::pin(async move {
            // A rewrite promises a database with all entries that were applied at its request.
            let rewrite = self.rewrite.take();
            self.rebuilding = Rebuilding::Yes;
            let result = self.replace_damaged().await;
            self.rebuilding = if result.is_ok() { Rebuilding::No } else { Rebuilding::Failed };
            self.rewrite = rewrite.filter(|_| result.is_ok());
            result
        })
    }

    async fn replace_damaged(&mut self) -> io::Result<Rebuild> {
        // A checkpoint of the damaged state must not be written into the new database.
        self.await_checkpoint().await?;
        let (true, Some(log)) = (self.is_damaged()?, self.log.clone()) else {
            return Ok(Rebuild::Done);
        };
        let older = match self.older_state().await? {
            Ok(head) => Arc::new(ReadViews::new(head)),
            Err(failure) => return Ok(failure),
        };
        let shown = mem::replace(&mut self.read_views, older);
        self.replay(log, shown.next()).await?;
        self.checkpoint_now().await?;
        let rebuilt = mem::replace(&mut self.read_views, shown);
        let rebuilt = Arc::into_inner(rebuilt).expect("no reader knows the rebuilt state");
        self.read_views.replace(rebuilt.into_head()?)?;
        tracing::warn!(index = self.read_views.applied(), "rebuilt the damaged state");
        Ok(Rebuild::Done)
    }

    /// Rebuilds the state after an entry has failed with this error. Waits while the disk is full.
    ///
    /// Errors: the same error, unless another attempt can succeed.
    pub(super) fn rebuild_after(&mut self, error: io::Error) -> BoxFuture<'_, io::Result<()>> {
        Box::pin(async move {
            if self.rebuilding != Rebuilding::No || !self.is_damaged()? {
                return Err(error);
            }
            tracing::error!(%error, "an entry needs a damaged record");
            loop {
                match self.rebuild().await? {
                    Rebuild::Done => return Ok(()),
                    Rebuild::NoSpace if !self.is_shutting_down() => {}
                    Rebuild::NoSpace | Rebuild::NoSource => return Err(error),
                }
                TypeConfig::<E>::sleep(SPACE_RETRY).await;
            }
        })
    }
}
