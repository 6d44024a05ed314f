//! The record of a page of reservations, in checkpoints and snapshots. From the form [`NUMBERED`]
//! on it is packed, because its lines repeat [titles](crate::disk::texts).

use serde::Serialize;

use super::checkpoint::ids_of;
use crate::{
    Result,
    disk::{Key, Level, Packer, Record, texts::NUMBERED},
    model::Reservation,
    state::State,
};

/// The record of a page of a state; `None` if the page is empty.
pub(crate) fn of(state: &State, page: u64, packer: &mut Packer) -> Result<Option<Record>> {
    let rows: Vec<_> = state.reservations.range(ids_of(page)).map(|(_, row)| row).collect();
    (!rows.is_empty()).then(|| encode(&rows, state.level, packer)).transpose()
}

/// Encodes reservations for readers that support a level.
pub(crate) fn encode<T: Serialize>(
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

pub(crate) fn decode(key: Key, record: &Record) -> Result<Vec<Reservation>> {
    let what = format!("{key:?}");
    if record.level >= NUMBERED { record.unpack(&what) } else { record.decode(&what) }
}
