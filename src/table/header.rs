//! Finds the header of a table: the first row with the most known column names. Titles can stand
//! above it, and it shows what separates the cells.

use std::cmp::Reverse;

use crate::{
    Refusal,
    cells::{self, Cell},
    chooser::FirstRows,
    columns::{ColumnMap, Columns},
    lines::{LineSplitter, Record},
    source::Source,
};

/// The separators of cells. Of two that fit equally, the first one is used.
const SEPARATORS: [u8; 4] = *b",;\t|";
/// The header is one of this number of rows.
const ROWS_MAX: usize = 30;
/// The bytes that the header is searched in.
const BYTES_MAX: usize = 64 * 1024;
/// The least known names in a header.
const KNOWN_MIN: usize = 2;

/// The header of a text table.
#[derive(Debug)]
pub(super) struct Header {
    pub(super) separator: u8,
    /// The number of records before it.
    pub(super) position: usize,
    pub(super) line: u64,
    pub(super) columns: Columns,
}

/// Counts the known names in a row.
pub(super) type Known<'a> = &'a dyn Fn(&[Cell<'_>]) -> usize;

/// The record of a text table that is its header.
pub(super) struct Located {
    pub(super) separator: u8,
    /// The number of records before it.
    pub(super) position: usize,
    record: Record,
}

/// The position of the header in the first rows, and the number of its known names.
pub(super) fn position<'a>(
    rows: impl Iterator<Item = Vec<Cell<'a>>>,
    known: Known<'_>,
) -> Option<(usize, usize)> {
    let known = rows.take(ROWS_MAX).map(|cells| known(&cells)).enumerate();
    known
        .filter(|(_, known)| *known >= KNOWN_MIN)
        .max_by_key(|(position, known)| (*known, Reverse(*position)))
}

/// Finds the header in the beginning of a text. `is_whole`: the file ends with the text. `None`:
/// the text is empty.
pub(super) fn find(
    text: &[u8],
    is_whole: bool,
    map: &ColumnMap,
    record_max: usize,
) -> Result<Option<Header>, Refusal> {
    let located = locate(text, &|cells| map.pairs.count_known(cells), record_max)?;
    let Some(Located { separator, position, record }) = located else { return Ok(None) };
    let cells = cells::parse(&record, separator).map_err(|fault| {
        Refusal::malformed(format!("The header line cannot be parsed: it {}.", fault.detail))
    })?;
    let mut rows = FirstRows::new(is_whole);
    let records = Source::of_table(separator, record_max).into_records(text, is_whole);
    for record in records.skip(position + 1) {
        if !rows.note(&cells::parse(&record, separator).unwrap_or_default()) {
            break;
        }
    }
    let columns = Columns::read(&cells, &rows, map)?;
    Ok(Some(Header { separator, position, line: record.line, columns }))
}

/// Like [`find`], for a table with any columns.
pub(super) fn locate(
    text: &[u8],
    known: Known<'_>,
    record_max: usize,
) -> Result<Option<Located>, Refusal> {
    if text.iter().all(u8::is_ascii_whitespace) {
        return Ok(None);
    }
    let text = &text[..text.len().min(BYTES_MAX.max(record_max + 1))];
    let mut best: Option<(usize, u8, usize, Vec<Record>)> = None;
    let mut widest: Option<(usize, u8, usize, Vec<Record>)> = None;
    let mut too_wide = None;
    for separator in SEPARATORS {
        let records = first_records(text, separator, record_max)?;
        let is_too_wide = |record: &&Record| {
            cells::parse(record, separator).is_err_and(|it| it.detail == cells::TOO_MANY_CELLS)
        };
        too_wide = too_wide.or(records.iter().find(is_too_wide).map(|record| record.line));
        let Some(first) = records.first() else { return Ok(None) };
        let width = cells::parse(first, separator).map_or(0, |cells| cells.len());
        let rows = records.iter().map(|record| cells::parse(record, separator).unwrap_or_default());
        if let Some((position, known)) = position(rows, known) {
            if best.as_ref().is_none_or(|(most, ..)| known > *most) {
                best = Some((known, separator, position, records));
            }
        } else if widest.as_ref().is_none_or(|(most, ..)| width > *most) {
            widest = Some((width, separator, 0, records));
        }
    }
    // Another separator would read that row as one cell.
    if let Some(line) = too_wide.filter(|_| best.is_none()) {
        return Err(Refusal::malformed(format!(
            "Line {line} has more than {} columns. Remove those that are not needed.",
            cells::CELLS_MAX
        )));
    }
    // Without a header, the names of the first row are named in the refusal.
    let Some((_, separator, position, records)) = best.or(widest) else { return Ok(None) };
    Ok(records.get(position).cloned().map(|record| Located { separator, position, record }))
}

fn first_records(text: &[u8], separator: u8, record_max: usize) -> Result<Vec<Record>, Refusal> {
    let mut splitter = LineSplitter::new(Some(separator), record_max);
    splitter.push(text);
    let mut records = Vec::new();
    while records.len() < ROWS_MAX {
        match splitter.next() {
            Ok(Some(record)) => records.push(record),
            Ok(None) => {
                records.extend(splitter.last());
                break;
            }
            Err(refusal) if records.is_empty() => return Err(refusal),
            // The reader reports it, after the rows before it.
            Err(_) => break,
        }
    }
    Ok(records)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn header(text: &str) -> Result<Option<Header>, String> {
        find(text.as_bytes(), true, &ColumnMap::default(), 1000).map_err(|refusal| refusal.detail)
    }

    #[test]
    fn header_shows_separator_and_line() {
        for (text, separator, position, line) in [
            ("id,title,topic,price_cents\n", b',', 0, 1),
            ("ItemNumber;Title;Topic;Cost\r\n1;a, b, c;d;2,50\r\n", b';', 0, 1),
            ("\n\nid\ttitle\ttopic\tprice", b'\t', 0, 3),
            ("id | title | topic | price", b'|', 0, 1),
            ("sep=;\nid;title;topic;price", b';', 1, 2),
            ("Our list, 2026,,\n,,,\nid,title,topic,price\n1,Name,Stock,5", b',', 2, 3),
            ("Details,,Values,\nid,title,topic,price\n", b',', 1, 2),
            ("```csv\n\"id\",\"title\",\"topic\",\"price\"", b',', 1, 2),
        ] {
            let found = header(text).unwrap_or_else(|error| panic!("{text:?}: {error}")).unwrap();
            assert_eq!(
                (found.separator, found.position, found.line),
                (separator, position, line),
                "{text:?}"
            );
        }
        assert!(header("").unwrap().is_none() && header("\n\r\n").unwrap().is_none());
    }

    #[test]
    fn text_without_header_is_refused() {
        for (text, word) in [
            ("1;a;b;2\n3;c;d;4", "\"1\" is unknown"),
            ("\"id,title", "never closes"),
            ("id\n1", "only known column is \"id\""),
        ] {
            let error = header(text).unwrap_err();
            assert!(error.contains(word), "{text:?}: {error}");
        }
        assert!(header(&"x".repeat(2000)).unwrap_err().contains("longer than 1000 bytes"));
    }
}
