//! Records of any size in an engine that accepts only small values.
//!
//! The limit comes from sled (see [`VALUE_BYTES_MAX`]). A record is split into parts below the
//! limit. The first part has their number, and all are written in one atomic batch.

use std::ops::RangeInclusive;

use super::{Batch, Engine, Key, Level, Pair, Record, VALUE_BYTES_MAX, codec};
use crate::{Error, Result};

/// Bytes of log entries in one part: the engine's limit without the headers.
const LOG_PART_BYTES: usize = VALUE_BYTES_MAX - 64;
/// The same for other records. Whatever its limit, sled's cache keeps about 10,000 values that were
/// just written. Readers accept parts of any size.
const PART_BYTES: usize = (8 << 10) - 64;
/// The most parts of a record: about 500 MiB.
const PARTS_MAX: usize = u16::MAX as usize;

/// Adds the writes that store a record under `key` to a batch, and deletes leftover parts of the
/// old one.
pub fn put(engine: &dyn Engine, batch: &mut Batch, key: Key, record: &Record) -> Result<()> {
    let before = stored_parts(engine, key)?;
    let parts = put_parts(batch, key, record)?;
    for part in parts..before {
        batch.delete(key.encode(part_number(part)));
    }
    Ok(())
}

/// Like [`put`], for a key without a record, or with one of a single part. Does not read first.
pub fn put_new(batch: &mut Batch, key: Key, record: &Record) -> Result<()> {
    put_parts(batch, key, record).map(|_| ())
}

fn put_parts(batch: &mut Batch, key: Key, record: &Record) -> Result<usize> {
    let Record { level, bytes } = record;
    let part_bytes = if matches!(key, Key::LogEntries(_)) { LOG_PART_BYTES } else { PART_BYTES };
    let parts = bytes.len().div_ceil(part_bytes).max(1);
    if parts > PARTS_MAX {
        return Err(Error::TooLarge {
            what: format!("{key:?}"),
            bytes: bytes.len(),
            limit: PARTS_MAX * part_bytes,
        });
    }
    for part in 0..parts {
        let slice = &bytes[part * part_bytes..bytes.len().min((part + 1) * part_bytes)];
        let sealed = codec::seal_joined(*level, &part_number(parts).to_le_bytes(), slice);
        batch.put(key.encode(part_number(part)), sealed);
    }
    Ok(parts)
}

/// Adds the deletes that remove the record under `key` to a batch.
pub fn delete(engine: &dyn Engine, batch: &mut Batch, key: Key) -> Result<()> {
    for part in 0..stored_parts(engine, key)? {
        batch.delete(key.encode(part_number(part)));
    }
    Ok(())
}

/// Reads a record and checks its checksums.
pub fn get(engine: &dyn Engine, key: Key) -> Result<Option<Record>> {
    let Some(first) = engine.get(&key.encode(0))? else { return Ok(None) };
    join(key, &first, |part| engine.get(&key.encode(part))).map(Some)
}

/// All records whose keys have the tag of `key`, in key order.
pub fn scan(engine: &dyn Engine, key: Key) -> impl Iterator<Item = Result<(Key, Record)>> {
    records(engine.scan(&key.family()))
}

/// The records with some keys of one tag, in key order.
pub fn scan_range(
    engine: &dyn Engine,
    keys: RangeInclusive<Key>,
) -> impl Iterator<Item = Result<(Key, Record)>> {
    records(engine.scan(&(keys.start().encode(0)..=keys.end().encode(u16::MAX))))
}

fn records(
    mut pairs: impl Iterator<Item = Result<Pair>>,
) -> impl Iterator<Item = Result<(Key, Record)>> {
    std::iter::from_fn(move || pairs.next().map(|first| whole(first?, &mut pairs)))
}

