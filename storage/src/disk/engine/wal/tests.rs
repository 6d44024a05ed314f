//! Power cuts that keep random sectors, damage, and the reuse of segments.

use std::{fs::File, os::unix::fs::FileExt};

use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

use super::*;

/// Small, so that a test fills many segments.
const SMALL: u64 = 8 << 10;

type Model = BTreeMap<Vec<u8>, Vec<u8>>;

fn key(number: u64) -> [u8; KEY_BYTES] {
    crate::disk::Key::LogEntries(number).encode(0)
}

fn all() -> RangeInclusive<[u8; KEY_BYTES]> {
    [0; KEY_BYTES]..=[0xff; KEY_BYTES]
}

fn contents(wal: &WalEngine) -> Model {
    wal.scan(&all()).map(Result::unwrap).collect()
}

fn apply(model: &mut Model, batch: &Batch) {
    for (key, value) in batch.writes.clone() {
        match value {
            Some(value) => model.insert(key, value),
            None => model.remove(&key),
        };
    }
}

fn segments(dir: &Path) -> Vec<PathBuf> {
    segment::list(dir).unwrap().0.into_iter().map(|number| segment_path(dir, number)).collect()
}

fn segment_path(dir: &Path, number: u64) -> PathBuf {
    dir.join(format!("{number:016x}.seg"))
}

/// The writes of a Raft log: entries appended at the end, purges at the start, and occasional
/// votes.
struct Log {
    first: u64,
    next: u64,
    random: ChaCha8Rng,
}

impl Log {
    fn new(seed: u64) -> Self {
        Self { first: 0, next: 0, random: ChaCha8Rng::seed_from_u64(seed) }
    }

    fn batch(&mut self) -> Batch {
        let mut batch = Batch::default();
        for _ in 0..self.random.random_range(1..4) {
            let bytes = self.random.random_range(0..600);
            batch.put(key(self.next), (0..bytes).map(|_| self.random.random()).collect());
            self.next += 1;
        }
        if self.random.random_bool(0.1) {
            batch.put(crate::disk::Key::LogVote.encode(0), vec![self.random.random(); 20]);
        }
        if self.random.random_bool(0.1) {
            for _ in 0..self.random.random_range(0..=self.next - self.first) {
                batch.delete(key(self.first));
                self.first += 1;
            }
        }
        batch
    }
}

#[test]
fn segments_without_live_data_are_reused() {
    let dir = tempfile::tempdir().unwrap();
    let wal = WalEngine::open_with(dir.path(), SMALL).unwrap();
    let (mut log, mut model) = (Log::new(1), Model::new());
    for _ in 0..3000 {
        let batch = log.batch();
        apply(&mut model, &batch);
        wal.write(batch).unwrap();
    }
    assert_eq!(contents(&wal), model);
    let live: usize = model.iter().map(|(key, value)| key.len() + value.len()).sum();
    let bound = 4 * live as u64 + 8 * SMALL;
    assert!(wal.disk_bytes() < bound, "{} bytes for {live}", wal.disk_bytes());
    let oldest = segments(dir.path()).remove(0);
    assert_ne!(oldest, segment_path(dir.path(), 0));
    drop(wal);
    let wal = WalEngine::open_with(dir.path(), SMALL).unwrap();
    assert_eq!(contents(&wal), model, "after a restart");
}

#[test]
fn large_batch_gets_own_segment() {
    let dir = tempfile::tempdir().unwrap();
    let wal = WalEngine::open_with(dir.path(), SMALL).unwrap();
    let mut batch = Batch::default();
    for n in 0..20 {
        batch.put(key(n), vec![7; 3000]);
    }
    wal.write(batch).unwrap();
    let mut batch = Batch::default();
    batch.put(key(99), vec![9]);
    wal.write(batch).unwrap();
    wal.sync().unwrap();
    drop(wal);
    let wal = WalEngine::open_with(dir.path(), SMALL).unwrap();
    assert_eq!(contents(&wal).len(), 21);
}

