//! The Raft log on an engine, with group commit.
//!
//! Entries that openraft appends are readable at once, from memory, and acknowledged when they are
//! durable. A single task, the log writer (`writer`), drains the queue of operations, writes them
//! as a few packed records in one atomic batch, syncs once, and then completes all of them in the
//! order in which they came: votes, appends, truncations. Batches form from the operations that
//! queue up while the disk is busy, never by waiting for a timer.

mod cache;
mod damage;
mod fallback;
mod format;
mod recent_syncs;
mod sizes;
mod writer;

use std::{
    fmt::Debug,
    io,
    marker::PhantomData,
    ops::{Bound, RangeBounds},
    sync::{
        Arc,
        atomic::{AtomicBool, AtomicU64, Ordering},
    },
    time::Duration,
};

use bytes::Bytes;
use futures_util::{Stream, stream};
use openraft::{
    OptionalSend, RaftLogReader,
    storage::{IOFlushed, LogState, RaftLogStorage},
    type_config::TypeConfigExt,
};
use parking_lot::Mutex;
use pygmy_storage::{
    Error, Result,
    disk::{Batch, Engine},
};
use tokio::sync::{mpsc, oneshot};

pub(crate) use self::fallback::Fallback;
use self::{cache::Cache, writer::Op};
use crate::{
    environment::Environment,
    types::{
        TypeConfig,
        alias::{Entry, LogId, Payload, Vote},
    },
};

/// The name of the log's engine.
pub(crate) const LOG_ENGINE: &str = "log";

/// The most bytes of entries that one read gives to a replication stream.
const READ_BYTES_MAX: usize = 512 << 10;
/// The largest data of an entry that waits in memory to be applied. openraft reads 1,024 entries
/// ahead of the state machine, whatever their size, and an entry of an import can have megabytes.
const READ_AHEAD_BYTES_MAX: usize = 16 << 10;

/// The log of one node. Clones share it.
pub struct LogStore<E: Environment> {
    shared: Arc<Shared<E>>,
    ops: mpsc::UnboundedSender<Op<E>>,
}

impl<E: Environment> Clone for LogStore<E> {
    fn clone(&self) -> Self {
        Self { shared: self.shared.clone(), ops: self.ops.clone() }
    }
}

impl<E: Environment> Debug for LogStore<E> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("LogStore")
    }
}

struct Shared<E: Environment> {
    engine: Arc<dyn Engine>,
    /// Whether a write fails when the disk is full, instead of waiting for space.
    fails_when_full: AtomicBool,
    /// The number of times that a write began or ended. It is odd while one is pending.
    write_steps: AtomicU64,
    recent_syncs: recent_syncs::RecentSyncs<E>,
    cache: Mutex<Cache>,
    /// Held during a compaction.
    compacting: Mutex<()>,
    _environment: PhantomData<fn() -> E>,
}

/// Counters of the log since the node started, for metrics.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct LogStats {
    /// Entries appended.
    pub entries: u64,
    /// Completed syncs. `entries / syncs` is the average number of entries that share one.
    pub syncs: u64,
    /// The time that these syncs took, with their writes.
    pub sync_time: Duration,
    /// Approximate bytes on disk.
    pub disk_bytes: u64,
}

/// The vote, commit index and membership that the Raft core has passed to the log.
///
/// Premise 5 of `node::requests::read_index`: the log records each of them before any other node
/// can learn it. The core saves a vote before it sends it, and saves the commit index before it
/// applies the entries. It can send the commit index to followers earlier; `peer::commit_index`
/// records that one before it is sent.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Promised {
    /// The newest vote. It may not be synced yet.
    pub vote: Option<Vote>,
    /// Whether the vote was saved since the node started. A restarted leader finds its own vote on
    /// disk, but does not lead any more (premise 4).
    pub vote_is_new: bool,
    /// The newest committed entry.
    pub committed: Option<LogId>,
    /// The index of the newest membership in the log, if it was appended since the node started.
    pub membership: Option<u64>,
}

impl<E: Environment> LogStore<E> {
    /// Opens the log in an engine: reads and checks all of it. Spawns the writer.
    ///
    /// Errors: [`Error::Corrupt`] if a record is damaged or missing. Never repair such a log by
    /// leaving something out: the node may have acknowledged it.
    pub fn open(engine: Arc<dyn Engine>, cache_bytes: usize) -> Result<Self> {
        let (cache, records) = format::load(&*engine, cache_bytes)?;
        let shared = Arc::new(Shared {
            engine,
            fails_when_full: AtomicBool::new(false),
            recent_syncs: recent_syncs::RecentSyncs::new(),
            write_steps: AtomicU64::new(0),
            cache: Mutex::new(cache),
            compacting: Mutex::default(),
            _environment: PhantomData,
        });
        // Both channels are unbounded, because the Raft core must not block on the disk. The writes
        // in flight bound them: on the leader, each append belongs to clients that wait for a
        // reply; on a follower, to one of a few calls in flight. While a leader's own disk hangs,
        // the other members still commit its entries. So `node::health::disk` checks `writer_lags`
        // and `pending_write`, and the leader refuses writes.
        let (ops, queued) = mpsc::unbounded_channel();
        let (batches, coalesced) = mpsc::unbounded_channel();
        // Both tasks end when the last handle of the log store is dropped.
        drop(TypeConfig::<E>::spawn(writer::coalesce_ops(queued, batches)));
        E::spawn_writer(writer::run(shared.clone(), records, coalesced));
        Ok(Self { shared, ops })
    }

