//! Receives a snapshot from the leader and installs it.

use futures_util::future::{Either, select};
use openraft::type_config::TypeConfigExt;
use pygmy_storage::{
    Error,
    disk::{NewFile, Volume},
};

use crate::{
    disk_state::DiskState,
    environment::Environment,
    node::Node,
    peer::{
        Refusal, Transport,
        client::snapshot::SNAPSHOT_CHUNK_TIMEOUT,
        wire::{PeerResponse, SnapshotChunk},
    },
    snapshot_file::SnapshotFile,
    state_machine,
    types::{TypeConfig, alias::Snapshot},
};

/// The file for the received chunks.
const INCOMING: &str = "incoming";

/// A snapshot that is being received.
pub(super) struct Incoming {
    transfer: u64,
    /// The offset of the next chunk.
    next: u64,
    file: Box<dyn NewFile>,
}

/// The state of a transfer after a chunk.
enum Received {
    /// The chunk does not continue the transfer.
    OutOfOrder,
    /// More chunks follow.
    Part,
    /// The snapshot is complete and intact.
    Whole(Snapshot),
}

impl<E: Environment, T: Transport> Node<E, T> {
    /// Stores a chunk of a snapshot. After the last one, installs the snapshot.
    pub(in crate::node) async fn receive_snapshot(
        &self,
        chunk: SnapshotChunk,
    ) -> Result<PeerResponse<E>, Refusal> {
        // Held during the install, which may wait for disk space for hours. The sender gives up
        // earlier and calls again, so calls must not accumulate here.
        let given_up = Box::pin(TypeConfig::<E>::sleep(SNAPSHOT_CHUNK_TIMEOUT));
        let mut slot = match select(Box::pin(self.integrity.incoming.lock()), given_up).await {
            Either::Left((slot, _)) => slot,
            Either::Right(_) => return Ok(PeerResponse::SnapshotRestart),
        };
        // An install needs several times the snapshot's size: the old state is deleted last.
        if chunk.offset == 0 && self.disk_state() > DiskState::Enough {
            return Err(Refusal::disk_full(self.name()));
        }
        let vote = chunk.vote;
        let received = self.receive_chunk(&mut slot, chunk).await;
        match received {
            Ok(Received::OutOfOrder) => Ok(PeerResponse::SnapshotRestart),
            Ok(Received::Part) => Ok(PeerResponse::SnapshotMore),
            Ok(Received::Whole(snapshot)) => {
                let installed = self.raft.install_full_snapshot(vote, snapshot).await;
                let response = installed.map_err(|e| Refusal::Stopped(e.to_string()))?;
                Ok(PeerResponse::SnapshotDone(response))
            }
            Err(error) => Err(self.refuse_snapshot(&error).await),
        }
    }

    /// Writes a chunk to the file. After the last one, checks the whole snapshot.
    ///
    /// Errors: an [`Error::Io`] is a fault of this node's disk, any other one of the snapshot.
    async fn receive_chunk(
        &self,
        slot: &mut Option<Incoming>,
        chunk: SnapshotChunk,
    ) -> pygmy_storage::Result<Received> {
        let SnapshotChunk { vote, meta, transfer, offset, data, last } = chunk;
        if offset == 0 {
            tracing::info!(transfer, bytes = data.len(), last, "receiving a snapshot");
            // First, because an unfinished file deletes its name when it is dropped.
            *slot = None;
            let file = self.volume.create_file(INCOMING)?;
            *slot = Some(Incoming { transfer, next: 0, file });
        }
        let Some(mut incoming) =
            slot.take_if(|incoming| incoming.transfer == transfer && incoming.next == offset)
        else {
            return Ok(Received::OutOfOrder);
        };
        let write = move || {
            incoming.file.write_all(&data)?;
            incoming.next += data.len() as u64;
            Ok(incoming)
        };
        let incoming: std::io::Result<Incoming> = E::offload(write).await;
        let incoming = incoming.map_err(|e| Error::io("writing an incoming snapshot", e))?;
        if !last {
            *slot = Some(incoming);
            return Ok(Received::Part);
        }
        let bytes = incoming.next;
        tracing::info!(transfer, bytes, "received a snapshot");
        E::offload(move || incoming.file.commit()).await?;
        // Checked before openraft gets it, because an error there would stop this node. The sender
        // or the network may have caused the damage.
        let file = SnapshotFile::new(self.volume.clone(), INCOMING.to_owned(), bytes);
        let verify = {
            let file = file.clone();
            move || pygmy_storage::persist::snapshot::verify(&mut file.open()?)
        };
        let header = E::offload(verify).await?;
        if state_machine::snapshot_meta(&header.raft)? != meta {
            return Err(Error::corrupt("the snapshot", "it does not match its metadata"));
        }
        self.record_source(vote.leader_id.node_id, header.applied.unwrap_or(0)).await?;
        Ok(Received::Whole(Snapshot { meta, snapshot: file }))
    }

    /// Discards an unfinished transfer, and a received snapshot from before a log index that this
    /// node has applied. A newer one stays, because its install may be pending.
    pub(in crate::node) async fn discard_incoming(
        &self,
        applied: u64,
    ) -> pygmy_storage::Result<()> {
        let mut slot = self.integrity.incoming.lock().await;
        let (unfinished, volume) = (slot.take(), self.volume.clone());
        let discard = move || {
            drop(unfinished);
            let opened = volume.open_file(INCOMING);
            match opened
                .and_then(|(mut file, _)| pygmy_storage::persist::snapshot::read_header(&mut file))
            {
                Ok(header) if header.applied >= Some(applied) => Ok(()),
                Err(error) if !error.is_damage() && !error.is_missing() => Err(error),
                Ok(_) | Err(_) => remove_incoming(&*volume),
            }
        };
        E::offload(discard).await
    }

    /// The refusal after an error of [`receive_chunk`](Self::receive_chunk). Stops this node if its
    /// disk fails. The sender retries while the disk is full.
    async fn refuse_snapshot(&self, error: &Error) -> Refusal {
        if error.is_full() {
            if let Some(suppressed) = self.refusals.due("no disk space for a snapshot") {
                tracing::warn!(%error, suppressed, "the disk is full: refused a snapshot");
            }
            return Refusal::disk_full(self.name());
        }
        if matches!(error, Error::Io { .. }) {
            self.stop_after_disk_fault(error).await;
            return Refusal::Stopped(error.to_string());
        }
        tracing::error!(%error, "refused a snapshot");
        Refusal::Malformed(error.to_string())
    }
}

/// Removes the file of an interrupted transfer.
pub(super) fn remove_incoming(volume: &dyn Volume) -> pygmy_storage::Result<()> {
    volume.remove_file(INCOMING)
}
