//! Turns the file of a delivery or a count into the lines of requests.

use std::{
    collections::{BTreeMap, BTreeSet},
    path::{Path, PathBuf},
};

use jiff::{SignedDuration, Timestamp};
use pygmy_table::{
    DecimalMark,
    stock::{self, Purpose, StockColumnMap, StockFile, StockOptions, StockRow},
};

use super::evidence::{self, Verdict};
use crate::{
    api::{Location, StockReport, StockSheet, StockSheetLine},
    cli::{
        CommandError,
        args::FileForm,
        files::{self, import_report::with_flags},
    },
    client::Client,
};

/// The limits of a file; all of it is in memory.
const FILE_BYTES_MAX: u64 = 256 << 20;
const ROWS_MAX: usize = 2_000_000;
/// The limit of a request, less the JSON around its lines.
const PART_BYTES_MAX: usize = (2 << 20) - 2048;
/// The kernel dates files by a clock that lags by up to one tick. Without this allowance, the last
/// booking of a script would seem to follow the file that the script writes next.
const FILE_TICK: SignedDuration = SignedDuration::from_millis(4);

pub(super) async fn read(
    client: &Client,
    path: &Path,
    form: &FileForm,
    (purpose, terms): (Purpose, &StockSheet),
    locations: &[Location],
) -> Result<StockFile, CommandError> {
    let mut options = StockOptions::default();
    (options.rows_max, options.bytes_max) = (ROWS_MAX, FILE_BYTES_MAX);
    (options.has_locations, options.is_full) = (locations.len() > 1, terms.full);
    options.is_order = terms.expected;
    options.locations = locations.iter().flat_map(labels).cloned().collect();
    options.decimal = form.decimal.as_deref().and_then(DecimalMark::parse);
    options.map = StockColumnMap::parse(&form.map.join(","))
        .map_err(|detail| CommandError::usage(format!("--map: {detail}")))?;
    options.encoding = form.encoding;
    let bytes = files::read(path, FILE_BYTES_MAX, "split it")?;
    let refused =
        |detail: &str| CommandError::usage(format!("{}\nNothing was changed.", with_flags(detail)));
    let mut read = stock::read(&bytes, purpose, &options, None);
    if read.as_ref().map_or_else(|refusal| !refusal.columns.is_empty(), |file| file.has_evidence) {
        let verdict = evidence::compare(client, (purpose, terms.expected), form, bytes).await?;
        match (verdict, &mut read) {
            (Verdict::Refused(detail), _) => return Err(refused(&detail)),
            (Verdict::TooLarge, Ok(file)) => file.notes.push(evidence::NOT_COMPARED.to_owned()),
            _ => {}
        }
    }
    read.map_err(|refusal| refused(&refusal.detail))
}

/// The texts by which a file can name a location.
pub(super) fn labels(location: &Location) -> impl Iterator<Item = &String> {
    [&location.name].into_iter().chain(&location.title)
}

/// A line for each SKU and location with its first row, sorted by SKU.
pub(super) fn add_up(rows: &[&StockRow]) -> Vec<StockSheetLine> {
    let mut lines = BTreeMap::new();
    for row in rows {
        let add = |line: &mut StockSheetLine| {
            line.quantity = line.quantity.saturating_add(row.quantity);
            line.optional &= row.is_optional;
            line.happened_at = line.happened_at.take().or(row.time.clone());
        };
        let shelf = lines.entry((&row.sku, row.number, &row.location));
        shelf.and_modify(add).or_insert_with(|| row.sheet_line());
    }
    lines.into_values().collect()
}

/// The lines of a dry run by item, if two of its requests have one shelf: by its SKU and a code.
/// A delivery must even have all shelves of an item in one request, or it looks like a doubled one.
pub(super) fn merged(report: &StockReport, purpose: Purpose) -> Option<Vec<StockSheetLine>> {
    let mut lines = BTreeMap::new();
    for found in &report.lines {
        let line = lines.entry((found.item, &found.location));
        let line = line.or_insert_with(|| StockSheetLine::of_item(found.item, 0));
        line.quantity = line.quantity.saturating_add(found.quantity);
        line.location = found.location.clone().filter(|_| purpose != Purpose::Transfer);
    }
    let items = BTreeSet::from_iter(lines.keys().map(|(item, _)| item)).len();
    let distinct = if purpose == Purpose::Delivery { items } else { lines.len() };
    (distinct < report.lines.len()).then(|| lines.into_values().collect())
}

