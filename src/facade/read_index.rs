//! Linearizable reads from the cache: the read index of a follower (Ongaro's dissertation, section
//! 6.4), with the cache in place of a state machine.
//!
//! A cached reply is what any member would reply now, if
//!
//! 1. a member confirms a read index after the read began,
//! 2. the change feed has delivered every change up to that index, and
//! 3. none of these changes concerns the item.
//!
//! The proof for the read index is in `raft/src/node/requests/read_index.rs`. This module keeps its
//! first premise: the round begins after the reads that it serves. So [`run`] takes the reads from
//! the queue before it requests the index, and an index from any other reply is never used for
//! them.
//!
//! An index below one that the change feed had delivered before the request belongs to another log:
//! a cluster that was restored from a backup at the same addresses.

use std::{sync::Arc, time::Duration};

use http::StatusCode;
use parking_lot::Mutex;
use pygmy_client::api::header;
use pygmy_http::endpoints::paths;
use tokio::{
    sync::{mpsc, oneshot},
    time::Instant,
};

use crate::{
    Core,
    cache::Entry,
    frame_client::{self, Timeout},
    upstream::UpstreamRequest,
};

/// A linearizable read with a short reply. Only its index is used.
const TARGET: &str = paths::POLICY;

/// The most reads that share one index.
const ROUND_READS_MAX: usize = 1024;

/// How long reads bypass the cache after it was found behind the read index. While others write, it
/// mostly is, and each attempt delays a read by one round trip.
const BYPASS: Duration = Duration::from_millis(100);

/// The queue of reads that wait for a read index.
pub(super) struct ReadIndex {
    /// Bounded by `max_in_flight`: each read that waits holds a permit. Those of clients that have
    /// disconnected stay until the next round.
    reads: mpsc::UnboundedSender<oneshot::Sender<u64>>,
    bypassed_until: Mutex<Option<Instant>>,
}

/// The receiving end of the queue, for [`run`].
pub(super) type PendingReads = mpsc::UnboundedReceiver<oneshot::Sender<u64>>;

impl ReadIndex {
    pub(super) fn new() -> (Self, PendingReads) {
        let (reads, pending) = mpsc::unbounded_channel();
        (Self { reads, bypassed_until: Mutex::default() }, pending)
    }

    fn is_bypassed(&self) -> bool {
        let until = *self.bypassed_until.lock();
        until.is_some_and(|until| Instant::now() < until)
    }

    fn bypass(&self) {
        let until = Some(Instant::now() + BYPASS);
        *self.bypassed_until.lock() = until;
    }
}

/// Whether the change feed has delivered everything that this facade has seen. If not, a read index
/// cannot confirm a cached reply.
pub(super) fn is_caught_up(core: &Core) -> bool {
    core.cache.known_up_to() >= core.members.newest_seen().unwrap_or(0)
        && !core.read_index.is_bypassed()
}

/// A cached reply that is linearizable, and the read index that confirms it.
pub(super) async fn confirmed(core: &Core, key: &str) -> Option<(Arc<Entry>, u64)> {
    if !is_caught_up(core) {
        return None;
    }
    core.cache.get(key)?;
    let (sender, index) = oneshot::channel();
    core.read_index.reads.send(sender).ok()?;
    let index = index.await.ok()?;
    let entry = core.cache.get_at(key, index)?;
    Some((entry, index))
}

/// Requests one index for all reads in the queue, again and again. Runs until the facade is
/// dropped.
pub(super) async fn run(core: Arc<Core>, mut pending: PendingReads) {
    let mut reads = Vec::new();
    while pending.recv_many(&mut reads, ROUND_READS_MAX).await > 0 {
        let more = || pending.try_recv().ok();
        pygmy_base::coalesce::coalesce(&mut reads, ROUND_READS_MAX, more).await;
        let index = fetch(&core).await;
        if index.is_none_or(|index| index > core.cache.known_up_to()) {
            core.read_index.bypass();
        }
        for read in reads.drain(..) {
            // Without an index the dropped sender tells the read. A read that was cancelled needs
            // none.
            if let Some(index) = index {
                let _ = read.send(index);
            }
        }
    }
}

/// Requests a read index from the leader. A follower would have to request it from there first.
async fn fetch(core: &Core) -> Option<u64> {
    let view = core.members.view();
    let leader = view.leader()?;
    let mut headers = core.own_headers();
    headers.insert(header::CLUSTER_ID, view.cluster_header.clone()?);
    let request = UpstreamRequest::get(TARGET, headers);
    let known = core.cache.known_up_to();
    // The timeout is short, because the reads can still be sent to a member.
    let timeout = Timeout { idle: core.settings.session_wait, end: Instant::now() };
    let reply = frame_client::send(core, &leader.frames, &request, timeout, None).await.ok()?;
    let index = reply.index().filter(|_| reply.status == StatusCode::OK)?;
    if index < known {
        core.log_was_replaced();
        return None;
    }
    core.members.note_seen(index);
    Some(index)
}
