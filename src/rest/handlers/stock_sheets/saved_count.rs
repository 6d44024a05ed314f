//! A count whose time is only known from the saving of its file.
//!
//! It counts as of that time, so later sales stay. But a paper that was booked after the saving,
//! without a time of its own, may be older than the count. Say that 6 lamps arrive, a count of 16
//! is saved, and then their delivery note is entered. The shelf has 16 lamps, or 22 if they came
//! after the count. Such a shelf stays as it is, with the status `recount`.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use pygmy_http::problem::{ApiError, Code};
use pygmy_storage::{
    Result,
    model::{ItemId, LedgerRow, LogTimeMs, MAIN, SourceFilter, StockChange, StockReason},
    query::View,
};

use super::resolved::{LineKey, Resolved, ShelfKey, set_times};
use crate::render;

/// The rows of an item's ledger that are read at a time.
const PAGE_ROWS: usize = 20;

/// A line of the count.
struct Line {
    key: LineKey,
    shelf: ShelfKey,
    units: u64,
    counted_ms: LogTimeMs,
}

/// Gives the lines their times, and moves those that need a recount to `sheet.steps.undated`.
pub(super) fn complete(
    view: &View,
    sheet: &mut Resolved,
) -> Result<std::result::Result<(), ApiError>> {
    let lines = unbooked_lines(view, sheet)?;
    if let Some(LastCount { reference, counted_ms, .. }) = copied_count(view, &lines)? {
        let detail = format!(
            "This file repeats numbers of the last count, {reference:?}, although goods have \
             moved, so it may be a copy that would undo the sales since. Nothing was changed. If \
             it corrects that count, add --happened-at {}. If you have counted again, add \
             --happened-at now. On the pages, fill in “Counted at”.",
            render::time(counted_ms)
        );
        return Ok(Err(ApiError::new(Code::WrongState, detail)));
    }
    let Some(first_ms) = lines.iter().map(|line| line.counted_ms).min() else { return Ok(Ok(())) };
    let undated = Undated::since(view, first_ms)?;
    let mut times = sheet.request.times.clone();
    for line in &lines {
        if undated.casts_doubt_on(view, line) {
            sheet.request.lines.remove(&line.key);
            times.remove(&line.key);
            sheet.steps.undated.insert(line.shelf.clone(), line.units);
        }
    }
    if sheet.steps.part.is_some() && !sheet.steps.undated.is_empty() {
        let detail = "Goods of this part were booked after its file was saved, and may have been \
                      counted. Nothing was changed. Give the time of the count: --happened-at, or \
                      “Counted at” on the pages.";
        return Ok(Err(ApiError::new(Code::WrongState, detail)));
    }
    let usual_ms = sheet.request.fact.happened_ms.unwrap_or(first_ms);
    for key in sheet.request.lines.keys() {
        times.entry(key.clone()).or_insert(usual_ms);
    }
    set_times(&mut sheet.request, times);
    Ok(Ok(()))
}

/// The lines that an earlier run with the same reference has not booked.
fn unbooked_lines(view: &View, sheet: &Resolved) -> Result<Vec<Line>> {
    let request = &sheet.request;
    let booked = counted_under(view, request.reference.as_deref().unwrap_or_default())?;
    let lines = request.lines.iter().filter_map(|(key @ (item, location), change)| {
        let StockChange::Set(units) = *change else { return None };
        let shelf = (*item, Arc::clone(location.as_ref().unwrap_or(&sheet.location)));
        let counted_ms = request.times.get(key).copied().or(request.fact.happened_ms)?;
        Some(Line { key: key.clone(), shelf, units, counted_ms })
    });
    Ok(lines.filter(|line| !booked.contains(&line.shelf)).collect())
}

/// The shelves of a count.
fn counted_under(view: &View, reference: &str) -> Result<BTreeSet<ShelfKey>> {
    let mut found = BTreeSet::new();
    view.paper_rows((StockReason::Count, reference), &mut |row| {
        found.extend(row.counted.map(|_| shelf_of(row)));
    })?;
    Ok(found)
}

