//! The segment files of the WAL, and their frames.
//!
//! ```text
//! segment    "PYGMYJNL" | version: u64 | number: u64 | first frame: u64 | XXH3 of these | frames
//! frame      length: u32 | number: u64 | durable below: u64 | XXH3: u64 | operations
//! operation  key length: u8 | value length: u32 | key | value
//! ```
//!
//! Numbers are little-endian. The length of a frame counts only its operations. A deletion has a
//! value length with all bits set. After the frames, a reused file still has its old content. The
//! seed of a frame's checksum is the segment's number, so old frames are invalid.
//!
//! Each frame has the number up to which frames were durable when it was written. This
//! distinguishes a torn write at the end, which is ignored, from damage to acknowledged data.

use std::{
    fs::{self, File},
    io,
    os::unix::fs::FileExt,
    path::{Path, PathBuf},
    sync::Arc,
};

use xxhash_rust::xxh3::{xxh3_64, xxh3_64_with_seed};

use crate::{
    Error, Result,
    disk::{Batch, disk_space, engine::OPERATION_BYTES, page_cache, sync_dir},
};

const MAGIC: &[u8; 8] = b"PYGMYJNL";
const VERSION: u64 = 1;
/// Bytes before the first frame.
pub(super) const HEADER_BYTES: u64 = HEADER as u64;
const HEADER: usize = 40;
/// Bytes before the operations of a frame.
pub(super) const FRAME_HEADER_BYTES: u64 = FRAME_HEADER as u64;
const FRAME_HEADER: usize = 28;
/// The length of the value in a deletion.
const DELETED: u32 = u32::MAX;
/// The highest accepted number of a segment or of its first frame. No WAL reaches it.
const NUMBER_MAX: u64 = 1 << 53;
/// Bytes of zeros that are written at a time to allocate a file. Linux caches a write in one folio,
/// and each later append and sync visits all blocks of its folio.
const ZEROS: usize = 64 << 10;

/// Bytes that a check reads at a time, unless a frame is longer.
const CHECK_BYTES: u64 = 256 << 10;

const SUFFIX: &str = ".seg";
const SPARE: &str = "spare-";

/// A segment file with the number of its live bytes.
#[derive(Debug)]
pub(super) struct Segment {
    shared: Arc<Shared>,
    bytes: u64,
    live_bytes: u64,
}

/// The part of a segment that reads and syncs need. They take no lock.
#[derive(Debug)]
pub(super) struct Shared {
    file: File,
    path: PathBuf,
    /// The number of its first frame.
    pub(super) first: u64,
}

impl Shared {
    fn context(&self, what: &str) -> String {
        format!("{what} {}", self.path.display())
    }

    /// Reads a value.
    pub(super) fn read(&self, offset: u64, bytes: u32) -> Result<Vec<u8>> {
        let mut value = vec![0; bytes as usize];
        self.file
            .read_exact_at(&mut value, offset)
            .map_err(|e| Error::read(self.context("reading"), e))?;
        Ok(value)
    }

    /// Reads the header, and the frames before the number `next`, which end at the offset `end` or
    /// earlier. See [`Engine::check`](crate::disk::Engine::check).
    pub(super) fn check(
        &self,
        number: u64,
        (next, end): (u64, u64),
        continues: &mut dyn FnMut() -> bool,
    ) -> Result<()> {
        page_cache::evict(&self.file, end);
        let damaged = |detail: String| Error::corrupt(self.path.display().to_string(), detail);
        let read = |offset: u64, bytes: u64| {
            self.read(offset, u32::try_from(bytes.min(end - offset)).unwrap_or(u32::MAX))
        };
        if read(0, HEADER_BYTES)? != header(number, self.first) {
            return Err(damaged("its header cannot be read".to_owned()));
        }
        let (mut frame, mut offset) = (self.first, HEADER_BYTES);
        while frame < next && continues() {
            let length = short_at(&read(offset, FRAME_HEADER_BYTES)?, 0).unwrap_or(0);
            let bytes = read(offset, CHECK_BYTES.max(FRAME_HEADER_BYTES + u64::from(length)))?;
            let mut checked = 0;
            while let Some(intact) = Frame::read(&bytes, checked, number, frame) {
                checked += intact.bytes();
                frame += 1;
            }
            if checked == 0 {
                return Err(damaged(format!("frame {frame} cannot be read")));
            }
            offset += checked;
        }
        // A start also reads the rest of the file.
        let length = self.file.metadata().map_err(|e| Error::io(self.context("reading"), e))?.len();
        while offset < length && continues() {
            let bytes = u32::try_from(CHECK_BYTES.min(length - offset)).unwrap_or(u32::MAX);
            offset += self.read(offset, bytes)?.len() as u64;
        }
        Ok(())
    }

