//! The log's format in its engine: packed records, and how they are read back.
//!
//! One record holds the consecutive entries of one or more appends, under the index of the first.
//! Costs are per record, so a record holds all queued entries up to a size well below the engine's
//! limit. `blob` splits a single entry that is larger.

use std::collections::BTreeMap;

use openraft::EntryPayload;
use pygmy_storage::{
    Error, Result,
    disk::{Batch, Engine, Key, Record, VALUE_BYTES_MAX, blob, codec},
};

use super::cache::{Cache, entry_bytes};
use crate::{
    records::{Decode, Encode, Entries, HasRecord},
    types::alias::{Entry, LogId, Vote},
};

/// The bytes of entries after which a record is closed.
pub(super) const RECORD_BYTES: usize = VALUE_BYTES_MAX * 3 / 4;

/// The highest valid index. No log reaches it, and adding one to it cannot overflow.
const INDEX_MAX: u64 = 1 << 53;

/// Maps the first index of each record in the engine to its last one.
pub(super) type Records = BTreeMap<u64, u64>;

/// Adds a record of consecutive entries to a batch.
pub(super) fn put_record(batch: &mut Batch, entries: &[Entry]) -> Result<()> {
    let Some(first) = entries.first() else { return Ok(()) };
    for (expected, entry) in (first.log_id.index..).zip(entries) {
        if entry.log_id.index != expected {
            let detail = format!("entry {} where {expected} belongs", entry.log_id.index);
            return Err(Error::corrupt("the log record to be written", detail));
        }
    }
    let mut bytes = Vec::with_capacity(entries.iter().map(entry_bytes).sum());
    let level = codec::encode_into(&Entries(entries.into()), &mut bytes);
    blob::put_new(batch, Key::LogEntries(first.log_id.index), &Record { level, bytes })
}

/// Adds a write to a batch that removes the commands up to an index from the record that begins at
/// `first`. They may have erased data. The record keeps its key, which a reader may have found.
pub(super) fn blank_purged(
    engine: &dyn Engine,
    batch: &mut Batch,
    first: u64,
    upto: u64,
) -> Result<()> {
    let mut entries = read_record(engine, first)?;
    for entry in entries.iter_mut().take_while(|entry| entry.log_id.index <= upto) {
        if matches!(entry.payload, EntryPayload::Normal(_)) {
            entry.payload = EntryPayload::Blank;
        }
    }
    replace_record(engine, batch, entries)
}

/// Adds a write to a batch that replaces the record that begins with the first of these entries.
pub(super) fn replace_record(
    engine: &dyn Engine,
    batch: &mut Batch,
    entries: Vec<Entry>,
) -> Result<()> {
    let Some(first) = entries.first().map(|entry| entry.log_id.index) else { return Ok(()) };
    blob::put(engine, batch, Key::LogEntries(first), &Record::of(&Entries(entries.into())))
}

/// Reads the record that begins at an index.
pub(super) fn read_record(engine: &dyn Engine, first: u64) -> Result<Vec<Entry>> {
    let key = Key::LogEntries(first);
    match blob::get(engine, key)? {
        Some(record) => decode_record(key, &record),
        None => Err(Error::corrupt("the log", format!("the record at {first} is missing"))),
    }
}

fn decode_record(key: Key, record: &Record) -> Result<Vec<Entry>> {
    let entries = record.decode::<Entries<'_>>(&format!("{key:?}"))?.0.into_owned();
    match entries.first() {
        Some(first) if key == Key::LogEntries(first.log_id.index) => Ok(entries),
        Some(_) | None => Err(Error::corrupt(format!("{key:?}"), "it holds other entries")),
    }
}

/// Reads entries of `[start, end)`, at most about `bytes_max` bytes and at least one.
pub(super) fn read(
    engine: &dyn Engine,
    start: u64,
    end: u64,
    bytes_max: usize,
) -> Result<Vec<Entry>> {
    let upto_start = Key::LogEntries(0).encode(0)..=Key::LogEntries(start).encode(u16::MAX);
    let Some(last) = engine.scan(&upto_start).next_back().transpose()? else {
        return Ok(Vec::new());
    };
    let Some((Key::LogEntries(mut first), _)) = Key::decode(&last.0) else {
        return Err(Error::corrupt("a key of the log", format!("{:?}", last.0)));
    };
    let mut entries = Vec::new();
    let mut bytes = 0;
    while first < end && bytes < bytes_max {
        let record = read_record(engine, first)?;
        for entry in record {
            first = entry.log_id.index + 1;
            if (start..end).contains(&entry.log_id.index) && bytes < bytes_max {
                bytes += entry_bytes(&entry);
                entries.push(entry);
            }
        }
    }
    Ok(entries)
}

