//! The counts that take several requests: those in parts, and full ones.
//!
//! Both become ordinary counts with a time for each line. One request books a page of their items,
//! and the reference books each item once, so any page can be repeated after an interruption.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use pygmy_client::api::{Advice, StockSheet};
use pygmy_http::problem::{ApiError, Code};
use pygmy_storage::{
    model::{FinishCount, ItemId, StockChange, StockroomRefusal},
    query::{Stocktake, View},
};

use super::resolved::{CURSOR, Resolved, counted, set_times};
use crate::{errors, extract, render::wall_clock_ms};

/// Checks a count against the earlier requests with its reference, and gives it the lines of its
/// page.
pub(super) fn complete(
    view: &View,
    sheet: &mut Resolved,
) -> pygmy_storage::Result<Result<(), ApiError>> {
    let reference = sheet.request.reference.clone().unwrap_or_default();
    let is_plain = sheet.steps.part.is_none() && !sheet.steps.is_paged();
    if !is_plain && let Err(error) = gather_at_one_location(sheet) {
        return Ok(Err(error));
    }
    let location = Arc::clone(&sheet.location);
    let is_open =
        view.count_parts().any(|it| it.reference == reference && *it.location == *location);
    let refusal = |code, detail: String| Ok(Err(ApiError::new(code, detail)));
    if is_open && sheet.steps.part.is_none() && !sheet.steps.finishes {
        let detail = format!(
            "The count {reference:?} is open at {location}. Nothing was changed. Send these lines \
             as a `part` of it, and then `finish` it."
        );
        return refusal(Code::WrongState, detail);
    }
    if is_plain {
        return Ok(Ok(()));
    }
    let earlier = view.counted_under(&reference, &location)?;
    let (has_lines, is_booked) = (!sheet.request.lines.is_empty(), !earlier.is_empty());
    if let Some(name) = &sheet.steps.part {
        let mut parts =
            view.count_parts().filter(|it| it.reference == reference && *it.location == *location);
        let replaced = parts.find(|part| part.name == *name || name.is_empty());
        let note = match (replaced, has_lines) {
            (Some(part), true) => Some(format!(
                "These lines replace the earlier part {name:?}, which has {} items. To add to it, \
                 give them another name.",
                part.lines.len()
            )),
            (None, false) if !is_booked => {
                Some("No open count has this reference and part.".to_owned())
            }
            _ => None,
        };
        let advice = note.iter().filter(|_| has_lines).map(|it| Advice::new("replaces_part", it));
        sheet.report.advice.extend(advice);
        sheet.report.notes.extend(note);
        return match (is_booked && !is_open, has_lines) {
            (false, _) => Ok(Ok(())),
            (true, true) => {
                let why = StockroomRefusal::CountBooked(reference).into();
                Ok(Err(errors::rejection(&why).recorded(false)))
            }
            (true, false) => refusal(
                Code::WrongState,
                format!(
                    "The count {reference:?} is booked. Nothing was changed. To set it back, run \
                     `pygmy export --what differences` with its reference, and count that file \
                     with --map expected=quantity."
                ),
            ),
        };
    }
    // A mistyped reference must not empty a whole location.
    if !(has_lines || is_open || is_booked || sheet.report.dry_run && !sheet.steps.finishes) {
        let detail = format!(
            "Nothing is counted as {reference:?} at {location}. Nothing was changed. Check the \
             reference and the location; `pygmy count --list` shows them."
        );
        return refusal(Code::NotFound, detail);
    }
    let (mut count, now_ms) = (Stocktake::default(), wall_clock_ms().max(view.state.log_time_ms()));
    let mut own =
        view.count_parts().filter(|it| it.reference == reference && *it.location == *location);
    if let Some(part) = own.find(|part| part.outdated_lines(now_ms).any(|is_outdated| is_outdated))
    {
        let detail = format!(
            "The part {:?} of this count has lines that are more than a month old, so they cannot \
             be booked. Nothing was changed. Remove that part with `undo` (pygmy count --part NAME \
             --undo), and count its items again.",
            part.name
        );
        return refusal(Code::WrongState, detail);
    }
    counted(&sheet.request, now_ms).for_each(|(item, units, ms)| count.add(item, units, ms));
    let version = view.add_parts(&mut count, &reference, &location);
    let times = [count.first_ms(), earlier.first_ms(), sheet.request.fact.happened_ms];
    let start_ms = times.into_iter().flatten().min().unwrap_or(now_ms);
    let steps = &mut sheet.steps;
    steps.was_finished = steps.finishes && !is_open;
    // Since a full count was booked, items may have been created that it could not name.
    let was_full = view.state.locations().is_last_full_count(&location, &reference);
    if steps.is_full && !steps.was_finished && !was_full {
        let is_missing =
            |item: &ItemId| !count.lines.contains_key(item) && !earlier.lines.contains_key(item);
        steps.missing = view.expected_by_count(&location, start_ms)?;
        steps.missing.retain(is_missing);
    }
    let all_lines = count.lines.values().chain(earlier.lines.values());
    steps.end_ms = all_lines.map(|line| line.last_ms).max().filter(|_| steps.is_full);
    view.settle(&mut count, (&location, start_ms), steps.missing.clone())?;
    // A repeated `finish` has the lines of its first attempt, and so gets the same answer.
    if steps.finishes {
        steps.missing.extend(&earlier.left_out);
        count.resume(earlier);
    }
    take_page(sheet, count, version);
    let is_complete = sheet.steps.is_full && !was_full && sheet.report.next_cursor.is_none();
    sheet.steps.full_ms = is_complete.then_some(start_ms);
    Ok(Ok(()))
}

/// Makes the location of the lines that of the request.
fn gather_at_one_location(
    Resolved { request, location, .. }: &mut Resolved,
) -> Result<(), ApiError> {
    let mut named = request.lines.keys().filter_map(|(_, location)| location.clone());
    let Some(first) = named.next() else { return Ok(()) };
    if let Some(other) = named.find(|other| *other != first) {
        let detail = format!(
            "The lines are at {first} and at {other}, but a part or a full count has one location. \
             Nothing was changed. Send a request for each location."
        );
        return Err(ApiError::new(Code::Invalid, detail));
    }
    request.lines =
        request.lines.iter().map(|((item, _), units)| ((*item, None), *units)).collect();
    request.times = request.times.iter().map(|((item, _), ms)| ((*item, None), *ms)).collect();
    (request.fact.location, *location) = (Some(first.to_string()), first);
    Ok(())
}

/// Keeps the next items after the cursor. `version` is that of the parts, if there are any.
fn take_page(
    Resolved { request, steps, report, .. }: &mut Resolved,
    count: Stocktake,
    version: Option<u64>,
) {
    let all: BTreeSet<_> = count.lines.keys().chain(&count.recount).copied().collect();
    let mut left = all.into_iter().filter(|item| Some(*item) > steps.after);
    let page: Vec<_> = left.by_ref().take(StockSheet::ITEMS_MAX).collect();
    let is_last = left.next().is_none();
    let mut times = BTreeMap::new();
    request.lines.clear();
    for &item in &page {
        if let Some(line) = count.lines.get(&item) {
            request.lines.insert((item, None), StockChange::Set(line.units));
            times.insert((item, None), line.first_ms);
            steps.last_parts.extend((line.last_ms > line.first_ms).then_some((item, line.last_ms)));
        } else {
            steps.recount.insert(item);
        }
    }
    set_times(request, times);
    request.finishes = version.map(|version| FinishCount { version, is_last });
    report.next_cursor = extract::cursor(CURSOR, page.last().copied().filter(|_| !is_last));
}
