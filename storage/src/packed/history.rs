//! Reads the history that left memory: packed chunks in the engine, and the index over them.
//!
//! Each read of a view goes through `History::read`, which excludes the write of a checkpoint and
//! marks the database after damage.

use std::{
    collections::BTreeSet,
    ops::RangeInclusive,
    sync::{
        Arc, Mutex, MutexGuard, PoisonError, RwLock,
        atomic::{AtomicBool, AtomicU64, Ordering},
    },
};

use super::{
    CHUNK_ROWS, Chunk, ChunkIndex, ItemChanges, Packed, SharedChunk, ShelfPeriods, abandon,
    chunk_cache::{Access, Cache},
    cold_amendments::{self, PageSummaries, PageSummary},
    order_chunk, read_record,
    sales_sums::SalesRecords,
};
use crate::{
    Error, Result,
    disk::{Batch, Damage, Engine, Key, Level, Record, blob, level::STORED_SALES},
    model::{
        Amendment, Cancellation, ChangeRow, ItemId, KeyRecord, LedgerRow, LogIndex, Order, OrderId,
        Pool, RefundRow,
    },
};

/// Cached chunks of idempotency records, one for each pool. One of long reservations has 65 MB.
const CACHED_KEY_CHUNKS: usize = 2;
/// Cached cold pages, or parts of them.
const CACHED_PAGES: usize = 4;

/// Reads packed history. Callers ask only for rows that have left a state's memory. These are in
/// full chunks, which change only by an erasure, or in the pages of cold amendments.
#[derive(Debug)]
pub struct History {
    engine: Arc<dyn Engine>,
    /// Shared while a record is read, and exclusive while a batch is written. A batch is atomic,
    /// but a large record is read part by part.
    batches: RwLock<()>,
    pub(crate) damage: Damage,
    index: ChunkIndex,
    /// Changed together with the pages.
    cold: Mutex<PageSummaries>,
    orders: Cache<Order>,
    amendments: Cache<Amendment>,
    ledger: Cache<LedgerRow>,
    keys: Cache<KeyRecord>,
    pub(crate) item_changes: ItemChanges,
    pub(crate) sales: SalesRecords,
    retained: Mutex<Retained>,
    /// Whether some chunks of orders still have erased data.
    has_erased_data: AtomicBool,
    /// The reads of the kinds of chunks that have no cache.
    uncached_reads: AtomicU64,
    /// Continued only when a listing meets a deleted item.
    pub(crate) shelf_periods: Mutex<ShelfPeriods>,
    /// The items whose invariants did not hold when a checkpoint last wrote them.
    inconsistent_items: Mutex<BTreeSet<ItemId>>,
}

/// The history that views can still read as it was. Only the oldest changes and idempotency records
/// are deleted, and only chunks with erased data are rewritten.
#[derive(Debug, Default)]
struct Retained {
    /// The chunks below these are deleted, or will be by the current checkpoint.
    from: FirstChunks,
    /// The log index of the newest state whose checkpoint has rewritten orders, or will.
    rewritten: LogIndex,
    /// The number of pinned views.
    pins: usize,
}

/// The first chunk of each history that is pruned.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct FirstChunks {
    pub(crate) changes: u64,
    /// For each [`Pool`].
    pub(crate) keys: [u64; 2],
}

impl FirstChunks {
    fn has(self, key: Key) -> bool {
        match key {
            Key::Changes(chunk) => chunk >= self.changes,
            Key::Keys(chunk) => chunk >= self.keys[Pool::of(chunk * CHUNK_ROWS) as usize],
            _ => true,
        }
    }
}

/// Prevents changes of the history that a view needs, until it is dropped.
#[derive(Debug)]
pub struct Pin {
    history: Arc<History>,
}

impl Drop for Pin {
    fn drop(&mut self) {
        self.history.retained().pins -= 1;
    }
}

impl History {
    /// The history of an engine without any.
    pub fn new(engine: Arc<dyn Engine>) -> Self {
        Self {
            engine,
            batches: RwLock::default(),
            damage: Damage::default(),
            index: ChunkIndex::default(),
            cold: Mutex::default(),
            orders: Cache::default(),
            amendments: Cache::with_capacity(CACHED_PAGES),
            ledger: Cache::default(),
            keys: Cache::with_capacity(CACHED_KEY_CHUNKS),
            item_changes: ItemChanges::default(),
            sales: SalesRecords::default(),
            retained: Mutex::default(),
            has_erased_data: AtomicBool::new(false),
            uncached_reads: AtomicU64::new(0),
            shelf_periods: Mutex::default(),
            inconsistent_items: Mutex::default(),
        }
    }

