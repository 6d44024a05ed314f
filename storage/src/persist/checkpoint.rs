//! Checkpoints: the state in the state database, written incrementally after entries are applied.
//!
//! A checkpoint is one atomic batch: the pages with changed items, the new chunks of history, and
//! one meta record with everything else, including the last applied entry and the membership. After
//! a crash the newest checkpoint is loaded, and the log replays the entries after it.

use std::{
    collections::BTreeSet,
    ops::{Range, RangeInclusive},
    sync::Arc,
};

use serde::{Deserialize, Deserializer, Serialize, de::DeserializeOwned};

use super::reservation_page;
use crate::{
    Error, Result,
    apply::Effects,
    disk::{
        Batch, Engine, Key, Level, Record, Since, blob, codec,
        draft::{self, Late},
        level::STOCK_AND_MONEY,
        texts,
    },
    model::{
        Amendment, Cancellation, Change, ChangeLog, Item, ItemId, KeyCounters, KeyRecords,
        LogIndex, LogTimeMs, OrderId, OrderNumbers, Policy, Pool, PriceHistory, RECENT_KEYS,
        Registry, ReservationId, Rewrite, StateHash, StockPolicy, Tokens, UsedFields, unfinished,
    },
    packed::{
        CHUNK_ROWS, Chunk, History, Sequence,
        cold_amendments::{self, PageSummary},
    },
    state::{
        ChangedItems, Count, PAGE_IDS, Packed, RECENT_CANCELLATIONS, RECENT_CHANGES, RECENT_LEDGER,
        RECENT_ORDERS, State,
    },
};

/// The parts of a state that are in no page and no chunk. Fields are only ever appended.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Meta {
    pub(crate) applied: Option<LogIndex>,
    pub(crate) raft: Vec<u8>,
    pub(crate) log_time_ms: LogTimeMs,
    pub(crate) policy: Policy,
    pub(crate) policy_index: Option<LogIndex>,
    pub(crate) next_node_id: u64,
    pub(crate) item_count: u64,
    pub(crate) orders_next: u64,
    pub(crate) ledger_next: u64,
    pub(crate) keys_base: u64,
    pub(crate) keys_next: u64,
    pub(crate) hash: StateHash,
    #[serde(deserialize_with = "read_ring")]
    pub(crate) ring: Vec<(LogIndex, u128)>,
    pub(crate) next_item_id: ItemId,
    pub(crate) maintenance: bool,
    pub(crate) reservation_count: ReservationId,
    pub(crate) cancellations_next: u64,
    pub(crate) changes_first_chunk: u64,
    pub(crate) changes_next: u64,
    pub(crate) changes_complete_after: LogIndex,
    #[serde(with = "Since::<2>")]
    pub(crate) level: Level,
    #[serde(with = "Since::<4>")]
    pub(crate) order_fields: UsedFields,
    #[serde(with = "Since::<4>")]
    pub(crate) tokens: Arc<Tokens>,
    #[serde(with = "Since::<7>")]
    pub(crate) key_counters: KeyCounters,
    #[serde(with = "Since::<8>")]
    pub(crate) purge_index: Option<LogIndex>,
    #[serde(with = "Since::<8>")]
    pub(crate) stock_policy: StockPolicy,
    #[serde(with = "Since::<8>")]
    pub(crate) refunds_next: u64,
    #[serde(with = "Since::<10>")]
    pub(crate) registry: Arc<Registry>,
    #[serde(with = "Late::<10>")]
    pub(crate) order_numbers: OrderNumbers,
}

/// The state hashes of the draft of level 10 cover one field less. They are dropped, because a
/// replica that computes them again from its log would seem to differ.
fn read_ring<'de, D: Deserializer<'de>>(from: D) -> Result<Vec<(LogIndex, u128)>, D::Error> {
    let ring = Vec::deserialize(from)?;
    Ok(if draft::is_current::<10>() { Vec::new() } else { ring })
}

