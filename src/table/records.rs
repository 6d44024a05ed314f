//! The records of a file that is read in one call: the cells of a table, or lines of JSON.

use std::{cmp::Reverse, io::Read};

use encoding_rs::Encoding;

use crate::{
    Refusal,
    cells::{self, Cell},
    encoding::TextDecoder,
    header::{self, Known},
    input::Input,
    lines::LineSplitter,
    xlsx,
};

/// The longest record. An exported order with a thousand lines is one.
const RECORD_BYTES_MAX: usize = 1 << 20;
/// The bytes that show encoding and separator.
const SAMPLE_BYTES: usize = 8 << 20;
const CHUNK_BYTES: usize = 64 << 10;

/// A record after the header.
pub(super) enum Record<'a> {
    Cells(&'a [Cell<'a>]),
    Json(&'a [u8]),
    /// Why its cells cannot be told apart.
    Unreadable(&'a str),
}

/// The unpacked bytes of a file.
struct Unpacked<R> {
    file: R,
    input: Input,
}

impl<R: Read> Unpacked<R> {
    /// Adds bytes until there are more than `wanted`, or the file has ended.
    fn fill(&mut self, bytes: &mut Vec<u8>, wanted: usize) -> Result<(), Refusal> {
        let mut chunk = Vec::new();
        while bytes.len() <= wanted && !self.input.is_finished() {
            if self.input.read(bytes)? {
                continue;
            }
            chunk.clear();
            match (&mut self.file).take(CHUNK_BYTES as u64).read_to_end(&mut chunk) {
                Ok(0) => self.input.complete(),
                Ok(_) => self.input.push(&chunk),
                Err(error) => return Err(Refusal::malformed(format!("Reading failed: {error}."))),
            }
        }
        Ok(())
    }
}

/// Calls `take` with each record from the header on, and with its line. `known` counts the known
/// names in a row. Returns a note if sheets of a workbook were left out.
pub(super) fn read(
    file: impl Read,
    unpacked_max: u64,
    given: Option<&'static Encoding>,
    known: Known<'_>,
    take: &mut dyn FnMut(u64, Record<'_>) -> Result<(), Refusal>,
) -> Result<Option<String>, Refusal> {
    let (mut file, mut bytes) = (Unpacked { file, input: Input::new(unpacked_max) }, Vec::new());
    file.fill(&mut bytes, SAMPLE_BYTES)?;
    if bytes.starts_with(xlsx::MAGIC) {
        file.fill(&mut bytes, xlsx::PACKED_BYTES_MAX)?;
        return read_workbook(&bytes, known, take);
    }
    xlsx::refuse_old(&bytes)?;
    let (mut decoder, text) = TextDecoder::open(&bytes, file.input.is_finished(), given)?;
    let (separator, mut skipped) = match text.trim_ascii_start().first() {
        Some(b'{') => (None, 0),
        _ => header::locate(&text, known, RECORD_BYTES_MAX)?
            .map_or((None, 0), |found| (Some(found.separator), found.position)),
    };
    let mut splitter = LineSplitter::new(separator, RECORD_BYTES_MAX);
    splitter.push(&text);
    let mut take = |record: crate::lines::Record| match separator {
        _ if skipped > 0 => {
            skipped -= 1;
            Ok(())
        }
        None if record.bytes.trim_ascii().is_empty() => Ok(()),
        None => take(record.line, Record::Json(&record.bytes)),
        Some(separator) => match cells::parse(&record, separator) {
            Ok(cells) => take(record.line, Record::Cells(&cells)),
            Err(fault) => take(record.line, Record::Unreadable(&fault.detail)),
        },
    };
    loop {
        while let Some(record) = splitter.next()? {
            take(record)?;
        }
        if file.input.is_finished() {
            break;
        }
        let mut bytes = Vec::new();
        file.fill(&mut bytes, CHUNK_BYTES)?;
        splitter.push(&decoder.decode(&bytes, file.input.is_finished())?);
    }
    splitter.last().map_or(Ok(()), take)?;
    Ok(None)
}

fn read_workbook(
    file: &[u8],
    known: Known<'_>,
    take: &mut dyn FnMut(u64, Record<'_>) -> Result<(), Refusal>,
) -> Result<Option<String>, Refusal> {
    if file.len() > xlsx::PACKED_BYTES_MAX {
        return Err(Refusal::too_large(format!(
            "The workbook is larger than {} bytes. Save it as \"CSV UTF-8\".",
            xlsx::PACKED_BYTES_MAX
        )));
    }
    let (workbook, sheets) = xlsx::read_with_dates(file)?;
    let headers = sheets.iter().map(|sheet| {
        let rows = workbook.rows(sheet.rows.clone()).map(|(_, cells)| cells);
        (sheet, header::position(rows, known).unwrap_or_default())
    });
    let best = headers.min_by_key(|(_, (_, known))| Reverse(*known));
    let Some((sheet, (position, _))) = best else { return Ok(None) };
    let mut width = 0;
    for (line, mut cells) in workbook.rows(sheet.rows.clone()).skip(position) {
        // A workbook has no cells after the last one with a value.
        width = if width == 0 { cells.len() } else { width };
        cells.resize(width.max(cells.len()), Cell::text(""));
        take(line, Record::Cells(&cells))?;
    }
    Ok((sheets.len() > 1).then(|| format!("Only the sheet {} was read.", sheet.name)))
}