    /// The index of the last purged entry, if any was.
    pub fn purged_index(&self) -> Option<u64> {
        self.shared.cache.lock().purged.map(|id| id.index)
    }

    /// The index of the last entry.
    pub fn last_index(&self) -> Option<u64> {
        self.shared.cache.lock().last_log_id().map(|id| id.index)
    }

    /// The index of the last entry that is synced. After a purge, that of the last purged entry.
    pub(crate) fn written_index(&self) -> Option<u64> {
        self.shared.cache.lock().written_index()
    }

    /// The current [`Promised`] state.
    pub fn promised(&self) -> Promised {
        let cache = self.shared.cache.lock();
        let Cache { vote, vote_is_new, committed, membership, .. } = *cache;
        Promised { vote, vote_is_new, committed, membership }
    }

    /// Whether this log has never been part of a cluster.
    pub(crate) fn is_pristine(&self) -> bool {
        let cache = self.shared.cache.lock();
        cache.vote.is_none() && cache.last_log_id().is_none()
    }

    /// Checks that the vote is not missing. It is durable before the first entry of its term, and
    /// before anything is applied. But a database with a damaged file can open as an empty one.
    /// `has_applied` says whether the state contains entries.
    ///
    /// Errors: [`Error::Corrupt`]. A node that lost its vote must not take part.
    pub(crate) fn check_vote(&self, has_applied: bool) -> Result<()> {
        let cache = self.shared.cache.lock();
        let voted = cache.vote.map(|vote| vote.leader_id.term);
        let entries = cache.last_log_id().map_or(0, |id| id.leader_id.term);
        match voted {
            None if has_applied || entries > 0 => {
                Err(Error::corrupt("the log", "the vote is missing"))
            }
            Some(term) if term < entries => Err(Error::corrupt(
                "the log",
                format!("the vote is of term {term}, and there are entries of term {entries}"),
            )),
            None | Some(_) => Ok(()),
        }
    }

    /// The log's counters.
    pub fn stats(&self) -> LogStats {
        let disk_bytes = self.shared.engine.disk_bytes();
        LogStats { disk_bytes, ..self.shared.cache.lock().stats }
    }

    /// How long ago the sync of a recent entry began and ended.
    pub(crate) fn sync_of(&self, index: u64) -> Option<[Duration; 2]> {
        self.shared.recent_syncs.find(index)
    }

    /// The approximate bytes of the entries after an index.
    pub(crate) fn bytes_after(&self, index: u64) -> u64 {
        self.shared.cache.lock().sizes.bytes_after(index)
    }

    /// The lowest index after which there are at most this many bytes of entries, approximately.
    pub(crate) fn index_before(&self, bytes: u64) -> u64 {
        self.shared.cache.lock().sizes.index_before(bytes)
    }

    /// The number of the write that the disk has not completed, if there is one.
    pub fn pending_write(&self) -> Option<u64> {
        let steps = self.shared.write_steps.load(Ordering::Relaxed);
        (!steps.is_multiple_of(2)).then_some(steps)
    }

    /// Whether the disk hangs: more than 64 MiB of entries are not written yet.
    pub(crate) fn writer_lags(&self) -> bool {
        self.shared.cache.lock().writer_lags()
    }

    /// Allocates disk space for this many bytes. Blocks on the disk.
    ///
    /// Errors: the disk is full, or the log has failed.
    pub fn allocate(&self, bytes: u64) -> Result<()> {
        self.shared.engine.allocate(bytes)
    }

    /// Removes the bytes of purged and truncated entries from the files. Blocks on the disk.
    pub(crate) fn compact(&self, throttle: &mut dyn FnMut()) -> Result<()> {
        let _only = self.shared.compacting.lock();
        self.shared.engine.compact(throttle)
    }

    /// Makes writes fail when the disk is full, instead of waiting for space: the node is shutting
    /// down.
    pub fn fail_when_full(&self) {
        self.shared.fails_when_full.store(true, Ordering::Release);
    }

