//! The reply to a sheet: the result of each line.

use std::{collections::BTreeMap, sync::Arc};

use axum::response::Response;
use http::StatusCode;
use pygmy_client::api::StockReportLine;
use pygmy_storage::{
    model::{Booking, StockBooked, StockChange},
    query::View,
};
use pygmy_table::stock::Purpose;

use super::{
    notes::{self, Shelved},
    resolved::{Resolved, ShelfKey, part},
};
use crate::render::{json_reply, short_title};

pub(super) fn report(
    [before, after]: [&View; 2],
    mut sheet: Resolved,
    (booked, is_replayed): (&StockBooked, bool),
) -> pygmy_storage::Result<Response> {
    let differences = after.stock_differences(booked)?;
    let Resolved { request, location: usual, steps, .. } = &sheet;
    let reference = request.reference.as_deref().unwrap_or_default();
    let is_part = part(&sheet).is_some();
    let mut results = Vec::new();
    for (shelf, (quantity, counted_ms)) in shelves(before, &sheet, differences.keys()) {
        let is_undated = steps.undated.contains_key(&shelf);
        let (difference, (id, location)) = (differences.get(&shelf).copied(), shelf);
        let (mut line, item) =
            (StockReportLine::default(), after.item(id).cloned().unwrap_or_default());
        (line.item, line.sku) = (id, item.sku.as_deref().map(str::to_owned));
        line.location = after.state.locations().are_several().then(|| location.to_string());
        (line.title, line.quantity, line.difference) =
            (short_title(&item), quantity, difference.unwrap_or(0));
        let is_counted = match counted_ms {
            Some(ms) => Some(ms) < item.counted_at(&location),
            None => request.replaces && item.counted_at(&location).is_some(),
        };
        let earlier = before.item(id).filter(|_| !is_replayed);
        let is_released = request.fact.new_goods == Some(true)
            && sheet.purpose == Purpose::Count
            && earlier.is_some_and(|it| it.withholding_counts().ne(item.withholding_counts()));
        let is_attached = request.order.is_some()
            && earlier.is_some_and(|it| it.order_of(reference) != item.order_of(reference));
        line.status = String::from(match (difference, &request.booking) {
            _ if is_part => "collected",
            _ if is_undated || steps.recount.contains(&id) => "recount",
            (_, Booking::Expected(())) => "expected",
            (_, Booking::SafetyStock | Booking::Minimum(())) => "booked",
            (None, _) if is_released => "released",
            (None, _) if is_attached => "attached",
            (None, _) => "already_booked",
            (Some(0), Booking::Units) if is_counted => "before_count",
            _ if steps.missing.contains(&id) && location == *usual => "uncounted",
            _ => "booked",
        });
        line.on_hand = item.shelf_at(&location).map_or(0, |shelf| shelf.on_hand());
        if let Booking::Transfer { to, .. } = &request.booking
            && request.lines.contains_key(&(id, None))
            && location == *usual
        {
            line.to_on_hand = Some(item.shelf_at(to).map_or(0, |shelf| shelf.on_hand()));
        }
        (line.committed, line.available) = (item.committed(), item.available());
        if sheet.purpose == Purpose::Delivery {
            let served = item.expected_lines().iter().filter(|it| it.is_served_by(reference));
            line.incoming = served.fold(0, |sum, it| sum.saturating_add(it.incoming()));
        }
        results.push(Shelved { line, item, location });
    }
    if !is_part {
        notes::add(([before, after], is_replayed), &mut sheet, &results)?;
    }
    let mut report = sheet.report;
    report.lines = results.into_iter().map(|result| result.line).collect();
    (report.waiting_count, report.waiting_orders) = booked.waiting.clone();
    (report.ready_count, report.ready_orders) = booked.ready.clone();
    Ok(json_reply(StatusCode::OK, &report))
}

/// The shelves of a report, each with the units and the time of its line. A correction also shows
/// those that it no longer has.
fn shelves<'a>(
    before: &View,
    Resolved { request, location, steps, .. }: &Resolved,
    changed: impl Iterator<Item = &'a ShelfKey>,
) -> BTreeMap<ShelfKey, (u64, Option<u64>)> {
    let mut all = BTreeMap::new();
    all.extend(steps.recount.iter().map(|item| ((*item, Arc::clone(location)), (0, None))));
    let undated = steps.undated.iter().filter(|_| steps.after.is_none());
    all.extend(undated.map(|(shelf, units)| (shelf.clone(), (*units, None))));
    if request.replaces {
        all.extend(changed.map(|shelf| (shelf.clone(), (0, request.fact.happened_ms))));
    }
    if let (true, Booking::Expected(()), Some(reference)) =
        (request.replaces, &request.booking, &request.reference)
    {
        for item in before.state.items_expecting(reference) {
            let own = item.expected_lines().iter().filter(|line| *line.reference == **reference);
            all.extend(own.map(|line| ((item.id, Arc::clone(&line.location)), (0, None))));
        }
    }
    for (key @ (item, own), change) in &request.lines {
        let units = match *change {
            StockChange::Delta(units) => units.unsigned_abs(),
            StockChange::Set(units) => units,
        };
        let ms = request.times.get(key).copied().or(request.fact.happened_ms);
        all.insert((*item, Arc::clone(own.as_ref().unwrap_or(location))), (units, ms));
    }
    all
}
