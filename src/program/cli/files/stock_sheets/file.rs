//! Turns the file of a delivery or a count into the lines of requests.

use std::{collections::BTreeMap, path::Path};

use jiff::Timestamp;
use pygmy_table::{
    DecimalMark,
    stock::{self, Purpose, StockColumnMap, StockFile, StockOptions, StockRow},
};

use crate::{
    api::{StockSheet, StockSheetLine},
    cli::{
        CommandError,
        args::Sheet,
        files::{self, import_report::with_flags},
    },
};

/// The limits of a file; all of it is in memory.
const FILE_BYTES_MAX: u64 = 256 << 20;
const ROWS_MAX: usize = 2_000_000;
/// The limit of a request, less the JSON around its lines.
const PART_BYTES_MAX: usize = (2 << 20) - 1024;

pub(super) fn read(args: &Sheet, purpose: Purpose) -> Result<StockFile, CommandError> {
    let mut options = StockOptions::default();
    (options.rows_max, options.bytes_max) = (ROWS_MAX, FILE_BYTES_MAX);
    options.decimal = args.form.decimal.as_deref().and_then(DecimalMark::parse);
    options.map = StockColumnMap::parse(&args.form.map.join(","))
        .map_err(|detail| CommandError::usage(format!("--map: {detail}")))?;
    if let Some(name) = &args.form.encoding {
        let unknown = format!("--encoding: {name:?} is not an encoding like windows-1252");
        options.encoding = Some(pygmy_table::encoding(name).ok_or(CommandError::usage(unknown))?);
    }
    let bytes = files::read(&args.file, FILE_BYTES_MAX, "split it")?;
    stock::read(&bytes, purpose, &options).map_err(|refusal| {
        CommandError::usage(format!("{}\nNothing was changed.", with_flags(&refusal.detail)))
    })
}

/// A line for each SKU with its first row, sorted by SKU. The store books an item once for a
/// reference, so its rows must not be in different requests.
pub(super) fn add_up(rows: &[StockRow]) -> Vec<StockSheetLine> {
    let mut lines = BTreeMap::new();
    for row in rows {
        let line = lines.entry(&row.sku).or_insert_with(|| StockSheetLine::of_sku(&row.sku, 0));
        line.quantity = line.quantity.saturating_add(row.quantity);
        line.row.get_or_insert(row.line);
    }
    lines.into_values().collect()
}

/// When a file was saved, which tells two counts with equal numbers apart. A pipe is always new.
pub(super) fn saved_at(path: &Path) -> String {
    let path = if path == Path::new("-") { Path::new("/dev/stdin") } else { path };
    let file = path.metadata().ok().filter(|metadata| metadata.is_file());
    let saved = file.and_then(|file| Timestamp::try_from(file.modified().ok()?).ok());
    saved.unwrap_or_else(Timestamp::now).to_string()
}

/// The reference of a count without one. It must stay the same in later versions.
pub(super) fn derived_reference(lines: &[StockSheetLine], time: &str) -> String {
    let units: Vec<_> = lines.iter().map(|line| (&line.sku, line.quantity)).collect();
    let json = serde_json::to_vec(&(units, time)).expect("texts and numbers are JSON");
    format!("count-{}", &blake3::hash(&json).to_hex()[..16])
}

/// Divides the lines among as few requests as their limits allow.
pub(super) fn split(lines: Vec<StockSheetLine>) -> Vec<StockSheet> {
    let (mut parts, mut part, mut bytes) = (Vec::new(), StockSheet::default(), 0);
    for line in lines {
        let own_bytes = serde_json::to_vec(&line).expect("a line is JSON").len() + 1;
        if part.lines.len() == StockSheet::ITEMS_MAX || bytes + own_bytes > PART_BYTES_MAX {
            parts.push(std::mem::take(&mut part));
            bytes = 0;
        }
        bytes += own_bytes;
        part.lines.push(line);
    }
    parts.push(part);
    parts
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_skus_make_smaller_parts() {
        let parts = split(vec![StockSheetLine::of_sku("a".repeat(200), 1); StockSheet::ITEMS_MAX]);
        assert!(parts.len() == 2 && serde_json::to_vec(&parts[0]).unwrap().len() < 2 << 20);
    }
}