    /// Makes everything written so far durable.
    pub(super) fn sync(&self) -> Result<()> {
        self.file.sync_data().map_err(|e| Error::io(self.context("fdatasync of"), e))
    }
}

/// A file with allocated blocks that becomes a segment later.
#[derive(Debug)]
pub(super) struct Spare {
    path: PathBuf,
    bytes: u64,
}

impl Spare {
    /// Allocates a file of this size. If the disk has too little space, the file is smaller, but
    /// has at least `needed` bytes.
    ///
    /// Errors: no file is left behind, so that a full disk does not become fuller.
    pub(super) fn create(dir: &Path, bytes: u64, needed: u64) -> Result<Self> {
        let mut bytes = bytes.max(needed);
        loop {
            let (path, file) = create_unused(dir)?;
            let Err(error) = allocate(&file, bytes) else { return Ok(Self { path, bytes }) };
            let error = Error::io(format!("allocating {}", path.display()), error);
            fs::remove_file(&path)
                .map_err(|e| Error::io(format!("removing {}", path.display()), e))?;
            if !error.is_full() || bytes == needed {
                return Err(error);
            }
            bytes = (bytes / 2).max(needed);
        }
    }

    /// Opens an existing spare file. One of another length is removed: its allocation was aborted,
    /// or the disk was full.
    pub(super) fn open(path: PathBuf, bytes: u64) -> Result<Option<Self>> {
        let failed = |e| Error::io(format!("opening {}", path.display()), e);
        if fs::metadata(&path).map_err(failed)?.len() == bytes {
            return Ok(Some(Self { path, bytes }));
        }
        fs::remove_file(&path).map_err(failed)?;
        Ok(None)
    }

    /// Length of the file in bytes.
    pub(super) fn bytes(&self) -> u64 {
        self.bytes
    }

    /// Deletes the file. The caller syncs the directory.
    pub(super) fn remove(self) -> Result<()> {
        fs::remove_file(&self.path)
            .map_err(|e| Error::io(format!("removing {}", self.path.display()), e))
    }
}

/// Creates a spare file with an unused name.
fn create_unused(dir: &Path) -> Result<(PathBuf, File)> {
    let mut number = 0;
    loop {
        let path = dir.join(format!("{SPARE}new-{number}"));
        match File::options().write(true).create_new(true).open(&path) {
            Ok(file) => return Ok((path, file)),
            Err(e) if e.kind() == io::ErrorKind::AlreadyExists => number += 1,
            Err(e) => return Err(Error::io(format!("creating {}", path.display()), e)),
        }
    }
}

/// The numbers of the segments in a directory, sorted, and the spare files.
pub(super) fn list(dir: &Path) -> Result<(Vec<u64>, Vec<PathBuf>)> {
    let context = || format!("listing {}", dir.display());
    let (mut numbers, mut spares) = (Vec::new(), Vec::new());
    for entry in fs::read_dir(dir).map_err(|e| Error::io(context(), e))? {
        let entry = entry.map_err(|e| Error::io(context(), e))?;
        let name = entry.file_name();
        let Some(name) = name.to_str() else { continue };
        if name.starts_with(SPARE) {
            spares.push(entry.path());
        } else if let Some(number) = name.strip_suffix(SUFFIX) {
            let number = u64::from_str_radix(number, 16)
                .map_err(|_| Error::corrupt(context(), format!("{name} is not a segment")))?;
            numbers.push(number);
        }
    }
    numbers.sort_unstable();
    spares.sort();
    Ok((numbers, spares))
}

pub(super) fn path_of(dir: &Path, number: u64) -> PathBuf {
    dir.join(format!("{number:016x}{SUFFIX}"))
}

impl Segment {
    /// Turns a spare file into a segment, durable under its name.
    pub(super) fn create(dir: &Path, number: u64, first: u64, spare: Spare) -> Result<Self> {
        let failed = |path: &Path, e| Error::io(format!("creating {}", path.display()), e);
        let Spare { path: from, bytes } = spare;
        let file =
            File::options().read(true).write(true).open(&from).map_err(|e| failed(&from, e))?;
        file.write_all_at(&header(number, first), 0).map_err(|e| failed(&from, e))?;
        file.sync_all().map_err(|e| failed(&from, e))?;
        let path = path_of(dir, number);
        fs::rename(&from, &path).map_err(|e| failed(&path, e))?;
        sync_dir(dir)?;
        Ok(Self { shared: Arc::new(Shared { file, path, first }), bytes, live_bytes: 0 })
    }

