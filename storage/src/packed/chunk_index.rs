//! The index of the packed history: for each chunk a summary of the items, customers, references
//! and times in it.
//!
//! A sale writes no index record. The checkpoint that completes a chunk of orders or ledger rows
//! writes its summary in the same batch. All summaries stay in memory, and snapshots contain them.
//! They are derived data: a summary that is missing at a start is rebuilt from its chunk.
//!
//! Summaries of earlier versions have no references of orders. Once the cluster has the feature
//! level for them, each checkpoint adds them to a few old summaries. A look-up by reference reads
//! the other chunks.

use std::{
    cmp::Ordering,
    collections::BTreeMap,
    ops::Range,
    sync::{Arc, Mutex, PoisonError},
};

use serde::{Deserialize, Serialize, de::DeserializeOwned};

use super::{CHUNK_ROWS, Chunk, Packed, Sequence};
use crate::{
    Error, Result,
    disk::{
        Batch, Engine, Filter, Key, Level, Record, Since, blob,
        level::{FACTS, INDEXED_REFERENCES},
    },
    model::{
        Imported, LedgerRow, LogTimeMs, Order, Source, customer_key, item_key, reference_keys,
    },
};

/// Bytes of rebuilt summaries in one batch.
const REBUILD_BATCH_BYTES: usize = 1 << 20;
/// The most old summaries that one checkpoint adds references to.
const REFERENCES_ADDED_MAX: usize = 16;

/// A row of an indexed history.
pub trait Indexed: DeserializeOwned {
    /// Whether summaries have the references of the rows, too.
    const HAS_REFERENCES: bool;

    /// The key of a chunk of these rows.
    fn chunk(number: u64) -> Key;

    /// The key of a chunk's summary.
    fn summary(number: u64) -> Key;

    /// Its log time, which never decreases from row to row.
    fn at_ms(&self) -> LogTimeMs;

    /// Adds its keys for the filter.
    fn add_keys(&self, keys: &mut Vec<u64>);

    /// The client's reference.
    fn reference(&self) -> Option<&str>;

    /// Its own dates, if it is from the time before the store.
    fn imported(&self) -> Option<&Imported> {
        None
    }

    /// Its actor, channel and own time.
    #[doc(hidden)]
    fn source(&self) -> Option<&Source> {
        None
    }
}

impl Indexed for Order {
    const HAS_REFERENCES: bool = true;

    fn chunk(number: u64) -> Key {
        Key::Orders(number)
    }

    fn summary(number: u64) -> Key {
        Key::OrderSummary(number)
    }

    fn at_ms(&self) -> LogTimeMs {
        self.placed_ms
    }

    fn add_keys(&self, keys: &mut Vec<u64>) {
        keys.extend(self.lines.iter().map(|line| item_key(line.item)));
        keys.extend(self.customer.as_deref().map(customer_key));
        keys.extend(self.imported.iter().flat_map(|past| Imported::filter_keys(past.key)));
    }

    fn imported(&self) -> Option<&Imported> {
        self.imported.as_deref()
    }

    fn reference(&self) -> Option<&str> {
        self.reference.as_deref()
    }

    fn source(&self) -> Option<&Source> {
        Some(&self.source)
    }
}

impl Indexed for LedgerRow {
    const HAS_REFERENCES: bool = false;

    fn chunk(number: u64) -> Key {
        Key::Ledger(number)
    }

    fn summary(number: u64) -> Key {
        Key::LedgerSummary(number)
    }

    fn at_ms(&self) -> LogTimeMs {
        self.at_ms
    }

    fn add_keys(&self, keys: &mut Vec<u64>) {
        keys.push(item_key(self.item));
    }

    fn reference(&self) -> Option<&str> {
        self.reference.as_deref()
    }

    fn source(&self) -> Option<&Source> {
        Some(&self.source)
    }
}

/// The summary of a full chunk.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Summary {
    /// The number of the chunk's first row.
    pub first: u64,
    /// Log time of the first row.
    pub first_ms: LogTimeMs,
    /// Log time of the last row.
    pub last_ms: LogTimeMs,
    /// The items and customers of the rows, and perhaps their references.
    pub filter: Filter,
    /// Whether `filter` has the references.
    #[serde(with = "Since::<4>")]
    pub has_references: bool,
    /// The dates of its imported orders.
    #[serde(with = "Since::<9>")]
    pub imported: Option<ImportedSpan>,
    /// Whether `filter` has both keys of each reference.
    #[doc(hidden)]
    #[serde(with = "Since::<15>")]
    pub has_both_keys: bool,
    /// The earliest time that a client has given to one of the rows.
    #[doc(hidden)]
    #[serde(with = "Since::<15>")]
    pub happened_ms: Option<LogTimeMs>,
}

impl Summary {
    /// The summary of a chunk as in the first release, without references.
    pub fn of<T: Indexed>(chunk: &Chunk<Arc<T>>) -> Self {
        Self::build(chunk, 0)
    }

    /// The summary of a chunk in a cluster of this feature level.
    pub fn for_level<T: Indexed>(chunk: &Chunk<Arc<T>>, level: Level) -> Self {
        Self::build(chunk, keys_per_reference::<T>(level))
    }

    fn keys_per_reference(&self) -> usize {
        usize::from(self.has_references) + usize::from(self.has_both_keys)
    }

    /// Whether a row may have the reference with these keys.
    pub(crate) fn may_have_reference(&self, keys: [u64; 2]) -> bool {
        keys[..self.keys_per_reference()].iter().all(|key| self.filter.may_contain(*key))
    }

    /// Whether it is the summary of a chunk.
    pub(crate) fn is_of<T: Indexed>(&self, chunk: &Chunk<Arc<T>>) -> bool {
        *self == Self::build(chunk, self.keys_per_reference())
    }

