//! The encoding of a chunk of orders.
//!
//! One that has mostly channel orders is divided, because each late report reads one of them. Other
//! orders repeat the titles of their items, which small parts would compress badly.

use std::{borrow::Borrow, sync::Arc};

use serde::Serialize;

use super::{CHUNK_ROWS, Chunk, chunk_cache::Piece, read_record};
use crate::{
    Result,
    disk::{Engine, Key, Packer, Record},
    model::Order,
};

const PART_ROWS: u16 = 128;

pub(super) fn part_of(row: u64) -> usize {
    (row % CHUNK_ROWS) as usize / usize::from(PART_ROWS)
}

pub(crate) fn encode<T>(chunk: &Chunk<T>, packer: &mut Packer) -> Result<Record>
where
    T: Borrow<Arc<Order>> + Serialize,
{
    divided(chunk, packer)?.map_or_else(|| packer.pack(chunk), Ok)
}

/// `None` for a chunk that stays whole.
pub(crate) fn divided<T>(chunk: &Chunk<T>, packer: &mut Packer) -> Result<Option<Record>>
where
    T: Borrow<Arc<Order>> + Serialize,
{
    let of_channels = chunk.rows.iter().filter(|row| T::borrow(row).is_stock_only).count();
    match of_channels as u64 * 2 > CHUNK_ROWS {
        true => {
            packer.pack_parts(&chunk.first, &Vec::from_iter(chunk.rows.chunks(PART_ROWS.into())))
        }
        false => Ok(None),
    }
}

/// Reads the order in a row, and as few others as possible.
pub(super) fn read_around(engine: &dyn Engine, row: u64) -> Result<Piece<Order>> {
    let (key, part) = (Key::Orders(row / CHUNK_ROWS), part_of(row));
    let (record, what) = (read_record(engine, key)?, format!("{key:?}"));
    let (part, chunk) = match record.unpack_part(part, &what)? {
        Some(rows) => (Some(part), Chunk { first: row - row % u64::from(PART_ROWS), rows }),
        None => (None, record.unpack(&what)?),
    };
    Ok((part, Arc::new(chunk.checked(key)?)))
}
