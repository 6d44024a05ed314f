//! The index of the packed history: for each chunk a summary of the items, customers, references
//! and times in it.
//!
//! A sale writes no index record. The checkpoint that completes a chunk of orders or ledger rows
//! writes its summary in the same batch. All summaries stay in memory, and snapshots contain them.
//! They are derived data: a summary that is missing at a start is rebuilt from its chunk.
//!
//! Summaries of earlier versions have fewer keys. Once the cluster has the feature level for more,
//! each checkpoint builds a few old summaries again. Until then, a search reads their chunks.

use std::{
    cmp::Ordering,
    collections::{BTreeMap, BTreeSet},
    ops::Range,
    sync::{Arc, Mutex, PoisonError},
};

use super::{
    CHUNK_ROWS, Chunk, Indexed, Packed, Sequence, Summaries, Summary,
    stock_references::StockReferences, summary::Detail,
};
use crate::{
    Error, Result,
    disk::{Batch, Engine, Key, Level, Record, blob},
    model::{LedgerRow, LogTimeMs, Order},
};

/// Bytes of rebuilt summaries in one batch.
const REBUILD_BATCH_BYTES: usize = 1 << 20;
/// The most old summaries that one checkpoint builds again.
const DETAILED_MAX: usize = 16;

/// The number of chunks that end before a log time.
pub(crate) fn chunks_before(summaries: &Summaries, ms: LogTimeMs) -> u64 {
    let (Ok(place) | Err(place)) =
        summaries.binary_search_by(|summary| summary.last_ms.cmp(&ms).then(Ordering::Greater));
    place as u64
}

/// The summaries of all full chunks. They are only appended, or replaced by ones with more keys or
/// without erased data, so one index serves every view: a view needs those of the chunks that left
/// its memory.
#[derive(Debug, Default)]
pub struct ChunkIndex {
    orders: Mutex<Summaries>,
    ledger: Mutex<Summaries>,
    stock_references: StockReferences,
}

impl ChunkIndex {
    /// Reads the summaries of the packed chunks, and rebuilds missing ones for a cluster of this
    /// feature level. Calls `throttle` after each rebuilt one.
    pub fn load(
        engine: &dyn Engine,
        packed: Packed,
        level: Level,
        throttle: &mut dyn FnMut(),
    ) -> Result<Self> {
        let orders = load::<Order>(engine, packed.orders, level, throttle)?;
        let ledger = load::<LedgerRow>(engine, packed.ledger, level, throttle)?;
        let stock_references = StockReferences::of(&ledger);
        Ok(Self { orders: Mutex::new(orders), ledger: Mutex::new(ledger), stock_references })
    }

