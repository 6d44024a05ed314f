//! Checkpoints: the state in the state database, written incrementally after entries are applied.
//!
//! A checkpoint is one atomic batch: the pages with changed items, the new chunks of history, and
//! one meta record with everything else, including the last applied entry and the membership. After
//! a crash the newest checkpoint is loaded, and the log replays the entries after it.

mod dirty;
mod load;
mod rewrite;

use std::{
    collections::{BTreeMap, BTreeSet},
    ops::Range,
    sync::Arc,
};

use serde::Serialize;

pub(crate) use self::load::*;
use self::rewrite::Rewrite;
pub use self::{dirty::DirtyPages, load::load};
use super::{PAGE_KINDS, encode_page, ids_of, page_of, references::Indexing};
use crate::{
    Error, Result,
    disk::{
        Batch, Engine, Key, Record, blob, codec,
        level::{COLD_AMENDMENTS, STORED_SALES},
    },
    model::{Amendment, OrderId, Pool},
    packed::{
        CHUNK_ROWS, Chunk, FirstChunks, History, Packed, Sequence, change_chunk,
        cold_amendments::{self, PageSummary, cold_page_of},
        order_chunk, unfinished,
    },
    state::{Meta, RECENT_ORDERS, State},
};

/// Pages between two calls of `throttle`.
const PAGES_PER_PAUSE: usize = 32;
/// The most amendments that one checkpoint makes cold. Only the first checkpoints after an upgrade
/// reach it.
const COOLED_MAX: usize = 200_000;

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
    check_items(history, state, dirty);
    let (engine, index) = (&**history.engine(), history.index());
    let retained = history.prune(FirstChunks {
        changes: state.changes.first_chunk(),
        keys: Pool::ALL.map(|pool| state.keys.chunks(pool).start),
    });
    let packer = codec::Packer::for_readers(state.level())?;
    let mut writer = BatchWriter { engine, batch: Batch::default(), packer, pages: 0, throttle };
    let archived_below = cold_below(state);
    let closed: Vec<_> = state.orders.amendments().closed_below(archived_below).collect();
    let indexing = Indexing::plan(history, state)?;
    let cooled = writer.cool(history, &closed, indexing.outdated_pages())?;
    let amendments = &dirty.amendments | &closed.iter().map(|row| page_of(row.order)).collect();
    let pages: [_; PAGE_KINDS.len()] = [
        &dirty.items,
        &dirty.reservations,
        &amendments,
        &dirty.customer_counts,
        &dirty.count_parts,
        &dirty.unknown_sales,
    ];
    for (kind, pages) in PAGE_KINDS.into_iter().zip(pages) {
        for &page in pages {
            let record = encode_page(state, kind(page), archived_below, &mut writer.packer)?;
            writer.page(kind(page), record)?;
        }
    }
    writer.pack(state.orders.refunds(), packed.refunds, Key::Refunds)?;
    writer.pack_with(state.orders.sales(), packed.orders, Key::Orders, |chunk, packer| {
        order_chunk::encode(chunk, packer)
    })?;
    writer.pack(state.catalog.ledger(), packed.ledger, Key::Ledger)?;
    writer.pack(state.orders.cancellations(), packed.cancellations, Key::Cancellations)?;
    // Whole chunks of these may have been pruned since the last checkpoint, packed or not.
    let changes_begin = state.changes.first_chunk();
    writer.delete_chunks(0..retained.changes, Key::Changes)?;
    let unpacked = packed.changes.max(changes_begin * CHUNK_ROWS);
    writer.pack_with(state.changes.rows(), unpacked, Key::Changes, |chunk, packer| {
        change_chunk::encode(chunk, state.level(), packer)
    })?;
    for (pool, packed) in Pool::ALL.into_iter().zip([packed.keys, packed.generated_keys]) {
        let (recent, kept) = (state.keys.recent(pool), retained.keys[pool as usize]);
        writer.delete_chunks(pool.first() / CHUNK_ROWS..kept, Key::Keys)?;
        writer.pack(recent, packed.max(recent.base()), Key::Keys)?;
        for &number in dirty.keys.range(state.keys.chunks(pool)) {
            let record = writer.packer.pack(&state.keys.whole_chunk(number, Some(history))?)?;
            writer.chunk(Key::Keys(number), &record)?;
        }
    }
    let BatchWriter { mut batch, mut packer, throttle, .. } = writer;
    let summaries = index.orders();
    let mut new_summaries = index.add_summaries(
        engine,
        &mut batch,
        state.orders.sales(),
        state.catalog.ledger(),
        state.level(),
        throttle,
    )?;
    let mut erased = unfinished(engine)?;
    erased
        .extend(dirty.erased.iter().filter_map(|id| Some(state.orders.row_of(*id)? / CHUNK_ROWS)));
    let (mut is_left, mut rewritten) = (false, BTreeMap::new());
    if !erased.is_empty() {
        let rewrite = Rewrite {
            state,
            summaries: &summaries,
            replaced: &new_summaries.replaced,
            may_rewrite: history.allow_rewrite(state.index()),
        };
        let replaced;
        (replaced, rewritten) = rewrite.add(engine, &mut batch, &mut packer, &erased)?;
        new_summaries.replaced.extend(replaced);
        is_left = rewritten.len() < erased.len();
    }
    indexing.write((&mut batch, &mut packer), rewritten, throttle)?;
    let sums = match state.level() >= STORED_SALES {
        true => history.sales.save(engine, &mut batch, state.index())?,
        false => Vec::new(),
    };
    blob::put(engine, &mut batch, Key::Meta, &Record::of(&Meta::of(state)))?;
    engine.allocate(batch.bytes() as u64)?;
    history.write(batch, [&erased, &dirty.keys], cooled)?;
    engine.sync()?;
    index.extend(new_summaries);
    indexing.finish();
    history.sales.forget(sums);
    history.end_rewrite(is_left);
    Ok(Packed { archived_below, ..all_packed(state) })
}