/// The highest count or log index that is accepted. No store reaches it, and sums with it do not
/// overflow.
const COUNT_MAX: u64 = 1 << 53;

impl Meta {
    /// Reads the meta record of a checkpoint or a snapshot.
    pub(crate) fn read(record: &Record, what: &str) -> Result<Self> {
        let meta: Self = record.decode(what)?;
        let counts = [
            meta.applied.unwrap_or(0),
            meta.orders_next,
            meta.order_numbers.of_row(meta.orders_next).saturating_sub(1),
            meta.ledger_next,
            meta.keys_base,
            meta.keys_next,
            meta.key_counters.generated_pruned,
            meta.key_counters.generated,
            meta.reservation_count,
            meta.cancellations_next,
            meta.changes_first_chunk,
            meta.changes_next,
            meta.refunds_next,
        ];
        match counts.into_iter().find(|count| *count > COUNT_MAX) {
            Some(count) => {
                Err(Error::corrupt(what, format!("its count {count} exceeds the limit")))
            }
            None => Ok(meta),
        }
    }

    pub(crate) fn of(state: &State) -> Self {
        Self {
            applied: state.applied,
            raft: state.raft.to_vec(),
            log_time_ms: state.log_time_ms,
            policy: state.policy.clone(),
            policy_index: state.policy_index,
            next_node_id: state.next_node_id,
            item_count: state.items.len() as u64,
            orders_next: state.orders.next(),
            ledger_next: state.ledger.next(),
            keys_base: state.keys[Pool::Client].base(),
            keys_next: state.keys[Pool::Client].next(),
            hash: state.hash,
            ring: state.ring.iter().copied().collect(),
            next_item_id: state.next_item_id,
            maintenance: state.maintenance,
            reservation_count: state.reservation_count,
            cancellations_next: state.cancellations.next(),
            changes_first_chunk: state.changes.first_chunk(),
            changes_next: state.changes.next(),
            changes_complete_after: state.changes.complete_after(),
            level: state.level,
            order_fields: state.order_fields,
            tokens: state.tokens.clone(),
            key_counters: state.keys.counters(),
            purge_index: state.purge_index,
            stock_policy: state.stock_policy,
            refunds_next: state.refunds.next(),
            registry: state.registry.clone(),
            order_numbers: state.order_numbers.clone(),
        }
    }
}

/// The page of an item or a reservation.
pub fn page_of(id: u64) -> u64 {
    id / PAGE_IDS
}

pub(crate) fn ids_of(page: u64) -> RangeInclusive<u64> {
    let first = page * PAGE_IDS;
    first..=first + (PAGE_IDS - 1)
}

/// The items of a page, with the price histories of those that have one.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ItemPage {
    /// The items.
    pub items: Vec<Arc<Item>>,
    /// The price histories.
    pub prices: Vec<(ItemId, Arc<PriceHistory>)>,
    /// The numbers of deleted items that must not be assigned again.
    #[serde(with = "Since::<8>")]
    pub deleted: Vec<ItemId>,
}

/// The record of an item page of a state; `None` if the page is empty.
pub(crate) fn item_page(state: &State, page: u64) -> Option<Record> {
    let items: Vec<_> = state.items.range(ids_of(page)).map(|(_, item)| item.clone()).collect();
    let prices = state.prices.range(ids_of(page)).map(|(id, prices)| (*id, prices.clone()));
    let deleted: Vec<_> = state.deleted.range(ids_of(page)).copied().collect();
    let is_empty = items.is_empty() && deleted.is_empty();
    (!is_empty).then(|| Record::of(&ItemPage { items, prices: prices.collect(), deleted }))
}

/// The record of a page of the amendments in memory, without those that are archived below a
/// number; `None` if the page is empty.
pub(crate) fn amendment_page(state: &State, page: u64, archived_below: OrderId) -> Option<Record> {
    let stays = |row: &&Arc<Amendment>| row.order >= archived_below || !row.open.is_empty();
    let rows: Vec<_> = state.amendments.range(ids_of(page)).filter(stays).collect();
    (!rows.is_empty()).then(|| Record::of(&rows))
}

