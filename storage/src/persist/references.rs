//! The stored form of the [index of references](crate::packed::ReferenceIndex).
//!
//! Each full chunk of orders has a record with the hashes of the references that they were sold
//! with. Corrected ones are in the summaries of the cold pages. Checkpoints write the records in
//! the sequence of the chunks, so those of an upgraded store catch up while it sells.

use std::{
    collections::{BTreeMap, BTreeSet},
    ops::Range,
    sync::Arc,
};

use crate::{
    Error, Result,
    disk::{Batch, Engine, Key, Packer, Record, blob, level::REFERENCE_INDEX},
    model::{Order, reference_hash},
    packed::{
        CHUNK_ROWS, Chunk, History,
        cold_amendments::{PageSummaries, PageSummary, orders_of},
        order_chunk,
    },
    state::State,
};

/// The most chunks that one checkpoint reads to index them.
const CHUNKS_INDEXED_MAX: u64 = 64;

/// Each with the place of its order in the chunk.
pub(super) type Hashes = Vec<(u16, u64)>;

pub(super) fn hashes_of(chunk: &Chunk<Arc<Order>>) -> Hashes {
    let rows = (0..).zip(&chunk.rows);
    rows.filter_map(|(at, row)| Some((at, reference_hash(row.reference.as_deref()?)))).collect()
}

fn decode(key: Key, record: &Record) -> Result<Hashes> {
    record.decode(&format!("{key:?}"))
}

/// The number of a state's chunks that have their record.
pub(super) fn stored_chunks(history: &History, state: &State) -> Result<u64> {
    let mut open = 0..full_chunks(state);
    while !open.is_empty() {
        let middle = open.start.midpoint(open.end);
        match history.has_record(Key::References(middle))? {
            true => open.start = middle + 1,
            false => open.end = middle,
        }
    }
    Ok(open.start)
}

/// The number of chunks that are to have a record.
fn full_chunks(state: &State) -> u64 {
    if state.level() >= REFERENCE_INDEX { state.order_count() / CHUNK_ROWS } else { 0 }
}

/// Whether a chunk has the right record. After an erasure it may have further hashes for a while.
pub(super) fn are_of(history: &History, chunk: &Chunk<Arc<Order>>, is_exact: bool) -> Result<bool> {
    let key = Key::References(chunk.first / CHUNK_ROWS);
    let (stored, own) = (decode(key, &history.record(key)?)?, hashes_of(chunk));
    Ok(stored == own || !is_exact && own.iter().all(|one| stored.binary_search(one).is_ok()))
}

/// The record of a full chunk for a snapshot, without erased references.
pub(super) fn export(history: &History, state: &State, number: u64) -> Result<Record> {
    let chunk = match number * CHUNK_ROWS >= state.orders.sales().base() {
        true => Arc::new(state.orders.sales().chunk(number)),
        false if state.orders.has_erased(number) => {
            state.orders.without_erased(history.order_chunk(number)?)
        }
        false => return history.record(Key::References(number)),
    };
    Ok(Record::of(&hashes_of(&chunk)))
}

/// The chunks from `first` on that are in memory, or among the first `reads` others.
pub(super) fn within_reach(state: &State, first: u64, reads: u64) -> Range<u64> {
    let is_behind = first + reads < state.orders.sales().base() / CHUNK_ROWS;
    first..full_chunks(state).min(if is_behind { first + reads } else { u64::MAX })
}

fn add_page(state: &State, summary: &PageSummary, add: &mut dyn FnMut(u64, u64)) {
    for &(order, hash) in summary.references.iter().flatten() {
        state.orders.row_of(order).into_iter().for_each(|row| add(hash, row));
    }
}

fn add_chunk(number: u64, hashes: &Hashes, add: &mut dyn FnMut(u64, u64)) {
    hashes.iter().for_each(|&(at, hash)| add(hash, number * CHUNK_ROWS + u64::from(at)));
}

