//! The idempotency records of a state: a [stub](stubs) of each one and the newest whole ones
//! in memory, the others in packed chunks. No outcome depends on which ones are in memory.

mod index;
mod stubs;
mod subjects;

use std::{
    collections::BTreeMap,
    num::Wrapping,
    ops::{Index, Range},
    sync::Arc,
};

pub(crate) use self::{index::*, stubs::*, subjects::*};
use super::{Effects, State, table::move_dirty};
use crate::{
    Result,
    disk::{Level, level::DATED_CLAIMS},
    model::{Hashed, KeyCounters, KeyRecord, LogIndex, LogTimeMs, Pool},
    packed::{CHUNK_ROWS, Chunk, History, Sequence, UndoLog},
};

/// The fewest whole records of a pool that stay in memory. They answer the retries after a
/// fail-over.
pub(crate) const RECENT_KEYS: u64 = 4096;

/// The idempotency records of a state. An index by [`Pool`] gives their stubs.
#[derive(Debug, Clone)]
pub(crate) struct KeyRecords {
    stubs: [Stubs; 2],
    /// For each pool: no record of a later entry than this one was pruned. Maintained from the
    /// level [`DATED_CLAIMS`] on.
    pruned_up_to: [LogIndex; 2],
    /// The whole records. Those before them fill packed chunks.
    recent: [Sequence<KeyRecord>; 2],
    /// Derived: for each full chunk.
    summaries: imbl::OrdMap<u64, Arc<SubjectSummary>>,
    /// The changed records that no checkpoint has yet, with the log index of the change.
    changed: imbl::OrdMap<u64, (LogIndex, KeyRecord)>,
    /// The records that were changed after this state.
    undo: UndoLog<KeyRecord>,
    sum: Wrapping<u128>,
    /// The records that the current entry has changed.
    dirty: Vec<u64>,
}

/// A change of some records of one chunk, prepared without an effect.
#[derive(Debug)]
pub(crate) struct ChunkChange {
    chunk: u64,
    /// Each with its number, before and after.
    rows: Vec<(u64, KeyRecord, KeyRecord)>,
    summary: Arc<SubjectSummary>,
}

fn numbers_of(chunk: u64) -> Range<u64> {
    chunk * CHUNK_ROWS..(chunk + 1) * CHUNK_ROWS
}

impl KeyRecords {
    /// No records, after this many of clients and with these counters.
    pub(crate) fn starting_at(client_base: u64, counters: KeyCounters) -> Self {
        let bases = [client_base, Pool::Generated.first() + counters.generated_pruned];
        Self {
            stubs: bases.map(Stubs::starting_at),
            pruned_up_to: counters.pruned_up_to,
            recent: bases.map(|base| Sequence::with_rows(base, [])),
            summaries: imbl::OrdMap::new(),
            changed: imbl::OrdMap::new(),
            undo: UndoLog::default(),
            sum: Wrapping(0),
            dirty: Vec::new(),
        }
    }

    pub(crate) fn counters(&self) -> KeyCounters {
        let (generated, first) = (&self[Pool::Generated], Pool::Generated.first());
        KeyCounters {
            generated_pruned: generated.base() - first,
            generated: generated.next() - first,
            pruned_up_to: self.pruned_up_to,
        }
    }

    /// The number of records in both pools.
    pub(crate) fn count(&self) -> u64 {
        self.stubs.iter().map(Stubs::count).sum()
    }

    /// The number of records that were ever stored.
    pub(crate) fn stored(&self) -> u64 {
        self[Pool::Client].next() + (self[Pool::Generated].next() - Pool::Generated.first())
    }

    /// Whether a record exists, and is not pruned.
    pub(crate) fn contains(&self, number: u64) -> bool {
        let stubs = &self[Pool::of(number)];
        (stubs.base()..stubs.next()).contains(&number)
    }

    /// All stubs with their numbers, in the order of these.
    pub(crate) fn stubs(&self) -> impl Iterator<Item = (u64, Stub)> {
        self.stubs.iter().flat_map(Stubs::iter)
    }

    /// The whole records of a pool that are in memory.
    pub(crate) fn recent(&self, pool: Pool) -> &Sequence<KeyRecord> {
        &self.recent[pool as usize]
    }

    /// The chunks with the records of a pool.
    pub(crate) fn chunks(&self, pool: Pool) -> Range<u64> {
        self.recent(pool).chunks_from(self[pool].base())
    }

    /// The chunks of a pool whose records have left memory.
    pub(crate) fn evicted(&self, pool: Pool) -> Range<u64> {
        self[pool].base() / CHUNK_ROWS..self.recent(pool).base() / CHUNK_ROWS
    }