fn shelf_of(row: &LedgerRow) -> ShelfKey {
    (row.item, Arc::clone(row.source.location.as_ref().unwrap_or(&MAIN)))
}

/// The count that the lines seem to copy.
///
/// Only the shelves that have moved since their last count can tell. A copy has their old numbers,
/// also if a typo was corrected in it, while a new count mostly has the numbers of the books.
fn copied_count(view: &View, lines: &[Line]) -> Result<Option<LastCount>> {
    let (mut differing, mut agreeing) = (Vec::new(), Vec::new());
    for line in lines {
        let (item, location) = &line.shelf;
        let shelf = view.item(*item).and_then(|item| item.shelf_at(location));
        match shelf.filter(|shelf| (1..line.counted_ms).contains(&shelf.counted_ms)) {
            Some(shelf) if shelf.on_hand() == line.units => agreeing.push(line),
            Some(_) => differing.push(line),
            None => {}
        }
    }
    let mut copied = Vec::new();
    for line in differing {
        copied.extend(last_count(view, &line.shelf)?.filter(|last| last.units == line.units));
    }
    if copied.is_empty() {
        return Ok(None);
    }
    let mut recounted = 0;
    for line in agreeing {
        let last = last_count(view, &line.shelf)?;
        recounted += usize::from(last.is_some_and(|last| last.units != line.units));
        if recounted > copied.len() {
            return Ok(None);
        }
    }
    Ok(copied.pop())
}

struct LastCount {
    reference: Arc<str>,
    units: u64,
    counted_ms: LogTimeMs,
}

/// `None` if the shelf was never counted, or last without a reference, and so not by a file.
fn last_count(view: &View, shelf: &ShelfKey) -> Result<Option<LastCount>> {
    let (of_item, mut cursor) = ((shelf.0, &SourceFilter::default()), None);
    let counted_ms = view.item(shelf.0).and_then(|item| item.counted_at(&shelf.1)).unwrap_or(0);
    loop {
        let page = view.ledger_without_sales(of_item, cursor, PAGE_ROWS)?;
        for row in page.rows {
            let location = row.source.location.as_ref().unwrap_or(&MAIN);
            if let Some(units) = row.counted.filter(|_| *location == shelf.1) {
                let reference = row.reference;
                return Ok(reference.map(|reference| LastCount { reference, units, counted_ms }));
            }
        }
        if page.next.is_none() {
            return Ok(None);
        }
        cursor = page.next;
    }
}

/// What was booked without a time of its own.
#[derive(Default)]
struct Undated {
    /// The time of the newest delivery, return or transfer of each shelf.
    papers: BTreeMap<ShelfKey, LogTimeMs>,
    /// The items whose stock an import or a request has set.
    totals: BTreeSet<ItemId>,
}

impl Undated {
    fn since(view: &View, since_ms: LogTimeMs) -> Result<Self> {
        let mut undated = Self::default();
        view.undated_rows_since(since_ms, &mut |row| match row.reason {
            StockReason::Count if row.counted.is_some() && row.reference.is_none() => {
                undated.totals.insert(row.item);
            }
            StockReason::Received | StockReason::Returned | StockReason::Transfer => {
                undated.papers.insert(shelf_of(row), row.at_ms);
            }
            _ => {}
        })?;
        Ok(undated)
    }

    /// A later total at `main` may include the units that the file has at other locations.
    fn casts_doubt_on(&self, view: &View, line: &Line) -> bool {
        let (item, location) = &line.shelf;
        let is_only_at_main = view.item(*item).is_some_and(|it| it.check_only_at_main().is_ok());
        self.papers.get(&line.shelf).is_some_and(|booked_ms| *booked_ms >= line.counted_ms)
            || self.totals.contains(item) && is_only_at_main && *location != *MAIN
    }
}
