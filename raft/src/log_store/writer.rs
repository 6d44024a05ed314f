//! The log writer: drains the queue of operations, writes them, syncs once, and completes all of
//! them.

use std::{
    io,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use openraft::{entry::RaftEntry, storage::IOFlushed, type_config::TypeConfigExt};
use pygmy_base::coalesce::coalesce;
use pygmy_storage::{
    Result,
    disk::{Batch, Engine, Key, blob},
};
use tokio::sync::{mpsc, oneshot};

use super::{
    Shared,
    cache::entry_bytes,
    format::{self, RECORD_BYTES, Records},
};
use crate::{
    environment::Environment,
    sabotage,
    types::{
        TypeConfig,
        alias::{Entry, LogId, Vote},
    },
};

/// The most operations that share a sync. Far more than arrive during one.
const BATCH_OPS_MAX: usize = 4096;

/// How long a new commit index waits for another operation to be written with.
const COMMITTED_WAIT: Duration = Duration::from_millis(100);

/// The bytes of records after which an engine batch is written and the next one begins. Smaller
/// than the space that the log preallocates.
const BATCH_BYTES_MAX: usize = 4 << 20;
/// The interval of checks for free disk space.
const SPACE_RETRY: Duration = Duration::from_millis(100);

/// An operation on the log. Executed strictly in the order of arrival.
pub(super) enum Op<E: Environment> {
    Append { entries: Vec<Entry>, callback: IOFlushed<TypeConfig<E>> },
    Vote { vote: Vote, done: Done },
    Truncate { next: u64, done: Done },
    Purge { upto: LogId, done: Done },
    Sync { done: Done },
    // Answered at once, with the key of the first copied record. A later sync makes it durable.
    Copy { after: u64, done: oneshot::Sender<Result<u64>> },
}

type Done = oneshot::Sender<io::Result<()>>;

/// The receiver of an operation's result.
enum Waiter<E: Environment> {
    Append(IOFlushed<TypeConfig<E>>),
    Other(Done),
}

impl<E: Environment> Waiter<E> {
    fn complete(self, result: io::Result<()>) {
        match self {
            Self::Append(callback) => callback.io_completed(result),
            // The receiver is gone if the core has stopped.
            Self::Other(done) => drop(done.send(result)),
        }
    }
}

/// Passes operations to the writer in batches. It yields once before it passes a batch on: this
/// lets the leader send the entries to the other members before its own sync begins, and operations
/// that arrive in between share the sync.
pub(super) async fn coalesce_ops<E: Environment>(
    mut ops: mpsc::UnboundedReceiver<Op<E>>,
    batches: mpsc::UnboundedSender<Vec<Op<E>>>,
) {
    let mut batch = Vec::new();
    while ops.recv_many(&mut batch, BATCH_OPS_MAX).await > 0 {
        coalesce(&mut batch, BATCH_OPS_MAX, || ops.try_recv().ok()).await;
        // The writer has stopped after a failure. The callers see that their operations are
        // dropped.
        if batches.send(std::mem::take(&mut batch)).is_err() {
            return;
        }
    }
}

/// Hides the type of a future, like [`Environment::offload`] but without an allocation.
fn sendable<T>(future: impl Future<Output = T> + Send) -> impl Future<Output = T> + Send {
    future
}

/// Runs until the log store is dropped, or until a write fails. After a failure all pending
/// operations get the error, and later ones find the channel closed.
pub(super) async fn run<E: Environment>(
    shared: Arc<Shared<E>>,
    mut records: Records,
    mut ops: mpsc::UnboundedReceiver<Vec<Op<E>>>,
) {
    while let Some(taken) = next_ops(&shared, &mut ops).await {
        let (engine, shared_by_write) = (shared.engine.clone(), shared.clone());
        let taken = if sabotage::active(sabotage::ACK_BEFORE_SYNC) {
            acknowledge_and_wait(&mut ops, taken).await
        } else {
            taken
        };
        let committed = shared.cache.lock().unwritten_committed();
        let write = move || {
            let mut commit = GroupCommit::new(&*engine, &shared_by_write.fails_when_full, records);
            let result = commit.write(taken, committed);
            (commit.records, commit.waiters, commit.synced, commit.written, result)
        };
        shared.write_steps.fetch_add(1, Ordering::Relaxed);
        let began = TypeConfig::<E>::now();
        let (kept, waiters, synced, written, result) = sendable(E::blocking_in_writer(write)).await;
        shared.write_steps.fetch_add(1, Ordering::Relaxed);
        records = kept;
        match result {
            Ok(()) => {
                {
                    let mut cache = shared.cache.lock();
                    if synced {
                        cache.stats.syncs += 1;
                        cache.stats.sync_time += TypeConfig::<E>::now() - began;
                    }
                    cache.committed_written = committed.or(cache.committed_written);
                    if let Some(next) = written {
                        cache.set_written(next);
                        shared.recent_syncs.record(next, began);
                    }
                }
                waiters.into_iter().for_each(|waiter| waiter.complete(Ok(())));
            }
            Err(_) if sabotage::active(sabotage::IGNORE_FAILED_SYNC) => {
                waiters.into_iter().for_each(|waiter| waiter.complete(Ok(())));
            }
            Err(error) => {
                tracing::error!(%error, "writing the log failed; this node must stop");
                let text = error.to_string();
                for waiter in waiters {
                    waiter.complete(Err(io::Error::other(text.clone())));
                }
                return;
            }
        }
    }
}

/// Waits for operations. `None` once the log store is dropped.
///
/// An empty list is a batch, too: the commit index, which arrives soon after its entry, is written
/// with the next operation, or by itself after `COMMITTED_WAIT`.
async fn next_ops<E: Environment>(
    shared: &Shared<E>,
    ops: &mut mpsc::UnboundedReceiver<Vec<Op<E>>>,
) -> Option<Vec<Op<E>>> {
    let mut taken = if shared.cache.lock().is_settled() {
        ops.recv().await?
    } else {
        match TypeConfig::<E>::timeout(COMMITTED_WAIT, ops.recv()).await {
            Ok(received) => received?,
            Err(_) => return Some(Vec::new()),
        }
    };
    while taken.len() < BATCH_OPS_MAX
        && let Ok(more) = ops.try_recv()
    {
        taken.extend(more);
    }
    Some(taken)
}

/// A group commit: the operations that share a sync.
struct GroupCommit<'a, E: Environment> {
    engine: &'a dyn Engine,
    fails_when_full: &'a AtomicBool,
    records: Records,
    batch: Batch,
    /// Bytes of the entries in the batch.
    batch_bytes: usize,
    /// Entries that are not in a record yet.
    open: Vec<Entry>,
    open_bytes: usize,
    waiters: Vec<Waiter<E>>,
    synced: bool,
    /// The end of the log after this write, if it changed.
    written: Option<u64>,
}

