//! Commands that create, change and delete items, and change their stock.

use std::sync::Arc;

use super::Effects;
use crate::{
    catalog::{Item, LedgerRow, StockReason},
    changes::{ChangeAction, ChangeKind},
    command::{
        ChangeStock, CreateItem, DeleteItem, ImportOutcome, ImportRefusal, ImportStock, Outcome,
        PatchItem, Precondition, PutItem, PutItems, PutItemsRow, Rejection, StockChange,
        WrongState,
    },
    ids::{ItemId, LogIndex},
    level::Level,
    metadata::{METADATA_BYTES_MAX, METADATA_ENTRIES_MAX, Metadata, MetadataPatch},
    state::State,
};

/// Refused rows that the outcome of an import lists. Keeps its record small.
pub const IMPORT_REFUSALS_MAX: usize = 100;

/// The feature level from which a count can find fewer units than are reserved. Members of earlier
/// versions refuse it, and all members must reach the same outcome.
const SHORT_COUNT_LEVEL: Level = Level::new(4);

pub(super) fn put(
    state: &mut State,
    index: LogIndex,
    put: &PutItem,
    effects: &mut Effects,
) -> Result<Outcome, Rejection> {
    let before = state.items.get(&put.id).cloned();
    check(put.precondition, before.as_deref())?;
    let attributes = NewAttributes {
        title: Some(&put.title),
        topic: Some(&put.topic),
        price_cents: Some(put.price_cents),
        sku: put.sku.as_deref().map(Some),
        metadata: put.metadata.clone(),
        backorder_limit: put.backorder_limit,
    };
    let item = attributes.item(state, index, put.id, before.as_deref());
    Ok(Outcome::Item(replace(state, index, item, before.as_deref(), put.stock, effects)?))
}

/// The attributes that a command sets. The item keeps the others: programs of earlier versions
/// replace items without naming all of them.
struct NewAttributes<'a> {
    title: Option<&'a str>,
    topic: Option<&'a str>,
    price_cents: Option<u64>,
    sku: Option<Option<&'a str>>,
    metadata: Option<Metadata>,
    backorder_limit: Option<u64>,
}

impl NewAttributes<'_> {
    /// The item with these attributes, or a new one. Not stored yet.
    fn item(self, state: &State, index: LogIndex, id: ItemId, before: Option<&Item>) -> Item {
        let created_ms = state.log_time_ms;
        let mut item = match before {
            Some(before) => before.clone(),
            None => Item { id, created_index: index, created_ms, ..Item::default() },
        };
        for (text, new) in [(&mut item.title, self.title), (&mut item.topic, self.topic)] {
            if let Some(new) = new.filter(|new| **new != **text) {
                *text = new.into();
            }
        }
        item.price_cents = self.price_cents.unwrap_or(item.price_cents);
        if let Some(sku) = self.sku {
            item.sku = sku.map(Arc::from);
        }
        item.metadata = self.metadata.unwrap_or(item.metadata);
        if let Some(limit) = self.backorder_limit {
            item.limit_backorders(limit);
        }
        item
    }
}

/// Stores an item with new attributes, and sets its stock if one is given.
fn replace(
    state: &mut State,
    index: LogIndex,
    mut item: Item,
    before: Option<&Item>,
    stock: Option<u64>,
    effects: &mut Effects,
) -> Result<Arc<Item>, Rejection> {
    if let Some(sku) = &item.sku
        && let Some(&owner) = state.skus.get(sku)
        && owner != item.id
    {
        return Err(Rejection::SkuTaken { item: owner, sku: sku.clone() });
    }
    let (reason, action) = match before {
        Some(_) => (StockReason::Count, ChangeAction::Changed),
        None => (StockReason::Received, ChangeAction::Created),
    };
    if let Some(stock) = stock {
        move_stock(state, index, &mut item, StockChange::Set(stock), reason, None)?;
    }
    // Nothing is refused from here on.
    if let Some(before) = before.filter(|before| before.price_cents != item.price_cents) {
        state.push_price(before, index, item.price_cents);
    }
    Ok(store_item(state, index, item, action, effects))
}

pub(super) fn create(
    state: &mut State,
    index: LogIndex,
    create: &CreateItem,
    effects: &mut Effects,
) -> Result<Outcome, Rejection> {
    let (id, next) = free_id(state)?;
    let attributes = NewAttributes {
        title: Some(&create.title),
        topic: Some(&create.topic),
        price_cents: Some(create.price_cents),
        sku: create.sku.as_deref().map(Some),
        metadata: Some(create.metadata.clone()),
        backorder_limit: Some(create.backorder_limit),
    };
    let item = attributes.item(state, index, id, None);
    let item = replace(state, index, item, None, Some(create.stock), effects)?;
    state.next_item_id = next;
    Ok(Outcome::Item(item))
}

/// The next number that the store assigns to an item, and the lowest candidate for the one after
/// it.
fn free_id(state: &State) -> Result<(ItemId, ItemId), Rejection> {
    let unused = state.id_runs.next_unused(&state.items, state.next_item_id.max(1));
    let id = unused.ok_or(Rejection::Overflow)?;
    Ok((id, id.checked_add(1).ok_or(Rejection::Overflow)?))
}