/// The pages and chunks that changed since the last checkpoint.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct DirtyPages {
    items: BTreeSet<u64>,
    reservations: BTreeSet<u64>,
    amendments: BTreeSet<u64>,
    customer_counts: BTreeSet<u64>,
    /// The orders with newly erased data.
    erased: BTreeSet<OrderId>,
    /// The chunks of idempotency records that changed in place.
    keys: BTreeSet<u64>,
}

impl DirtyPages {
    /// Adds the pages of these effects, and clears the effects.
    pub fn take(&mut self, effects: &mut Effects) {
        self.items.extend(effects.items.drain(..).map(|(_, item)| page_of(item)));
        self.reservations.extend(effects.reservations.drain(..).map(page_of));
        self.amendments.extend(effects.amendments.drain(..).map(page_of));
        self.customer_counts.extend(effects.customer_counts.drain(..).map(page_of));
        self.erased.extend(effects.erased.drain(..));
        self.keys.extend(effects.keys.drain(..).map(|row| row / CHUNK_ROWS));
    }

    /// Adds the page of a reservation. Returns the bytes of titles that this may add.
    pub(crate) fn add_reservation(&mut self, state: &State, id: ReservationId) -> usize {
        let ids = if self.reservations.insert(page_of(id)) { ids_of(page_of(id)) } else { id..=id };
        state.reservations.range(ids).map(|(_, row)| texts::title_bytes(&row.lines)).sum()
    }

    /// Adds the pages of another set.
    pub fn merge(&mut self, other: Self) {
        self.items.extend(other.items);
        self.reservations.extend(other.reservations);
        self.amendments.extend(other.amendments);
        self.customer_counts.extend(other.customer_counts);
        self.erased.extend(other.erased);
        self.keys.extend(other.keys);
    }

    /// Removes all pages.
    pub fn clear(&mut self) {
        *self = Self::default();
    }
}

