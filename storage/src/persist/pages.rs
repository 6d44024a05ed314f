//! The pages of checkpoints and snapshots: the records with a range of numbers, encoded together.

use std::{ops::RangeInclusive, sync::Arc};

use serde::Serialize;

use crate::{
    Error, Result,
    disk::{Key, Level, Packer, Record, level::NUMBERED},
    model::{Amendment, CountPart, OrderId, Reservation, UnknownSale},
    state::{Count, ItemPage, PAGE_IDS, State},
};

/// The page of an item or a reservation.
pub(crate) fn page_of(id: u64) -> u64 {
    id / PAGE_IDS
}

pub(crate) fn ids_of(page: u64) -> RangeInclusive<u64> {
    let first = page * PAGE_IDS;
    first..=first + (PAGE_IDS - 1)
}

/// The kinds of pages, in the order of a snapshot.
pub(crate) const PAGE_KINDS: [fn(u64) -> Key; 6] = [
    Key::ItemPage,
    Key::ReservationPage,
    Key::AmendmentPage,
    Key::CustomerCountPage,
    Key::CountPartPage,
    Key::UnknownSalePage,
];

/// The first page of the same kind from this one on that is not empty.
pub(crate) fn first_page(state: &State, key: Key) -> Option<u64> {
    let from = key.number().checked_mul(PAGE_IDS)?;
    let id = match key {
        Key::ItemPage(_) => {
            let item = state.catalog.items().range(from..).next().map(|(id, _)| id);
            *item.into_iter().chain(state.catalog.deleted().range(from..).next()).min()?
        }
        Key::ReservationPage(_) => *state.holds.all().range(from..).next()?.0,
        Key::AmendmentPage(_) => state.orders.amendments().range(from..).next()?.order,
        Key::CustomerCountPage(_) => state.customer_counts.from(from).next()?.owner.0,
        Key::CountPartPage(_) => *state.open_counts.all().range(from..).next()?.0,
        Key::UnknownSalePage(_) => *state.unknown_sales.all().range(from..).next()?.0,
        _ => unreachable!("{key:?} is no page"),
    };
    Some(page_of(id))
}

/// The record of a page; `None` if it is empty. The amendments of closed orders below a number are
/// left out, because they become cold.
pub(crate) fn encode_page(
    state: &State,
    key: Key,
    cold_below: OrderId,
    packer: &mut Packer,
) -> Result<Option<Record>> {
    let (ids, catalog) = (|| ids_of(key.number()), &state.catalog);
    Ok(match key {
        Key::ItemPage(_) => {
            let page = ItemPage {
                items: catalog.items().range(ids()).map(|(_, item)| item.clone()).collect(),
                prices: catalog.prices().range(ids()).map(|(id, row)| (*id, row.clone())).collect(),
                deleted: catalog.deleted().range(ids()).copied().collect(),
            };
            (!page.items.is_empty() || !page.deleted.is_empty()).then(|| Record::of(&page))
        }
        Key::ReservationPage(_) => {
            let rows: Vec<_> = state.holds.all().range(ids()).map(|(_, row)| row).collect();
            let encode = || encode_reservations(&rows, state.level(), packer);
            (!rows.is_empty()).then(encode).transpose()?
        }
        Key::AmendmentPage(_) => {
            let stays = |row: &&Arc<Amendment>| row.order >= cold_below || !row.open.is_empty();
            let rows: Vec<_> = state.orders.amendments().range(ids()).filter(stays).collect();
            (!rows.is_empty()).then(|| Record::of(&rows))
        }
        Key::CustomerCountPage(_) => {
            let rows = state.customer_counts.from(*ids().start());
            let rows: Vec<Count> = rows.take_while(|row| ids().contains(&row.owner.0)).collect();
            (!rows.is_empty()).then(|| Record::of(&rows))
        }
        Key::CountPartPage(_) => {
            state.open_counts.all().get(ids().start()).map(|part| Record::of(&**part))
        }
        Key::UnknownSalePage(_) => {
            let rows: Vec<_> = state.unknown_sales.all().range(ids()).map(|(_, row)| row).collect();
            (!rows.is_empty()).then(|| Record::of(&rows))
        }
        _ => unreachable!("{key:?} is no page"),
    })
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
        Key::ItemPage(_) => state.catalog.load(record.decode(&what)?),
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
        Key::CountPartPage(page) if page <= u64::MAX / PAGE_IDS => {
            state.open_counts.load(page * PAGE_IDS, record.decode::<CountPart>(&what)?);
        }
        Key::UnknownSalePage(_) => {
            for row in record.decode::<Vec<UnknownSale>>(&what)? {
                state.unknown_sales.take(row.order);
                state.unknown_sales.add(row);
            }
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
        let mut packer = Packer::new().unwrap();
        let mut page =
            |number| encode_page(&state, Key::CustomerCountPage(number), 0, &mut packer).unwrap();
        let record = page(owner.0 / 32).unwrap();
        let hex: String = record.bytes.iter().map(|byte| format!("{byte:02x}")).collect();
        assert_eq!(hex, "01fd030000000000004007af1349b9f5f9a1a6a0404dea36dcc94902");
        assert_eq!((record.level, page(0)), (Level::new(11), None));
    }
}
