//! Commands that create, change and delete items.

use std::sync::Arc;

use super::{
    book_stock,
    names::{NewNames, hand_over_skus, remember_lost},
};
use crate::{
    apply::{
        checks::{
            customer_limits,
            lookup::{check, existing},
            metadata::patched_metadata,
        },
        stock::{Books, Movement, Shortage, close_ledger, update_renamed_item},
    },
    disk::level::{EQUAL_BOOKS, OMITTED_STOCK, RETIRED_ITEM_IDS, TRUE_COUNTS},
    model::{
        Author, CreateItem, DeleteItem, Event, ImportOutcome, ImportRefusal, ImportStock, Item,
        ItemId, NewAttributes, Outcome, PatchItem, PutItem, PutItems, PutItemsRow, Rejection, Spot,
        StockReason, WrongState,
    },
    state::State,
};

/// Refused rows that the outcome of an import lists. Keeps its record small.
pub const IMPORT_REFUSALS_MAX: usize = 100;

pub(crate) fn put(state: &mut State, put: &PutItem, by: &Author) -> Result<Outcome, Rejection> {
    let before = state.item(put.id).cloned();
    check(put.precondition, before.as_deref())?;
    let (mut item, names) = edited(state, put.attributes(), put.id, before.as_deref())?;
    item.lacks_first_stock |= lacks_first_stock(state, before.as_deref(), put.stock);
    let stock = changed_stock(put.stock, put.on_hand, &item);
    let item = replace(state, item, before.as_deref(), stock, Shortage::Refused, by)?;
    names.take_from_others(state, item.id);
    Ok(Outcome::Item(item))
}

/// Whether a request with this stock creates an item without one.
fn lacks_first_stock(state: &State, before: Option<&Item>, stock: Option<u64>) -> bool {
    before.is_none() && stock.is_none() && state.level() >= OMITTED_STOCK
}

/// The units on hand that a request sets; see [`PutItem::on_hand`].
fn changed_stock(stock: Option<u64>, on_hand: Option<u64>, item: &Item) -> Option<u64> {
    on_hand.filter(|_| stock == Some(item.on_hand())).or(stock)
}

/// The item with these attributes, or a new one, and the names among them. Not stored yet.
fn edited<'a>(
    state: &State,
    attributes: NewAttributes<'a>,
    id: ItemId,
    before: Option<&Item>,
) -> Result<(Item, NewNames<'a>), Rejection> {
    let (created_index, created_ms) = (state.index(), state.log_time_ms());
    let new = || Item { id, created_index, created_ms, ..Item::default() };
    let names = NewNames::of(&attributes);
    let mut item = attributes.apply(before.map_or_else(new, Item::clone));
    names.give(state, &mut item)?;
    Ok((item, names))
}

/// Stores an item with new attributes, and sets its stock if one is given.
fn replace(
    state: &mut State,
    mut item: Item,
    before: Option<&Item>,
    stock: Option<u64>,
    shortage: Shortage,
    by: &Author,
) -> Result<Arc<Item>, Rejection> {
    if let Some(sku) = &item.sku
        && let Some(&owner) = state.catalog.skus().get(sku)
        && owner != item.id
    {
        return Err(Rejection::SkuTaken { item: owner, sku: sku.clone() });
    }
    let (reason, event) = match before {
        Some(before) if *before == item && stock.is_some_and(|units| units != item.on_hand()) => {
            (StockReason::Count, Event::StockChanged)
        }
        Some(_) => (StockReason::Count, Event::Edited),
        None => (StockReason::Received, Event::Created),
    };
    // An item that lies in several places can still be sent back as it was read.
    let only_at_main = item.check_only_at_main();
    if let Some(stock) = stock.filter(|units| only_at_main.is_ok() || *units != item.on_hand()) {
        only_at_main?;
        // The first stock is a delivery. A later one replaces the units that its author has read.
        let own = by.location.as_deref().filter(|_| before.is_none());
        let location = own.map(|name| Arc::clone(state.locations().or_main(name)));
        if location.is_some() {
            state.restate_source();
        }
        let at = Spot { location, happened_ms: None };
        let count = Movement::count(state, &item, stock, reason, shortage, at)?.in_edit();
        count.check(state, &item)?;
        Books::new(state, &mut item).book(&count);
    }
    // Nothing is refused from here on.
    if item.customer_limit == 0 && before.is_some_and(|before| before.customer_limit > 0) {
        customer_limits::remove_of_item(state, item.id);
    }
    let renamed = before.filter(|before| before.sku != item.sku);
    let former_sku = renamed.and_then(|before| before.sku.as_deref());
    hand_over_skus(state, &mut item, former_sku);
    if let Some(before) = before {
        remember_lost(state, before, &mut item);
    }
    let item = update_renamed_item(state, item, event, former_sku);
    if before.is_none() {
        skip_used_ids(state);
    }
    Ok(item)
}

pub(crate) fn create(
    state: &mut State,
    create: &CreateItem,
    by: &Author,
) -> Result<Outcome, Rejection> {
    let id = state.catalog.free_id()?;
    let (mut item, names) = edited(state, create.attributes(), id, None)?;
    item.lacks_first_stock = create.is_stock_omitted;
    let deliveries = book_stock::plan_first(state, &item, &create.stock_at)?;
    let stock = deliveries.is_empty().then_some(create.stock);
    let item = replace(state, item, None, stock, Shortage::Refused, by)?;
    names.take_from_others(state, id);
    state.catalog.skip_ids_below(id + 1);
    if deliveries.is_empty() {
        return Ok(Outcome::Item(item));
    }
    book_stock::book_first(state, id, deliveries);
    existing(state, id).map(Outcome::Item)
}

