//! The tests with whole catalogs, and the functions that read one for a test.

mod chunks;
mod dialects;
mod tables;
mod workbooks;

use crate::{input::tests::gzip, *};

const ROW_BYTES_MAX: usize = 64 * 1024;

pub(crate) fn options() -> Options {
    Options::new(false, 1 << 30, ROW_BYTES_MAX)
}

/// The rows and notes of a file that arrives in chunks of this size.
fn read_chunks(
    file: &[u8],
    options: Options,
    size: usize,
) -> Result<(Vec<Row>, Vec<String>), Refusal> {
    let mut sample = Sample::new(options, None);
    let mut chunks = file.chunks(size);
    let mut is_complete = false;
    while !is_complete {
        match chunks.next() {
            Some(chunk) => is_complete = sample.push(chunk)?,
            None => {
                sample.end()?;
                break;
            }
        }
    }
    let mut reader = sample.open()?;
    let mut rows = Vec::new();
    for chunk in chunks {
        reader.push(chunk);
        while let Some(row) = reader.next()? {
            rows.push(row);
        }
    }
    reader.end();
    while let Some(row) = reader.next()? {
        rows.push(row);
    }
    Ok((rows, reader.notes()))
}

pub(crate) fn read(file: &[u8], options: Options) -> Result<(Vec<Row>, Vec<String>), Refusal> {
    read_chunks(file, options, file.len().max(1))
}

/// Each row as text: its line, and its values or its fault.
pub(crate) fn shown(rows: &[Row]) -> Vec<String> {
    let show = |row: &Row| {
        let content = match &row.content {
            Ok(Content::Json(json)) => String::from_utf8_lossy(json).into_owned(),
            Ok(Content::Item(item)) => {
                let number = |number: Option<u64>| number.map_or("-".into(), |n| n.to_string());
                let text = |text: &Option<String>| text.clone().unwrap_or("-".into());
                [
                    number(item.id),
                    text(&item.title),
                    text(&item.topic),
                    number(item.price_cents),
                    number(item.stock),
                    text(&item.sku),
                ]
                .join("|")
            }
            Err(fault) => format!("{}: {}", fault.column, fault.detail),
        };
        format!("{} {content}", row.line)
    };
    rows.iter().map(show).collect()
}

pub(crate) fn expect_rows(file: &[u8], expected: &[&str]) {
    let (rows, _) = read(file, options())
        .unwrap_or_else(|refusal| panic!("{}: {refusal:?}", String::from_utf8_lossy(file)));
    let found = shown(&rows);
    assert_eq!(found.len(), expected.len(), "{found:?}");
    for (found, expected) in found.iter().zip(expected) {
        // The end of a message can be left out.
        let is_equal = found == expected
            || expected.strip_suffix("...").is_some_and(|start| found.starts_with(start));
        assert!(is_equal, "{found:?} instead of {expected:?}");
    }
}

fn utf_16(text: &str) -> Vec<u8> {
    "\u{feff}".encode_utf16().chain(text.encode_utf16()).flat_map(u16::to_le_bytes).collect()
}