    /// Opens a segment. Also returns the number of its first frame.
    pub(super) fn open(dir: &Path, number: u64) -> Result<(Self, u64)> {
        let path = path_of(dir, number);
        let failed = |e| Error::io(format!("opening {}", path.display()), e);
        let file = File::options().read(true).write(true).open(&path).map_err(failed)?;
        let bytes = file.metadata().map_err(failed)?.len();
        let damaged = || Error::corrupt(path.display().to_string(), "its header cannot be read");
        let mut found = [0; HEADER];
        match file.read_exact_at(&mut found, 0) {
            Ok(()) => {}
            Err(e) if e.kind() == io::ErrorKind::UnexpectedEof => return Err(damaged()),
            Err(e) => return Err(failed(e).bad_sector_as_damage()),
        }
        let version = number_at(&found, 8).unwrap_or(0);
        if &found[..8] == MAGIC && version > VERSION {
            let version = u8::try_from(version).unwrap_or(u8::MAX);
            return Err(Error::UnknownFormat { what: path.display().to_string(), version });
        }
        let first = number_at(&found, 24).unwrap_or(0);
        if found != header(number, first) || number.max(first) > NUMBER_MAX {
            return Err(damaged());
        }
        Ok((Self { shared: Arc::new(Shared { file, path, first }), bytes, live_bytes: 0 }, first))
    }

    /// The path, for messages.
    pub(super) fn name(&self) -> String {
        self.shared.path.display().to_string()
    }

    /// Length of the file in bytes.
    pub(super) fn bytes(&self) -> u64 {
        self.bytes
    }

    /// Bytes of the keys and values that the index refers to.
    pub(super) fn live_bytes(&self) -> u64 {
        self.live_bytes
    }

    pub(super) fn add_live(&mut self, bytes: u64) {
        self.live_bytes += bytes;
    }

    pub(super) fn remove_live(&mut self, bytes: u64) {
        self.live_bytes = self.live_bytes.saturating_sub(bytes);
    }

    pub(super) fn share(&self) -> Arc<Shared> {
        self.shared.clone()
    }

    pub(super) fn read(&self, offset: u64, bytes: u32) -> Result<Vec<u8>> {
        self.shared.read(offset, bytes)
    }

    pub(super) fn sync(&self) -> Result<()> {
        self.shared.sync()
    }

    /// The whole file.
    pub(super) fn read_all(&self) -> Result<Vec<u8>> {
        let bytes = usize::try_from(self.bytes).unwrap_or(usize::MAX);
        let mut all = vec![0; bytes];
        self.shared
            .file
            .read_exact_at(&mut all, 0)
            .map_err(|e| Error::read(self.shared.context("reading"), e))?;
        Ok(all)
    }

    pub(super) fn write(&self, bytes: &[u8], offset: u64) -> Result<()> {
        self.shared
            .file
            .write_all_at(bytes, offset)
            .map_err(|e| Error::io(self.shared.context("writing"), e))
    }

    /// Overwrites the file from an offset on with zeros, durably.
    pub(super) fn erase(&self, mut offset: u64) -> Result<()> {
        let zeros = vec![0; ZEROS];
        while offset < self.bytes {
            let bytes = (self.bytes - offset).min(ZEROS as u64);
            let bytes = usize::try_from(bytes).unwrap_or(ZEROS);
            self.write(&zeros[..bytes], offset)?;
            offset += bytes as u64;
        }
        self.sync()
    }

    /// Removes the segment. Its file is kept for reuse if no reader has it open.
    pub(super) fn retire(self, dir: &Path, reusable: bool) -> Result<Option<Spare>> {
        let path = self.shared.path.clone();
        let failed = |e| Error::io(format!("removing {}", path.display()), e);
        let spare = match reusable && Arc::strong_count(&self.shared) == 1 {
            true => {
                let name = path.file_stem().unwrap_or_default().to_string_lossy();
                let spare = dir.join(format!("{SPARE}{name}"));
                fs::rename(&path, &spare).map_err(failed)?;
                Some(Spare { path: spare, bytes: self.bytes })
            }
            false => {
                fs::remove_file(&path).map_err(failed)?;
                None
            }
        };
        // Segments are deleted oldest first, on disk as well: a power cut must not leave a gap
        // between them.
        sync_dir(dir)?;
        Ok(spare)
    }
}

