//! The engine of the Raft log: a write-ahead log (WAL).
//!
//! Every batch is one checksummed frame at the end of the newest segment file. So a write is one
//! `pwrite`, and a sync is one `fdatasync` of blocks that are already allocated. The keys are in
//! memory with the locations of their values on disk (Sheehy & Smith, "Bitcask", 2010). The oldest
//! segment is deleted when it has no live data. A little remaining live data is copied to the
//! newest segment first.
//!
//! This suits a log, which is appended at its end and purged at its start, and little else: a value
//! that is never deleted keeps all segments after it. So the state database uses sled.

mod compaction;
mod segment;

use std::{
    collections::{BTreeMap, VecDeque},
    fs,
    ops::{Bound, RangeInclusive},
    path::{Path, PathBuf},
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};

use self::segment::{Frame, Segment, Spare, Tail};
use super::{Failure, check_size};
use crate::{
    Error, Result,
    disk::{Batch, Engine, KEY_BYTES, Pair, Scan, VALUE_BYTES_MAX, sync_dir},
};

/// Bytes of a segment. A larger batch gets a segment of its own size.
const SEGMENT_BYTES: u64 = 16 << 20;
/// Up to this many live bytes of the oldest segment are copied, so that the segment can be deleted.
const REWRITE_BYTES: u64 = 256 << 10;
/// Segment files that are kept for reuse, because their blocks are already allocated.
const SPARES_MAX: usize = 2;

/// An [`Engine`] on append-only segment files.
#[derive(Debug)]
pub struct WalEngine {
    dir: PathBuf,
    segment_bytes: u64,
    inner: Mutex<Inner>,
    /// Held while a spare file is allocated in advance. Writes continue in the meantime.
    allocating: Mutex<()>,
    failed: Failure,
}

/// The location of a value on disk.
#[derive(Debug, Clone, Copy)]
struct Place {
    segment: u64,
    offset: u64,
    bytes: u32,
}

#[derive(Debug)]
struct Inner {
    index: BTreeMap<Vec<u8>, Place>,
    /// By number, without gaps. Frames are appended to the last one.
    segments: BTreeMap<u64, Segment>,
    /// The offset of the next frame in the last segment.
    end: u64,
    /// The number of the next frame.
    next: u64,
    /// Frames below this number are durable.
    durable: u64,
    spares: Vec<Spare>,
    /// Whether a compaction is running. It reuses no file, because that keeps its old content.
    is_compacting: bool,
    /// Reused for every frame.
    buffer: Vec<u8>,
}

impl WalEngine {
    /// Opens or creates the WAL in a directory. No other process may have it open.
    ///
    /// Errors: [`Error::Corrupt`] if data that was durable is damaged or missing. A torn write at
    /// the end is no damage: it is ignored.
    pub fn open(dir: &Path) -> Result<Self> {
        Self::open_with(dir, SEGMENT_BYTES)
    }

    /// Deletes the segments before one from a WAL that is not open.
    pub(crate) fn cut(dir: &Path, first: u64) -> Result<()> {
        let (numbers, _) = segment::list(dir)?;
        if numbers.last().is_none_or(|last| *last < first) {
            return Err(Error::corrupt("the journal", format!("segment {first} is missing")));
        }
        for number in numbers.into_iter().filter(|number| *number < first) {
            let path = segment::path_of(dir, number);
            fs::remove_file(&path)
                .map_err(|e| Error::io(format!("removing {}", path.display()), e))?;
        }
        sync_dir(dir)
    }