    /// Whether [`fail_when_full`](Self::fail_when_full) was called.
    pub(crate) fn fails_when_full(&self) -> bool {
        self.shared.fails_when_full.load(Ordering::Acquire)
    }

    /// Syncs everything that was written, `committed` included. For checkpoints and a clean
    /// shutdown.
    pub async fn sync(&self) -> io::Result<()> {
        let (done, waiting) = oneshot::channel();
        self.submit(Op::Sync { done })?;
        finished(waiting).await
    }

    fn submit(&self, op: Op<E>) -> io::Result<()> {
        self.ops.send(op).map_err(|_| stopped())
    }
}

/// The log of a stopped node, for reading.
pub(crate) struct StoredLog {
    engine: Arc<dyn Engine>,
    /// The index after the last entry.
    pub(crate) end: u64,
    /// The newest entry that the node has recorded as committed.
    pub(crate) committed: Option<LogId>,
}

impl StoredLog {
    /// Reads and checks the whole log.
    pub(crate) fn open(engine: Arc<dyn Engine>) -> Result<Self> {
        let (cache, _) = format::load(&*engine, READ_BYTES_MAX)?;
        if cache.vote.is_none() {
            return Err(Error::corrupt("the log", "the vote is missing"));
        }
        Ok(Self { engine, end: cache.next_index(), committed: cache.committed })
    }

    /// The next entries from an index on.
    pub(crate) fn read(&self, start: u64) -> Result<Vec<Entry>> {
        format::read(&*self.engine, start, self.end, READ_BYTES_MAX)
    }
}

/// Initializes the log of a node whose state was restored from a backup: everything up to `last` is
/// committed and purged, and votes below `vote` are refused.
pub(crate) fn initialize_after(engine: &dyn Engine, last: LogId, vote: &Vote) -> Result<()> {
    let mut batch = Batch::default();
    format::put_vote(&mut batch, vote)?;
    format::put_committed(&mut batch, last)?;
    format::put_purged(&mut batch, last)?;
    engine.write(batch)?;
    engine.sync()
}

fn stopped() -> io::Error {
    io::Error::other("the log writer has stopped after an earlier failure")
}

async fn finished(waiting: oneshot::Receiver<io::Result<()>>) -> io::Result<()> {
    waiting.await.unwrap_or_else(|_| Err(stopped()))
}

/// Converts range bounds to a half-open range of indexes.
fn indexes(range: &impl RangeBounds<u64>) -> (u64, u64) {
    let start = match range.start_bound() {
        Bound::Included(&start) => start,
        Bound::Excluded(&start) => start.saturating_add(1),
        Bound::Unbounded => 0,
    };
    let end = match range.end_bound() {
        Bound::Included(&end) => end.saturating_add(1),
        Bound::Excluded(&end) => end,
        Bound::Unbounded => u64::MAX,
    };
    (start, end)
}

/// Empties the data of a large entry. No proposal is encoded as empty data.
fn without_large_data(mut entry: Entry) -> Entry {
    if let Payload::Normal(data) = &mut entry.payload
        && data.0.len() > READ_AHEAD_BYTES_MAX
    {
        data.0 = Bytes::new();
    }
    entry
}

/// Whether an entry was read ahead without its data.
pub(crate) fn lacks_data(entry: &Entry) -> bool {
    matches!(&entry.payload, Payload::Normal(data) if data.0.is_empty())
}

impl<E: Environment> LogStore<E> {
    /// Reads an entry again that [lacks its data](lacks_data).
    pub(crate) async fn complete(&self, log_id: LogId) -> io::Result<Entry> {
        let index = log_id.index;
        let found = self.read(index, index + 1, READ_BYTES_MAX).await?.pop();
        let missing = || Error::corrupt("the log", format!("it lacks entry {index}")).into();
        found.filter(|entry| entry.log_id == log_id).ok_or_else(missing)
    }

    /// Reads the entries of `[start, end)` that the log has: at least one, and at most about
    /// `bytes_max` bytes.
    async fn read(&self, start: u64, end: u64, bytes_max: usize) -> io::Result<Vec<Entry>> {
        loop {
            let (start, until) = {
                let cache = self.shared.cache.lock();
                let start = start.max(cache.begin());
                let end = end.min(cache.next_index());
                if start >= end {
                    return Ok(Vec::new());
                }
                if start >= cache.first_index() {
                    return checked(cache.read(start, end, bytes_max), start);
                }
                (start, end.min(cache.first_index()))
            };
            // The older part comes from the engine. With a limit in bytes, the part in memory is
            // left to the next read; without one, it is added below.
            let engine = self.shared.engine.clone();
            let read = move || format::read(&*engine, start, until, bytes_max);
            let mut entries = E::offload(read).await?;
            let cache = self.shared.cache.lock();
            if cache.begin() > start {
                continue; // Purged since then: the range begins later now.
            }
            if bytes_max == usize::MAX && until < end {
                if cache.first_index() > until {
                    continue; // More entries were evicted from memory since then.
                }
                entries.extend(cache.read(until, end, usize::MAX));
            }
            drop(cache);
            return checked(entries, start);
        }
    }
}

