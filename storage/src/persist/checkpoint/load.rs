//! Reads the newest checkpoint, which rebuilds all derived data, and compares it with its hash.

use std::{ops::Range, sync::Arc};

use serde::de::DeserializeOwned;

use super::{PAGES_PER_PAUSE, all_packed};
use crate::{
    Error, Result,
    disk::{Engine, Key, blob, level::STOCK_AND_MONEY, texts},
    model::{Amendment, Cancellation, Change, Pool, StateHash},
    packed::{CHUNK_ROWS, Chunk, Packed, Sequence, cold_amendments},
    persist::{ItemPage, decode_reservations},
    state::{
        ChangeLog, ChangedItems, Count, KeyRecords, Meta, RECENT_CANCELLATIONS, RECENT_CHANGES,
        RECENT_KEYS, RECENT_LEDGER, RECENT_ORDERS, State,
    },
};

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
        let rows = decode_reservations(key, &record)?;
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