/// Writes the changes since the last checkpoint and syncs. `packed` is the value that the last
/// checkpoint returned; the new value is returned. The index of the history gets the summaries of
/// newly completed chunks. Pruned chunks are deleted, and erased data is removed from packed
/// orders, unless an older view is pinned. `throttle` is called after every `PAGES_PER_PAUSE` pages
/// and every chunk.
///
/// Errors: one that [is full](Error::is_full) wrote nothing.
pub fn write(
    history: &History,
    state: &State,
    dirty: &DirtyPages,
    packed: Packed,
    throttle: &mut dyn FnMut(),
) -> Result<Packed> {
    let (engine, index) = (&**history.engine(), history.index());
    let retained = history.prune(state);
    let packer = codec::Packer::for_readers(state.level)?;
    let mut writer = BatchWriter { engine, batch: Batch::default(), packer, pages: 0, throttle };
    for &page in &dirty.items {
        writer.page(Key::ItemPage(page), item_page(state, page))?;
    }
    for &page in &dirty.reservations {
        let record = reservation_page::of(state, page, &mut writer.packer)?;
        writer.page(Key::ReservationPage(page), record)?;
    }
    for &page in &dirty.customer_counts {
        writer.page(Key::CustomerCountPage(page), state.customer_counts.page(page))?;
    }
    let archived_below = cold_amendments::archived_below(state);
    let closed: Vec<OrderId> = state.amendments.closed_below(archived_below).collect();
    let archived = writer.archive(history, state, &closed)?;
    for &page in dirty.amendments.union(&closed.into_iter().map(page_of).collect()) {
        writer.page(Key::AmendmentPage(page), amendment_page(state, page, archived_below))?;
    }
    writer.pack(&state.refunds, packed.refunds, Key::Refunds)?;
    writer.pack(&state.orders, packed.orders, Key::Orders)?;
    writer.pack(&state.ledger, packed.ledger, Key::Ledger)?;
    writer.pack(&state.cancellations, packed.cancellations, Key::Cancellations)?;
    // Whole chunks of these may have been pruned since the last checkpoint, packed or not.
    let changes_begin = state.changes.first_chunk();
    writer.delete_chunks(0..retained.changes, Key::Changes)?;
    let unpacked = packed.changes.max(changes_begin * CHUNK_ROWS);
    writer.pack(&state.changes.rows, unpacked, Key::Changes)?;
    for (pool, packed) in Pool::ALL.into_iter().zip([packed.keys, packed.generated_keys]) {
        let (recent, kept) = (state.keys.recent(pool), retained.keys[pool as usize]);
        writer.delete_chunks(pool.first() / CHUNK_ROWS..kept, Key::Keys)?;
        writer.pack(recent, packed.max(recent.base()), Key::Keys)?;
        for &number in dirty.keys.range(state.keys.chunks(pool)) {
            writer.chunk(&state.keys.whole_chunk(number, Some(history))?, Key::Keys(number))?;
        }
    }
    let BatchWriter { mut batch, mut packer, throttle, .. } = writer;
    let summaries = index.orders();
    let mut new_summaries = index.add_summaries(engine, &mut batch, state, throttle)?;
    let mut erased = unfinished(engine)?;
    erased.extend(dirty.erased.iter().filter_map(|id| Some(state.order_row(*id)? / CHUNK_ROWS)));
    let mut is_left = false;
    if !erased.is_empty() {
        let rewrite = Rewrite {
            state,
            summaries: &summaries,
            replaced: &new_summaries.replaced,
            may_rewrite: history.allow_rewrite(state.applied.unwrap_or(0)),
        };
        let (replaced, left) = rewrite.add(engine, &mut batch, &mut packer, &erased)?;
        new_summaries.replaced.extend(replaced);
        is_left = left > 0;
    }
    blob::put(engine, &mut batch, Key::Meta, &Record::of(&Meta::of(state)))?;
    engine.allocate(batch.bytes() as u64)?;
    history.write(batch, [&erased, &dirty.keys], archived)?;
    engine.sync()?;
    index.extend(new_summaries);
    history.end_rewrite(is_left);
    Ok(Packed { archived_below, ..all_packed(state) })
}

pub(crate) fn all_packed(state: &State) -> Packed {
    Packed {
        orders: state.orders.next(),
        ledger: state.ledger.next(),
        keys: state.keys[Pool::Client].next(),
        generated_keys: state.keys[Pool::Generated].next(),
        cancellations: state.cancellations.next(),
        changes: state.changes.next(),
        refunds: state.refunds.next(),
        archived_below: 0,
        index: state.applied.unwrap_or(0),
    }
}

/// Pages between two calls of `throttle`.
const PAGES_PER_PAUSE: usize = 32;

/// Builds the batch of a checkpoint.
struct BatchWriter<'a> {
    engine: &'a dyn Engine,
    batch: Batch,
    packer: codec::Packer,
    /// Pages since the last call of `throttle`.
    pages: usize,
    throttle: &'a mut dyn FnMut(),
}