    fn open_with(dir: &Path, segment_bytes: u64) -> Result<Self> {
        fs::create_dir_all(dir).map_err(|e| Error::io(format!("creating {}", dir.display()), e))?;
        if let Some(parent) = dir.parent().filter(|parent| !parent.as_os_str().is_empty()) {
            sync_dir(parent)?;
        }
        let inner = replay(dir, segment_bytes)?;
        let engine = Self {
            dir: dir.to_owned(),
            segment_bytes,
            inner: Mutex::new(inner),
            allocating: Mutex::default(),
            failed: Failure::default(),
        };
        {
            let mut inner = engine.lock();
            if inner.segments.is_empty() {
                engine.roll(&mut inner, 0)?;
            }
            engine.reclaim(&mut inner)?;
        }
        // Makes data durable that an earlier process wrote without a sync.
        engine.sync()?;
        Ok(engine)
    }

    fn lock(&self) -> MutexGuard<'_, Inner> {
        // A write that panics has not changed the index. Its bytes on disk are overwritten.
        self.inner.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Starts a new segment with space for a frame of this size. Syncs the one before it first, so
    /// that only the last segment can have a torn write at its end.
    fn roll(&self, inner: &mut Inner, frame_bytes: u64) -> Result<()> {
        let number = match inner.segments.last_key_value() {
            Some((number, last)) => {
                last.sync()?;
                inner.durable = inner.next;
                number + 1
            }
            None => 0,
        };
        let needed = segment::HEADER_BYTES + frame_bytes;
        let spare = match inner.spares.iter().position(|spare| spare.bytes() >= needed) {
            Some(found) => inner.spares.swap_remove(found),
            None => Spare::create(&self.dir, self.segment_bytes, needed)?,
        };
        let segment = Segment::create(&self.dir, number, inner.next, spare)?;
        inner.segments.insert(number, segment);
        inner.end = segment::HEADER_BYTES;
        Ok(())
    }

    /// Appends a batch as one frame and updates the index.
    fn append(&self, inner: &mut Inner, batch: &Batch) -> Result<()> {
        let mut buffer = std::mem::take(&mut inner.buffer);
        segment::encode(&mut buffer, batch);
        let bytes = buffer.len() as u64;
        if !inner.fits(bytes) {
            self.roll(inner, bytes)?;
        }
        let Some((&number, last)) = inner.segments.last_key_value() else {
            return Err(Error::corrupt("the journal", "it has no segment"));
        };
        segment::finish(&mut buffer, number, inner.next, inner.durable);
        last.write(&buffer, inner.end)?;
        let offset = inner.end;
        inner.end += bytes;
        inner.next += 1;
        inner.buffer = buffer;
        let mut place = offset + segment::FRAME_HEADER_BYTES;
        for (key, value) in &batch.writes {
            place += segment::op_header_bytes(key);
            let bytes = value.as_ref().map(|value| u32::try_from(value.len()).unwrap_or(u32::MAX));
            inner.set(key, bytes.map(|bytes| Place { segment: number, offset: place, bytes }));
            place += u64::from(bytes.unwrap_or(0));
        }
        Ok(())
    }

    /// Deletes the oldest segments while they have little or no live data.
    fn reclaim(&self, inner: &mut Inner) -> Result<()> {
        loop {
            let Some((&oldest, segment)) = inner.segments.first_key_value() else { return Ok(()) };
            if inner.segments.len() == 1
                || segment.live_bytes() > REWRITE_BYTES.min(self.segment_bytes / 4)
            {
                return Ok(());
            }
            if segment.live_bytes() > 0 {
                let mut batch = Batch::default();
                let live: Vec<_> = inner
                    .index
                    .iter()
                    .filter(|(_, place)| place.segment == oldest)
                    .map(|(key, place)| (key.clone(), *place))
                    .collect();
                for (key, place) in live {
                    match segment.read(place.offset, place.bytes) {
                        // The segment is deleted when this value was replaced or deleted.
                        Err(error) if error.is_damage() => return Ok(()),
                        value => batch.put(key, value?),
                    }
                }
                match self.append(inner, &batch) {
                    // The segment is deleted when there is disk space for the copies.
                    Err(error) if error.is_full() => return Ok(()),
                    other => other?,
                }
            }
            // The frames that replace or delete its data must be durable before the segment is
            // deleted.
            if inner.durable != inner.next
                && let Some((_, last)) = inner.segments.last_key_value()
            {
                last.sync()?;
                inner.durable = inner.next;
            }
            let Some(segment) = inner.segments.remove(&oldest) else { return Ok(()) };
            let reusable = segment.bytes() == self.segment_bytes
                && inner.spares.len() < SPARES_MAX
                && !inner.is_compacting;
            inner.spares.extend(segment.retire(&self.dir, reusable)?);
        }
    }
}

