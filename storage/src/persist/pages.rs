//! The pages of checkpoints and snapshots: the records with a range of numbers, encoded together.

use std::{ops::RangeInclusive, sync::Arc};

use serde::{Deserialize, Serialize};

use crate::{
    Error, Result,
    disk::{Key, Level, Packer, Record, Since, level::NUMBERED},
    model::{Amendment, Item, ItemId, OrderId, PriceHistory, Reservation},
    state::{Count, PAGE_IDS, State},
};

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
    let items: Vec<_> =
        state.catalog.items().range(ids_of(page)).map(|(_, item)| item.clone()).collect();
    let prices =
        state.catalog.prices().range(ids_of(page)).map(|(id, prices)| (*id, prices.clone()));
    let deleted: Vec<_> = state.catalog.deleted().range(ids_of(page)).copied().collect();
    let is_empty = items.is_empty() && deleted.is_empty();
    (!is_empty).then(|| Record::of(&ItemPage { items, prices: prices.collect(), deleted }))
}

/// The record of a page of the amendments in memory, without those that are archived below a
/// number; `None` if the page is empty.
pub(crate) fn amendment_page(state: &State, page: u64, archived_below: OrderId) -> Option<Record> {
    let stays = |row: &&Arc<Amendment>| row.order >= archived_below || !row.open.is_empty();
    let rows: Vec<_> = state.orders.amendments().range(ids_of(page)).filter(stays).collect();
    (!rows.is_empty()).then(|| Record::of(&rows))
}

/// The record of a page of the customers' counts; `None` if the page is empty.
pub(crate) fn count_page(state: &State, page: u64) -> Option<Record> {
    let owners = ids_of(page);
    let rows = state.customer_counts.from(*owners.start());
    let rows: Vec<Count> = rows.take_while(|row| owners.contains(&row.owner.0)).collect();
    (!rows.is_empty()).then(|| Record::of(&rows))
}

/// The record of a page of reservations; `None` if the page is empty.
pub(crate) fn reservation_page(
    state: &State,
    page: u64,
    packer: &mut Packer,
) -> Result<Option<Record>> {
    let rows: Vec<_> = state.holds.all().range(ids_of(page)).map(|(_, row)| row).collect();
    (!rows.is_empty()).then(|| encode_reservations(&rows, state.level(), packer)).transpose()
}

/// Encodes reservations for readers that support a level. From the form [`NUMBERED`] on the record
/// is packed, because its lines repeat [titles](crate::disk::texts).
pub(crate) fn encode_reservations<T: Serialize>(
    rows: &[T],
    readers: Level,
    packer: &mut Packer,
) -> Result<Record> {
    // A field of a later level raises the form, and the form alone tells readers to unpack.
    let plain = (readers < NUMBERED).then(|| Record::of(rows));
    match plain.filter(|plain| plain.level < NUMBERED) {
        Some(plain) => Ok(plain),
        None => packer.pack_from(NUMBERED, rows),
    }
}

pub(crate) fn decode_reservations(key: Key, record: &Record) -> Result<Vec<Reservation>> {
    let what = format!("{key:?}");
    if record.level >= NUMBERED { record.unpack(&what) } else { record.decode(&what) }
}

/// Adds the records of a page to a state.
pub(crate) fn load_page(state: &mut State, key: Key, record: &Record) -> Result<()> {
    let what = format!("{key:?}");
    match key {
        Key::ItemPage(_) => {
            let ItemPage { items, prices, deleted } = record.decode(&what)?;
            items.into_iter().for_each(|item| state.catalog.put(item));
            deleted.into_iter().for_each(|id| state.catalog.put_deleted(id));
            prices.into_iter().for_each(|(id, prices)| state.catalog.put_prices(id, prices));
        }
        Key::ReservationPage(_) => {
            let rows = decode_reservations(key, record)?;
            rows.into_iter().for_each(|row| state.holds.put(&Arc::new(row)));
        }
        Key::CustomerCountPage(_) => {
            let rows: Vec<Count> = record.decode(&what)?;
            rows.into_iter().for_each(|row| state.customer_counts.put(row));
        }
        Key::AmendmentPage(_) => {
            let rows: Vec<Amendment> = record.decode(&what)?;
            rows.into_iter().for_each(|row| state.orders.put_amendment(row));
        }
        _ => return Err(Error::corrupt(what, "it is no page")),
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::state::{CustomerHash, Owner};

    #[test]
    fn page_has_golden_bytes() {
        let (owner, customer) = (Owner::reservation(3), CustomerHash::of(""));
        let mut state = State::default();
        state.customer_counts.put(Count { owner, item: 7, customer, units: 2 });
        let record = count_page(&state, owner.0 / 32).unwrap();
        let hex: String = record.bytes.iter().map(|byte| format!("{byte:02x}")).collect();
        assert_eq!(hex, "01fd030000000000004007af1349b9f5f9a1a6a0404dea36dcc94902");
        assert_eq!((record.level, count_page(&state, 0)), (Level::new(11), None));
    }
}
