//! Imports allocate in proportion to the unpacked bytes of a workbook, and a constant amount for
//! other files. The files here are small; the factor holds up to the limits. Reads of the state
//! database stay near the limit of its cache.

#![allow(clippy::unwrap_used)]

use std::{
    io::Write,
    sync::{Mutex, PoisonError},
};

use axum::body::Body;
use flate2::{Compression, write::GzEncoder};
use peak_alloc::PeakAlloc;
use pygmy_fuzz::workbook;
use pygmy_rest::{ParsedItems, parse_items};
use pygmy_storage::disk::{Batch, Engine, Key, SledEngine};

#[global_allocator]
static ALLOCATOR: PeakAlloc = PeakAlloc;

/// Held by each test, because the allocator counts all threads.
static ALONE: Mutex<()> = Mutex::new(());

/// The number of random workbooks, unless `PYGMY_FUZZ_WORKBOOKS` has another.
const WORKBOOKS: u64 = 200;
/// The memory that does not depend on the file: first blocks, buffers and one row.
const BASE_BYTES: usize = 3 << 20;
/// The memory for each unpacked byte: the file, which is not compressed here, and what is kept.
const FACTOR: usize = 16;

/// Parses a file, and returns the most bytes that were allocated for it at a time.
fn peak(file: Vec<u8>) -> (ParsedItems, usize) {
    let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();
    ALLOCATOR.reset_peak_usage();
    let before = ALLOCATOR.current_usage();
    let parsed = runtime.block_on(parse_items(true, Body::from(file)));
    (parsed, ALLOCATOR.peak_usage().saturating_sub(before))
}

/// Checks the memory for the workbook of an input, and returns whether it was read.
fn check_workbook(input: &[u8]) -> bool {
    let (file, unpacked) = workbook(input);
    let (parsed, peak) = peak(file);
    assert!(peak <= BASE_BYTES + FACTOR * unpacked, "{peak} bytes for {unpacked}: {input:?}");
    let refusal = parsed.refusal.as_deref().unwrap_or_default();
    assert!(!refusal.starts_with("The file cannot be read. "), "the reader panics: {input:?}");
    parsed.refusal.is_none()
}

#[test]
fn repeated_text_is_kept_once() {
    let _alone = ALONE.lock().unwrap_or_else(PoisonError::into_inner);
    // 32 KiB in a further column of 4,096 rows.
    assert!(check_workbook(&[0, 15, 5, 1, 0, 0, 12]));
}

#[test]
fn declared_numbers_reserve_nothing() {
    let _alone = ALONE.lock().unwrap_or_else(PoisonError::into_inner);
    for number in 0..10 {
        assert!(check_workbook(&[number, 0]), "{number}");
    }
}

#[test]
fn random_workbooks_stay_within_allocation_limit() {
    let _alone = ALONE.lock().unwrap_or_else(PoisonError::into_inner);
    let count = std::env::var("PYGMY_FUZZ_WORKBOOKS").map_or(WORKBOOKS, |n| n.parse().unwrap());
    let mut read = 0;
    for seed in 0..count {
        let random = *blake3::hash(&seed.to_le_bytes()).as_bytes();
        let additions = 1 + usize::from(random[31]) % 5;
        read += u64::from(check_workbook(&random[..2 + 5 * additions]));
    }
    assert!(read > count / 4 && read < count, "{read} of {count} are read, the others refused");
}

#[test]
fn long_cells_of_products_are_not_kept() {
    let _alone = ALONE.lock().unwrap_or_else(PoisonError::into_inner);
    let mut file = GzEncoder::new(Vec::new(), Compression::fast());
    writeln!(file, "ID,Type,SKU,Name,Categories,Regular price,Parent").unwrap();
    let long = "a".repeat(20_000);
    for id in 1..=200 {
        writeln!(file, "{id},variable,{id}{long},Shirt,{long},,").unwrap();
    }
    let (parsed, peak) = peak(file.finish().unwrap());
    assert_eq!(parsed.refusal, None);
    assert!(peak <= BASE_BYTES, "{peak} bytes");
}

/// A snapshot reads each record once.
#[test]
fn reading_state_database_respects_cache() {
    let _alone = ALONE.lock().unwrap_or_else(PoisonError::into_inner);
    let dir = tempfile::tempdir().unwrap();
    let engine = SledEngine::open(&dir.path().join("db"), 1 << 20).unwrap();
    let keys: Vec<_> = (0..12_000).map(|number| Key::Orders(number).encode(0)).collect();
    for keys in keys.chunks(50) {
        let mut batch = Batch::default();
        keys.iter().for_each(|key| batch.put(*key, vec![1; 4096]));
        engine.write(batch).unwrap();
    }
    engine.sync().unwrap();
    // The writes have filled the cache beyond its limit.
    let before = ALLOCATOR.current_usage();
    assert!(keys.iter().all(|key| engine.get(key).unwrap().is_some()));
    let after = ALLOCATOR.current_usage();
    assert!(after <= before, "{after} bytes after the reads, {before} before them");
}