/// After a power cut, any of the sectors written since the last sync may be on disk.
#[test]
fn power_cut_leaves_prefix_with_all_synced_frames() {
    const SECTOR: usize = 512;
    for seed in 0..150 {
        let dir = tempfile::tempdir().unwrap();
        let mut random = ChaCha8Rng::seed_from_u64(seed);
        let mut log = Log::new(seed);
        // The state after each frame.
        let mut models = vec![Model::new()];
        for run in 0..4 {
            let wal = WalEngine::open_with(dir.path(), SMALL).unwrap();
            let found = contents(&wal);
            let kept = models.iter().rposition(|model| *model == found);
            let kept = kept.unwrap_or_else(|| panic!("seed {seed}, run {run}: no such state"));
            models.truncate(kept + 1);

            let mut durable = kept;
            let image_of_last = || {
                let last = segments(dir.path()).pop().unwrap();
                let image = fs::read(&last).unwrap();
                (last, image)
            };
            let mut image = image_of_last();
            for _ in 0..random.random_range(1..40) {
                let batch = log.batch();
                let mut model = models.last().unwrap().clone();
                apply(&mut model, &batch);
                wal.write(batch).unwrap();
                models.push(model);
                if random.random_bool(0.3) {
                    wal.sync().unwrap();
                }
                // The WAL also syncs before it deletes a segment.
                let inner = wal.lock();
                if inner.durable == inner.next {
                    durable = models.len() - 1;
                    image = image_of_last();
                }
            }
            drop(wal);
            // All segments before the last one are durable. Of the last one, the synced part is
            // durable, and random sectors of the rest.
            let last = segments(dir.path()).pop().unwrap();
            let now = fs::read(&last).unwrap();
            let mut after = match image {
                (path, image) if path == last => image,
                _ => {
                    let mut empty = now.clone();
                    empty[usize::try_from(segment::HEADER_BYTES).unwrap()..].fill(0);
                    empty
                }
            };
            for (sector, newer) in now.chunks(SECTOR).enumerate() {
                if random.random_bool(0.5) {
                    after[sector * SECTOR..][..newer.len()].copy_from_slice(newer);
                }
            }
            fs::write(&last, &after).unwrap();
            let wal = WalEngine::open_with(dir.path(), SMALL).unwrap();
            let found = contents(&wal);
            let kept = models.iter().rposition(|model| *model == found);
            let kept = kept.unwrap_or_else(|| panic!("seed {seed}, run {run}: no such state"));
            assert!(kept >= durable, "seed {seed}, run {run}: {kept} of {durable} durable frames");
        }
    }
}

/// A WAL with durable frames. Returns the file with the frames.
fn durable(dir: &Path) -> PathBuf {
    let wal = WalEngine::open_with(dir, SMALL).unwrap();
    for n in 0..10 {
        let mut batch = Batch::default();
        batch.put(key(n), vec![1; 200]);
        wal.write(batch).unwrap();
        wal.sync().unwrap();
    }
    segment_path(dir, 0)
}

#[test]
fn damage_to_durable_frame_is_reported() {
    let dir = tempfile::tempdir().unwrap();
    let path = durable(dir.path());
    let file = File::options().write(true).open(&path).unwrap();
    // In the third of ten frames.
    file.write_all_at(&[0xee], segment::HEADER_BYTES + 600).unwrap();
    let error = WalEngine::open_with(dir.path(), SMALL).unwrap_err();
    assert!(error.is_damage() && error.to_string().contains("were durable"), "{error}");
}

/// The rest of a segment is empty, and a search skips it in blocks.
#[test]
fn damage_is_detected_across_empty_blocks() {
    let dir = tempfile::tempdir().unwrap();
    let wal = WalEngine::open_with(dir.path(), 64 << 10).unwrap();
    for n in 0..2 {
        let mut batch = Batch::default();
        batch.put(key(n), vec![1; 20_000]);
        wal.write(batch).unwrap();
        wal.sync().unwrap();
    }
    drop(wal);
    let path = segment_path(dir.path(), 0);
    let whole = fs::read(&path).unwrap();
    let second = whole.len() / 2 - 12_732 + usize::try_from(segment::HEADER_BYTES).unwrap();
    let second = (0..second + 20_000)
        .find(|at| segment::Frame::read(&whole, *at as u64, 0, 1).is_some())
        .unwrap();
    // The first frame is truncated at every offset within a block.
    for left in 0..4200 {
        let mut damaged = whole.clone();
        damaged[second - 16_000 + left..second].fill(0);
        let from = segment::HEADER_BYTES;
        let found = segment::tail(&damaged, from + left as u64, 0, 0);
        assert!(matches!(found, Tail::Damaged { durable: 1 }), "{left} bytes left");
    }
}