    /// The summary of the same chunk after its rows have changed.
    pub(crate) fn rebuilt<T: Indexed>(&self, chunk: &Chunk<Arc<T>>) -> Self {
        Self::build(chunk, self.keys_per_reference())
    }

    /// Whether a scan finds all rows of a chunk with this summary. It may have further keys.
    pub(crate) fn covers<T: Indexed>(&self, chunk: &Chunk<Arc<T>>) -> bool {
        let keys = Self::keys(chunk, self.keys_per_reference());
        let Self { first, first_ms, last_ms, imported, .. } = self.rebuilt(chunk);
        (self.first, self.first_ms, self.last_ms) == (first, first_ms, last_ms)
            && self.imported == imported
            && keys.iter().all(|key| self.filter.may_contain(*key))
    }

    fn keys<T: Indexed>(chunk: &Chunk<Arc<T>>, per_reference: usize) -> Vec<u64> {
        let (mut keys, mut source, mut last) = (Vec::new(), None, None);
        for row in &chunk.rows {
            row.add_keys(&mut keys);
            if let Some(reference) =
                row.reference().filter(|text| last.replace(*text) != Some(text))
            {
                keys.extend(&reference_keys(reference)[..per_reference]);
            }
            if row.source() != source {
                source = row.source();
                keys.extend(source.into_iter().flat_map(Source::keys));
            }
        }
        keys
    }

    fn build<T: Indexed>(chunk: &Chunk<Arc<T>>, per_reference: usize) -> Self {
        let at_ms = |row: Option<&Arc<T>>| row.map_or(0, |row| row.at_ms());
        Self {
            first: chunk.first,
            first_ms: at_ms(chunk.rows.first()),
            last_ms: at_ms(chunk.rows.last()),
            filter: Filter::of(Self::keys(chunk, per_reference)),
            has_references: per_reference > 0,
            has_both_keys: per_reference > 1,
            happened_ms: chunk.rows.iter().filter_map(|row| row.source()?.happened_ms).min(),
            imported: ImportedSpan::of(chunk.rows.iter().filter_map(|row| row.imported())),
        }
    }
}

fn keys_per_reference<T: Indexed>(level: Level) -> usize {
    if level >= FACTS { 2 } else { usize::from(T::HAS_REFERENCES && level >= INDEXED_REFERENCES) }
}

/// The summaries of one history, from the first chunk on without gaps. A clone costs a few
/// pointers.
pub type Summaries = imbl::Vector<Arc<Summary>>;

/// The summaries of all full chunks. They are only appended, or replaced by ones with references or
/// without erased data, so one index serves every view: a view needs those of the chunks that left
/// its memory.
#[derive(Debug, Default)]
pub struct ChunkIndex {
    orders: Mutex<Summaries>,
    ledger: Mutex<Summaries>,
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
        Ok(Self { orders: Mutex::new(orders), ledger: Mutex::new(ledger) })
    }

    /// The summaries of the orders.
    pub fn orders(&self) -> Summaries {
        self.orders.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// The summaries of the ledger.
    pub fn ledger(&self) -> Summaries {
        self.ledger.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Adds the summaries of newly completed chunks to the batch of a checkpoint, and references to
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
            replaced: add_references::<Order>(engine, batch, &orders, level, throttle)?,
            replaced_in_ledger: add_references::<LedgerRow>(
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

/// Adds references to the newest summaries without them. All later summaries have references.
fn add_references<T: Indexed>(
    engine: &dyn Engine,
    batch: &mut Batch,
    summaries: &Summaries,
    level: Level,
    throttle: &mut dyn FnMut(),
) -> Result<Vec<Replaced>> {
    let wanted = keys_per_reference::<T>(level);
    let order = |summary: &Arc<Summary>| match summary.keys_per_reference() >= wanted {
        true => Ordering::Greater,
        false => Ordering::Less,
    };
    let end = summaries.binary_search_by(order).unwrap_or_else(|place| place);
    let mut replaced = Vec::new();
    for place in end.saturating_sub(REFERENCES_ADDED_MAX)..end {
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

/// The imported orders of a chunk.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct ImportedSpan {
    pub(crate) count: u64,
    /// The dates of the first and the last sale.
    pub(crate) first_ms: LogTimeMs,
    pub(crate) last_sale_ms: LogTimeMs,
    /// The date of the last sale or refund.
    pub(crate) last_ms: LogTimeMs,
}

impl ImportedSpan {
    pub(crate) fn of<'a>(orders: impl Iterator<Item = &'a Imported>) -> Option<Self> {
        let spans = orders.map(|Imported { placed_ms, refunds, .. }| Self {
            count: 1,
            first_ms: *placed_ms,
            last_sale_ms: *placed_ms,
            last_ms: refunds.last().map_or(*placed_ms, |refund| refund.at_ms),
        });
        spans.reduce(|one, other| Self {
            count: one.count + other.count,
            first_ms: one.first_ms.min(other.first_ms),
            last_sale_ms: one.last_sale_ms.max(other.last_sale_ms),
            last_ms: one.last_ms.max(other.last_ms),
        })
    }

    /// Whether a sale may be in a period.
    pub(crate) fn has_sales_in(&self, period_ms: &Range<LogTimeMs>) -> bool {
        self.first_ms < period_ms.end && period_ms.start <= self.last_sale_ms
    }

    /// Whether a sale or a refund may be in a period.
    pub(crate) fn has_rows_in(&self, period_ms: &Range<LogTimeMs>) -> bool {
        self.first_ms < period_ms.end && period_ms.start <= self.last_ms
    }

    /// Whether the chunk has no other orders.
    pub(crate) fn is_whole(&self) -> bool {
        self.count == CHUNK_ROWS
    }
}
