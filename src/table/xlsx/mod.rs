//! Reads the rows of a workbook (xlsx, ECMA-376).
//!
//! A workbook is read as a whole, and a small file can describe a table of any size. So no number
//! in the file decides what is allocated, a shared string is never copied, and a [`Budget`] counts
//! everything that is kept. calamine, the reference in the tests, has no such limits.

mod archive;
mod memory;
mod sheet;
mod strings;
mod structure;
mod styles;
#[cfg(test)]
pub(super) mod tests;
mod xml;

use std::{fmt::Display, ops::Range};

use self::{
    archive::Archive,
    memory::{Blocks, Budget, Texts},
    sheet::{SheetReader, StoredCell},
    strings::SharedStrings,
    structure::Structure,
    styles::Styles,
};
use crate::{Refusal, cells::Cell};

/// The largest workbook, as it arrives.
pub(super) const PACKED_BYTES_MAX: usize = 16 << 20;
/// The beginning of every zip archive with files.
pub(super) const MAGIC: &[u8] = b"PK\x03\x04";

/// The limits of a workbook, in bytes.
#[derive(Debug, Clone, Copy)]
struct Limits {
    /// Of all parts, unpacked.
    unpacked: u64,
    /// Of the memory for texts, cells and lists.
    kept: u64,
    /// Of the sheets as CSV, where each cell repeats its shared string. It bounds the CPU time.
    expanded: u64,
}

/// Enough for about 300,000 items. The densest XML needs less than `kept`, if it is UTF-8.
const LIMITS: Limits = Limits { unpacked: 64 << 20, kept: 80 << 20, expanded: 1 << 30 };

/// The cells of the visible sheets.
#[derive(Default)]
pub(super) struct Workbook {
    texts: Texts,
    /// The cells that are not empty, in the order of the file.
    cells: Blocks<StoredCell>,
}

/// A visible sheet that is not empty.
#[derive(Debug)]
pub(super) struct Sheet {
    pub(super) name: String,
    pub(super) rows: Rows,
}

/// Rows that follow each other, as a range of the cells of their workbook.
#[derive(Debug, Clone)]
pub(super) struct Rows(Range<usize>);

impl Workbook {
    /// Takes the first of these rows: its number in the sheet, from 1, and all cells up to the last
    /// one that is not empty.
    pub(super) fn take_row(&self, Rows(left): &mut Rows) -> Option<(u64, Vec<Cell<'_>>)> {
        let mut stored = left.clone().filter_map(|index| self.cells.get(index)).peekable();
        let line = stored.peek()?.line;
        let mut cells = Vec::new();
        for cell in stored.take_while(|cell| cell.line == line) {
            let column = usize::from(cell.column);
            if cells.len() <= column {
                cells.resize(column + 1, Cell::text(""));
            }
            cells[column] = cell.to_cell(&self.texts);
            left.start += 1;
        }
        Some((u64::from(line), cells))
    }

    /// Iterates over these rows, as [`Workbook::take_row`] returns them.
    pub(super) fn rows(&self, mut rows: Rows) -> impl Iterator<Item = (u64, Vec<Cell<'_>>)> {
        std::iter::from_fn(move || self.take_row(&mut rows))
    }
}

/// Reads the visible sheets of a workbook.
pub(super) fn read(file: &[u8]) -> Result<(Workbook, Vec<Sheet>), Refusal> {
    read_within(file, LIMITS, false)
}

/// Like [`read`]. Dates are texts such as `2025-01-31T09:30:00`, and no faults.
pub(super) fn read_with_dates(file: &[u8]) -> Result<(Workbook, Vec<Sheet>), Refusal> {
    read_within(file, LIMITS, true)
}

fn read_within(
    file: &[u8],
    limits: Limits,
    has_dates: bool,
) -> Result<(Workbook, Vec<Sheet>), Refusal> {
    let mut archive = Archive::open(file, limits.unpacked)?;
    let mut kept = Budget::new(limits.kept, "in memory");
    let mut expanded = Budget::new(limits.expanded, "if each cell has its own text");
    let mut workbook = Workbook::default();
    let structure = Structure::read(&mut archive, &mut kept)?;
    let Structure { folder, are_uncalculated, .. } = &structure;
    let strings = match archive.find(&format!("{folder}sharedStrings.xml")) {
        Some(part) => SharedStrings::read(archive.xml(part)?, &mut workbook.texts, &mut kept)?,
        None => SharedStrings::default(),
    };
    let styles = match archive.find(&format!("{folder}styles.xml")) {
        Some(part) => Styles::read(archive.xml(part)?, &mut kept)?,
        None => Styles::default(),
    };
    let mut reader = SheetReader {
        strings: &strings,
        styles: &styles,
        are_uncalculated: *are_uncalculated,
        epoch: has_dates.then_some(structure.epoch),
        workbook: &mut workbook,
        kept: &mut kept,
        expanded: &mut expanded,
    };
    let mut sheets = Vec::new();
    for (name, part) in structure.sheets {
        let cells = reader.read(archive.xml(part)?)?;
        if !cells.is_empty() {
            sheets.push(Sheet { name, rows: Rows(cells) });
        }
    }
    Ok((workbook, sheets))
}

/// The refusal of a workbook whose content is invalid.
fn unreadable(cause: impl Display) -> Refusal {
    // The cause may quote the file.
    let cause: String = cause.to_string().chars().take(200).collect();
    Refusal::malformed(format!(
        "The file cannot be read as an xlsx workbook: {cause}. Save it again as xlsx, or as \"CSV \
         UTF-8\"."
    ))
}

/// Refuses a workbook from before xlsx, and an encrypted one.
pub(crate) fn refuse_old(file: &[u8]) -> Result<(), Refusal> {
    match file.starts_with(b"\xd0\xcf\x11\xe0") {
        true => Err(Refusal::malformed(
            "The file is an old Excel workbook, or one with a password. Save it as xlsx without a \
             password, or as \"CSV UTF-8\".",
        )),
        false => Ok(()),
    }
}