impl Inner {
    /// Whether a frame of this size fits into the last segment.
    fn fits(&self, frame_bytes: u64) -> bool {
        let last = self.segments.last_key_value();
        last.is_some_and(|(_, last)| self.end + frame_bytes <= last.bytes())
    }

    /// Whether a frame of this size can be written without more disk space.
    fn has_space(&self, frame_bytes: u64) -> bool {
        let needed = segment::HEADER_BYTES + frame_bytes;
        self.fits(frame_bytes) || self.spares.iter().any(|spare| spare.bytes() >= needed)
    }

    /// Updates the index for a write.
    fn set(&mut self, key: &[u8], place: Option<Place>) {
        if let Some(place) = place
            && let Some(segment) = self.segments.get_mut(&place.segment)
        {
            segment.add_live(entry_bytes(key, place));
        }
        let before = match place {
            Some(place) => self.index.insert(key.to_vec(), place),
            None => self.index.remove(key),
        };
        if let Some(before) = before
            && let Some(segment) = self.segments.get_mut(&before.segment)
        {
            segment.remove_live(entry_bytes(key, before));
        }
    }

    fn read(&self, place: Place) -> Result<PendingRead> {
        match self.segments.get(&place.segment) {
            Some(segment) => Ok(PendingRead { segment: segment.share(), place }),
            None => Err(Error::corrupt("the journal", "a segment with live data is missing")),
        }
    }
}

/// The live bytes of a key with its value.
fn entry_bytes(key: &[u8], place: Place) -> u64 {
    key.len() as u64 + u64::from(place.bytes)
}

/// A value to read after the lock is released.
struct PendingRead {
    segment: Arc<segment::Shared>,
    place: Place,
}

impl PendingRead {
    fn value(self) -> Result<Vec<u8>> {
        self.segment.read(self.place.offset, self.place.bytes)
    }
}

/// Frames at the end of the WAL that no later frame reports as durable.
///
/// Their sync may have failed. The kernel then marks their pages as clean although they are not on
/// disk: a later process reads the frames, and its sync writes nothing and succeeds. So they are
/// written again before the sync at the end of the open (Rebello et al., "Can Applications Recover
/// from fsync Failures?", USENIX ATC 2020).
#[derive(Debug, Default)]
struct UnconfirmedFrames {
    /// Number and offset of each frame.
    frames: VecDeque<(u64, u64)>,
}

impl UnconfirmedFrames {
    fn add(&mut self, number: u64, frame: &Frame<'_>) {
        self.frames.push_back((number, frame.offset()));
        while self.frames.front().is_some_and(|(number, _)| *number < frame.durable()) {
            self.frames.pop_front();
        }
    }

    fn write_again(&self, segment: &Segment, bytes: &[u8], end: u64) -> Result<()> {
        let Some(&(_, begin)) = self.frames.front() else { return Ok(()) };
        let at = |offset| usize::try_from(offset).unwrap_or(usize::MAX);
        match bytes.get(at(begin)..at(end)) {
            Some(frames) => segment.write(frames, begin),
            None => Err(Error::corrupt(segment.name(), "its frames exceed its length")),
        }
    }
}

