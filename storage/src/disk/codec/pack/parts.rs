//! Packed records whose rows can be read and replaced part by part.
//!
//! A *divided* record is a series of zstd frames: one with all that precedes the rows, and one for
//! each part. Together they decompress to the usual encoding, so a reader of the whole record need
//! not know of its parts.

use std::ops::Range;

use serde::{Serialize, Serializer, de::DeserializeOwned, ser::SerializeTuple};

use super::{BUFFERED_BYTES_MAX, Packer, decompress};
use crate::{
    Error, Result,
    disk::{
        codec::{Record, decode_first},
        level::DIVIDED,
        texts,
    },
};

/// A record with longer parts is not divided, because only then can it be read as a stream.
const PART_BYTES_MAX: usize = BUFFERED_BYTES_MAX / 4;

/// Rows without their count.
struct Rows<'a, T>(&'a [T]);

impl<T: Serialize> Serialize for Rows<'_, T> {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        let mut rows = to.serialize_tuple(self.0.len())?;
        self.0.iter().try_for_each(|row| rows.serialize_element(row))?;
        rows.end()
    }
}

impl Packer {
    /// Packs `(head, rows)` as a divided record. `None` if the readers or the length forbid that.
    pub(crate) fn pack_parts<T: Serialize>(
        &mut self,
        head: &impl Serialize,
        parts: &[&[T]],
    ) -> Result<Option<Record>> {
        let count: usize = parts.iter().map(|rows| rows.len()).sum();
        let Some(mut bytes) = self.frame(&(head, count))? else { return Ok(None) };
        for rows in parts {
            let Some(frame) = self.frame(&Rows(rows))? else { return Ok(None) };
            bytes.extend(frame);
        }
        Ok(Some(Record { level: self.readers, bytes }))
    }

    /// Replaces the rows of a part by as many others. Returns whether that was possible.
    pub(crate) fn replace_part<T: Serialize>(
        &mut self,
        record: &mut Record,
        part: usize,
        rows: &[T],
    ) -> Result<bool> {
        let place = record.place_of(part).filter(|_| record.level == self.readers);
        let Some((place, frame)) = place.zip(self.frame(&Rows(rows))?) else { return Ok(false) };
        record.bytes.splice(place, frame);
        Ok(true)
    }

    fn frame(&mut self, value: &impl Serialize) -> Result<Option<Vec<u8>>> {
        let fits = self.readers >= DIVIDED
            && texts::spelling_out(|| self.buffer.fill(self.readers, value)) <= self.readers
            && self.buffer.length <= PART_BYTES_MAX;
        let frame =
            fits.then(|| self.compressor.compress(&self.buffer.bytes[..self.buffer.length]));
        frame.transpose().map_err(|e| Error::io("compressing a record", e))
    }
}

impl Record {
    /// The rows of one part; `None` if the record is not divided.
    pub(crate) fn unpack_part<T: DeserializeOwned>(
        &self,
        part: usize,
        what: &str,
    ) -> Result<Option<Vec<T>>> {
        let Some(place) = self.place_of(part) else { return Ok(None) };
        let bytes = decompress(&self.bytes[place], what)?;
        texts::unpacking(self.level, || {
            let (mut rows, mut left) = (Vec::new(), &bytes[..]);
            while !left.is_empty() {
                let (row, rest) = decode_first(self.level, left, what)?;
                rows.push(row);
                left = rest;
            }
            Ok(Some(rows))
        })
    }

    fn place_of(&self, part: usize) -> Option<Range<usize>> {
        (0..part + 2).try_fold(0..0, |Range { end, .. }, _| {
            let length =
                zstd::zstd_safe::find_frame_compressed_size(self.bytes.get(end..)?).ok()?;
            Some(end..end + length)
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{disk::Level, model::OrderLine};

    fn line(title: &str) -> OrderLine {
        OrderLine { title: title.into(), ..OrderLine::default() }
    }

    #[test]
    fn parts_and_whole_have_same_rows() {
        let mut packer = Packer::for_readers(DIVIDED).unwrap();
        let mut rows = ["a", "b", "b", "b", "a"].map(line);
        let parts = [&rows[..2], &[], &rows[2..]];
        let mut record = packer.pack_parts(&7u64, &parts).unwrap().unwrap();
        rows[0] = line("a longer title");
        assert!(packer.replace_part(&mut record, 0, &rows[..2]).unwrap());
        assert_eq!(record.unpack::<(u64, Vec<_>)>("it").unwrap(), (7, rows.to_vec()));
        let expected = [Some(&rows[..2]), Some(&[]), Some(&rows[2..]), None];
        for (part, expected) in expected.into_iter().enumerate() {
            assert_eq!(record.unpack_part(part, "it").unwrap().as_deref(), expected);
        }
    }

    #[test]
    fn earlier_readers_and_long_parts_get_whole_record() {
        for (level, length) in [(Level::new(15), 1), (DIVIDED, PART_BYTES_MAX)] {
            let mut packer = Packer::for_readers(level).unwrap();
            let rows = [line(&"t".repeat(length))];
            assert_eq!(packer.pack_parts(&(), &[&rows]).unwrap(), None);
            let mut whole = packer.pack(&rows[..]).unwrap();
            assert_eq!(whole.unpack_part::<OrderLine>(0, "it").unwrap(), None);
            assert!(!packer.replace_part(&mut whole, 0, &rows).unwrap());
        }
    }
}
