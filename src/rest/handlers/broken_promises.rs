//! The warnings that reservations and orders have lost units, because their customers still expect
//! them.

use std::{collections::BTreeMap, sync::Arc};

use pygmy_client::api::Advice;
use pygmy_storage::{
    Result,
    model::{ChangeKind, Changes, Event, Item, LogIndex, ReservationId},
    query::View,
};

use super::doubled::{listed, name};

/// `shelves` are the items and locations whose stock a write has lowered between the two views.
pub(super) fn reservations<'a>(
    [before, after]: [&View; 2],
    shelves: impl IntoIterator<Item = (&'a Item, &'a Arc<str>)>,
) -> Option<Advice> {
    let mut lacking: BTreeMap<ReservationId, BTreeMap<String, u64>> = BTreeMap::new();
    for (item, location) in shelves {
        for (id, units) in after.reservations_short_since(before, item.id, location) {
            lacking.entry(id).or_default().insert(name(item).1, units);
        }
    }
    let each = lacking.into_iter().map(|(id, items)| {
        let items = Vec::from_iter(items.iter().map(|(name, units)| format!("{units} of {name}")));
        (id, format!("reservation {id} lacks {}", items.join(" and ")))
    });
    Some(Advice::new("short_reservations", format!("As a result, {}.", listed(&each.collect())?)))
}

/// Both warnings for the log entry that has changed one item. May wait for the disk.
pub(super) fn of_one(views: [&View; 2], entry: LogIndex, item: &Item) -> Result<Vec<Advice>> {
    let [_, after] = views;
    let differences = after.stock_differences(&after.rows_of_entry((entry, item.updated_ms))?)?;
    let lowered = differences.iter().filter(|(_, units)| **units < 0);
    let shelves = lowered.map(|((_, location), _)| (item, location));
    Ok(reservations(views, shelves).into_iter().chain(orders(after, entry)?).collect())
}

/// The orders that a log entry has made wait.
fn orders(after: &View, entry: LogIndex) -> Result<Option<Advice>> {
    let Changes::Page(page) = after.changes(entry - 1, 1)? else { return Ok(None) };
    let waiting = page.changes.iter().filter(|row| {
        (row.index, row.kind, row.event) == (entry, ChangeKind::Order, Some(Event::Waiting))
    });
    let names = listed(&waiting.map(|row| (row.id, format!("order {}", row.id))).collect());
    let text = names.map(|names| format!("Waiting for stock as a result: {names}."));
    Ok(text.map(|text| Advice::new("waiting_orders", text)))
}