/// Writes zeros, because the first write to blocks that are only reserved makes a sync more
/// expensive. The blocks are reserved first, so that a full disk is detected before anything is
/// written and other writers keep their space.
fn allocate(file: &File, bytes: u64) -> io::Result<()> {
    disk_space::reserve(file, 0, bytes)?;
    let zeros = vec![0; ZEROS];
    let mut offset = 0;
    while offset < bytes {
        let length = usize::try_from((bytes - offset).min(ZEROS as u64)).unwrap_or(ZEROS);
        file.write_all_at(&zeros[..length], offset)?;
        offset += length as u64;
    }
    Ok(())
}

fn header(number: u64, first: u64) -> [u8; HEADER] {
    let mut bytes = [0; HEADER];
    bytes[..8].copy_from_slice(MAGIC);
    bytes[8..16].copy_from_slice(&VERSION.to_le_bytes());
    bytes[16..24].copy_from_slice(&number.to_le_bytes());
    bytes[24..32].copy_from_slice(&first.to_le_bytes());
    let checksum = xxh3_64(&bytes[..32]);
    bytes[32..].copy_from_slice(&checksum.to_le_bytes());
    bytes
}

fn number_at(bytes: &[u8], offset: usize) -> Option<u64> {
    let bytes = bytes.get(offset..offset.checked_add(8)?)?;
    Some(u64::from_le_bytes(bytes.try_into().ok()?))
}

fn short_at(bytes: &[u8], offset: usize) -> Option<u32> {
    let bytes = bytes.get(offset..offset.checked_add(4)?)?;
    Some(u32::from_le_bytes(bytes.try_into().ok()?))
}

/// Bytes of an operation before its value.
pub(super) fn op_header_bytes(key: &[u8]) -> u64 {
    (OPERATION_BYTES + key.len()) as u64
}

/// Encodes the operations of a batch, with space for the frame's header in front.
pub(super) fn encode(buffer: &mut Vec<u8>, batch: &Batch) {
    buffer.clear();
    buffer.resize(FRAME_HEADER, 0);
    for (key, value) in &batch.writes {
        // Keys are `KEY_BYTES` long, values at most `VALUE_BYTES_MAX`.
        let key_bytes = u8::try_from(key.len()).expect("keys are a few bytes long");
        let value_bytes = value
            .as_ref()
            .map_or(DELETED, |value| u32::try_from(value.len()).expect("values are bounded"));
        buffer.push(key_bytes);
        buffer.extend_from_slice(&value_bytes.to_le_bytes());
        buffer.extend_from_slice(key);
        buffer.extend_from_slice(value.as_deref().unwrap_or_default());
    }
}

/// Fills in the header of an encoded frame.
pub(super) fn finish(buffer: &mut [u8], segment: u64, number: u64, durable: u64) {
    let bytes = buffer.len() - FRAME_HEADER;
    let bytes = u32::try_from(bytes).expect("a batch is a few megabytes");
    buffer[..4].copy_from_slice(&bytes.to_le_bytes());
    buffer[4..12].copy_from_slice(&number.to_le_bytes());
    buffer[12..20].copy_from_slice(&durable.to_le_bytes());
    let checksum = checksum(buffer, segment);
    buffer[20..28].copy_from_slice(&checksum.to_le_bytes());
}

/// The checksum of a frame, except for the checksum field.
fn checksum(frame: &[u8], segment: u64) -> u64 {
    let (header, operations) = frame.split_at(FRAME_HEADER);
    xxh3_64_with_seed(operations, xxh3_64_with_seed(&header[..20], segment))
}

/// A valid frame.
pub(super) struct Frame<'a> {
    offset: u64,
    bytes: &'a [u8],
}

/// An operation of a frame.
pub(super) struct Op<'a> {
    pub(super) key: &'a [u8],
    /// Offset in the segment and length of the value; `None` deletes.
    pub(super) value: Option<(u64, u32)>,
}

impl<'a> Frame<'a> {
    /// The frame with this number at an offset of a segment, if it is valid.
    pub(super) fn read(
        segment: &'a [u8],
        offset: u64,
        in_segment: u64,
        number: u64,
    ) -> Option<Self> {
        let frame = Self::any(segment, offset, in_segment)?;
        (frame.number() == Some(number)).then_some(frame)
    }