impl<'a, E: Environment> GroupCommit<'a, E> {
    fn new(engine: &'a dyn Engine, fails_when_full: &'a AtomicBool, records: Records) -> Self {
        Self {
            engine,
            fails_when_full,
            records,
            batch: Batch::default(),
            batch_bytes: 0,
            open: Vec::new(),
            open_bytes: 0,
            waiters: Vec::new(),
            synced: false,
            written: None,
        }
    }

    fn write(&mut self, ops: Vec<Op<E>>, committed: Option<LogId>) -> Result<()> {
        let mut durable = false;
        let mut failed = None;
        for op in ops {
            // After a failure the other operations are not executed; they only get the error.
            let result = match op {
                Op::Append { entries, callback } => {
                    durable = true;
                    self.waiters.push(Waiter::Append(callback));
                    self.append(entries)
                }
                Op::Vote { vote, done } => {
                    durable = true;
                    self.waiters.push(Waiter::Other(done));
                    format::put_vote(&mut self.batch, &vote)
                }
                Op::Truncate { next, done } => {
                    durable = true;
                    self.waiters.push(Waiter::Other(done));
                    self.truncate(next)
                }
                Op::Purge { upto, done } => {
                    self.waiters.push(Waiter::Other(done));
                    self.purge(upto)
                }
                Op::Sync { done } => {
                    durable = true;
                    self.waiters.push(Waiter::Other(done));
                    Ok(())
                }
                Op::Copy { after, done } => self.copy(after).map(|first| drop(done.send(first))),
            };
            failed = failed.or(result.err());
        }
        if let Some(error) = failed {
            return Err(error);
        }
        self.close_record()?;
        if let Some(committed) = committed {
            format::put_committed(&mut self.batch, committed)?;
        }
        self.flush_batch()?;
        if durable {
            self.engine.sync()?;
            self.synced = true;
        }
        Ok(())
    }

    fn append(&mut self, entries: Vec<Entry>) -> Result<()> {
        self.open.reserve(entries.len());
        for entry in entries {
            let bytes = entry_bytes(&entry);
            let follows = self.open.last().is_none_or(|last| last.index() + 1 == entry.index());
            if !follows || self.open_bytes + bytes > RECORD_BYTES {
                self.close_record()?;
            }
            self.open_bytes += bytes;
            self.open.push(entry);
        }
        Ok(())
    }

    fn close_record(&mut self) -> Result<()> {
        let (Some(first), Some(last)) = (self.open.first(), self.open.last()) else {
            return Ok(());
        };
        let (first, last) = (first.index(), last.index());
        format::put_record(&mut self.batch, &self.open)?;
        self.records.insert(first, last);
        self.written = Some(last + 1);
        self.open.clear();
        self.batch_bytes += std::mem::take(&mut self.open_bytes);
        match self.batch_bytes >= BATCH_BYTES_MAX {
            true => self.flush_batch(),
            false => Ok(()),
        }
    }