/// A process that reads frames cannot know whether their sync failed: the kernel may have pages
/// that it could not write, and another sync does not write them.
#[test]
fn open_writes_unconfirmed_frames_again() {
    let dir = tempfile::tempdir().unwrap();
    let path = durable(dir.path());
    let contents_before = fs::read(&path).unwrap();
    let long_ago = fs::metadata("/").unwrap().modified().unwrap();
    File::options().write(true).open(&path).unwrap().set_modified(long_ago).unwrap();
    drop(WalEngine::open_with(dir.path(), SMALL).unwrap());
    assert_ne!(fs::metadata(&path).unwrap().modified().unwrap(), long_ago, "nothing was written");
    assert_eq!(fs::read(&path).unwrap(), contents_before);
}

#[test]
fn unconfirmed_frames_follow_last_durable_one() {
    let dir = tempfile::tempdir().unwrap();
    let wal = WalEngine::open_with(dir.path(), SMALL).unwrap();
    for n in 0..9 {
        let mut batch = Batch::default();
        batch.put(key(n), vec![1; 100]);
        wal.write(batch).unwrap();
        if n == 4 {
            wal.sync().unwrap();
        }
    }
    drop(wal);
    let bytes = fs::read(segment_path(dir.path(), 0)).unwrap();
    let (mut unconfirmed, mut offset) = (UnconfirmedFrames::default(), segment::HEADER_BYTES);
    for number in 0..9 {
        let frame = Frame::read(&bytes, offset, 0, number).unwrap();
        unconfirmed.add(number, &frame);
        offset += frame.bytes();
    }
    let numbers: Vec<_> = unconfirmed.frames.iter().map(|(number, _)| *number).collect();
    assert_eq!(numbers, [5, 6, 7, 8]);
}

#[test]
fn next_segment_uses_allocated_space() {
    let dir = tempfile::tempdir().unwrap();
    let spares = || {
        let names = fs::read_dir(dir.path()).unwrap().map(|entry| entry.unwrap().file_name());
        names.filter(|name| name.to_string_lossy().starts_with("spare-")).count()
    };
    let wal = WalEngine::open_with(dir.path(), SMALL).unwrap();
    wal.allocate(SMALL / 2).unwrap();
    assert_eq!(spares(), 0, "the first segment has enough space");
    let mut log = Log::new(7);
    while wal.lock().fits(SMALL / 2) {
        wal.write(log.batch()).unwrap();
    }
    wal.allocate(SMALL / 2).unwrap();
    wal.allocate(SMALL / 2).unwrap();
    assert_eq!(spares(), 1);
    let before = wal.disk_bytes();
    while wal.lock().segments.len() == 1 {
        wal.write(log.batch()).unwrap();
    }
    assert_eq!((spares(), wal.disk_bytes()), (0, before));
    let found = contents(&wal);
    drop(wal);

    // A spare file whose allocation was aborted is removed.
    fs::write(dir.path().join("spare-new-0"), [0; 100]).unwrap();
    let wal = WalEngine::open_with(dir.path(), SMALL).unwrap();
    assert_eq!((spares(), contents(&wal)), (0, found));
}