    /// Adds a record and returns its number.
    pub(crate) fn push(&mut self, pool: Pool, record: KeyRecord) -> u64 {
        let (stub, recent) = (Stub::of(&record), &mut self.recent[pool as usize]);
        self.stubs[pool as usize].push(stub);
        let number = recent.push(record);
        if (number + 1).is_multiple_of(CHUNK_ROWS) {
            let summary = SubjectSummary::of(recent.from(number + 1 - CHUNK_ROWS));
            self.summaries.insert(number / CHUNK_ROWS, Arc::new(summary));
        }
        self.sum += stub.hash;
        number
    }

    /// Removes the oldest record of a pool, in a cluster of this level.
    pub(crate) fn pop(&mut self, pool: Pool, level: Level) {
        let (stubs, recent) = (&mut self.stubs[pool as usize], &mut self.recent[pool as usize]);
        let Some(stub) = stubs.pop() else { return };
        if recent.base() < stubs.base() {
            recent.pop();
        }
        if stubs.base().is_multiple_of(CHUNK_ROWS) {
            self.summaries.remove(&(stubs.base() / CHUNK_ROWS - 1));
        }
        self.sum -= stub.hash;
        if level >= DATED_CLAIMS {
            self.pruned_up_to[pool as usize] = stub.date.index;
        }
    }

    /// Accounts for the records that were pruned before this log index enabled dated claims.
    pub(crate) fn begin_dating(&mut self, index: LogIndex) {
        if self[Pool::Client].base() > 0 {
            let oldest = self[Pool::Client].oldest().map_or(index, |date| date.index);
            self.pruned_up_to[Pool::Client as usize] = oldest;
        }
    }

    pub(super) fn sum(&self) -> u128 {
        self.sum.0
    }

    pub(super) fn take_dirty(&mut self, effects: &mut Effects) {
        move_dirty(&mut self.dirty, &mut effects.keys, |id| id);
    }

    /// Evicts the records of each pool below a number, which a checkpoint at a log index has.
    pub(crate) fn evict_packed(&mut self, packed: [u64; 2], index: LogIndex) {
        for (recent, packed) in self.recent.iter_mut().zip(packed) {
            recent.evict_packed(packed, RECENT_KEYS);
        }
        let unwritten = self.changed.iter().filter(|(_, (changed, _))| *changed > index);
        self.changed = unwritten.map(|(number, row)| (*number, row.clone())).collect();
        self.undo.begin_segment();
    }

    /// Evicts all full chunks of a pool, which were just read from the engine.
    pub(crate) fn evict_loaded(&mut self, pool: Pool) {
        self.recent[pool as usize].evict_packed(u64::MAX, 0);
    }

    /// A record that is not pruned, for the newest state. May wait for the disk.
    pub(crate) fn get(&self, number: u64, history: Option<&History>) -> Result<KeyRecord> {
        let changed = || self.changed.get(&number).map(|(_, record)| record);
        match self.recent(Pool::of(number)).get(number).or_else(changed) {
            Some(record) => Ok(record.clone()),
            None => History::required(history)?.key_record(number),
        }
    }

    /// Whether the engine has had a chunk as this state has it, without pruned records, since this
    /// state was the newest.
    pub(crate) fn is_as_packed(&self, chunk: u64) -> bool {
        let numbers = numbers_of(chunk);
        self.contains(numbers.start)
            && self.changed.range(numbers.clone()).next().is_none()
            && self.undo.oldest_in(numbers).is_empty()
    }

    /// The records of a chunk, to pack them again. An evicted chunk keeps its pruned ones, because
    /// older views read them.
    ///
    /// Errors: [`Error::Gone`](crate::Error::Gone) if it was deleted, which can happen to views
    /// that are not pinned.
    pub(crate) fn whole_chunk(
        &self,
        chunk: u64,
        history: Option<&History>,
    ) -> Result<Chunk<KeyRecord>> {
        let (numbers, pool) = (numbers_of(chunk), Pool::of(chunk * CHUNK_ROWS));
        if !self.evicted(pool).contains(&chunk) {
            return Ok(self.recent(pool).chunk(chunk));
        }
        let packed = history.map(|history| history.key_chunk(chunk)).transpose()?.flatten();
        let mut packed = History::required(packed)?;
        // After the read, because a change is in the undo log before it is in the engine.
        let mut own = self.undo.oldest_in(numbers.clone());
        own.extend(self.changed.range(numbers).map(|(number, (_, row))| (*number, row.clone())));
        for (number, row) in (packed.first..).zip(&mut packed.rows) {
            if let Some(record) = own.remove(&number) {
                *row = record;
            }
        }
        Ok(packed)
    }

    /// The records of a chunk that are not pruned. Errors: see [`whole_chunk`](Self::whole_chunk).
    pub(crate) fn chunk(&self, chunk: u64, history: Option<&History>) -> Result<Chunk<KeyRecord>> {
        let Chunk { first, rows } = self.whole_chunk(chunk, history)?;
        let base = first.max(self[Pool::of(first)].base());
        let kept = (first..).zip(rows).filter(|(number, _)| *number >= base);
        Ok(Chunk { first: base, rows: kept.map(|(_, record)| record).collect() })
    }