    /// Removes all entries from an index on: whole records, and the end of a record that contains
    /// the index.
    fn truncate(&mut self, next: u64) -> Result<()> {
        self.close_record()?;
        self.flush_batch()?;
        let cut: Vec<(u64, u64)> = self
            .records
            .iter()
            .rev()
            .take_while(|(_, last)| **last >= next)
            .map(|(first, last)| (*first, *last))
            .collect();
        for (first, _) in cut {
            let mut kept = match first < next {
                true => format::read_record(self.engine, first)?,
                false => Vec::new(),
            };
            blob::delete(self.engine, &mut self.batch, Key::LogEntries(first))?;
            self.records.remove(&first);
            kept.retain(|entry| entry.index() < next);
            if let Some(last) = kept.last() {
                self.records.insert(first, last.index());
                format::put_record(&mut self.batch, &kept)?;
            }
        }
        self.written = Some(next);
        Ok(())
    }

    /// Removes whole records up to an index. A record that also holds later entries stays without
    /// the commands of its purged part, which reads skip.
    fn purge(&mut self, upto: LogId) -> Result<()> {
        self.close_record()?;
        self.flush_batch()?;
        while let Some(record) = self.records.first_entry() {
            if *record.get() > upto.index {
                break;
            }
            blob::delete(self.engine, &mut self.batch, Key::LogEntries(*record.key()))?;
            record.remove();
        }
        if let Some((&first, _)) = self.records.range(..=upto.index).next() {
            match format::blank_purged(self.engine, &mut self.batch, first, upto.index) {
                // `node::upkeep::log_scrub` finds it, and purges the whole record.
                Err(error) if error.is_damage() => {}
                blanked => blanked?,
            }
        }
        format::put_purged(&mut self.batch, upto)
    }

    /// Writes the records with entries after an index again. Returns the key of the first one, or
    /// as the inner error the reason why one is unreadable, which must not stop the writer.
    fn copy(&mut self, after: u64) -> Result<Result<u64>> {
        self.close_record()?;
        self.flush_batch()?;
        let later = self.records.iter().rev().take_while(|(_, last)| **last > after);
        let firsts: Vec<u64> = later.map(|(first, _)| *first).collect();
        for first in &firsts {
            match format::read_record(self.engine, *first) {
                Ok(entries) => format::replace_record(self.engine, &mut self.batch, entries)?,
                Err(error) => return Ok(Err(error)),
            }
            self.flush_batch()?;
        }
        Ok(Ok(firsts.last().copied().unwrap_or(after + 1)))
    }

    /// Writes earlier operations, so that operations that read the engine see them.
    fn flush_batch(&mut self) -> Result<()> {
        self.batch_bytes = 0;
        if self.batch.is_empty() {
            return Ok(());
        }
        self.await_space()?;
        self.engine.write(std::mem::take(&mut self.batch))
    }

    /// Waits until there is disk space for the batch. A leader refuses clients long before the disk
    /// is full, so this only happens if something else fills the disk within moments. Pending
    /// operations stay unacknowledged.
    fn await_space(&self) -> Result<()> {
        let bytes = self.batch.bytes() as u64;
        let mut is_logged = false;
        loop {
            match self.engine.allocate(bytes) {
                Err(error) if error.is_full() && !self.fails_when_full.load(Ordering::Acquire) => {
                    if !is_logged {
                        tracing::error!(%error, "the disk is full: the log waits for space");
                        is_logged = true;
                    }
                    std::thread::sleep(SPACE_RETRY);
                }
                other => return other,
            }
        }
    }
}

/// Implements `ACK_BEFORE_SYNC`: acknowledges every append as it arrives, and writes it up to 500
/// ms later. Callbacks without effect replace the real ones. Any other operation ends the delay,
/// because its caller waits for it.
async fn acknowledge_and_wait<E: Environment>(
    ops: &mut mpsc::UnboundedReceiver<Vec<Op<E>>>,
    mut taken: Vec<Op<E>>,
) -> Vec<Op<E>> {
    let mut late = std::pin::pin!(TypeConfig::<E>::sleep(Duration::from_millis(500)));
    let mut kept = Vec::new();
    loop {
        let mut urgent = false;
        for op in taken.drain(..) {
            kept.push(match op {
                Op::Append { entries, callback } => {
                    callback.io_completed(Ok(()));
                    Op::Append { entries, callback: IOFlushed::noop() }
                }
                other @ (Op::Vote { .. }
                | Op::Truncate { .. }
                | Op::Purge { .. }
                | Op::Copy { .. }
                | Op::Sync { .. }) => {
                    urgent = true;
                    other
                }
            });
        }
        if urgent {
            return kept;
        }
        tokio::select! {
            // Without this, tokio polls the branches in random order and a simulation is not
            // repeatable.
            biased;
            () = &mut late => return kept,
            received = ops.recv() => match received {
                Some(more) => taken = more,
                None => return kept,
            },
        }
    }
}
