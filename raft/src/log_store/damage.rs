//! Finds damage in the log of a running node, and writes again what it has in memory.

use std::{io, ops::Range};

use pygmy_storage::{
    Result,
    disk::{KEY_BYTES, codec},
};
use tokio::sync::oneshot;

use super::{LogStore, READ_BYTES_MAX, format, writer::Op};
use crate::environment::Environment;

/// The records that a check reads in one step.
const RECORDS_PER_STEP: usize = 256;

impl<E: Environment> LogStore<E> {
    /// Compares the files and the records with their checksums. Blocks on the disk. Calls
    /// `continues` between the steps, and ends if that returns `false`.
    pub(crate) fn check(&self, continues: &mut dyn FnMut() -> bool) -> Result<()> {
        let engine = &self.shared.engine;
        engine.check(continues)?;
        // The engine copies a damaged record into an intact frame when it reclaims space.
        for (number, pair) in engine.scan(&([0; KEY_BYTES]..=[u8::MAX; KEY_BYTES])).enumerate() {
            codec::unseal_body(&pair?.1, "a record of the log")?;
            if number.is_multiple_of(RECORDS_PER_STEP) && !continues() {
                break;
            }
        }
        Ok(())
    }

    /// Whether each of these entries is in memory, or intact on the disk. Blocks on the disk.
    pub(crate) fn can_read(&self, Range { mut start, end }: Range<u64>) -> bool {
        let end = end.min(self.shared.cache.lock().first_index());
        while start < end {
            match format::read(&*self.shared.engine, start, end, READ_BYTES_MAX) {
                Ok(entries) if !entries.is_empty() => start += entries.len() as u64,
                Ok(_) | Err(_) => return false,
            }
        }
        true
    }

    /// Writes the vote, the commit index and the purged index again.
    pub(crate) async fn rewrite_metadata(&self) -> io::Result<()> {
        {
            // Under the lock, so that no newer value is queued before these.
            let mut cache = self.shared.cache.lock();
            cache.committed_written = None;
            let done = || oneshot::channel().0;
            let vote = cache.vote.map(|vote| Op::Vote { vote, done: done() });
            let purge = cache.purged.map(|upto| Op::Purge { upto, done: done() });
            vote.into_iter().chain(purge).try_for_each(|op| self.submit(op))?;
        }
        self.sync().await
    }
}