/// Reads all segments and builds the index.
fn replay(dir: &Path, segment_bytes: u64) -> Result<Inner> {
    let (numbers, spares) = segment::list(dir)?;
    let spares = spares.into_iter().filter_map(|path| Spare::open(path, segment_bytes).transpose());
    let mut inner = Inner {
        index: BTreeMap::new(),
        segments: BTreeMap::new(),
        end: 0,
        next: 0,
        durable: 0,
        spares: spares.collect::<Result<_>>()?,
        is_compacting: false,
        buffer: Vec::new(),
    };
    let last = numbers.last().copied();
    for number in numbers {
        if let Some((before, _)) = inner.segments.last_key_value()
            && before + 1 != number
        {
            return Err(Error::corrupt(
                "the journal",
                format!("segment {} is missing", before + 1),
            ));
        }
        let (segment, first) = Segment::open(dir, number)?;
        if inner.segments.is_empty() {
            inner.next = first;
        } else if first != inner.next {
            let detail = format!("it starts with frame {first} instead of {}", inner.next);
            return Err(Error::corrupt(segment.name(), detail));
        }
        let name = segment.name();
        let bytes = segment.read_all()?;
        inner.segments.insert(number, segment);
        let mut offset = segment::HEADER_BYTES;
        let mut unconfirmed = UnconfirmedFrames::default();
        while let Some(frame) = Frame::read(&bytes, offset, number, inner.next) {
            unconfirmed.add(inner.next, &frame);
            for op in frame.ops(&name)? {
                let place =
                    op.value.map(|(offset, bytes)| Place { segment: number, offset, bytes });
                inner.set(op.key, place);
            }
            inner.next += 1;
            offset += frame.bytes();
        }
        inner.end = offset;
        if Some(number) == last
            && let Some(segment) = inner.segments.get(&number)
        {
            unconfirmed.write_again(segment, &bytes, offset)?;
        }
        match segment::tail(&bytes, offset, number, inner.next) {
            Tail::Clean => {}
            Tail::Damaged { durable } => {
                let detail = format!(
                    "frame {} cannot be read, but all frames below {durable} were durable",
                    inner.next
                );
                return Err(Error::corrupt(name, detail));
            }
            // Frames after a torn one, none of which was durable. They are erased, because they
            // would be valid again if a new frame ended exactly where one of them starts.
            Tail::Torn if Some(number) == last => {
                if let Some(segment) = inner.segments.get(&number) {
                    segment.erase(offset)?;
                }
            }
            Tail::Torn => return Err(Error::corrupt(name, "its end is missing")),
        }
    }
    Ok(inner)
}

impl Engine for WalEngine {
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>> {
        let reading = {
            let inner = self.lock();
            inner.index.get(key).map(|place| inner.read(*place)).transpose()?
        };
        reading.map(PendingRead::value).transpose()
    }

