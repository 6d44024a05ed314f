//! Journal files, and the Raft log in them.

use std::{fs, ops::RangeInclusive, path::Path, sync::Arc};

use pygmy_raft::{environment::Tokio, log_store::LogStore};
use pygmy_storage::disk::{Batch, Engine, KEY_BYTES, Key, Level, Pair, WalEngine, codec};
use xxhash_rust::xxh3::{xxh3_64, xxh3_64_with_seed};

use crate::block_on;

const MAGIC: &[u8] = b"PYGMYJNL";
/// The bytes of a segment's header, and those of them before the checksum.
const HEADER: usize = 40;
const HEADER_CHECKED: usize = 32;
/// The same for the header of a frame.
const FRAME: usize = 28;
const FRAME_CHECKED: usize = 20;
/// The bytes of an operation before its key.
const OPERATION: usize = 5;
/// Empty space at the end of a segment, so that a write needs no new one.
const SPACE_BYTES: usize = 64 << 10;
/// The bytes of log entries that stay in memory.
const CACHE_BYTES: usize = 1 << 16;

pub(crate) fn seeds() -> Vec<Vec<u8>> {
    let dir = tempfile::tempdir().expect("a temporary directory");
    let journal = WalEngine::open(dir.path()).expect("an empty directory can be opened");
    let sealed = |body: &[u8]| codec::seal_body(Level::FIRST, &[&[1, 0], body].concat());
    for index in 1..6 {
        let mut batch = Batch::default();
        // One blank entry: its log id and the kind of its payload.
        batch.put(Key::LogEntries(index).encode(0), sealed(&[1, 3, 1, number(index), 0]));
        batch.put(Key::LogCommitted.encode(0), sealed(&[3, 1, number(index)]));
        if index == 4 {
            batch.delete(Key::LogEntries(1).encode(0));
            batch.put(Key::LogPurged.encode(0), sealed(&[3, 1, 1]));
        }
        journal.write(batch).expect("the disk has space");
        if index == 2 {
            journal.sync().expect("the disk works");
        }
    }
    drop(journal);
    let segment = dir.path().join(format!("{:016x}.seg", 0));
    let mut segment = fs::read(segment).expect("the first segment");
    let end = segment.iter().rposition(|byte| *byte != 0).map_or(0, |last| last + 1);
    segment.truncate(end);
    let mut next = segment[..HEADER].to_vec();
    next[16] = 1;
    next[24] = 5;
    vec![segment.clone(), [segment, next].concat()]
}

fn number(index: u64) -> u8 {
    u8::try_from(index).expect("a small index")
}

pub(crate) fn run(input: &[u8]) -> bool {
    let dir = tempfile::tempdir().expect("a temporary directory");
    for segment in segments(input) {
        write_segment(dir.path(), segment);
    }
    let Ok(journal) = WalEngine::open(dir.path()) else { return false };
    let Ok(pairs) = contents(&journal) else { return false };
    drop(journal);
    let journal = WalEngine::open(dir.path()).expect("the journal could be opened before");
    assert_eq!(contents(&journal).expect("the journal could be read before"), pairs);
    // The log store may refuse the entries, but must not panic.
    block_on(async {
        let journal = Arc::new(journal);
        let is_synced = match LogStore::<Tokio>::open(journal.clone(), CACHE_BYTES) {
            Ok(log) => log.sync().await.is_ok(),
            Err(_) => false,
        };
        // The log writer must end first: its timer panics in a runtime that shuts down.
        while Arc::strong_count(&journal) > 1 {
            tokio::task::yield_now().await;
        }
        is_synced
    })
}

fn contents(journal: &WalEngine) -> pygmy_storage::Result<Vec<Pair>> {
    const ALL: RangeInclusive<[u8; KEY_BYTES]> = [0; KEY_BYTES]..=[0xff; KEY_BYTES];
    journal.scan(&ALL).collect()
}

/// The parts of the input from each magic number to the next.
fn segments(input: &[u8]) -> impl Iterator<Item = &[u8]> {
    let begins = |at: &usize| *at == 0 || input[*at..].starts_with(MAGIC);
    let starts: Vec<usize> = (0..input.len()).filter(begins).collect();
    let ends = starts.iter().skip(1).copied().chain([input.len()]).collect::<Vec<_>>();
    starts.into_iter().zip(ends).map(|(start, end)| &input[start..end])
}

/// Writes a segment with the right checksums. The number in its header determines the name.
fn write_segment(dir: &Path, input: &[u8]) {
    let mut file = input.to_vec();
    let mut number = 0;
    if let Some(header) = file.first_chunk_mut::<HEADER>() {
        number = number_at(header, 16);
        let sum = xxh3_64(&header[..HEADER_CHECKED]);
        header[HEADER_CHECKED..].copy_from_slice(&sum.to_le_bytes());
        correct_frames(&mut file[HEADER..], number);
        file.resize(file.len() + SPACE_BYTES, 0);
    }
    fs::write(dir.join(format!("{number:016x}.seg")), file).expect("the disk has space");
}

/// Corrects the checksums of all frames.
fn correct_frames(mut rest: &mut [u8], segment: u64) {
    while rest.len() >= FRAME {
        let Some(end) = length_at(rest, 0).checked_add(FRAME).filter(|end| *end <= rest.len())
        else {
            return;
        };
        let (frame, after) = rest.split_at_mut(end);
        correct_values(&mut frame[FRAME..]);
        let sum = xxh3_64_with_seed(&frame[..FRAME_CHECKED], segment);
        let sum = xxh3_64_with_seed(&frame[FRAME..], sum);
        frame[FRAME_CHECKED..FRAME].copy_from_slice(&sum.to_le_bytes());
        rest = after;
    }
}

/// Corrects the checksums of the values, which are sealed records.
fn correct_values(mut operations: &mut [u8]) {
    while operations.len() >= OPERATION {
        let value = OPERATION + usize::from(operations[0]);
        let end = value.saturating_add(length_at(operations, 1));
        if end > operations.len() {
            return;
        }
        let (operation, after) = operations.split_at_mut(end);
        if let Some((header, body)) = operation[value..].split_at_mut_checked(codec::HEADER_BYTES) {
            header.copy_from_slice(&codec::seal_body(Level::new(header[0]), body)[..header.len()]);
        }
        operations = after;
    }
}

fn number_at(bytes: &[u8], at: usize) -> u64 {
    u64::from_le_bytes(bytes[at..at + 8].try_into().expect("eight bytes"))
}

fn length_at(bytes: &[u8], at: usize) -> usize {
    let length = u32::from_le_bytes(bytes[at..at + 4].try_into().expect("four bytes"));
    usize::try_from(length).unwrap_or(usize::MAX)
}