/// A wrong rule is equally wrong on all replicas, so their hashes agree. The finding is only noted,
/// because a failure would stop every member.
fn check_items(history: &History, state: &State, dirty: &DirtyPages) {
    let items = dirty.items.iter().flat_map(|page| state.catalog.items().range(ids_of(*page)));
    let found: Vec<_> = items.filter(|(_, it)| !it.is_consistent()).map(|(id, _)| *id).collect();
    let mut known = history.inconsistent_items();
    known.retain(|id| !dirty.items.contains(&page_of(*id)));
    known.extend(found);
}

pub(crate) fn all_packed(state: &State) -> Packed {
    Packed {
        orders: state.order_count(),
        ledger: state.catalog.ledger().next(),
        keys: state.keys[Pool::Client].next(),
        generated_keys: state.keys[Pool::Generated].next(),
        cancellations: state.orders.cancellations().next(),
        changes: state.changes.next(),
        refunds: state.orders.refunds().next(),
        archived_below: 0,
        index: state.index(),
    }
}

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

    /// Moves these amendments to their cold pages, and renews outdated ones. Returns the summaries.
    fn cool(
        &mut self,
        history: &History,
        closed: &[&Arc<Amendment>],
        mut pages: BTreeSet<u64>,
    ) -> Result<Vec<(u64, Arc<PageSummary>)>> {
        let mut summaries = Vec::new();
        pages.extend(closed.iter().map(|row| cold_page_of(row.order)));
        let start = |page| closed.partition_point(|row| cold_page_of(row.order) < page);
        for page in pages {
            let newer = &closed[start(page)..start(page + 1)];
            let stored = history.cold_record(page)?;
            let updated = cold_amendments::update(page, stored.as_ref(), newer, &mut self.packer)?;
            // A repeated report recalls its amendment, and changes nothing.
            if stored.as_ref() != Some(&updated) {
                let (engine, (record, summary)) = (self.engine, updated);
                blob::put(engine, &mut self.batch, Key::Archive(page), &record)?;
                blob::put(
                    engine,
                    &mut self.batch,
                    Key::ArchiveSummary(page),
                    &Record::of(&summary),
                )?;
                summaries.push((page, summary));
            }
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
        self.pack_with(sequence, packed, key, |chunk, packer| packer.pack(chunk))
    }

    fn pack_with<T: Clone>(
        &mut self,
        sequence: &Sequence<T>,
        packed: u64,
        key: impl Fn(u64) -> Key,
        encode: impl Fn(&Chunk<&T>, &mut codec::Packer) -> Result<Record>,
    ) -> Result<()> {
        if packed == sequence.next() {
            return Ok(());
        }
        for number in sequence.chunks_from(packed) {
            let record = encode(&sequence.borrowed_chunk(number), &mut self.packer)?;
            self.chunk(key(number), &record)?;
        }
        Ok(())
    }

    fn chunk(&mut self, key: Key, record: &Record) -> Result<()> {
        blob::put(self.engine, &mut self.batch, key, record)?;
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

/// A checkpoint of this state makes cold the closed orders with numbers below the returned one.
/// They leave memory with that checkpoint, so an order in memory has its amendment there, too.
fn cold_below(state: &State) -> OrderId {
    if state.level() < COLD_AMENDMENTS {
        return 0;
    }
    let chunk = state.order_count().saturating_sub(RECENT_ORDERS) / CHUNK_ROWS;
    let end = *state.orders.ids_of_chunk(chunk).start();
    state.orders.amendments().closed_below(end).nth(COOLED_MAX).map_or(end, |row| row.order)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{disk::MemoryEngine, model::Item};

    #[test]
    fn checkpoint_notes_inconsistent_item_until_mended() {
        let history = History::new(Arc::new(MemoryEngine::default()));
        let mut state = State::default();
        for (id, received, expected) in [(7, 1, Some(7)), (90_000, 2, Some(7)), (7, 2, None)] {
            state.catalog.update(&Arc::new(Item { id, stock: 2, received, ..Item::default() }), 1);
            let dirty = DirtyPages { items: [page_of(id)].into(), ..DirtyPages::default() };
            write(&history, &state, &dirty, all_packed(&state), &mut || ()).unwrap();
            assert_eq!(history.inconsistent_item(), expected);
        }
    }
}