    fn scan(&self, range: &RangeInclusive<[u8; KEY_BYTES]>) -> Scan<'_> {
        Box::new(Pairs {
            wal: self,
            remaining: Some((
                Bound::Included(range.start().to_vec()),
                Bound::Included(range.end().to_vec()),
            )),
        })
    }

    fn allocate(&self, bytes: u64) -> Result<()> {
        self.failed.check()?;
        let _only = self.allocating.lock().unwrap_or_else(PoisonError::into_inner);
        let frame_bytes = segment::FRAME_HEADER_BYTES + bytes;
        if !self.lock().has_space(frame_bytes) {
            let needed = segment::HEADER_BYTES + frame_bytes;
            let spare = Spare::create(&self.dir, self.segment_bytes, needed)?;
            self.lock().spares.push(spare);
        }
        Ok(())
    }

    fn write(&self, batch: Batch) -> Result<()> {
        self.failed.check()?;
        for (_, value) in &batch.writes {
            check_size(value.as_deref(), VALUE_BYTES_MAX)?;
        }
        if batch.is_empty() {
            return Ok(());
        }
        let mut inner = self.lock();
        let deletes = batch.writes.iter().any(|(_, value)| value.is_none());
        self.append(&mut inner, &batch).map_err(|e| self.failed.note(e))?;
        if deletes {
            self.reclaim(&mut inner).map_err(|e| self.failed.note(e))?;
        }
        Ok(())
    }

    fn sync(&self) -> Result<()> {
        self.failed.check()?;
        let (last, next) = {
            let inner = self.lock();
            if inner.durable == inner.next && inner.next > 0 {
                return Ok(());
            }
            (inner.segments.last_key_value().map(|(_, last)| last.share()), inner.next)
        };
        if let Some(last) = last {
            last.sync().map_err(|e| self.failed.note(e))?;
        }
        let mut inner = self.lock();
        inner.durable = inner.durable.max(next);
        Ok(())
    }

    fn compact(&self, throttle: &mut dyn FnMut()) -> Result<()> {
        self.failed.check()?;
        let replaced = self.replace_segments(throttle);
        self.lock().is_compacting = false;
        replaced
    }

    fn check(&self, continues: &mut dyn FnMut() -> bool) -> Result<()> {
        let numbers: Vec<u64> = self.lock().segments.keys().copied().collect();
        for number in numbers {
            let inner = self.lock();
            let Some(segment) = inner.segments.get(&number) else { continue };
            let end = match inner.segments.get(&(number + 1)) {
                Some(next) => (next.share().first, segment.bytes()),
                None => (inner.next, inner.end),
            };
            let segment = segment.share();
            drop(inner);
            segment.check(number, end, continues)?;
        }
        Ok(())
    }

    fn begin_file(&self) -> Result<Option<u64>> {
        self.failed.check()?;
        // A file of its own, because the log writer may have reserved the spare ones.
        let spare = Spare::create(&self.dir, self.segment_bytes, self.segment_bytes)?;
        let mut inner = self.lock();
        inner.spares.push(spare);
        self.roll(&mut inner, 0).map_err(|e| self.failed.note(e))?;
        Ok(inner.segments.last_key_value().map(|(number, _)| *number))
    }

    fn disk_bytes(&self) -> u64 {
        let inner = self.lock();
        inner.segments.values().map(Segment::bytes).sum::<u64>()
            + inner.spares.iter().map(Spare::bytes).sum::<u64>()
    }
}

type KeyRange = (Bound<Vec<u8>>, Bound<Vec<u8>>);

/// Pairs in key order. Takes the lock for each step, so that a slow reader does not block writers.
struct Pairs<'a> {
    wal: &'a WalEngine,
    /// The remaining range.
    remaining: Option<KeyRange>,
}

impl Pairs<'_> {
    fn step(&mut self, from_the_end: bool) -> Option<Result<Pair>> {
        let (start, end) = self.remaining.take()?;
        let found = {
            let inner = self.wal.lock();
            if is_empty(&start, &end) {
                return None;
            }
            let mut range = inner.index.range((start.clone(), end.clone()));
            let (key, place) = match from_the_end {
                true => range.next_back()?,
                false => range.next()?,
            };
            inner.read(*place).map(|reading| (key.clone(), reading))
        };
        Some(found.and_then(|(key, reading)| {
            let bound = Bound::Excluded(key.clone());
            self.remaining = Some(if from_the_end { (start, bound) } else { (bound, end) });
            Ok((key, reading.value()?))
        }))
    }
}

/// Whether the range is empty. `BTreeMap::range` panics on some of these.
fn is_empty(start: &Bound<Vec<u8>>, end: &Bound<Vec<u8>>) -> bool {
    match (start, end) {
        (Bound::Included(start), Bound::Included(end)) => start > end,
        (
            Bound::Included(start) | Bound::Excluded(start),
            Bound::Included(end) | Bound::Excluded(end),
        ) => start >= end,
        (Bound::Unbounded, _) | (_, Bound::Unbounded) => false,
    }
}

impl Iterator for Pairs<'_> {
    type Item = Result<Pair>;

    fn next(&mut self) -> Option<Self::Item> {
        self.step(false)
    }
}

impl DoubleEndedIterator for Pairs<'_> {
    fn next_back(&mut self) -> Option<Self::Item> {
        self.step(true)
    }
}

#[cfg(test)]
mod tests;
