//! Reads: waits until this replica is as fresh as a read requires.
//!
//! A linearizable read first gets a [read index](super::read_index) from the leader, then waits
//! until this replica has applied the log up to it.

use std::{sync::Arc, time::Duration};

use openraft::type_config::{TypeConfigExt, alias::InstantOf};
use pygmy_storage::{query::View, state::State};
use tokio::sync::oneshot;

use crate::{
    environment::{Environment, millis},
    node::Node,
    peer::Transport,
    sabotage,
    types::TypeConfig,
};

/// The pause before a failed round is retried.
const ROUND_RETRY: Duration = Duration::from_millis(20);

/// How fresh a read must be.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Freshness {
    /// It contains every write that was confirmed before the read began.
    Linearizable,
    /// It contains the log up to this index.
    AtIndex(u64),
    /// It contains every write that was confirmed earlier than this long ago. `None` sets no bound.
    Stale(Option<Duration>),
}

/// Why a read has no result.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ReadError {
    /// No leader confirmed a read index in time.
    #[error("no leader could be found")]
    NoLeader,
    /// The replica did not apply the log up to the required index in time.
    #[error("the replica did not reach index {wanted} in time; it is at {have}")]
    Behind {
        /// The required index.
        wanted: u64,
        /// The newest applied index.
        have: u64,
    },
    /// The state of the replica is older than the read allows.
    #[error("the state of the replica is {staleness_ms:?} ms old")]
    TooStale {
        /// Its age; `None` if it is unknown.
        staleness_ms: Option<u64>,
    },
    /// The node was restarted, and its state may be older than one that it has shown before.
    #[error("the replica has been restarted and has not caught up yet")]
    Recovering,
    /// The queue is full.
    #[error("too many reads wait")]
    Overloaded,
    /// The node is shutting down.
    #[error("the node is shutting down")]
    ShuttingDown,
}

impl<E: Environment, T: Transport> Node<E, T> {
    /// Gives a state of the required freshness.
    pub async fn read(
        &self,
        freshness: Freshness,
        deadline: Duration,
    ) -> Result<Arc<View>, ReadError> {
        self.await_fresh(freshness, deadline).await?;
        self.newest_view()
    }

    /// The state after [`await_fresh`](Self::await_fresh).
    pub fn newest_view(&self) -> Result<Arc<View>, ReadError> {
        self.read_views.checked_view().ok_or(ReadError::ShuttingDown)
    }

    /// Like [`newest_view`](Self::newest_view), but cheaper for later writes. `read` delays them,
    /// so it must only clone a few records.
    pub fn peek<R>(&self, read: impl FnOnce(&State) -> R) -> Result<R, ReadError> {
        self.read_views.peek(read).ok_or(ReadError::ShuttingDown)
    }

    /// Waits until the state has the required freshness.
    pub async fn await_fresh(
        &self,
        freshness: Freshness,
        deadline: Duration,
    ) -> Result<(), ReadError> {
        if !self.has_recovered() {
            // Recovery is usually short, so waiting is better for the client than a retry.
            let until = TypeConfig::<E>::now() + deadline;
            while !self.has_recovered() {
                if TypeConfig::<E>::now() >= until || self.is_draining() {
                    return Err(ReadError::Recovering);
                }
                TypeConfig::<E>::sleep(ROUND_RETRY).await;
            }
        }
        match freshness {
            Freshness::Stale(None) => Ok(()),
            Freshness::Stale(Some(bound)) => match self.staleness() {
                Some(staleness) if staleness <= bound => Ok(()),
                staleness => {
                    let staleness_ms = staleness.map(millis);
                    Err(ReadError::TooStale { staleness_ms })
                }
            },
            Freshness::AtIndex(index) => {
                if self.read_views.applied().unwrap_or(0) < index {
                    self.request_commit_index();
                }
                self.wait_for(index, TypeConfig::<E>::now() + deadline).await
            }
            Freshness::Linearizable if sabotage::active(sabotage::NO_READ_INDEX) => Ok(()),
            Freshness::Linearizable => self.read_linearizable(deadline).await,
        }
    }

    async fn read_linearizable(&self, deadline: Duration) -> Result<(), ReadError> {
        let until = TypeConfig::<E>::now() + deadline;
        loop {
            let (read, index) = oneshot::channel();
            self.requests.read_index.try_send(read).map_err(|_| ReadError::Overloaded)?;
            match TypeConfig::<E>::timeout_at(until, index).await {
                Ok(Ok(Ok(index))) => return self.wait_for(index, until).await,
                Ok(Ok(Err(_)) | Err(_)) if !self.is_draining() => {
                    TypeConfig::<E>::sleep(ROUND_RETRY).await;
                }
                Ok(_) => return Err(ReadError::ShuttingDown),
                Err(_) => return Err(ReadError::NoLeader),
            }
            if TypeConfig::<E>::now() >= until {
                return Err(ReadError::NoLeader);
            }
        }
    }

    /// Starts a round without waiting for it. A leader that gets a request for a read index also
    /// sends its commit index to the caller at once. If the queue is full, a round is due anyway.
    fn request_commit_index(&self) {
        let (read, _) = oneshot::channel();
        drop(self.requests.read_index.try_send(read));
    }

    async fn wait_for(&self, index: u64, until: InstantOf<TypeConfig<E>>) -> Result<(), ReadError> {
        if self.read_views.applied() >= Some(index) {
            return Ok(());
        }
        let reached = TypeConfig::<E>::timeout_at(until, self.read_views.wait_for(index)).await;
        let have = || self.read_views.applied().unwrap_or(0);
        reached.map_err(|_| ReadError::Behind { wanted: index, have: have() })
    }
}
