//! Sends a snapshot to a member, with exponential back-off after failed transfers.

use std::{
    collections::BTreeMap,
    io::Read,
    sync::{
        Arc, Weak,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use bytes::Bytes;
use futures_util::future::{Either, select};
use openraft::{
    errors::{NetworkError, ReplicationClosed, StreamingError, Unreachable},
    raft::SnapshotResponse,
    type_config::{TypeConfigExt, alias::InstantOf},
};
use parking_lot::{Mutex, MutexGuard};

use super::PeerNetwork;
use crate::{
    environment::{Environment, random_id},
    member::NodeId,
    peer::{
        CallError, Refusal, Transport,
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

/// The pause after the first failed transfer to a member. It doubles up to the longest one.
const PAUSE_MIN: Duration = Duration::from_millis(250);
const PAUSE_MAX: Duration = Duration::from_secs(10);
/// The number of consecutive failed transfers to a member from which on the node warns.
const FAILURES_WARNED: u32 = 3;
/// The failures of a member are forgotten after this time without a transfer.
const FAILURES_KEPT: Duration = Duration::from_secs(30);

/// The state of a node's snapshot transfers. Shared by its network clients and the node.
pub(crate) struct SnapshotTransfers<E: Environment> {
    /// Whether a transfer suggests that the node's snapshot is damaged.
    is_suspect: AtomicBool,
    /// Whether the node's snapshot is known to be damaged or missing.
    is_damaged: AtomicBool,
    failures: Mutex<BTreeMap<NodeId, Failures<E>>>,
    receivers: Mutex<BTreeMap<NodeId, Receiver>>,
}

/// A member that catches up from a snapshot, and then needs the entries after it.
struct Receiver {
    /// The index of the snapshot.
    index: u64,
    /// Alive during the transfer.
    transfer: Weak<()>,
}

/// The consecutive failed transfers to one member.
struct Failures<E: Environment> {
    count: u32,
    /// When a transfer last failed, or a chunk was accepted.
    active: InstantOf<TypeConfig<E>>,
    error: String,
}

impl<E: Environment> Default for SnapshotTransfers<E> {
    fn default() -> Self {
        let (is_suspect, is_damaged) = Default::default();
        Self { is_suspect, is_damaged, failures: Mutex::default(), receivers: Mutex::default() }
    }
}

impl<E: Environment> SnapshotTransfers<E> {
    /// Whether a transfer has asked for a check of the snapshot since the last call.
    pub(crate) fn take_suspicion(&self) -> bool {
        self.is_suspect.swap(false, Ordering::Relaxed)
    }

    /// Records the result of a check. A damaged snapshot is not sent, and explains the failures so
    /// far.
    pub(crate) fn set_damaged(&self, is_damaged: bool) {
        self.is_damaged.store(is_damaged, Ordering::Relaxed);
        if is_damaged {
            self.failures().clear();
        }
    }

    /// The members for which resends do not help, each with the last error.
    pub(crate) fn failing(&self) -> Vec<(NodeId, String)> {
        let failures = self.failures();
        let failing = failures.iter().filter(|(_, failed)| failed.count >= FAILURES_WARNED);
        failing.map(|(id, failed)| (*id, failed.error.clone())).collect()
    }

    /// The index after which the receivers of snapshots need the log. Otherwise they would need one
    /// snapshot after the other. `lagging` has the members that are up and behind, each with the
    /// index that it has acknowledged; the others are forgotten after their transfer.
    pub(crate) fn needed_after(&self, lagging: &BTreeMap<NodeId, Option<u64>>) -> Option<u64> {
        let mut receivers = self.receivers.lock();
        receivers.retain(|id, r| r.transfer.strong_count() > 0 || lagging.contains_key(id));
        let acknowledged = |id| lagging.get(id).copied().flatten().unwrap_or(0);
        receivers.iter().map(|(id, receiver)| receiver.index.max(acknowledged(id))).min()
    }

    /// Records a transfer, which lasts as long as the returned value.
    fn begin(&self, target: NodeId, index: u64) -> Arc<()> {
        let transfer = Arc::new(());
        let receiver = Receiver { index, transfer: Arc::downgrade(&transfer) };
        self.receivers.lock().insert(target, receiver);
        transfer
    }

    fn failures(&self) -> MutexGuard<'_, BTreeMap<NodeId, Failures<E>>> {
        let now = TypeConfig::<E>::now();
        let mut failures = self.failures.lock();
        failures.retain(|_, failed| now - failed.active.min(now) < FAILURES_KEPT);
        failures
    }

    fn record_progress(&self, target: NodeId) {
        if let Some(failed) = self.failures().get_mut(&target) {
            failed.active = TypeConfig::<E>::now();
        }
    }

    /// Counts a failed transfer, and returns the pause before the next one.
    fn record_failure(&self, target: NodeId, error: &CallError) -> Duration {
        let mut failures = self.failures();
        let before = failures.get(&target).map_or(0, |failed| failed.count);
        let (count, active) = (before.saturating_add(1), TypeConfig::<E>::now());
        failures.insert(target, Failures { count, active, error: error.to_string() });
        PAUSE_MIN.saturating_mul(2u32.saturating_pow(before)).min(PAUSE_MAX)
    }
}

/// Why a transfer failed.
enum TransferError {
    /// This node cannot read its snapshot.
    Unreadable(String),
    /// The member is unreachable or has no disk space, and took no chunk. The status shows both,
    /// and another attempt costs little.
    NotStarted(CallError),
    /// The transfer was aborted, or its result refused.
    Failed(CallError),
}

impl<E: Environment, T: Transport> PeerNetwork<E, T> {
    /// Sends a snapshot until it is installed, refused or cancelled.
    pub(super) async fn transfer_snapshot(
        &self,
        vote: Vote,
        snapshot: Snapshot,
        cancel: impl Future<Output = ReplicationClosed>,
    ) -> Result<SnapshotResponse<TypeConfig<E>>, StreamingError<TypeConfig<E>>> {
        let sending = Box::pin(self.send_with_back_off(vote, snapshot));
        match select(Box::pin(cancel), sending).await {
            Either::Left((closed, _)) => Err(StreamingError::Closed(closed)),
            Either::Right((Ok(response), _)) => Ok(response),
            Either::Right((Err(error), _)) => Err(match error {
                CallError::Unreachable { .. } | CallError::Refused { .. } => {
                    StreamingError::Unreachable(Unreachable::new(&error))
                }
                CallError::Timeout { .. } | CallError::Broken { .. } => {
                    StreamingError::Network(NetworkError::new(&error))
                }
            }),
        }
    }

    /// Sends a snapshot once. Pauses after a failure, because openraft retries within 500 ms.
    async fn send_with_back_off(
        &self,
        vote: Vote,
        snapshot: Snapshot,
    ) -> Result<SnapshotResponse<TypeConfig<E>>, CallError> {
        let transfers = &self.snapshots;
        let not_sent = |detail| CallError::Unreachable { address: self.address.clone(), detail };
        if transfers.is_damaged.load(Ordering::Relaxed) {
            return Err(not_sent("the snapshot of this node is being rebuilt".to_owned()));
        }
        let (error, is_suspect) = match self.send_snapshot(vote, snapshot).await {
            Ok(response) => {
                transfers.failures().remove(&self.target);
                return Ok(response);
            }
            Err(TransferError::NotStarted(error)) => {
                if let Some(suppressed) = self.refusals.due(&format!("snapshot: {error}")) {
                    tracing::warn!(%error, suppressed, "sending a snapshot failed");
                }
                return Err(error);
            }
            Err(TransferError::Unreadable(detail)) => {
                (not_sent(format!("this node cannot read its snapshot: {detail}")), true)
            }
            Err(TransferError::Failed(error)) => {
                let is_malformed =
                    matches!(error, CallError::Refused { refusal: Refusal::Malformed(_), .. });
                (error, is_malformed)
            }
        };
        transfers.is_suspect.fetch_or(is_suspect, Ordering::Relaxed);
        let pause = transfers.record_failure(self.target, &error);
        tracing::warn!(%error, ?pause, "sending a snapshot failed");
        TypeConfig::<E>::sleep(pause).await;
        Err(error)
    }

    async fn send_snapshot(
        &self,
        vote: Vote,
        snapshot: Snapshot,
    ) -> Result<SnapshotResponse<TypeConfig<E>>, TransferError> {
        use TransferError::{Failed, NotStarted, Unreadable};
        if snapshot.snapshot.is_missing() {
            return Err(Unreadable("it is missing, or its header is damaged".to_owned()));
        }
        let index = snapshot.meta.last_log_id.map_or(0, |id| id.index);
        let _transfer = self.snapshots.begin(self.target, index);
        let file = snapshot.snapshot;
        let (total, transfer) = (file.bytes(), random_id::<E>());
        tracing::info!(to = self.address, bytes = total, "sending a snapshot");
        let mut input =
            E::offload(move || file.open()).await.map_err(|e| Unreadable(e.to_string()))?;
        let mut offset = 0;
        loop {
            let read = move || -> std::io::Result<(Vec<u8>, Box<dyn Read + Send>)> {
                let mut data = Vec::with_capacity(SNAPSHOT_CHUNK_BYTES);
                (&mut input).take(SNAPSHOT_CHUNK_BYTES as u64).read_to_end(&mut data)?;
                Ok((data, input))
            };
            let (data, rest) = E::offload(read).await.map_err(|e| Unreadable(e.to_string()))?;
            input = rest;
            let next = offset + data.len() as u64;
            let last = next >= total;
            if data.is_empty() && !last {
                return Err(Unreadable("its file is shorter than expected".to_owned()));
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
            match self.call(PeerRequest::Snapshot(chunk), timeout).await {
                Ok(PeerResponse::SnapshotMore) if !last => offset = next,
                Ok(PeerResponse::SnapshotDone(response)) => return Ok(response),
                Ok(PeerResponse::SnapshotRestart) => {
                    let detail = "the receiver has lost the transfer and needs it from the start";
                    let (address, detail) = (self.address.clone(), detail.to_owned());
                    return Err(Failed(CallError::Broken { address, detail }));
                }
                Ok(_) => return Err(Failed(self.unexpected())),
                Err(error @ CallError::Refused { refusal: Refusal::Malformed(_), .. }) => {
                    return Err(Failed(error));
                }
                Err(error) if offset == 0 && error.not_delivered() => {
                    return Err(NotStarted(error));
                }
                Err(error) => return Err(Failed(error)),
            }
            self.snapshots.record_progress(self.target);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::environment::Tokio;

    #[tokio::test(start_paused = true)]
    async fn failed_transfers_back_off_and_expire() {
        let transfers = SnapshotTransfers::<Tokio>::default();
        let error = CallError::Broken { address: "two".to_owned(), detail: "a test".to_owned() };
        let fail = |target| transfers.record_failure(target, &error).as_millis();
        assert_eq!([2, 2, 3].map(fail), [250, 500, 250]);
        assert!(transfers.failing().is_empty());
        assert_eq!([2; 6].map(fail), [1000, 2000, 4000, 8000, 10_000, 10_000]);
        assert_eq!(transfers.failing(), [(2, error.to_string())]);
        tokio::time::advance(FAILURES_KEPT).await;
        assert!(transfers.failing().is_empty());
        assert_eq!(fail(2), 250);
    }
}