/// Checks after the read what the writer checked before the write: no gaps, nothing missing.
fn checked(entries: Vec<Entry>, start: u64) -> io::Result<Vec<Entry>> {
    for (expected, entry) in (start..).zip(&entries) {
        if entry.log_id.index != expected {
            let detail = format!("entry {} where {expected} belongs", entry.log_id.index);
            return Err(Error::corrupt("the log", detail).into());
        }
    }
    match entries.is_empty() {
        false => Ok(entries),
        true => Err(Error::corrupt("the log", format!("entry {start} is missing")).into()),
    }
}

impl<E: Environment> RaftLogReader<TypeConfig<E>> for LogStore<E> {
    async fn try_get_log_entries<RB: RangeBounds<u64> + Clone + Debug + OptionalSend>(
        &mut self,
        range: RB,
    ) -> io::Result<Vec<Entry>> {
        let (start, end) = indexes(&range);
        self.read(start, end, usize::MAX).await
    }

    async fn limited_get_log_entries(&mut self, start: u64, end: u64) -> io::Result<Vec<Entry>> {
        self.read(start, end, READ_BYTES_MAX).await
    }

    /// The entries for the state machine. Large ones come without their data, which it gets from
    /// `complete`.
    async fn entries_stream<RB: RangeBounds<u64> + Clone + Debug + OptionalSend>(
        &mut self,
        range: RB,
    ) -> impl Stream<Item = io::Result<Entry>> + OptionalSend {
        let (mut start, end) = indexes(&range);
        let mut entries = Vec::new();
        while start < end {
            match self.read(start, end, READ_BYTES_MAX).await {
                Ok(part) => {
                    start = part.last().map_or(end, |last| last.log_id.index + 1);
                    entries.extend(part.into_iter().map(without_large_data).map(Ok));
                }
                Err(error) => {
                    entries.push(Err(error));
                    break;
                }
            }
        }
        stream::iter(entries)
    }

    async fn read_vote(&mut self) -> io::Result<Option<Vote>> {
        Ok(self.shared.cache.lock().vote)
    }
}

impl<E: Environment> RaftLogStorage<TypeConfig<E>> for LogStore<E> {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> io::Result<LogState<TypeConfig<E>>> {
        let cache = self.shared.cache.lock();
        Ok(LogState { last_purged_log_id: cache.purged, last_log_id: cache.last_log_id() })
    }

    async fn get_log_reader(&mut self) -> Self::LogReader {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &Vote) -> io::Result<()> {
        // Recorded before the vote is sent to any node, so that `promised` never returns the one
        // before it.
        {
            let mut cache = self.shared.cache.lock();
            cache.vote = Some(*vote);
            cache.vote_is_new = true;
        }
        let (done, waiting) = oneshot::channel();
        self.submit(Op::Vote { vote: *vote, done })?;
        finished(waiting).await
    }

    async fn save_committed(&mut self, committed: Option<LogId>) -> io::Result<()> {
        // Written together with the next operation, and not synced by itself: after a crash
        // `node::integrity::recovery` waits until a lost commit index is known again. Waking the
        // writer for it would double the number of its batches.
        self.shared.cache.lock().committed = committed;
        Ok(())
    }

    async fn read_committed(&mut self) -> io::Result<Option<LogId>> {
        let cache = self.shared.cache.lock();
        // After a power cut this can be ahead of the log, which may have lost its end.
        Ok(cache.committed.min(cache.last_log_id()))
    }

    async fn append<I>(&mut self, entries: I, callback: IOFlushed<TypeConfig<E>>) -> io::Result<()>
    where
        I: IntoIterator<Item = Entry> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        let entries: Vec<_> = entries.into_iter().collect();
        self.shared.cache.lock().append(&entries)?;
        self.submit(Op::Append { entries, callback })
    }

    async fn truncate_after(&mut self, last_log_id: Option<LogId>) -> io::Result<()> {
        self.shared.cache.lock().truncate(last_log_id);
        let next = last_log_id.map_or(0, |id| id.index + 1);
        let (done, waiting) = oneshot::channel();
        self.submit(Op::Truncate { next, done })?;
        finished(waiting).await
    }

    async fn purge(&mut self, log_id: LogId) -> io::Result<()> {
        self.shared.cache.lock().purge(log_id);
        let (done, waiting) = oneshot::channel();
        self.submit(Op::Purge { upto: log_id, done })?;
        finished(waiting).await
    }
}