    /// The packed history of an engine, in a cluster of this feature level. `throttle` is called
    /// after each rebuilt summary.
    pub fn open(
        engine: Arc<dyn Engine>,
        packed: Packed,
        level: Level,
        throttle: &mut dyn FnMut(),
    ) -> Result<Self> {
        let index = ChunkIndex::load(&*engine, packed, level, throttle)?;
        let has_erased_data = AtomicBool::new(!unfinished(&*engine)?.is_empty());
        let cold = Mutex::new(cold_amendments::load_summaries(&*engine)?);
        Ok(Self { index, cold, has_erased_data, ..Self::new(engine) })
    }

    /// The first item whose counters did not add up at a checkpoint, and have not since.
    pub fn inconsistent_item(&self) -> Option<ItemId> {
        self.inconsistent_items().first().copied()
    }

    pub(crate) fn inconsistent_items(&self) -> MutexGuard<'_, BTreeSet<ItemId>> {
        self.inconsistent_items.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Refuses a read of a history, or of a part of one, that no longer exists.
    pub(crate) fn required<T>(found: Option<T>) -> Result<T> {
        found.ok_or(Error::Gone { what: "the history" })
    }

    fn retained(&self) -> MutexGuard<'_, Retained> {
        self.retained.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Prevents the deletion of the chunks from the `first` ones on, and changes of orders after a
    /// log index. `None` if that has happened before.
    pub(crate) fn pin(
        self: &Arc<Self>,
        index: LogIndex,
        mut first: impl Iterator<Item = Key>,
    ) -> Option<Pin> {
        let mut retained = self.retained();
        let is_rewritten = index < retained.rewritten;
        if is_rewritten || !first.all(|key| retained.from.has(key)) {
            return None;
        }
        retained.pins += 1;
        drop(retained);
        Some(Pin { history: self.clone() })
    }

    /// Allows the deletion of the chunks that a state has pruned, unless a view is pinned. Returns
    /// the chunks below which they may be deleted.
    pub(crate) fn prune(&self, own: FirstChunks) -> FirstChunks {
        let each = |one: FirstChunks, choose: fn(u64, u64) -> u64| FirstChunks {
            changes: choose(one.changes, own.changes),
            keys: [0, 1].map(|pool| choose(one.keys[pool], own.keys[pool])),
        };
        let mut retained = self.retained();
        if retained.pins == 0 {
            retained.from = each(retained.from, u64::max);
        }
        each(retained.from, u64::min)
    }

    /// Allows a checkpoint of the state at this log index to remove erased data from orders, unless
    /// a view is pinned: it may be from before the erasure.
    pub(crate) fn allow_rewrite(&self, index: LogIndex) -> bool {
        let mut retained = self.retained();
        let is_allowed = retained.pins == 0;
        if is_allowed {
            retained.rewritten = retained.rewritten.max(index);
        }
        is_allowed
    }

    /// Writes the batch of a checkpoint, which may rewrite these chunks of orders and of
    /// idempotency records, and these cold pages. Does not sync.
    pub(crate) fn write(
        &self,
        batch: Batch,
        [orders, keys]: [&BTreeSet<u64>; 2],
        cooled: Vec<(u64, Arc<PageSummary>)>,
    ) -> Result<()> {
        let _exclusive = self.batches.write().unwrap_or_else(PoisonError::into_inner);
        self.engine.write(batch)?;
        self.orders.remove(orders);
        self.keys.remove(keys);
        self.amendments.remove(&cooled.iter().map(|(page, _)| *page).collect());
        self.cold.lock().unwrap_or_else(PoisonError::into_inner).extend(cooled);
        Ok(())
    }