/// When a file was saved. A pipe has no such time.
pub(super) fn saved_at(path: &Path) -> Option<Timestamp> {
    let path = if path == Path::new("-") { Path::new("/dev/stdin") } else { path };
    let file = path.metadata().ok().filter(|metadata| metadata.is_file())?;
    Timestamp::try_from(file.modified().ok()?).ok()
}

/// Lets each file of a count have the time of its saving, and returns the earliest one.
pub(super) fn date_by_saving(paths: &[PathBuf], files: &mut [StockFile]) -> Option<Timestamp> {
    let now = Timestamp::now();
    let counted_at = |path: &PathBuf| Some(saved_at(path)?.checked_add(FILE_TICK).ok()?.min(now));
    let times: Vec<_> = paths.iter().map(counted_at).collect();
    let mut rows = files.iter().flat_map(|file| &file.rows);
    if rows.all(|row| row.time.is_some()) {
        return None;
    }
    let earliest = times.iter().flatten().min().copied()?;
    if files.len() > 1 {
        for (file, time) in files.iter_mut().zip(times) {
            for row in &mut file.rows {
                row.time.get_or_insert_with(|| time.unwrap_or(now).to_string());
            }
        }
    }
    Some(earliest)
}

/// The reference of a count without one. It must stay the same in later versions.
pub(super) fn derived_reference(lines: &[StockSheetLine], time: &str) -> String {
    let name =
        |line: &StockSheetLine| line.sku.clone().or(line.item.map(|id| format!("item {id}")));
    let units: Vec<_> = lines.iter().map(|line| (name(line), line.quantity)).collect();
    let locations: Vec<_> = lines.iter().map(|line| line.location.as_ref()).collect();
    let json = match locations.iter().any(Option::is_some) {
        true => serde_json::to_vec(&(units, time, locations)),
        false => serde_json::to_vec(&(units, time)),
    };
    let json = json.expect("texts and numbers are JSON");
    format!("count-{}", &blake3::hash(&json).to_hex()[..16])
}

/// Divides the lines among few requests, in the order of the file. The store books an item once for
/// a reference, and two lines may mean one location, so the lines of a SKU stay together.
pub(super) fn split(mut lines: Vec<StockSheetLine>) -> Vec<StockSheet> {
    lines.sort_by(|one, other| {
        (&one.sku, one.item, one.row).cmp(&(&other.sku, other.item, other.row))
    });
    let mut items: Vec<_> =
        lines.chunk_by(|one, other| (&one.sku, one.item) == (&other.sku, other.item)).collect();
    items.sort_by_key(|item| item[0].row);
    let (mut parts, mut part, mut bytes) = (Vec::new(), StockSheet::default(), 0);
    for item in items {
        let own_bytes = serde_json::to_vec(item).expect("lines are JSON").len();
        let is_full = part.lines.len() + item.len() > StockSheet::ITEMS_MAX
            || bytes + own_bytes > PART_BYTES_MAX;
        if is_full && !part.lines.is_empty() {
            parts.push(std::mem::take(&mut part));
            bytes = 0;
        }
        bytes += own_bytes;
        part.lines.extend_from_slice(item);
    }
    parts.push(part);
    parts
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_of_one_sku_stay_together() {
        let line = |n: usize| StockSheetLine::of_sku((n % 4000).to_string(), 1);
        let parts = split((0..12_000).map(line).collect());
        assert_eq!([parts[0].lines.len(), parts[1].lines.len()], [9_999, 2_001]);
    }

    #[test]
    fn long_skus_make_smaller_parts() {
        let line = |n: usize| StockSheetLine::of_sku(format!("{n:0200}"), 1);
        let parts = split((0..StockSheet::ITEMS_MAX).map(line).collect());
        assert!(parts.len() == 2 && serde_json::to_vec(&parts[0]).unwrap().len() < 2 << 20);
    }
}