impl BatchWriter<'_> {
    fn page(&mut self, key: Key, page: Option<Record>) -> Result<()> {
        self.pages += 1;
        if self.pages >= PAGES_PER_PAUSE {
            self.pages = 0;
            (self.throttle)();
        }
        match page {
            None => blob::delete(self.engine, &mut self.batch, key),
            Some(page) => blob::put(self.engine, &mut self.batch, key, &page),
        }
    }

    /// Moves the amendments of these orders to the archive. Returns the new summaries.
    fn archive(
        &mut self,
        history: &History,
        state: &State,
        orders: &[OrderId],
    ) -> Result<Vec<(u64, Arc<PageSummary>)>> {
        let mut summaries = Vec::new();
        for orders in orders
            .chunk_by(|one, next| cold_amendments::page_of(*one) == cold_amendments::page_of(*next))
        {
            let page = cold_amendments::page_of(orders[0]);
            let newer = orders.iter().filter_map(|order| state.amendments.get(*order).cloned());
            let rows = cold_amendments::merged(history.archive_page(page)?, newer);
            let (records, summary) = cold_amendments::encode(page, &rows, &mut self.packer)?;
            for (key, record) in records {
                blob::put(self.engine, &mut self.batch, key, &record)?;
            }
            summaries.push((page, Arc::new(summary)));
            (self.throttle)();
        }
        Ok(summaries)
    }

    fn pack<T: Serialize + Clone>(
        &mut self,
        sequence: &Sequence<T>,
        packed: u64,
        key: impl Fn(u64) -> Key,
    ) -> Result<()> {
        if packed == sequence.next() {
            return Ok(());
        }
        for number in sequence.chunks_from(packed) {
            self.chunk(&sequence.chunk(number), key(number))?;
        }
        Ok(())
    }

    fn chunk<T: Serialize>(&mut self, chunk: &Chunk<T>, key: Key) -> Result<()> {
        let record = self.packer.pack(chunk)?;
        blob::put(self.engine, &mut self.batch, key, &record)?;
        (self.throttle)();
        Ok(())
    }

    /// Deletes the chunks in a range. The numbers of those that exist have no gaps.
    fn delete_chunks(&mut self, chunks: Range<u64>, key: impl Fn(u64) -> Key) -> Result<()> {
        let keys = key(chunks.start).encode(0)..=*key(0).family().end();
        let oldest = self.engine.scan(&keys).next().transpose()?;
        let Some((first, _)) = oldest else { return Ok(()) };
        let Some((oldest, _)) = Key::decode(&first) else {
            return Err(Error::corrupt("a key of the state database", format!("{first:?}")));
        };
        for chunk in oldest.number()..chunks.end {
            blob::delete(self.engine, &mut self.batch, key(chunk))?;
        }
        Ok(())
    }
}

/// Reads the newest checkpoint. `None` if the engine has none: it is new, or an import into it was
/// aborted. `throttle` is called after every `PAGES_PER_PAUSE` pages and every chunk.
///
/// Errors: [`Error::Corrupt`] if anything is missing or damaged, or does not match the stored hash.
pub fn load(engine: &dyn Engine, throttle: &mut dyn FnMut()) -> Result<Option<(State, Packed)>> {
    load_evicting(engine, false, throttle)
}

/// Like [`load`]. With `evicts_keys`, the caller gives the state a history of this engine.
pub(crate) fn load_evicting(
    engine: &dyn Engine,
    evicts_keys: bool,
    throttle: &mut dyn FnMut(),
) -> Result<Option<(State, Packed)>> {
    // Otherwise the loaded state could take many times the memory of the one that was written.
    texts::sharing(|| read_state(engine, evicts_keys, throttle))
}