    /// Any valid frame of this segment at an offset.
    fn any(segment: &'a [u8], offset: u64, in_segment: u64) -> Option<Self> {
        let rest = segment.get(usize::try_from(offset).ok()?..)?;
        let operations = short_at(rest, 0)? as usize;
        let bytes = rest.get(..operations.checked_add(FRAME_HEADER)?)?;
        let whole = number_at(bytes, 20)? == checksum(bytes, in_segment);
        (whole && operations > 0).then_some(Self { offset, bytes })
    }

    fn number(&self) -> Option<u64> {
        number_at(self.bytes, 4)
    }

    /// Frames below this number were durable when this one was written.
    pub(super) fn durable(&self) -> u64 {
        number_at(self.bytes, 12).unwrap_or(0)
    }

    pub(super) fn bytes(&self) -> u64 {
        self.bytes.len() as u64
    }

    /// Offset in the segment.
    pub(super) fn offset(&self) -> u64 {
        self.offset
    }

    /// The operations.
    ///
    /// Errors: [`Error::Corrupt`] if they do not fill the frame exactly.
    pub(super) fn ops(&self, name: &str) -> Result<Vec<Op<'a>>> {
        let damaged =
            || Error::corrupt(name, "a frame with a valid checksum has invalid operations");
        let mut ops = Vec::new();
        let mut at = FRAME_HEADER;
        while at < self.bytes.len() {
            let key_bytes = usize::from(*self.bytes.get(at).ok_or_else(damaged)?);
            let value_bytes = short_at(self.bytes, at + 1).ok_or_else(damaged)?;
            let value_at = at + 5 + key_bytes;
            let key = self.bytes.get(at + 5..value_at).ok_or_else(damaged)?;
            let value =
                (value_bytes != DELETED).then_some((self.offset + value_at as u64, value_bytes));
            at = value_at + value.map_or(0, |(_, bytes)| bytes as usize);
            if at > self.bytes.len() {
                return Err(damaged());
            }
            ops.push(Op { key, value });
        }
        Ok(ops)
    }
}

/// The content after the last valid frame of an unbroken sequence.
pub(super) enum Tail {
    /// No frames of this segment.
    Clean,
    /// Later frames, none of which was written after the missing one was durable: a torn write.
    Torn,
    /// The missing frame was durable, so the segment is damaged.
    Damaged {
        /// Frames below this number were durable.
        durable: u64,
    },
}

/// A block of zeros. A search for frames compares whole blocks, which is fast in every build: most
/// of a new segment is empty.
const ZERO_BLOCK: [u8; 4096] = [0; 4096];

/// The number of offsets from this one on that cannot be the start of a searched frame: its number
/// would be zero, but must be above that of the missing one.
fn zeros_at(segment: &[u8], offset: u64) -> u64 {
    /// The end of a frame's number.
    const NUMBER_END: usize = 12;
    let rest = usize::try_from(offset).ok().and_then(|at| segment.get(at..)).unwrap_or_default();
    let blocks = rest.as_chunks().0.iter().take_while(|block| **block == ZERO_BLOCK);
    (blocks.count() * ZERO_BLOCK.len()).saturating_sub(NUMBER_END - 1) as u64
}

/// Searches for frames of this segment after the missing one.
pub(super) fn tail(segment: &[u8], from: u64, in_segment: u64, missing: u64) -> Tail {
    let mut torn = false;
    let mut durable = 0;
    let mut offset = from;
    let end = segment.len() as u64;
    while offset + FRAME_HEADER_BYTES <= end {
        // Cheap checks first: most of the content is zeros or old frames.
        let number = usize::try_from(offset).ok().and_then(|at| number_at(segment, at + 4));
        let plausible = number.is_some_and(|number| number > missing && number - missing < 1 << 24);
        match plausible.then(|| Frame::any(segment, offset, in_segment)).flatten() {
            Some(frame) => {
                torn = true;
                durable = durable.max(frame.durable());
                offset += frame.bytes();
            }
            None if number == Some(0) => offset += zeros_at(segment, offset).max(1),
            None => offset += 1,
        }
    }
    match (durable > missing, torn) {
        (true, _) => Tail::Damaged { durable },
        (false, true) => Tail::Torn,
        (false, false) => Tail::Clean,
    }
}
