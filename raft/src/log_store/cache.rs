//! The end of the log in memory: all entries that are not written yet, and older ones up to a limit
//! in bytes.

use std::{collections::VecDeque, io};

use openraft::EntryPayload;

use super::{LogStats, sizes::Sizes};
use crate::types::alias::{Entry, LogId, Vote};

/// The most bytes of unwritten entries, besides the size of the cache. With more, the disk hangs,
/// and the node refuses writes.
const UNWRITTEN_BYTES_MAX: usize = 64 << 20;

/// The newest entries, and the log's other state.
///
/// Invariants:
/// - `entries` are consecutive and end at the end of the log;
/// - every entry that is not in the engine yet (`>= written`) is in `entries`.
pub(super) struct Cache {
    pub(super) vote: Option<Vote>,
    /// Whether the vote was saved since the node started.
    pub(super) vote_is_new: bool,
    pub(super) committed: Option<LogId>,
    /// The part of `committed` that is in the engine.
    pub(super) committed_written: Option<LogId>,
    pub(super) purged: Option<LogId>,
    /// The last entry when `entries` is empty: a purged or an evicted one.
    pub(super) last: Option<LogId>,
    /// The index of the newest membership that was appended since the node started and is still in
    /// the log.
    pub(super) membership: Option<u64>,
    /// The index of the oldest entry in the log, in memory or not. Greater than 0 in a log that
    /// begins after a snapshot or a purge.
    begin: u64,
    entries: VecDeque<Entry>,
    bytes: usize,
    bytes_max: usize,
    /// Entries below this index are in the engine.
    written: u64,
    pub(super) sizes: Sizes,
    pub(super) stats: LogStats,
}

impl Cache {
    pub(super) fn new(bytes_max: usize) -> Self {
        Self {
            vote: None,
            vote_is_new: false,
            committed: None,
            committed_written: None,
            purged: None,
            last: None,
            membership: None,
            begin: 0,
            entries: VecDeque::new(),
            bytes: 0,
            bytes_max,
            written: 0,
            sizes: Sizes::default(),
            stats: LogStats::default(),
        }
    }

    /// The commit index, if the engine does not have it yet.
    pub(super) fn unwritten_committed(&self) -> Option<LogId> {
        self.committed.filter(|_| self.committed != self.committed_written)
    }

    /// Whether the whole log is committed, and the commit index is in the engine.
    pub(super) fn is_settled(&self) -> bool {
        self.unwritten_committed().is_none() && self.committed >= self.last_log_id()
    }

    /// The id of the last entry, purged or not.
    pub(super) fn last_log_id(&self) -> Option<LogId> {
        self.entries.back().map(|entry| entry.log_id).or(self.last).max(self.purged)
    }

    /// The index of the oldest entry in the log.
    pub(super) fn begin(&self) -> u64 {
        self.begin.max(self.purged.map_or(0, |id| id.index + 1))
    }

    /// The index of the next entry.
    pub(super) fn next_index(&self) -> u64 {
        self.last_log_id().map_or(0, |id| id.index + 1)
    }

    /// The index of the oldest entry in memory; that of the next entry when none is.
    pub(super) fn first_index(&self) -> u64 {
        self.entries.front().map_or_else(|| self.next_index(), |entry| entry.log_id.index)
    }

    /// Appends entries. Errors: they do not follow the last one.
    pub(super) fn append(&mut self, entries: &[Entry]) -> io::Result<()> {
        for entry in entries {
            let next = self.next_index();
            // An empty log may begin at any index: a snapshot can precede its first entry.
            if entry.log_id.index != next && self.last_log_id().is_some() {
                let detail = format!("entry {} after {next}", entry.log_id.index);
                return Err(io::Error::new(io::ErrorKind::InvalidInput, detail));
            }
            if self.last_log_id().is_none() {
                self.begin = entry.log_id.index;
            }
            if matches!(entry.payload, EntryPayload::Membership(_)) {
                self.membership = Some(entry.log_id.index);
            }
            self.bytes += entry_bytes(entry);
            self.sizes.append(entry.log_id.index, entry_bytes(entry));
            self.entries.push_back(entry.clone());
            self.stats.entries += 1;
        }
        Ok(())
    }

    /// Appends an entry that was read from the engine when the log was opened.
    pub(super) fn load(&mut self, entry: Entry) {
        if self.entries.is_empty() {
            self.begin = entry.log_id.index;
        }
        self.written = entry.log_id.index + 1;
        self.bytes += entry_bytes(&entry);
        self.sizes.append(entry.log_id.index, entry_bytes(&entry));
        self.entries.push_back(entry);
        self.evict();
    }

    /// Records that entries below an index are in the engine, so that they may be evicted.
    pub(super) fn set_written(&mut self, next: u64) {
        self.written = next;
        self.evict();
    }