    pub(crate) fn cold_summaries(&self) -> PageSummaries {
        self.cold.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// A cold page as it is stored, with its summary; `None` if it has no amendments.
    pub(crate) fn cold_record(&self, page: u64) -> Result<Option<(Record, Arc<PageSummary>)>> {
        self.read(|engine| {
            let summary = self.cold_summaries().get(&page).cloned();
            summary
                .map(|summary| Ok((read_record(engine, Key::Archive(page))?, summary)))
                .transpose()
        })
    }

    /// The amendments that a cold page has now.
    pub(crate) fn cold_page(&self, page: u64) -> Result<cold_amendments::ColdPage> {
        let Some((record, _)) = self.cold_record(page)? else { return Ok(Vec::new()) };
        self.uncached_reads.fetch_add(1, Ordering::Relaxed);
        cold_amendments::decode(page, &record).map_err(|error| self.damage.record(error))
    }

    /// A range of orders around this one, and the cold amendments that they have now.
    pub(crate) fn cold_neighbours(
        &self,
        order: OrderId,
    ) -> Result<(RangeInclusive<OrderId>, cold_amendments::ColdPage)> {
        let (page, part) = (cold_amendments::cold_page_of(order), cold_amendments::part_of(order));
        self.read(|engine| {
            if !self.cold_summaries().contains_key(&page) {
                return Ok((cold_amendments::orders_of(page), Vec::new()));
            }
            let (part, chunk) =
                self.amendments.piece((page, Some(part)), Access::Repeated, || {
                    let record = read_record(engine, Key::Archive(page))?;
                    let (part, rows) = match cold_amendments::decode_part(page, part, &record)? {
                        Some(rows) => (Some(part), rows),
                        None => (None, cold_amendments::decode(page, &record)?),
                    };
                    Ok((part, Arc::new(Chunk { first: 0, rows })))
                })?;
            Ok((cold_amendments::orders_in(page, part), chunk.rows.clone()))
        })
    }

    /// The keys of the cold pages.
    pub fn archive_pages(&self) -> impl Iterator<Item = Key> + Send + use<> {
        self.cold_summaries().into_iter().map(|(page, _)| Key::Archive(page))
    }

    /// The returns of a chunk of the journal.
    pub(crate) fn refund_chunk(&self, number: u64) -> Result<SharedChunk<RefundRow>> {
        self.read(|engine| Chunk::read(engine, Key::Refunds(number))).map(Arc::new)
    }

    /// Runs a read of the engine between two batches, and records the damage that it finds.
    fn read<T>(&self, read: impl FnOnce(&dyn Engine) -> Result<T>) -> Result<T> {
        abandon::check()?;
        let shared = self.batches.read().unwrap_or_else(PoisonError::into_inner);
        let result = read(&*self.engine);
        drop(shared);
        result.map_err(|error| self.damage.record(error))
    }

    /// Like [`read`](Self::read), for a chunk that may have been pruned: `None` then.
    fn read_retained<T>(
        &self,
        key: Key,
        read: impl FnOnce(&dyn Engine) -> Result<T>,
    ) -> Result<Option<T>> {
        self.read(|engine| match read(engine) {
            Err(_) if !self.retained().from.has(key) => Ok(None),
            read => read.map(Some),
        })
    }

    /// The idempotency records of a full chunk; `None` if it was deleted, which can happen to views
    /// that are not pinned.
    pub(crate) fn key_chunk(&self, number: u64) -> Result<Option<Chunk<KeyRecord>>> {
        let key = Key::Keys(number);
        self.uncached_reads.fetch_add(1, Ordering::Relaxed);
        self.read_retained(key, |engine| Chunk::read(engine, key))
    }

    /// An idempotency record of the newest checkpoint, in a full chunk.
    pub(crate) fn key_record(&self, number: u64) -> Result<KeyRecord> {
        self.read(|engine| {
            let chunk = self.keys.get(engine, Key::Keys(number / CHUNK_ROWS), Access::Repeated)?;
            Ok(KeyRecord::clone(chunk.row(number)?))
        })
    }

    /// A chunk as it is stored.
    pub(crate) fn record(&self, key: Key) -> Result<Record> {
        self.read(|engine| read_record(engine, key))
    }

    pub(crate) fn has_record(&self, key: Key) -> Result<bool> {
        self.read(|engine| Ok(engine.get(&key.encode(0))?.is_some()))
    }

    /// Compares one of the [`packed_chunks`](crate::state::packed_chunks) with its checksums.
    pub fn check_chunk(&self, key: Key) -> Result<()> {
        self.read_retained(key, |engine| read_record(engine, key)).map(drop)
    }

    /// The first damage that a read has found in the state database. See
    /// [`StateStore::rebuild`](crate::persist::store::StateStore::rebuild).
    pub fn damage(&self) -> Option<&str> {
        self.damage.first()
    }

    /// Ends a checkpoint, which may have left erased data in chunks of orders.
    pub(crate) fn end_rewrite(&self, has_erased_data: bool) {
        self.has_erased_data.store(has_erased_data, Ordering::Release);
    }

    /// Whether some chunks of orders still have erased data, which the next checkpoints remove.
    pub fn has_erased_data(&self) -> bool {
        self.has_erased_data.load(Ordering::Acquire)
    }

    /// Whether some sums of sales wait for a checkpoint, in a cluster of this feature level.
    pub fn has_unsaved_sums(&self, level: Level) -> bool {
        level >= STORED_SALES && self.sales.has_unsaved()
    }

    /// Whether so many wait that a checkpoint is due before its time.
    pub fn has_many_unsaved_sums(&self, level: Level) -> bool {
        level >= STORED_SALES && self.sales.has_many_unsaved()
    }

    /// A record of the sums of sales.
    pub(crate) fn sum_record(&self, key: Key) -> Result<Option<Arc<Record>>> {
        match self.sales.unsaved_record(key) {
            Some(record) => Ok(Some(record)),
            None => self.read(|engine| Ok(blob::get(engine, key)?.map(Arc::new))),
        }
    }

    /// See [`SalesRecords::scan_pieces`].
    pub(crate) fn scan_sales_pieces(
        &self,
        numbers: RangeInclusive<u64>,
        visit: &mut dyn FnMut(u64, &Record) -> Result<bool>,
    ) -> Result<()> {
        let read =
            |keys, count| self.read(|engine| blob::scan_range(engine, keys).take(count).collect());
        self.sales.scan_pieces(numbers, read, visit)
    }

    /// The cancellations of a chunk. They may have reasons that were erased since.
    pub fn cancellation_chunk(&self, number: u64) -> Result<Chunk<Arc<Cancellation>>> {
        self.uncached_reads.fetch_add(1, Ordering::Relaxed);
        self.read(|engine| Chunk::read(engine, Key::Cancellations(number)))
    }

    pub(crate) fn change_rows(&self, number: u64) -> Result<Option<Chunk<ChangeRow>>> {
        self.read_retained(Key::Changes(number), |engine| super::change_chunk::read(engine, number))
    }

    /// The number of chunks that were unpacked so far, of the kinds that `apply` reads: orders,
    /// cancellations, amendments and idempotency records.
    pub fn chunks_read(&self) -> u64 {
        let counters =
            [&self.uncached_reads, &self.orders.misses, &self.amendments.misses, &self.keys.misses];
        counters.iter().map(|counter| counter.load(Ordering::Relaxed)).sum()
    }

    /// The engine with the packed chunks.
    pub fn engine(&self) -> &Arc<dyn Engine> {
        &self.engine
    }

    /// The summaries of the chunks.
    pub fn index(&self) -> &ChunkIndex {
        &self.index
    }

    /// The order in this row. It may have data that was erased since.
    pub fn order(&self, row: u64) -> Result<Arc<Order>> {
        self.read(|engine| self.order_part(engine, row, Access::Repeated)?.row(row).cloned())
    }

    /// The order in this row and as few others as possible, for a scan that skips most rows.
    pub(crate) fn orders_around(&self, row: u64) -> Result<SharedChunk<Order>> {
        self.read(|engine| self.order_part(engine, row, Access::Sequential))
    }

    fn order_part(
        &self,
        engine: &dyn Engine,
        row: u64,
        access: Access,
    ) -> Result<SharedChunk<Order>> {
        let place = (row / CHUNK_ROWS, Some(order_chunk::part_of(row)));
        Ok(self.orders.piece(place, access, || order_chunk::read_around(engine, row))?.1)
    }

    /// The orders of a chunk, for a scan. They may have data that was erased since.
    pub fn order_chunk(&self, number: u64) -> Result<SharedChunk<Order>> {
        self.read(|engine| self.orders.get(engine, Key::Orders(number), Access::Sequential))
    }

    /// The ledger rows of a chunk, for a scan.
    pub(crate) fn ledger_chunk(&self, number: u64) -> Result<SharedChunk<LedgerRow>> {
        self.read(|engine| self.ledger.get(engine, Key::Ledger(number), Access::Sequential))
    }
}

/// The chunks of orders that still have erased data, according to the engine.
pub(crate) fn unfinished(engine: &dyn Engine) -> Result<BTreeSet<u64>> {
    let marks = blob::scan(engine, Key::ErasedData(0));
    marks.map(|mark| mark.map(|(key, _)| key.number())).collect()
}