/// Passes the numbers that clients have used. Each is passed once, so that no refused command
/// repeats a scan over those of deleted items.
fn skip_used_ids(state: &mut State) {
    if state.level() >= RETIRED_ITEM_IDS
        && let Ok(id) = state.catalog.free_id()
    {
        state.catalog.skip_ids_below(id);
    }
}

pub(crate) fn patch(
    state: &mut State,
    id: ItemId,
    patch: &PatchItem,
    by: &Author,
) -> Result<Outcome, Rejection> {
    let before = existing(state, id)?;
    check(patch.precondition, Some(&before))?;
    let metadata = patched_metadata(&before.metadata, patch.metadata.as_ref())?;
    let (item, names) = edited(state, patch.attributes(metadata), id, Some(&before))?;
    let stock = changed_stock(patch.stock, patch.on_hand, &item);
    let is_same_stock = stock.is_none_or(|stock| stock == before.on_hand());
    let item = match item == *before && is_same_stock {
        true => before,
        false => replace(state, item, Some(&before), stock, Shortage::Refused, by)?,
    };
    names.take_from_others(state, id);
    Ok(Outcome::Item(item))
}

pub(crate) fn delete(state: &mut State, delete: &DeleteItem) -> Result<Outcome, Rejection> {
    let before = existing(state, delete.id)?;
    check(delete.precondition, Some(&before))?;
    if let reserved @ 1.. = before.held() {
        return Err(WrongState::ItemReserved { item: before.id, reserved }.into());
    }
    let bound = before.stored_shelves().iter().map(|shelf| shelf.counters().allocated);
    let units = before.allocated + bound.sum::<u64>();
    if let owed @ 1.. = before.committed() - units {
        return Err(WrongState::ItemOwed { item: before.id, owed }.into());
    }
    if units > 0 {
        return Err(WrongState::ItemCommitted { item: before.id, units }.into());
    }

    close_ledger(state, &before)?;
    skip_used_ids(state);
    customer_limits::remove_of_item(state, before.id);
    state.catalog.remove(before.id, state.level());
    state.push_deletion(&before);
    Ok(Outcome::Deleted { item: before.id, version: before.version })
}

pub(crate) fn put_many(state: &mut State, import: &PutItems, by: &Author) -> Outcome {
    let mut outcome = ImportOutcome::default();
    for (position, row) in (0u32..).zip(&import.rows) {
        match put_row(state, row, import.stock, by) {
            Ok(Some(Event::Created)) => outcome.created += 1,
            Ok(Some(_)) => outcome.replaced += 1,
            Ok(None) => outcome.unchanged += 1,
            Err(reason) => {
                outcome.refused += 1;
                if outcome.refusals.len() < IMPORT_REFUSALS_MAX {
                    outcome.refusals.push(ImportRefusal { position, reason });
                }
            }
        }
    }
    Outcome::Imported(Arc::new(outcome))
}

/// Applies a row of an import. `None` if the item already has these values.
fn put_row(
    state: &mut State,
    row: &PutItemsRow,
    stock: ImportStock,
    by: &Author,
) -> Result<Option<Event>, Rejection> {
    let of_sku = row.sku.as_deref().and_then(|sku| state.item_with_sku(sku)).map(|item| item.id);
    let id = match (row.by_sku, of_sku) {
        (false, _) => row.id,
        (true, Some(id)) => id,
        (true, None) => state.catalog.free_id()?,
    };
    let before = state.item(id).cloned();
    if before.is_none() && !row.can_create(state.level()) {
        return Err(match &row.sku {
            Some(sku) if row.by_sku => Rejection::UnknownSku { line: 0, sku: sku.as_str().into() },
            Some(_) | None => Rejection::UnknownItem { line: 0, item: id },
        });
    }
    let (mut item, names) = edited(state, row.attributes(before.is_none()), id, before.as_deref())?;
    item.lacks_first_stock |= lacks_first_stock(state, before.as_deref(), row.stock);
    let stock = match (stock, &before) {
        (ImportStock::OnlyNew, Some(_)) => None,
        (ImportStock::OnlyNew, None) | (ImportStock::Set, _) => row.stock,
    };
    // Even the same number is a count if it settles unbooked units.
    let settles = match state.level() >= EQUAL_BOOKS {
        true => item.below_zero() > 0 && item.check_only_at_main().is_ok(),
        false => item.unbooked > 0,
    };
    let is_same_stock = stock.is_none_or(|units| units == item.on_hand() && !settles);
    let action = match &before {
        Some(before) if item == **before && is_same_stock => {
            return Ok(None);
        }
        Some(_) => Event::Edited,
        None => Event::Created,
    };
    let shortage = if state.level() >= TRUE_COUNTS { Shortage::Owed } else { Shortage::Refused };
    replace(state, item, before.as_deref(), stock, shortage, by)?;
    names.take_from_others(state, id);
    if row.by_sku && of_sku.is_none() {
        state.catalog.skip_ids_below(id + 1);
    }
    Ok(Some(action))
}