/// Joins a record's first part with the parts that follow it in a scan.
fn whole(first: Pair, pairs: &mut dyn Iterator<Item = Result<Pair>>) -> Result<(Key, Record)> {
    let Some((key, 0)) = Key::decode(&first.0) else {
        return Err(Error::corrupt("a key of the state database", format!("{:?}", first.0)));
    };
    let record = join(key, &first.1, |part| {
        let next = pairs.next().transpose()?.filter(|(found, _)| found[..] == key.encode(part));
        Ok(next.map(|(_, value)| value))
    })?;
    Ok((key, record))
}

/// Joins a record's first part with the others, which `next` returns by number.
fn join<T: AsRef<[u8]>>(
    key: Key,
    first: &[u8],
    mut next: impl FnMut(u16) -> Result<Option<T>>,
) -> Result<Record> {
    let Part { parts, level, slice } = open_part(key, first)?;
    let mut bytes = slice.to_vec();
    for number in 1..parts {
        let Some(sealed) = next(part_number(number))? else {
            return Err(Error::corrupt(format!("{key:?}"), format!("part {number} is missing")));
        };
        let part = open_part(key, sealed.as_ref())?;
        if (part.parts, part.level) != (parts, level) {
            return Err(Error::corrupt(format!("{key:?}"), "its parts are from different writes"));
        }
        bytes.extend_from_slice(part.slice);
    }
    Ok(Record { level, bytes })
}

/// The number of parts of a record. Each part has it, so a purge can delete damaged entries. Damage
/// in the state database is an error, because that database is replaced as a whole.
fn stored_parts(engine: &dyn Engine, key: Key) -> Result<usize> {
    for part in 0..PARTS_MAX {
        let sealed = engine.get(&key.encode(part_number(part)));
        match sealed.and_then(|found| found.map_or(Ok(part), |s| Ok(open_part(key, &s)?.parts))) {
            Err(error) if error.is_damage() && matches!(key, Key::LogEntries(_)) => {}
            parts => return parts,
        }
    }
    Ok(PARTS_MAX)
}

struct Part<'a> {
    /// Number of parts of the record.
    parts: usize,
    level: Level,
    slice: &'a [u8],
}

fn open_part(key: Key, sealed: &[u8]) -> Result<Part<'_>> {
    // Only an error needs the name, whose formatting is dearer than the checksum of a short part.
    let (what, unseal) = (|| format!("{key:?}"), |what: &str| codec::unseal_body(sealed, what));
    let (level, body) = unseal("").or_else(|_| unseal(&what()))?;
    let Some((count, slice)) = body.split_at_checked(2) else {
        return Err(Error::corrupt(what(), "a part has no count"));
    };
    let parts = usize::from(u16::from_le_bytes([count[0], count[1]]));
    Ok(Part { parts, level, slice })
}

fn part_number(part: usize) -> u16 {
    u16::try_from(part).expect("parts are bounded by PARTS_MAX, checked on write")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::disk::MemoryEngine;

    #[test]
    fn record_of_any_size_is_stored_without_leftovers() {
        let engine = MemoryEngine::new();
        for size in [0, 1, PART_BYTES, PART_BYTES + 1, 5 * PART_BYTES + 17, 3] {
            let bytes = (0..=250u8).cycle().take(size).collect();
            let level = if size % 2 == 0 { Level::FIRST } else { Level::LATEST };
            let record = Record { level, bytes };
            let mut batch = Batch::default();
            put(&engine, &mut batch, Key::Orders(4), &record).unwrap();
            engine.write(batch).unwrap();
            assert_eq!(get(&engine, Key::Orders(4)).unwrap().unwrap(), record);
            let scanned: Vec<_> = scan(&engine, Key::Orders(0)).collect::<Result<_>>().unwrap();
            assert_eq!(scanned, [(Key::Orders(4), record)]);
        }
        assert_eq!(engine.scan(&Key::Orders(0).family()).count(), 1);
        let mut batch = Batch::default();
        delete(&engine, &mut batch, Key::Orders(4)).unwrap();
        engine.write(batch).unwrap();
        assert_eq!(get(&engine, Key::Orders(4)).unwrap(), None);
    }
}
