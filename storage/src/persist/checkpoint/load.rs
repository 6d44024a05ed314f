//! Reads the newest checkpoint, which rebuilds all derived data, and compares it with its hash.

use std::{ops::Range, sync::Arc};

use serde::de::DeserializeOwned;

use super::{PAGES_PER_PAUSE, all_packed};
use crate::{
    Error, Result,
    disk::{Engine, Key, blob, texts},
    model::Pool,
    packed::{CHUNK_ROWS, Chunk, Packed, Sequence, change_chunk, cold_amendments},
    persist::{PAGE_KINDS, load_page, references},
    state::{
        Effects, Meta, RECENT_CANCELLATIONS, RECENT_KEYS, RECENT_LEDGER, RECENT_ORDERS, State,
    },
};

/// The most chunks that a start reads for open channel orders. An order in an older chunk is read
/// at its next call.
const OPEN_CHUNKS_MAX: usize = 256;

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
    let mut state = State::resume(
        &meta,
        load_tail(engine, meta.orders_next, RECENT_ORDERS, Key::Orders)?,
        load_tail(engine, meta.refunds_next, RECENT_CANCELLATIONS, Key::Refunds)?,
        load_tail(engine, meta.ledger_next, RECENT_LEDGER, Key::Ledger)?,
    );
    let pages = PAGE_KINDS.into_iter().flat_map(|kind| blob::scan(engine, kind(0)));
    for (count, page) in (1..).zip(pages) {
        let (key, record) = page?;
        load_page(&mut state, key, &record)?;
        // Loaded records are no changes.
        state.take_dirty(&mut Effects::default());
        if usize::is_multiple_of(count, PAGES_PER_PAUSE) {
            throttle();
        }
    }
    state.catalog.reset_changed_items();
    let cold_pages = cold_amendments::load_summaries(engine)?;
    state.orders.load_cold(&meta, &cold_pages);
    references::load(engine, &state, &cold_pages, throttle)?;
    load_open_orders(engine, &mut state, throttle);
    // Derived fields depend on these two histories, so they are read from their start.
    for number in 0..meta.cancellations_next.div_ceil(CHUNK_ROWS) {
        state.orders.load_cancellations(Chunk::read(engine, Key::Cancellations(number))?);
        throttle();
    }
    for number in meta.changes_first_chunk..meta.changes_next.div_ceil(CHUNK_ROWS) {
        let chunk = change_chunk::read(engine, number)?;
        chunk.rows.into_iter().for_each(|change| state.changes.push(change));
        state.changes.evict_packed(u64::MAX);
        throttle();
    }
    let keys_next = [meta.keys_next, Pool::Generated.first() + meta.key_counters.generated];
    for (pool, next) in Pool::ALL.into_iter().zip(keys_next) {
        let evicted_below = if evicts_keys { next.saturating_sub(RECENT_KEYS) } else { 0 };
        load_keys(engine, &mut state, pool, evicted_below..next, throttle)?;
    }
    let keys = Pool::ALL.map(|pool| state.keys[pool].next());
    let next = (keys, state.orders.cancellations().next(), state.changes.next());
    let stored = (keys_next, meta.cancellations_next, meta.changes_next);
    let found = (state.item_count() as u64, next, state.sums());
    if found != (meta.item_count, stored, meta.hash) {
        return Err(Error::corrupt("the state", "its records do not match the stored hash"));
    }
    let packed = all_packed(&state);
    Ok(Some((state, packed)))
}

fn load_open_orders(engine: &dyn Engine, state: &mut State, throttle: &mut dyn FnMut()) {
    let orders = &mut state.orders;
    let open = orders.reported_rows(0..orders.sales().base());
    let by_chunk = open.chunk_by(|one, next| one / CHUNK_ROWS == next / CHUNK_ROWS);
    for rows in by_chunk.rev().take(OPEN_CHUNKS_MAX) {
        // Damage in the history does not prevent a start. The next read of the chunk reports it.
        let Ok(chunk) = Chunk::read(engine, Key::Orders(rows[0] / CHUNK_ROWS)) else { continue };
        let chunk = orders.without_erased(Arc::new(chunk));
        rows.iter().flat_map(|row| chunk.row(*row)).for_each(|order| orders.keep(order));
        throttle();
    }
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
                state.keys.push(pool, row);
            }
        }
        if is_evicted {
            state.keys.evict_loaded(pool);
        }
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
    use crate::disk::{Batch, MemoryEngine, Record};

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