/// Reads and checks the whole log. The newest entries stay in the cache.
pub(super) fn load(engine: &dyn Engine, cache_bytes: usize) -> Result<(Cache, Records)> {
    let mut cache = Cache::new(cache_bytes);
    cache.vote = get(engine, Key::LogVote)?;
    cache.committed = get(engine, Key::LogCommitted)?;
    cache.committed_written = cache.committed;
    cache.purged = get(engine, Key::LogPurged)?;
    let mut records = Records::new();
    cache.committed.into_iter().chain(cache.purged).try_for_each(check_index)?;
    let mut previous: Option<LogId> = cache.purged;
    for record in blob::scan(engine, Key::LogEntries(0)) {
        let (key, record) = record?;
        let entries = decode_record(key, &record)?;
        if let (Some(first), Some(last)) = (entries.first(), entries.last()) {
            records.insert(first.log_id.index, last.log_id.index);
        }
        for entry in entries {
            let id = entry.log_id;
            if cache.purged.is_some_and(|purged| id.index <= purged.index) {
                continue; // The purged part of a record that also holds later entries.
            }
            check_follows(previous, id)?;
            previous = Some(id);
            cache.load(entry);
        }
    }
    Ok((cache, records))
}

fn check_index(id: LogId) -> Result<()> {
    match id.index <= INDEX_MAX {
        true => Ok(()),
        false => Err(Error::corrupt("the log", format!("it has an index of {}", id.index))),
    }
}

fn check_follows(previous: Option<LogId>, id: LogId) -> Result<()> {
    check_index(id)?;
    // Without a previous entry, a snapshot from another member may precede this one.
    let Some(previous) = previous else { return Ok(()) };
    if id.index != previous.index + 1 || id.leader_id < previous.leader_id {
        return Err(Error::corrupt("the log", format!("{id} follows {previous}")));
    }
    Ok(())
}

pub(super) fn get<T: HasRecord>(engine: &dyn Engine, key: Key) -> Result<Option<T>> {
    match blob::get(engine, key)? {
        Some(record) => Ok(Some(record.decode::<Decode<T>>(&format!("{key:?}"))?.0)),
        None => Ok(None),
    }
}

/// Adds the writes that store a vote to a batch.
pub(super) fn put_vote(batch: &mut Batch, vote: &Vote) -> Result<()> {
    blob::put_new(batch, Key::LogVote, &Record::of(&Encode(vote)))
}

/// Adds the writes that store the committed log id to a batch.
pub(super) fn put_committed(batch: &mut Batch, committed: LogId) -> Result<()> {
    blob::put_new(batch, Key::LogCommitted, &Record::of(&Encode(&committed)))
}

/// Adds the writes that store the purged log id to a batch.
pub(super) fn put_purged(batch: &mut Batch, purged: LogId) -> Result<()> {
    blob::put_new(batch, Key::LogPurged, &Record::of(&Encode(&purged)))
}

#[cfg(test)]
mod tests {
    use pygmy_storage::disk::MemoryEngine;

    use super::*;
    use crate::{proposal::EntryData, types::alias::LeaderId};

    #[test]
    fn partly_purged_record_loses_purged_commands() {
        let entry = |index, command: &'static [u8]| Entry {
            log_id: LogId::new(LeaderId { term: 1, node_id: 1 }, index),
            payload: EntryPayload::Normal(EntryData(command.into())),
        };
        let (engine, mut batch) = (MemoryEngine::new(), Batch::default());
        put_record(&mut batch, &[entry(4, b"purged"), entry(5, b"kept")]).unwrap();
        engine.write(std::mem::take(&mut batch)).unwrap();
        blank_purged(&engine, &mut batch, 4, 4).unwrap();
        engine.write(batch).unwrap();
        let entries = read(&engine, 4, 6, usize::MAX).unwrap();
        assert!(matches!(entries[0].payload, EntryPayload::Blank));
        assert!(matches!(&entries[1].payload, EntryPayload::Normal(data) if data.0 == "kept"));
    }

    #[test]
    fn impossible_index_is_damage() {
        let last = LogId::new(LeaderId { term: 1, node_id: 1 }, INDEX_MAX + 1);
        let entry = Entry { log_id: last, payload: EntryPayload::Blank };
        let mut batches = [(); 3].map(|()| Batch::default());
        put_committed(&mut batches[0], last).unwrap();
        put_purged(&mut batches[1], last).unwrap();
        put_record(&mut batches[2], std::slice::from_ref(&entry)).unwrap();
        for batch in batches {
            let engine = MemoryEngine::new();
            engine.write(batch).unwrap();
            assert!(load(&engine, 1 << 20).is_err_and(|error| error.is_damage()));
        }
    }
}