    /// The summaries of the orders.
    pub fn orders(&self) -> Summaries {
        self.orders.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// The summaries of the ledger.
    pub fn ledger(&self) -> Summaries {
        self.ledger.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Whether the next checkpoints have old summaries to build again. They begin with the newest.
    pub fn lacks_detail(&self, level: Level) -> bool {
        let lacks = |all: Summaries, wanted| all.front().is_some_and(|it| it.detail() < wanted);
        lacks(self.ledger(), Detail::at::<LedgerRow>(level))
            || lacks(self.orders(), Detail::at::<Order>(level))
    }

    /// Those of some summarized chunks of the ledger in which a row that is no sale may have a
    /// reference.
    pub(crate) fn ledger_chunks_with(&self, reference: &str, chunks: Range<u64>) -> BTreeSet<u64> {
        self.stock_references.find(reference, &self.ledger(), chunks)
    }

    /// The same for the parts of the reference with this spelling, in indexed chunks.
    pub(crate) fn ledger_chunks_with_parts(
        &self,
        spelling: &str,
        chunks: Range<u64>,
    ) -> BTreeSet<u64> {
        self.stock_references.find_parts(spelling, chunks)
    }

    /// Adds the summaries of newly completed chunks to the batch of a checkpoint, and more keys to
    /// a few old ones. They take effect with [`extend`](Self::extend), when the batch is durable.
    /// Calls `throttle` after each old one.
    pub(crate) fn add_summaries(
        &self,
        engine: &dyn Engine,
        batch: &mut Batch,
        sales: &Sequence<Arc<Order>>,
        ledger: &Sequence<Arc<LedgerRow>>,
        level: Level,
        throttle: &mut dyn FnMut(),
    ) -> Result<NewSummaries> {
        let orders = self.orders();
        Ok(NewSummaries {
            orders: add_summaries(batch, sales, orders.len() as u64, level)?,
            ledger: add_summaries(batch, ledger, self.ledger().len() as u64, level)?,
            replaced: add_detail::<Order>(engine, batch, &orders, level, throttle)?,
            replaced_in_ledger: add_detail::<LedgerRow>(
                engine,
                batch,
                &self.ledger(),
                level,
                throttle,
            )?,
        })
    }

    /// Adds summaries that a checkpoint has made durable.
    pub(crate) fn extend(&self, new_summaries: NewSummaries) {
        let NewSummaries { orders, ledger, replaced, replaced_in_ledger } = new_summaries;
        for summary in ledger.iter().chain(replaced_in_ledger.iter().map(|(_, summary)| summary)) {
            self.stock_references.add(summary);
        }
        for (all, new, replaced) in
            [(&self.orders, orders, replaced), (&self.ledger, ledger, replaced_in_ledger)]
        {
            let mut all = all.lock().unwrap_or_else(PoisonError::into_inner);
            replaced.into_iter().for_each(|(place, summary)| all[place] = summary);
            all.extend(new);
        }
    }
}

/// A new summary of a chunk, with its place among the summaries.
pub(crate) type Replaced = (usize, Arc<Summary>);

/// The summaries in the batch of a checkpoint.
pub(crate) struct NewSummaries {
    orders: Vec<Arc<Summary>>,
    ledger: Vec<Arc<Summary>>,
    /// Old summaries of orders that were replaced, each with its place.
    pub(crate) replaced: Vec<Replaced>,
    replaced_in_ledger: Vec<Replaced>,
}

fn add_summaries<T: Indexed>(
    batch: &mut Batch,
    sequence: &Sequence<Arc<T>>,
    from: u64,
    level: Level,
) -> Result<Vec<Arc<Summary>>> {
    let full = from..sequence.next() / CHUNK_ROWS;
    let summarize = |number| {
        let summary = Summary::for_level(&sequence.chunk(number), level);
        put(batch, T::summary(number), &summary)?;
        Ok(Arc::new(summary))
    };
    full.map(summarize).collect()
}

/// Adds keys to the newest summaries that lack some. All later summaries have them.
fn add_detail<T: Indexed>(
    engine: &dyn Engine,
    batch: &mut Batch,
    summaries: &Summaries,
    level: Level,
    throttle: &mut dyn FnMut(),
) -> Result<Vec<Replaced>> {
    let wanted = Detail::at::<T>(level);
    let order = |summary: &Arc<Summary>| match summary.detail() >= wanted {
        true => Ordering::Greater,
        false => Ordering::Less,
    };
    let end = summaries.binary_search_by(order).unwrap_or_else(|place| place);
    let mut replaced = Vec::new();
    for place in end.saturating_sub(DETAILED_MAX)..end {
        let number = place as u64;
        let chunk: Chunk<Arc<T>> = Chunk::read(engine, T::chunk(number))?;
        let summary = Summary::for_level(&chunk, level);
        blob::put(engine, batch, T::summary(number), &Record::of(&summary))?;
        replaced.push((place, Arc::new(summary)));
        throttle();
    }
    Ok(replaced)
}

fn put(batch: &mut Batch, key: Key, summary: &Summary) -> Result<()> {
    // A full chunk never changes, so a stored summary is the same.
    blob::put_new(batch, key, &Record::of(summary))
}

fn load<T: Indexed>(
    engine: &dyn Engine,
    packed: u64,
    level: Level,
    throttle: &mut dyn FnMut(),
) -> Result<Summaries> {
    let mut stored = BTreeMap::new();
    for record in blob::scan(engine, T::summary(0)) {
        let (key, record) = record?;
        stored.insert(key, record.decode::<Summary>(&format!("{key:?}"))?);
    }
    let mut summaries = Summaries::new();
    let mut batch = Batch::default();
    let mut is_rebuilt = false;
    for number in 0..packed / CHUNK_ROWS {
        let key = T::summary(number);
        let summary = match stored.remove(&key) {
            Some(summary) if summary.first == number * CHUNK_ROWS => summary,
            Some(_) => {
                return Err(Error::corrupt(
                    format!("{key:?}"),
                    "it is the summary of another chunk",
                ));
            }
            None => {
                let chunk: Chunk<Arc<T>> = Chunk::read(engine, T::chunk(number))?;
                let summary = Summary::for_level(&chunk, level);
                put(&mut batch, key, &summary)?;
                is_rebuilt = true;
                throttle();
                summary
            }
        };
        summaries.push_back(Arc::new(summary));
        if batch.bytes() >= REBUILD_BATCH_BYTES {
            engine.write(std::mem::take(&mut batch))?;
        }
    }
    if is_rebuilt {
        engine.write(batch)?;
        engine.sync()?;
    }
    Ok(summaries)
}