fn read_state(
    engine: &dyn Engine,
    evicts_keys: bool,
    throttle: &mut dyn FnMut(),
) -> Result<Option<(State, Packed)>> {
    let Some(record) = blob::get(engine, Key::Meta)? else { return Ok(None) };
    let meta = Meta::read(&record, "the meta record")?;
    let mut state = State {
        applied: meta.applied,
        raft: meta.raft.into(),
        log_time_ms: meta.log_time_ms,
        policy: meta.policy,
        policy_index: meta.policy_index,
        stock_policy: meta.stock_policy,
        refunds: load_tail(engine, meta.refunds_next, RECENT_CANCELLATIONS, Key::Refunds)?,
        next_node_id: meta.next_node_id,
        next_item_id: meta.next_item_id,
        maintenance: meta.maintenance,
        reservation_count: meta.reservation_count,
        level: meta.level,
        purge_index: meta.purge_index,
        changes: ChangeLog::starting_at(meta.changes_first_chunk, meta.changes_complete_after),
        orders: load_tail(engine, meta.orders_next, RECENT_ORDERS, Key::Orders)?,
        order_fields: meta.order_fields,
        tokens: meta.tokens,
        registry: meta.registry,
        order_numbers: meta.order_numbers,
        ledger: load_tail(engine, meta.ledger_next, RECENT_LEDGER, Key::Ledger)?,
        keys: KeyRecords::starting_at(meta.keys_base, meta.key_counters),
        ring: meta.ring.into_iter().collect(),
        ..State::default()
    };
    for (count, page) in (1..).zip(blob::scan(engine, Key::ItemPage(0))) {
        let (key, record) = page?;
        let page: ItemPage = record.decode(&format!("{key:?}"))?;
        page.items.into_iter().for_each(|item| state.put_item(item));
        page.deleted.into_iter().for_each(|id| state.put_deleted(id));
        page.prices.into_iter().for_each(|(id, prices)| state.put_prices(id, prices));
        if usize::is_multiple_of(count, PAGES_PER_PAUSE) {
            throttle();
        }
    }
    for page in blob::scan(engine, Key::ReservationPage(0)) {
        let (key, record) = page?;
        let rows = reservation_page::decode(key, &record)?;
        rows.into_iter().for_each(|row| state.put_reservation(Arc::new(row)));
    }
    for (count, page) in (1..).zip(blob::scan(engine, Key::CustomerCountPage(0))) {
        let (key, record) = page?;
        let rows: Vec<Count> = record.decode(&format!("{key:?}"))?;
        rows.into_iter().for_each(|row| state.put_customer_count(row));
        if usize::is_multiple_of(count, PAGES_PER_PAUSE) {
            throttle();
        }
    }
    for summary in cold_amendments::load_summaries(engine)?.values() {
        state.erased.extend(summary.erased.iter().copied());
    }
    for (count, page) in (1..).zip(blob::scan(engine, Key::AmendmentPage(0))) {
        let (key, record) = page?;
        let rows: Vec<Amendment> = record.decode(&format!("{key:?}"))?;
        rows.into_iter().for_each(|row| state.put_amendment(row));
        if usize::is_multiple_of(count, PAGES_PER_PAUSE) {
            throttle();
        }
    }
    // The packed orders may still have erased data.
    for (order, fields) in &state.erased.clone() {
        state.clear_order(*order, *fields);
    }
    load_whole_history(engine, &mut state, (meta.cancellations_next, meta.changes_next), throttle)?;
    // Loaded items are not changes: a search index starts from the whole state.
    state.changed_items = ChangedItems::default();
    let keys_next = [meta.keys_next, Pool::Generated.first() + meta.key_counters.generated];
    for (pool, next) in Pool::ALL.into_iter().zip(keys_next) {
        let evicted_below = if evicts_keys { next.saturating_sub(RECENT_KEYS) } else { 0 };
        load_keys(engine, &mut state, pool, evicted_below..next, throttle)?;
    }
    // The other sums were computed again above. These are taken from the record, because most of
    // their rows were not read; `verify` checks them.
    let StateHash { orders, ledger, refunds, .. } = meta.hash;
    let amendments = if state.level < STOCK_AND_MONEY { state.hash } else { meta.hash }.amendments;
    state.hash = StateHash { orders, ledger, amendments, refunds, ..state.hash };
    let keys = Pool::ALL.map(|pool| state.keys[pool].next());
    let next = (keys, state.cancellations.next(), state.changes.next());
    let stored = (keys_next, meta.cancellations_next, meta.changes_next);
    let found = (state.items.len() as u64, next, state.hash);
    if found != (meta.item_count, stored, meta.hash) {
        return Err(Error::corrupt("the state", "its records do not match the stored hash"));
    }
    let packed = all_packed(&state);
    Ok(Some((state, packed)))
}

