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

/// The rows of an item's ledger that are read at a time.
const PAGE_ROWS: usize = 100;

/// A line of the count.
struct Line {
    key: LineKey,
    shelf: ShelfKey,
    units: u64,
    counted_ms: LogTimeMs,
}

/// Gives the lines their times, and moves those that need a recount to `sheet.steps.doubted`.
pub(super) fn complete(
    view: &View,
    sheet: &mut Resolved,
) -> Result<std::result::Result<(), ApiError>> {
    let lines = unbooked_lines(view, sheet)?;
    if let Some(earlier) = repeated_count(view, &lines)? {
        let detail = format!(
            "This file has the numbers of the last count, {earlier:?}, so it may be a copy that \
             would undo the sales since. Nothing was changed. If you have counted again, give the \
             time of that count: --happened-at now, or “Counted at” on the pages."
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
            sheet.steps.doubted.insert(line.shelf.clone(), line.units);
        } else if let Some(created_ms) = opening_ms(view, line)? {
            times.insert(line.key.clone(), created_ms);
        }
    }
    if sheet.steps.part.is_some() && !sheet.steps.doubted.is_empty() {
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
    Ok(lines.filter(|line| !booked.contains_key(&line.shelf)).collect())
}

/// The units that a count has found on each shelf.
fn counted_under(view: &View, reference: &str) -> Result<BTreeMap<ShelfKey, u64>> {
    let mut found = BTreeMap::new();
    view.paper_rows((StockReason::Count, reference), &mut |row| {
        found.extend(row.counted.map(|units| (shelf_of(row), units)));
    })?;
    Ok(found)
}

fn shelf_of(row: &LedgerRow) -> ShelfKey {
    (row.item, Arc::clone(row.source.location.as_ref().unwrap_or(&MAIN)))
}

/// The reference of the last count, if the lines only repeat it and would change a shelf.
fn repeated_count(view: &View, lines: &[Line]) -> Result<Option<Arc<str>>> {
    let changes_shelf = |line: &&Line| {
        let (item, location) = &line.shelf;
        let shelf = view.item(*item).and_then(|item| item.shelf_at(location));
        shelf.is_some_and(|it| it.counted_ms < line.counted_ms && it.on_hand() != line.units)
    };
    let Some(line) = lines.iter().find(changes_shelf) else { return Ok(None) };
    let Some(LastCount { reference: Some(reference) }) = last_count(view, &line.shelf)? else {
        return Ok(None);
    };
    let earlier = counted_under(view, &reference)?;
    let is_repeated = lines.iter().all(|line| earlier.get(&line.shelf) == Some(&line.units));
    Ok(is_repeated.then_some(reference))
}

struct LastCount {
    reference: Option<Arc<str>>,
}

/// `None` if the shelf has had no count since the first stock of its item.
fn last_count(view: &View, (item, location): &ShelfKey) -> Result<Option<LastCount>> {
    let mut cursor = None;
    loop {
        let of_item = (*item, &SourceFilter::default());
        let page = view.ledger_rows_without_sales(of_item, cursor, PAGE_ROWS)?;
        let last = page.rows.into_iter().find(|row| {
            row.counted.is_some() && row.source.location.as_ref().unwrap_or(&MAIN) == location
        });
        if last.is_some() || page.next.is_none() {
            return Ok(last.map(|row| LastCount { reference: row.movement.reference }));
        }
        cursor = page.next;
    }
}

/// The time of an item's first stock, if the file is older. A store begins with the import of a
/// file, and a count of that file then divides the units among the locations. So the count must
/// not lose against that import.
fn opening_ms(view: &View, line: &Line) -> Result<Option<LogTimeMs>> {
    let (item, _) = line.shelf;
    let counted_ms = view.item(item).and_then(|item| item.counted_at(&MAIN));
    let Some(counted_ms) = counted_ms.filter(|ms| *ms > line.counted_ms) else { return Ok(None) };
    Ok(last_count(view, &(item, Arc::clone(&MAIN)))?.is_none().then_some(counted_ms))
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
