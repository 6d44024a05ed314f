//! Sends a snapshot to a member.

use std::{io::Read, marker::PhantomData, time::Duration};

use bytes::Bytes;
use futures_util::future::{Either, select};
use openraft::{
    errors::{NetworkError, ReplicationClosed, StreamingError, Unreachable},
    raft::SnapshotResponse,
};

use super::PeerNetwork;
use crate::{
    environment::{Environment, random_id},
    network::{
        CallError, Transport,
        wire::{PeerRequest, PeerResponse, SNAPSHOT_CHUNK_BYTES, SnapshotChunk},
    },
    types::{
        TypeConfig,
        alias::{Snapshot, Vote},
    },
};

/// The timeouts for one chunk of a snapshot, and for the last one, which includes the install.
pub(crate) const SNAPSHOT_CHUNK_TIMEOUT: Duration = Duration::from_secs(20);
const SNAPSHOT_INSTALL_TIMEOUT: Duration = Duration::from_secs(300);

/// The state of a node's snapshot transfers. Shared by its network clients and the node.
pub(crate) struct SnapshotTransfers<E>(PhantomData<fn() -> E>);

impl<E> Default for SnapshotTransfers<E> {
    fn default() -> Self {
        Self(PhantomData)
    }
}

impl<E: Environment, T: Transport> PeerNetwork<E, T> {
    /// Sends a snapshot until it is installed, refused or cancelled.
    pub(super) async fn transfer_snapshot(
        &self,
        vote: Vote,
        snapshot: Snapshot,
        cancel: impl Future<Output = ReplicationClosed>,
    ) -> Result<SnapshotResponse<TypeConfig<E>>, StreamingError<TypeConfig<E>>> {
        let sending = Box::pin(self.send_snapshot(vote, snapshot));
        match select(Box::pin(cancel), sending).await {
            Either::Left((closed, _)) => Err(StreamingError::Closed(closed)),
            Either::Right((Ok(response), _)) => Ok(response),
            Either::Right((Err(error), _)) => {
                tracing::warn!(%error, "sending a snapshot failed");
                Err(match error {
                    CallError::Unreachable { .. } | CallError::Refused { .. } => {
                        StreamingError::Unreachable(Unreachable::new(&error))
                    }
                    CallError::Timeout { .. } | CallError::Broken { .. } => {
                        StreamingError::Network(NetworkError::new(&error))
                    }
                })
            }
        }
    }

    async fn send_snapshot(
        &self,
        vote: Vote,
        snapshot: Snapshot,
    ) -> Result<SnapshotResponse<TypeConfig<E>>, CallError> {
        let broken = |detail: String| CallError::Broken { address: self.address.clone(), detail };
        let file = snapshot.snapshot;
        let (total, transfer) = (file.bytes(), random_id::<E>());
        tracing::info!(to = self.address, bytes = total, "sending a snapshot");
        let mut input =
            E::blocking(move || file.open()).await.map_err(|e| broken(e.to_string()))?;
        let mut offset = 0;
        loop {
            let read = move || -> std::io::Result<(Vec<u8>, Box<dyn Read + Send>)> {
                let mut data = Vec::with_capacity(SNAPSHOT_CHUNK_BYTES);
                (&mut input).take(SNAPSHOT_CHUNK_BYTES as u64).read_to_end(&mut data)?;
                Ok((data, input))
            };
            let (data, rest) = E::blocking(read).await.map_err(|e| broken(e.to_string()))?;
            input = rest;
            let next = offset + data.len() as u64;
            let last = next >= total;
            if data.is_empty() && !last {
                return Err(broken("the snapshot's file is shorter than expected".to_owned()));
            }
            let chunk = SnapshotChunk {
                vote,
                meta: snapshot.meta.clone(),
                transfer,
                offset,
                data: Bytes::from(data),
                last,
            };
            let timeout = if last { SNAPSHOT_INSTALL_TIMEOUT } else { SNAPSHOT_CHUNK_TIMEOUT };
            match self.call(PeerRequest::Snapshot(chunk), timeout).await? {
                PeerResponse::SnapshotMore if !last => offset = next,
                PeerResponse::SnapshotDone(response) => return Ok(response),
                PeerResponse::SnapshotRestart => {
                    return Err(broken(
                        "the receiver has lost the transfer and needs it from the start".to_owned(),
                    ));
                }
                _ => return Err(self.unexpected()),
            }
        }
    }
}