pub(super) fn patch(
    state: &mut State,
    index: LogIndex,
    patch: &PatchItem,
    effects: &mut Effects,
) -> Result<Outcome, Rejection> {
    let before = existing(state, patch.id)?;
    check(patch.precondition, Some(&before))?;
    let attributes = NewAttributes {
        title: patch.title.as_deref(),
        topic: patch.topic.as_deref(),
        price_cents: patch.price_cents,
        sku: patch.sku.as_ref().map(Option::as_deref),
        metadata: patched_metadata(&before.metadata, patch.metadata.as_ref())?,
        backorder_limit: patch.backorder_limit,
    };
    let item = attributes.item(state, index, patch.id, Some(&before));
    let is_same_stock = patch.stock.is_none_or(|stock| stock == before.stock);
    match item == *before && is_same_stock {
        true => Ok(Outcome::Item(before)),
        false => {
            replace(state, index, item, Some(&before), patch.stock, effects).map(Outcome::Item)
        }
    }
}

/// The metadata after a patch; `None` without one. `Some(None)` removes all entries.
pub(super) fn patched_metadata(
    before: &Metadata,
    patch: Option<&Option<MetadataPatch>>,
) -> Result<Option<Metadata>, Rejection> {
    let metadata = match patch {
        None => return Ok(None),
        Some(None) => Metadata::default(),
        Some(Some(patch)) => before.patched(patch),
    };
    let (entries, bytes) = (metadata.len(), metadata.bytes());
    match entries <= METADATA_ENTRIES_MAX && bytes <= METADATA_BYTES_MAX {
        true => Ok(Some(metadata)),
        false => Err(Rejection::MetadataTooLarge { entries: entries as u64, bytes: bytes as u64 }),
    }
}

pub(super) fn delete(
    state: &mut State,
    index: LogIndex,
    delete: &DeleteItem,
    effects: &mut Effects,
) -> Result<Outcome, Rejection> {
    let before = existing(state, delete.id)?;
    check(delete.precondition, Some(&before))?;
    if before.reserved > 0 {
        let (item, reserved) = (before.id, before.reserved);
        return Err(WrongState::ItemReserved { item, reserved }.into());
    }
    if before.owed > 0 {
        return Err(WrongState::ItemOwed { item: before.id, owed: before.owed }.into());
    }
    let mut last = Item::clone(&before);
    // The remaining stock gets a ledger row, so that the ledger adds up for each item that has this
    // number over time.
    move_stock(state, index, &mut last, StockChange::Set(0), StockReason::Deleted, None)?;
    state.remove_item(before.id);
    state.push_change(index, ChangeKind::Item, before.id, ChangeAction::Deleted);
    effects.items.push((index, before.id));
    Ok(Outcome::Deleted { item: before.id, version: before.version })
}

