//! The log as the source of an archive. The writer of the archive reads applied entries like a
//! lagging follower, so no write waits for it.

use std::{io, sync::atomic::Ordering, time::Duration};

use futures_util::future::BoxFuture;
use openraft::{EntryPayload, RaftLogReader};

use crate::{
    archive::{Position, Progress, Segment},
    environment::Environment,
    node::Node,
    peer::Transport,
};

/// A segment ends after about this many bytes of entries.
const SEGMENT_BYTES: usize = 4 << 20;
/// The bytes that an entry counts for besides its command.
const ENTRY_BYTES: usize = 16;
/// The longest time for which a purge of erased data waits for the archive.
pub(super) const PURGE_WAIT_MAX: Duration = Duration::from_secs(30);

impl<E: Environment, T: Transport> Node<E, T> {
    /// The applied entries from an index on, or the first `SEGMENT_BYTES` of them, with the
    /// position of the last one. `None` if there are none.
    ///
    /// Errors: [`io::ErrorKind::NotFound`] if the log no longer has the first entry.
    pub fn segment(&self, first: u64) -> BoxFuture<'_, io::Result<Option<(Segment, Position)>>> {
        Box::pin(async move {
            let (mut end, hash) = {
                let head = self.read_views.head()?;
                (Position::of(head.apply_state.state()), head.apply_state.state().state_hash())
            };
            let Some(cluster) = self.cluster().filter(|_| first <= end.index) else {
                return Ok(None);
            };
            let (mut log, mut entries, mut bytes) = (self.log.clone(), Vec::new(), 0);
            let mut next = first;
            while next <= end.index && bytes < SEGMENT_BYTES {
                let read = log.limited_get_log_entries(next, end.index + 1).await?;
                if read.first().is_none_or(|entry| entry.log_id.index != next) {
                    let detail = format!("entry {next} was removed from the log");
                    return Err(io::Error::new(io::ErrorKind::NotFound, detail));
                }
                for entry in read {
                    if let EntryPayload::Normal(data) = &entry.payload {
                        bytes += data.0.len();
                    }
                    (next, bytes) = (next + 1, bytes + ENTRY_BYTES);
                    entries.push(entry);
                }
            }
            let state_hash = (next > end.index).then_some(hash);
            let segment = Segment { cluster, state_hash, entries };
            if state_hash.is_none() {
                let last = segment.proposals_after(0).next_back().transpose()?;
                end.log_time_ms = last.map_or(end.log_time_ms, |last| last.end_ms());
                end.index = next - 1;
            }
            Ok(Some((segment, end)))
        })
    }

    /// Records the progress of the archive, or `None` without one. The log keeps the entries that
    /// the archive needs, within its limit of bytes.
    pub fn record_archive(&self, progress: Option<Progress>) {
        *self.upkeep.archive.lock() = progress;
    }

    /// Records whether this member is unable to write the archive. If so, it leaves the leadership
    /// to a voter that is able, and as well suited otherwise.
    pub fn record_archive_fault(&self, has_fault: bool) {
        self.upkeep.has_archive_fault.store(has_fault, Ordering::Relaxed);
    }

    pub(in crate::node) fn has_archive_fault(&self) -> bool {
        self.upkeep.has_archive_fault.load(Ordering::Relaxed)
    }

    /// The progress that was recorded last.
    pub fn archive(&self) -> Option<Progress> {
        *self.upkeep.archive.lock()
    }

    /// The progress that the leader has reported in the last survey.
    pub fn archive_of_leader(&self) -> Option<Progress> {
        let leader = self.leader_id()?;
        self.answers().get(&leader)?.hello.archive
    }

    /// The highest index up to which the archive lets the log be purged.
    pub(super) fn archived_index(&self) -> u64 {
        self.archive().map_or(u64::MAX, |progress| progress.next.saturating_sub(1))
    }
}