#[test]
fn damaged_missing_and_foreign_segments_are_refused() {
    let dir = tempfile::tempdir().unwrap();
    let path = durable(dir.path());
    fs::write(&path, b"short").unwrap();
    assert!(WalEngine::open_with(dir.path(), SMALL).unwrap_err().is_damage());
    let noise: Vec<u8> = (0..SMALL).map(|n| (n * 31 % 251) as u8).collect();
    fs::write(&path, noise).unwrap();
    assert!(WalEngine::open_with(dir.path(), SMALL).unwrap_err().is_damage());

    let dir = tempfile::tempdir().unwrap();
    let wal = WalEngine::open_with(dir.path(), SMALL).unwrap();
    for n in 0..200 {
        let mut batch = Batch::default();
        batch.put(key(n), vec![1; 200]);
        wal.write(batch).unwrap();
    }
    drop(wal);
    fs::remove_file(segment_path(dir.path(), 1)).unwrap();
    let error = WalEngine::open_with(dir.path(), SMALL).unwrap_err();
    assert!(error.is_damage() && error.to_string().contains("is missing"), "{error}");

    let dir = tempfile::tempdir().unwrap();
    drop(WalEngine::open_with(dir.path(), SMALL).unwrap());
    fs::write(dir.path().join("copy of 1.seg"), b"").unwrap();
    assert!(WalEngine::open_with(dir.path(), SMALL).unwrap_err().is_damage());
}

#[test]
fn impossible_numbers_are_damage() {
    for (number, first) in [(0, u64::MAX), (u64::MAX, 0)] {
        let dir = tempfile::tempdir().unwrap();
        let spare = Spare::create(dir.path(), SMALL, SMALL).unwrap();
        drop(Segment::create(dir.path(), number, first, spare).unwrap());
        assert!(WalEngine::open_with(dir.path(), SMALL).unwrap_err().is_damage());
    }
}

#[test]
fn newer_format_is_reported() {
    let dir = tempfile::tempdir().unwrap();
    let path = durable(dir.path());
    let file = File::options().write(true).open(&path).unwrap();
    file.write_all_at(&9u64.to_le_bytes(), 8).unwrap();
    let error = WalEngine::open_with(dir.path(), SMALL).unwrap_err();
    assert!(matches!(error, Error::UnknownFormat { version: 9, .. }), "{error}");
}

#[test]
fn scan_survives_purge_of_segments() {
    let dir = tempfile::tempdir().unwrap();
    let wal = WalEngine::open_with(dir.path(), SMALL).unwrap();
    let fill = |from: u64, to: u64| {
        for n in from..to {
            let mut batch = Batch::default();
            batch.put(key(n), n.to_le_bytes().to_vec());
            batch.put(key(1 << 40), vec![1; 500]);
            wal.write(batch).unwrap();
        }
    };
    fill(0, 100);
    let mut scan = wal.scan(&(key(0)..=key(1 << 30)));
    assert_eq!(scan.next().unwrap().unwrap().1, 0u64.to_le_bytes());
    let mut batch = Batch::default();
    for n in 0..50 {
        batch.delete(key(n));
    }
    wal.write(batch).unwrap();
    fill(100, 200);
    let rest: Vec<u64> =
        scan.map(|pair| u64::from_le_bytes(pair.unwrap().1.try_into().unwrap())).collect();
    assert!(rest.into_iter().eq(50..200));
}

#[test]
fn check_finds_each_damage_that_fails_open() {
    let dir = tempfile::tempdir().unwrap();
    let (wal, mut log) = (WalEngine::open_with(dir.path(), SMALL).unwrap(), Log::new(1));
    while segments(dir.path()).len() < 3 {
        wal.write(log.batch()).unwrap();
        wal.sync().unwrap();
        wal.check(&mut || true).unwrap();
    }
    let file = File::options().read(true).write(true).open(&segments(dir.path())[0]).unwrap();
    let flip = |offset| {
        let mut byte = [0];
        file.read_exact_at(&mut byte, offset).unwrap();
        file.write_all_at(&[byte[0] ^ 1], offset).unwrap();
    };
    for offset in (0..80).chain((80..SMALL).step_by(97)) {
        flip(offset);
        let is_found = wal.check(&mut || true).is_err_and(|error| error.is_damage());
        assert_eq!(is_found, replay(dir.path(), SMALL).is_err(), "at {offset}");
        flip(offset);
    }
    flip(segment::HEADER_BYTES);
    wal.check(&mut || true).unwrap_err();
    wal.compact(&mut || ()).unwrap();
    wal.check(&mut || true).unwrap();
}
