//! The zip archive of a workbook. Its directory and its unpacked size are limited.

use std::{
    cell::Cell,
    collections::HashMap,
    fmt::Display,
    io::{self, Cursor, Read, Seek, SeekFrom},
    rc::Rc,
};

use zip::ZipArchive;

use super::{memory::Budget, xml::Xml};
use crate::Refusal;

/// The most bytes that are read to find and list the parts: enough for 10,000 of them. The library
/// keeps ten times as many, and reads a damaged directory again for each end record in the file.
const DIRECTORY_BYTES_MAX: usize = 2 << 20;

/// A file of the archive, by its position in the directory.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct Part(usize);

pub(super) struct Archive<'a> {
    zip: ZipArchive<MeteredFile<'a>>,
    /// By name in lower case, with slashes between folders.
    parts: HashMap<String, Part>,
}

impl<'a> Archive<'a> {
    /// Opens an archive, and unpacks every part once, without keeping it. That verifies the
    /// checksums, and the sizes, which the directory only declares.
    pub(super) fn open(file: &'a [u8], unpacked_max: u64) -> Result<Self, Refusal> {
        let left = Rc::new(Cell::new(Some(DIRECTORY_BYTES_MAX)));
        let file = MeteredFile { file: Cursor::new(file), left: Rc::clone(&left) };
        let mut zip = ZipArchive::new(file).map_err(damaged)?;
        left.set(None);
        let mut unpacked = Budget::new(unpacked_max, "unpacked");
        let mut parts = HashMap::new();
        for index in 0..zip.len() {
            let part = zip.by_index(index).map_err(damaged)?;
            parts.insert(
                part.name().map_err(damaged)?.replace('\\', "/").to_ascii_lowercase(),
                Part(index),
            );
            let length = io::copy(&mut part.take(unpacked.left() + 1), &mut io::sink());
            unpacked.spend(length.map_err(damaged)?)?;
        }
        Ok(Self { zip, parts })
    }

    pub(super) fn find(&self, name: &str) -> Option<Part> {
        self.parts.get(&name.to_ascii_lowercase()).copied()
    }

    pub(super) fn xml(&mut self, Part(index): Part) -> Result<Xml<'_>, Refusal> {
        Ok(Xml::new(self.zip.by_index(index).map_err(damaged)?))
    }
}

fn damaged(error: impl Display) -> Refusal {
    Refusal::malformed(format!("The workbook is damaged or cut off: {error}. Save it again."))
}

/// A file that fails after a number of bytes were read.
struct MeteredFile<'a> {
    file: Cursor<&'a [u8]>,
    /// `None`: no limit. Shared, because the library owns the file.
    left: Rc<Cell<Option<usize>>>,
}

impl Read for MeteredFile<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if self.left.get() == Some(0) {
            return Err(io::Error::other(format!(
                "its list of parts is missing, or longer than {DIRECTORY_BYTES_MAX} bytes"
            )));
        }
        let read = self.file.read(buffer)?;
        self.left.set(self.left.get().map(|left| left.saturating_sub(read)));
        Ok(read)
    }
}

impl Seek for MeteredFile<'_> {
    fn seek(&mut self, position: SeekFrom) -> io::Result<u64> {
        self.file.seek(position)
    }
}