pub(super) fn put_many(
    state: &mut State,
    index: LogIndex,
    import: &PutItems,
    effects: &mut Effects,
) -> Outcome {
    let mut outcome = ImportOutcome::default();
    for (position, row) in (0u32..).zip(&import.rows) {
        match put_row(state, index, row, import.stock, effects) {
            Ok(Some(ChangeAction::Created)) => outcome.created += 1,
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
    index: LogIndex,
    row: &PutItemsRow,
    stock: ImportStock,
    effects: &mut Effects,
) -> Result<Option<ChangeAction>, Rejection> {
    let of_sku = row.sku.as_deref().and_then(|sku| state.skus.get(sku)).copied();
    let (id, next_item_id) = match (row.by_sku, of_sku) {
        (false, _) => (row.id, state.next_item_id),
        (true, Some(id)) => (id, state.next_item_id),
        (true, None) => free_id(state)?,
    };
    let before = state.items.get(&id).cloned();
    if before.is_none() && row.absent.any() {
        return Err(match &row.sku {
            Some(sku) if row.by_sku => Rejection::UnknownSku { line: 0, sku: sku.as_str().into() },
            Some(_) | None => Rejection::UnknownItem { line: 0, item: id },
        });
    }
    let attributes = NewAttributes {
        title: Some(&*row.title).filter(|_| !row.absent.title),
        topic: Some(&*row.topic).filter(|_| !row.absent.topic),
        price_cents: Some(row.price_cents).filter(|_| !row.absent.price),
        sku: row.sku.as_deref().map(Some),
        metadata: row.metadata.clone(),
        backorder_limit: row.backorder_limit,
    };
    let item = attributes.item(state, index, id, before.as_deref());
    let stock = match (stock, &before) {
        (ImportStock::OnlyNew, Some(_)) => None,
        (ImportStock::OnlyNew, None) | (ImportStock::Set, _) => row.stock,
    };
    let action = match &before {
        Some(before) if item == **before && stock.is_none_or(|stock| stock == before.stock) => {
            return Ok(None);
        }
        Some(_) => ChangeAction::Changed,
        None => ChangeAction::Created,
    };
    replace(state, index, item, before.as_deref(), stock, effects)?;
    state.next_item_id = next_item_id;
    Ok(Some(action))
}

/// The item with this number, or a rejection.
fn existing(state: &State, id: ItemId) -> Result<Arc<Item>, Rejection> {
    let item = state.items.get(&id).cloned();
    item.ok_or(Rejection::UnknownItem { line: 0, item: id })
}

pub(super) fn change_stock(
    state: &mut State,
    index: LogIndex,
    change: &ChangeStock,
    effects: &mut Effects,
) -> Result<Outcome, Rejection> {
    let before = existing(state, change.item)?;
    check(change.precondition, Some(&before))?;
    let mut item = Item::clone(&before);
    // A count is true whatever is reserved. A difference may be a mistake, so it leaves reserved
    // units alone.
    let reserved = match change.change {
        StockChange::Set(_) if state.level >= SHORT_COUNT_LEVEL => {
            std::mem::take(&mut item.reserved)
        }
        StockChange::Set(_) | StockChange::Delta(_) => 0,
    };
    let reference = change.reference.as_deref().map(Arc::from);
    move_stock(state, index, &mut item, change.change, change.reason, reference)?;
    item.reserve_counted(reserved);
    Ok(Outcome::Item(update_item(state, index, item, effects)))
}

pub(super) fn restock(state: &mut State, index: LogIndex, effects: &mut Effects) -> Outcome {
    let quantity = state.policy.restock_quantity;
    let sold_out: Vec<ItemId> = state.sold_out.iter().copied().collect();
    let mut restocked = 0;
    for id in sold_out {
        let Some(before) = state.items.get(&id).cloned() else { continue };
        let mut item = Item::clone(&before);
        let change = StockChange::Set(quantity);
        // Skips only an item whose counters would overflow.
        if move_stock(state, index, &mut item, change, StockReason::Restock, None).is_ok() {
            update_item(state, index, item, effects);
            restocked += 1;
        }
    }
    Outcome::Restocked(restocked)
}

/// Changes the stock of an item that is not stored yet, and adds a ledger row: both or neither.
fn move_stock(
    state: &mut State,
    index: LogIndex,
    item: &mut Item,
    change: StockChange,
    reason: StockReason,
    reference: Option<Arc<str>>,
) -> Result<(), Rejection> {
    let delta = match change {
        StockChange::Delta(delta) => delta,
        // Units that are owed stay owed.
        StockChange::Set(stock) if stock == item.stock => 0,
        // The stock has no sold units, so those that are owed count as received.
        StockChange::Set(stock) => {
            let wide = i128::from(stock) + i128::from(item.owed) - i128::from(item.stock);
            i64::try_from(wide).map_err(|_| Rejection::Overflow)?
        }
    };
    let units = delta.unsigned_abs();
    if delta >= 0 {
        item.receive(units).ok_or(Rejection::Overflow)?;
    } else {
        item.write_off(units).ok_or(Rejection::StockTooLow {
            item: item.id,
            stock: item.stock,
            reserved: item.reserved,
            requested: units,
        })?;
    }
    if delta != 0 {
        let at_ms = state.log_time_ms;
        let order = None;
        state.push_ledger(LedgerRow {
            item: item.id,
            delta,
            reason,
            reference,
            index,
            at_ms,
            order,
        });
    }
    Ok(())
}

/// Stores a new version of an existing item.
pub(super) fn update_item(
    state: &mut State,
    index: LogIndex,
    item: Item,
    effects: &mut Effects,
) -> Arc<Item> {
    store_item(state, index, item, ChangeAction::Changed, effects)
}

/// Changes the unit counters of an existing item. This is the most frequent change, because every
/// sale makes it, so the item is changed in place unless a reader still holds it.
pub(super) fn update_counts(
    state: &mut State,
    index: LogIndex,
    id: ItemId,
    effects: &mut Effects,
    change: impl FnOnce(&mut Item),
) {
    effects.items.push((index, id));
    state.push_change(index, ChangeKind::Item, id, ChangeAction::Changed);
    let now_ms = state.log_time_ms;
    state.update_item_counts(id, |item| {
        change(item);
        debug_assert!(item.is_consistent(), "{item:?}");
        item.version = index;
        item.updated_ms = now_ms;
    });
}

fn store_item(
    state: &mut State,
    index: LogIndex,
    mut item: Item,
    action: ChangeAction,
    effects: &mut Effects,
) -> Arc<Item> {
    debug_assert!(item.is_consistent(), "{item:?}");
    item.version = index;
    item.updated_ms = state.log_time_ms;
    effects.items.push((index, item.id));
    state.push_change(index, ChangeKind::Item, item.id, action);
    let item = Arc::new(item);
    state.put_item(item.clone());
    item
}

fn check(precondition: Precondition, item: Option<&Item>) -> Result<(), Rejection> {
    let current = item.map(|item| item.version);
    let holds = match precondition {
        Precondition::None => true,
        Precondition::Version(version) => current == Some(version),
        Precondition::Exists => current.is_some(),
        Precondition::Absent => current.is_none(),
    };
    match holds {
        true => Ok(()),
        false => Err(Rejection::VersionMismatch { current }),
    }
}