    /// The summary of a chunk; `None` unless it is full.
    pub(crate) fn summary(&self, chunk: u64) -> Option<&SubjectSummary> {
        self.summaries.get(&chunk).map(Arc::as_ref)
    }

    /// The chunks that may have records of these subjects.
    pub(crate) fn chunks_with(&self, subjects: &Subjects<'_>) -> impl Iterator<Item = u64> {
        let chunks = Pool::ALL.into_iter().flat_map(|pool| self.chunks(pool));
        chunks.filter(|chunk| self.summary(*chunk).is_none_or(|summary| summary.may_have(subjects)))
    }

    /// The numbers of the records with personal data of these subjects, of the entries after a log
    /// index. Reads only chunks whose summaries match.
    pub(crate) fn of_subjects_after(
        &self,
        subjects: &Subjects<'_>,
        index: LogIndex,
        history: Option<&History>,
    ) -> Result<Vec<u64>> {
        let mut numbers = Vec::new();
        let mut visit = |(number, record): (u64, &KeyRecord)| {
            if record.index > index && subjects.own(&record.outcome) {
                numbers.push(number);
            }
        };
        for pool in Pool::ALL {
            let recent = self.recent(pool);
            let first = recent.partition_point(|record| record.index <= index);
            (first..).zip(recent.from(first)).for_each(&mut visit);
            for chunk in self.evicted(pool).rev() {
                let summary = self.summary(chunk);
                if summary.is_some_and(|summary| summary.last_index <= index) {
                    break;
                }
                if summary.is_none_or(|summary| summary.may_have(subjects)) {
                    let Chunk { first, rows } = self.chunk(chunk, history)?;
                    (first..).zip(&rows).for_each(&mut visit);
                }
            }
        }
        Ok(numbers)
    }

    /// Prepares the replacement of some records. Numbers of no record are ignored, and so are
    /// records for which `change` returns `None`.
    pub(crate) fn prepare_changes(
        &self,
        numbers: impl IntoIterator<Item = u64>,
        history: Option<&History>,
        change: impl Fn(&KeyRecord) -> Option<KeyRecord>,
    ) -> Result<Vec<ChunkChange>> {
        let mut by_chunk: BTreeMap<u64, Vec<u64>> = BTreeMap::new();
        for number in numbers.into_iter().filter(|number| self.contains(*number)) {
            by_chunk.entry(number / CHUNK_ROWS).or_default().push(number);
        }
        let prepare = |(chunk, numbers): (u64, Vec<u64>)| {
            let Chunk { first, rows: mut records } = self.chunk(chunk, history)?;
            let mut rows = Vec::new();
            for (number, record) in (first..).zip(&mut records) {
                if let Some(after) = numbers.contains(&number).then(|| change(record)).flatten() {
                    rows.push((number, std::mem::replace(record, after.clone()), after));
                }
            }
            // Otherwise each later search for the same subjects would read the chunk again.
            let summary = SubjectSummary::of(records.iter());
            Ok(ChunkChange { chunk, rows, summary: Arc::new(summary) })
        };
        by_chunk.into_iter().map(prepare).collect()
    }

    /// Applies a change at a log index.
    pub(crate) fn change(&mut self, index: LogIndex, change: &ChunkChange) {
        if let Some(summary) = self.summaries.get_mut(&change.chunk) {
            *summary = Arc::clone(&change.summary);
        }
        for (number, before, after) in change.rows.iter().cloned() {
            let (pool, hash) = (Pool::of(number) as usize, after.hash());
            self.sum += hash;
            self.sum -= self.stubs[pool].replace_hash(number, hash);
            self.dirty.push(number);
            match self.recent[pool].get_mut(number) {
                Some(record) => record.clone_from(&after),
                None => self.undo.add(number, before),
            }
            // Also one in memory: a checkpoint from before the change can lead to its eviction.
            self.changed.insert(number, (index, after));
        }
    }
}

impl Default for KeyRecords {
    fn default() -> Self {
        Self::starting_at(0, KeyCounters::default())
    }
}

impl Index<Pool> for KeyRecords {
    type Output = Stubs;

    fn index(&self, pool: Pool) -> &Self::Output {
        &self.stubs[pool as usize]
    }
}

impl State {
    /// The number of idempotency records.
    pub fn key_count(&self) -> u64 {
        self.keys.count()
    }

    /// How long the keys of clients are kept, if `key_limit` removes them before their retention
    /// ends: the age of the oldest one.
    pub fn shortened_key_retention_ms(&self) -> Option<LogTimeMs> {
        let age_ms = self.log_time_ms.saturating_sub(self.keys[Pool::Client].oldest()?.at_ms);
        let is_shortened = self.keys[Pool::Client].count() >= self.policy().key_limit
            && age_ms < self.policy().key_retention_ms;
        is_shortened.then_some(age_ms)
    }
}