/// Reads the idempotency records of a pool. Only the chunks with the `newest` stay in memory.
fn load_keys(
    engine: &dyn Engine,
    state: &mut State,
    pool: Pool,
    newest: Range<u64>,
    throttle: &mut dyn FnMut(),
) -> Result<()> {
    let (base, next) = (state.keys[pool].base(), newest.end);
    // Without records, the open chunk may never have been written.
    for chunk in (base / CHUNK_ROWS..next.div_ceil(CHUNK_ROWS)).take_while(|_| base < next) {
        let is_evicted = chunk < newest.start / CHUNK_ROWS;
        let read = || Chunk::read(engine, Key::Keys(chunk));
        let chunk = if is_evicted { texts::unshared(read) } else { read() }?;
        for (number, row) in (chunk.first..).zip(chunk.rows) {
            if number == state.keys[pool].next() {
                state.push_key(pool, row);
            }
        }
        if is_evicted {
            state.keys.evict_loaded(pool);
        }
        throttle();
    }
    Ok(())
}

/// Reads the histories that derived fields depend on, from their start.
fn load_whole_history(
    engine: &dyn Engine,
    state: &mut State,
    (cancellations_next, changes_next): (u64, u64),
    throttle: &mut dyn FnMut(),
) -> Result<()> {
    for number in 0..cancellations_next.div_ceil(CHUNK_ROWS) {
        let chunk: Chunk<Arc<Cancellation>> = Chunk::read(engine, Key::Cancellations(number))?;
        for row in chunk.rows {
            state.push_cancellation(state.without_erased_reason(row));
        }
        let upto = state.cancellations.next();
        state.cancellations.evict_packed(upto, RECENT_CANCELLATIONS);
        throttle();
    }
    for number in state.changes.first_chunk()..changes_next.div_ceil(CHUNK_ROWS) {
        let chunk: Chunk<Change> = Chunk::read(engine, Key::Changes(number))?;
        chunk.rows.into_iter().for_each(|change| state.push_change_row(change));
        let upto = state.changes.next();
        state.changes.rows.evict_packed(upto, RECENT_CHANGES);
        throttle();
    }
    Ok(())
}

fn load_tail<T: DeserializeOwned + Clone>(
    engine: &dyn Engine,
    next: u64,
    recent: u64,
    key: impl Fn(u64) -> Key,
) -> Result<Sequence<T>> {
    let base = next.saturating_sub(recent) / CHUNK_ROWS * CHUNK_ROWS;
    let mut rows = Vec::new();
    for number in base / CHUNK_ROWS..next.div_ceil(CHUNK_ROWS) {
        let chunk: Chunk<T> = Chunk::read(engine, key(number))?;
        rows.extend(chunk.rows);
    }
    let sequence = Sequence::with_rows(base, rows);
    match sequence.next() == next {
        true => Ok(sequence),
        false => {
            Err(Error::corrupt("the history", format!("it has {} of {next} rows", sequence.next())))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::disk::MemoryEngine;

    #[test]
    fn impossible_counts_are_damage() {
        let load_with = |change: fn(&mut Meta)| {
            let mut meta = Meta::of(&State::default());
            change(&mut meta);
            let (engine, mut batch) = (MemoryEngine::new(), Batch::default());
            blob::put_new(&mut batch, Key::Meta, &Record::of(&meta)).unwrap();
            engine.write(batch).unwrap();
            load(&engine, &mut || ())
        };
        assert!(load_with(|_| ()).unwrap().is_some());
        let changes: [fn(&mut Meta); 4] = [
            |meta| meta.applied = Some(u64::MAX),
            |meta| meta.orders_next = u64::MAX,
            |meta| meta.changes_first_chunk = u64::MAX,
            |meta| meta.keys_base = u64::MAX,
        ];
        for change in changes {
            assert!(load_with(change).unwrap_err().is_damage());
        }
    }
}
