//! A delivery that is booked again after it was undone.
//!
//! Say that 6 lamps were booked at the depot by mistake, and town has since counted them on its
//! shelf. If the note is undone and received in town, the lamps have not arrived after that count.
//! So the second booking has the time of the first one, unless its request gives another.

use pygmy_client::api::Advice;
use pygmy_storage::{
    Result,
    model::{BookedPaper, Booking, RECENT_MS, StockReason},
    query::View,
};

use super::resolved::Resolved;
use crate::render::{time, wall_clock_ms};

/// Dates a delivery whose earlier booking was undone, if a count since then makes that matter.
pub(super) fn keep_first_time(view: &View, sheet: &mut Resolved) -> Result<()> {
    let Resolved { request, location, steps, report, .. } = sheet;
    let is_new = request.booking == Booking::Units && !request.replaces;
    let Some(reference) = request.reference.as_deref().filter(|_| is_new) else { return Ok(()) };
    let mut paper = BookedPaper::default();
    view.paper_rows((StockReason::Received, reference), &mut |row| {
        paper.add(row);
        paper.add_time(row);
    })?;
    let first_ms = paper.newest_ms.values().copied().max().filter(|_| paper.lines.is_empty());
    let Some(first_ms) = first_ms.filter(|ms| wall_clock_ms().saturating_sub(*ms) <= RECENT_MS)
    else {
        return Ok(());
    };
    let until_ms = request.fact.happened_ms.unwrap_or(u64::MAX);
    let is_counted_between = request.lines.keys().any(|(item, own)| {
        let counted =
            view.item(*item).and_then(|it| it.counted_at(own.as_ref().unwrap_or(location)));
        counted.is_some_and(|ms| first_ms < ms && ms <= until_ms)
    });
    if !is_counted_between {
        return Ok(());
    }
    let first = time(first_ms);
    report.advice.push(Advice::new("first_booked_at", &first));
    if request.fact.happened_ms.is_none() {
        (request.fact.happened_ms, steps.is_backdated) = (Some(first_ms), true);
        report.notes.push(format!(
            "This delivery has the time of its first booking, {first}, so the counts since then \
             have seen its goods. If they have arrived later, give their `happened_at`."
        ));
    }
    Ok(())
}