/// Fills the index of a loaded state.
pub(super) fn load(
    engine: &dyn Engine,
    state: &State,
    pages: &PageSummaries,
    throttle: &mut dyn FnMut(),
) -> Result<()> {
    let (index, sales, mut stored) = (state.reference_index(), state.orders.sales(), 0);
    index.insert_all(|add| {
        for found in blob::scan(engine, Key::References(0)) {
            let (key, record) = found?;
            if key.number() != stored {
                return Err(Error::corrupt(
                    format!("{:?}", Key::References(stored)),
                    "it is missing",
                ));
            }
            add_chunk(stored, &decode(key, &record)?, add);
            stored += 1;
            throttle();
        }
        for number in sales.chunks_from(sales.base()) {
            add_chunk(number, &hashes_of(&sales.chunk(number)), add);
        }
        pages.values().for_each(|summary| add_page(state, summary, add));
        Ok(())
    })?;
    // A snapshot can have a page from before a checkpoint, and a record from after it.
    let lacking = pages.iter().find(|(_, summary)| summary.lacks_references());
    let row =
        lacking.map(|(page, _)| state.orders.numbers().rows_up_to(orders_of(*page).start() - 1));
    index.set_missing(stored.min(row.unwrap_or(u64::MAX) / CHUNK_ROWS)..sales.base() / CHUNK_ROWS);
    Ok(())
}

/// The share of one checkpoint in the index.
pub(super) struct Indexing<'a> {
    history: &'a History,
    state: &'a State,
    /// The number of chunks that have their record already.
    stored: u64,
    /// The chunks that it indexes.
    chunks: Range<u64>,
}

impl<'a> Indexing<'a> {
    pub(super) fn plan(history: &'a History, state: &'a State) -> Result<Self> {
        let stored = stored_chunks(history, state)?;
        let first = state.reference_index().missing().next().map_or(stored, |it| it.min(stored));
        Ok(Self { history, state, stored, chunks: within_reach(state, first, CHUNKS_INDEXED_MAX) })
    }

    /// The cold pages that the checkpoint must write again.
    pub(super) fn outdated_pages(&self) -> BTreeSet<u64> {
        let summaries = self.history.cold_summaries();
        let pages = summaries.range(self.state.orders.pages_of(&self.chunks));
        pages.filter(|(_, summary)| summary.is_outdated()).map(|(page, _)| *page).collect()
    }

    /// Adds the records to a batch. `rewritten` has the chunks from which it removes erased data.
    pub(super) fn write(
        &self,
        (batch, packer): (&mut Batch, &mut Packer),
        mut rewritten: BTreeMap<u64, Hashes>,
        throttle: &mut dyn FnMut(),
    ) -> Result<()> {
        let (engine, index) = (&**self.history.engine(), self.state.reference_index());
        let sales = self.state.orders.sales();
        for number in self.chunks.clone() {
            let hashes = match rewritten.remove(&number) {
                Some(hashes) => hashes,
                None if number * CHUNK_ROWS >= sales.base() => hashes_of(&sales.chunk(number)),
                None => {
                    let chunk = Chunk::read(engine, Key::Orders(number))?;
                    if let Some(record) = order_chunk::divided(&chunk, packer)? {
                        blob::put(engine, batch, Key::Orders(number), &record)?;
                    }
                    hashes_of(&chunk)
                }
            };
            if index.missing().contains(&number) {
                add_chunk(number, &hashes, &mut |hash, row| index.insert(hash, row));
            }
            blob::put(engine, batch, Key::References(number), &Record::of(&hashes))?;
            throttle();
        }
        rewritten.range(..self.stored).try_for_each(|(number, hashes)| {
            blob::put(engine, batch, Key::References(*number), &Record::of(hashes))
        })
    }

    /// Lets searches rely on the index for its chunks, after the batch was written.
    pub(super) fn finish(self) {
        let (index, summaries) = (self.state.reference_index(), self.history.cold_summaries());
        for (_, summary) in summaries.range(self.state.orders.pages_of(&self.chunks)) {
            add_page(self.state, summary, &mut |hash, row| index.insert(hash, row));
        }
        let missing = index.missing();
        index.set_missing(missing.start.max(self.chunks.end)..missing.end);
    }
}