    /// The index of the last entry in the engine, purged or not.
    pub(super) fn written_index(&self) -> Option<u64> {
        self.written.checked_sub(1)
    }

    /// Whether the unwritten entries exceed [`UNWRITTEN_BYTES_MAX`]. Written entries are evicted
    /// down to `bytes_max`, so the bytes above it belong to unwritten ones.
    pub(super) fn writer_lags(&self) -> bool {
        self.bytes > self.bytes_max.saturating_add(UNWRITTEN_BYTES_MAX)
    }

    fn evict(&mut self) {
        while self.bytes > self.bytes_max
            && self.entries.len() > 1
            && self.entries.front().is_some_and(|entry| entry.log_id.index < self.written)
        {
            if let Some(entry) = self.entries.pop_front() {
                self.bytes -= entry_bytes(&entry);
            }
        }
    }

    /// Entries of `[start, end)`, which must not begin before [`first_index`](Self::first_index).
    pub(super) fn read(&self, start: u64, end: u64, bytes_max: usize) -> Vec<Entry> {
        let first = self.first_index();
        let offset = |index: u64| {
            usize::try_from(index.saturating_sub(first))
                .unwrap_or(usize::MAX)
                .min(self.entries.len())
        };
        let mut bytes = 0;
        let entries = self.entries.range(offset(start)..offset(end));
        let fitting = entries.clone().take_while(|entry| {
            let fits = bytes < bytes_max;
            bytes += entry_bytes(entry);
            fits
        });
        // With a known length, the list is allocated once.
        entries.take(fitting.count()).cloned().collect()
    }

    /// Removes the entries after an id.
    pub(super) fn truncate(&mut self, last: Option<LogId>) {
        let next = last.map_or(0, |id| id.index + 1);
        while self.entries.back().is_some_and(|entry| entry.log_id.index >= next) {
            if let Some(entry) = self.entries.pop_back() {
                self.bytes -= entry_bytes(&entry);
            }
        }
        if self.entries.is_empty() {
            self.last = last;
        }
        self.sizes.truncate(next);
        self.membership = self.membership.filter(|index| *index < next);
        self.written = self.written.min(next);
    }

    /// Removes the entries up to an id.
    pub(super) fn purge(&mut self, upto: LogId) {
        while self.entries.front().is_some_and(|entry| entry.log_id.index <= upto.index) {
            if let Some(entry) = self.entries.pop_front() {
                self.bytes -= entry_bytes(&entry);
            }
        }
        self.sizes.purge(upto.index);
        self.purged = self.purged.max(Some(upto));
        self.written = self.written.max(upto.index + 1);
    }
}

/// The approximate bytes of an entry, in memory and on disk.
pub(super) fn entry_bytes(entry: &Entry) -> usize {
    const OVERHEAD: usize = 48;
    OVERHEAD
        + match &entry.payload {
            EntryPayload::Blank => 0,
            EntryPayload::Normal(data) => data.0.len(),
            EntryPayload::Membership(_) => 1024,
        }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;

    use super::*;
    use crate::{proposal::EntryData, types::alias::LeaderId};

    const ENTRY_BYTES: usize = 1 << 20;

    fn id(index: u64) -> LogId {
        LogId::new(LeaderId { term: 1, node_id: 1 }, index)
    }

    #[test]
    fn writer_lags_only_with_unwritten_entries() {
        let data = EntryData(Bytes::from(vec![0; ENTRY_BYTES]));
        let mut cache = Cache::new(4 * ENTRY_BYTES);
        let append = |cache: &mut Cache, count: usize| {
            for _ in 0..count {
                let payload = EntryPayload::Normal(data.clone());
                cache.append(&[Entry { log_id: id(cache.next_index()), payload }]).unwrap();
            }
        };
        for _ in 0..100 {
            append(&mut cache, 1);
            cache.set_written(cache.next_index());
            assert!(!cache.writer_lags(), "all entries are written");
        }
        // Each entry has some bytes besides its data, so three written ones fit.
        append(&mut cache, UNWRITTEN_BYTES_MAX / ENTRY_BYTES);
        assert!(!cache.writer_lags());
        append(&mut cache, 1);
        assert!(cache.writer_lags());
        cache.set_written(cache.next_index());
        assert!(!cache.writer_lags());

        let written = id(cache.next_index() - 1);
        append(&mut cache, 100);
        assert!(cache.writer_lags());
        cache.truncate(Some(written));
        assert!(!cache.writer_lags(), "truncated entries do not count");
        append(&mut cache, 100);
        cache.purge(id(cache.next_index() - 1));
        assert!(!cache.writer_lags(), "purged entries do not count");
    }
}
