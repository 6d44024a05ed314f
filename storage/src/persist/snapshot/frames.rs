//! Writes and reads the frames of a snapshot file, with its checksum.

use std::io::{Read, Write};

use serde::Serialize;

use crate::{
    Error, Result,
    disk::{Key, Level, Record, codec},
    packed::Chunk,
};

const MAGIC: &[u8; 8] = b"PYGMYSN1";
const END: u8 = 0xff;
const FRAME: &str = "a frame of a snapshot";

pub(super) struct FrameWriter<'a> {
    out: &'a mut dyn Write,
    hasher: blake3::Hasher,
    pub(super) packer: codec::Packer,
    bytes: u64,
    frames: u64,
}

impl<'a> FrameWriter<'a> {
    /// `readers` is the level that all readers of the file support.
    pub(super) fn begin(out: &'a mut dyn Write, readers: Level) -> Result<Self> {
        let (hasher, packer) = (blake3::Hasher::new(), codec::Packer::for_readers(readers)?);
        let mut writer = Self { out, hasher, packer, bytes: 0, frames: 0 };
        writer.raw(MAGIC)?;
        Ok(writer)
    }

    fn raw(&mut self, bytes: &[u8]) -> Result<()> {
        self.out.write_all(bytes).map_err(|e| Error::io("writing a snapshot", e))?;
        self.hasher.update(bytes);
        self.bytes += bytes.len() as u64;
        Ok(())
    }

    pub(super) fn frame(&mut self, key: Key, record: &Record) -> Result<()> {
        self.sealed(&codec::seal_joined(record.level, &key.encode(0), &record.bytes))?;
        self.frames += 1;
        Ok(())
    }

    pub(super) fn page(&mut self, key: Key, page: Option<Record>) -> Result<()> {
        page.map_or(Ok(()), |page| self.frame(key, &page))
    }

    pub(super) fn chunk<T: Serialize>(&mut self, key: Key, chunk: &Chunk<T>) -> Result<()> {
        let packed = self.packer.pack(chunk)?;
        self.frame(key, &packed)
    }

    fn sealed(&mut self, sealed: &[u8]) -> Result<()> {
        let length = u32::try_from(sealed.len())
            .ok()
            .filter(|_| sealed.len() <= codec::RECORD_BYTES_MAX)
            .ok_or_else(|| Error::TooLarge {
                what: FRAME.to_owned(),
                bytes: sealed.len(),
                limit: codec::RECORD_BYTES_MAX,
            })?;
        self.raw(&length.to_le_bytes())?;
        self.raw(sealed)
    }

    pub(super) fn end(mut self) -> Result<u64> {
        let mut body = vec![END];
        body.extend_from_slice(&self.frames.to_le_bytes());
        body.extend_from_slice(self.hasher.finalize().as_bytes());
        self.sealed(&codec::seal_body(Level::FIRST, &body))?;
        self.out.flush().map_err(|e| Error::io("writing a snapshot", e))?;
        Ok(self.bytes)
    }
}

pub(super) enum Frame {
    Record(Key, Record),
    End,
}

/// Reads frames. Checks each one, and the whole file at the end frame.
pub(super) struct FrameReader<'a> {
    input: &'a mut dyn Read,
    hasher: blake3::Hasher,
    frames: u64,
}

impl<'a> FrameReader<'a> {
    pub(super) fn new(input: &'a mut dyn Read) -> Result<Self> {
        let mut reader = Self { input, hasher: blake3::Hasher::new(), frames: 0 };
        let mut magic = [0; MAGIC.len()];
        reader.exact(&mut magic)?;
        reader.hasher.update(&magic);
        match &magic == MAGIC {
            true => Ok(reader),
            false => Err(damaged("it does not start with the magic number of a snapshot")),
        }
    }

    fn exact(&mut self, bytes: &mut [u8]) -> Result<()> {
        self.input.read_exact(bytes).map_err(|e| match e.kind() {
            std::io::ErrorKind::UnexpectedEof => damaged("it is truncated"),
            _ => Error::read("reading a snapshot", e),
        })
    }

    /// The next frame as it is stored; `None` after the end frame.
    pub(super) fn next_sealed(&mut self) -> Result<Option<Vec<u8>>> {
        let mut length = [0; 4];
        self.exact(&mut length)?;
        let size = usize::try_from(u32::from_le_bytes(length)).unwrap_or(usize::MAX);
        if size > codec::RECORD_BYTES_MAX {
            return Err(damaged("the length of a frame exceeds the limit"));
        }
        // Grows with the data that arrives. A damaged length must not allocate memory.
        let mut sealed = Vec::new();
        let read = (&mut *self.input)
            .take(size as u64)
            .read_to_end(&mut sealed)
            .map_err(|e| Error::read("reading a snapshot", e))?;
        if read != size {
            return Err(damaged("it is truncated"));
        }
        let body = sealed.get(codec::HEADER_BYTES..).unwrap_or_default();
        if body.first() == Some(&END) {
            // The end frame has the same content at every level.
            match codec::unseal_body(&sealed, FRAME) {
                Ok(_) | Err(Error::UnknownFormat { .. }) => self.check_end(body)?,
                Err(error) => return Err(error),
            }
            return Ok(None);
        }
        self.hasher.update(&length);
        self.hasher.update(&sealed);
        self.frames += 1;
        Ok(Some(sealed))
    }

    pub(super) fn next(&mut self) -> Result<Frame> {
        let Some(sealed) = self.next_sealed()? else { return Ok(Frame::End) };
        let (level, body) = codec::unseal_body(&sealed, FRAME)?;
        let (key, payload) = body
            .split_at_checked(crate::disk::KEY_BYTES)
            .ok_or_else(|| damaged("a frame has no key"))?;
        match Key::decode(key) {
            Some((key, 0)) => Ok(Frame::Record(key, Record { level, bytes: payload.to_vec() })),
            _ => Err(damaged("a frame has an unknown key")),
        }
    }

    fn check_end(&mut self, body: &[u8]) -> Result<()> {
        let mut expected = vec![END];
        expected.extend_from_slice(&self.frames.to_le_bytes());
        expected.extend_from_slice(self.hasher.finalize().as_bytes());
        if body != expected {
            return Err(damaged("its content does not match its checksum"));
        }
        let mut more = [0; 1];
        match self.input.read(&mut more).map_err(|e| Error::read("reading a snapshot", e))? {
            0 => Ok(()),
            _ => Err(damaged("it has bytes after its end frame")),
        }
    }
}

pub(super) fn damaged(detail: &str) -> Error {
    Error::corrupt("the snapshot", detail)
}
