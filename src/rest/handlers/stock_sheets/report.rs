//! The reply to a sheet: the result of each line, and warnings.

use std::{collections::BTreeMap, sync::Arc};

use axum::response::Response;
use http::StatusCode;
use pygmy_client::api;
use pygmy_storage::{
    model::{Booking, Shelf, StockBooked, StockChange},
    query::View,
};

use super::read::{NAMED_ROWS_MAX, Resolved};
use crate::render::json_reply;

/// Keeps the report of a whole shelf within the limit of a reply.
const TITLE_CHARS_MAX: usize = 60;

pub(super) fn report(
    [before, after]: [&View; 2],
    Resolved { request, happened_ms, location, mut report }: Resolved,
    booked: &StockBooked,
) -> pygmy_storage::Result<Response> {
    let differences = after.stock_differences(booked)?;
    let [mut overdrawn, mut doubled, mut withheld] = [const { BTreeMap::new() }; 3];
    for (&(id, ref own), change) in &request.lines {
        let (mut line, item) =
            (api::StockReportLine::default(), after.item(id).cloned().unwrap_or_default());
        let location = own.as_ref().unwrap_or(&location);
        (line.item, line.sku) = (id, item.sku.as_deref().map(str::to_owned));
        line.location = after.state.locations().are_several().then(|| location.to_string());
        line.title = item.title.chars().take(TITLE_CHARS_MAX).collect();
        line.quantity = match *change {
            StockChange::Delta(units) => units.unsigned_abs(),
            StockChange::Set(units) => units,
        };
        let difference = differences.get(&(id, Arc::clone(location))).copied();
        let is_counted = happened_ms.is_some() && happened_ms < item.counted_at(location);
        line.difference = difference.unwrap_or(0);
        line.status = String::from(match difference {
            None if request.booking != Booking::SafetyStock => "already_booked",
            Some(0) if is_counted && request.booking == Booking::Units => "before_count",
            _ => "booked",
        });
        line.on_hand = item.shelf_at(location).map_or(0, |shelf| shelf.on_hand());
        (line.committed, line.available) = (item.committed(), item.available());
        let name = || (id, line.sku.clone().unwrap_or_else(|| format!("item {id}")));
        overdrawn.extend((line.difference < 0 && item.units_at(location) < 0).then(name));
        if line.difference > 0 && matches!(change, StockChange::Set(_)) {
            let is_left_out = |other: Shelf| {
                other.units > 0
                    && other.location != *location
                    && !request.lines.contains_key(&(id, Some(other.location)))
            };
            let debt =
                item.withheld().saturating_sub(before.item(id).map_or(0, |it| it.withheld()));
            withheld.extend((debt > 0).then(name));
            let is_believed = line.difference.unsigned_abs() > debt && line.quantity > 0;
            let is_believed = is_believed && !after.state.locations().withholds_found(location);
            doubled.extend((is_believed && item.used_shelves().any(is_left_out)).then(name));
        }
        report.lines.push(line);
    }
    report.notes.extend(listed(&overdrawn).map(|names| match request.booking {
        Booking::Units => format!(
            "More units of {names} have left since the count than it has found. Enter the missing \
             delivery, or count again."
        ),
        _ => format!(
            "More units of {names} have left {location} than its books had. Enter the missing \
             delivery, or count there."
        ),
    }));
    report.notes.extend(listed(&doubled).map(|names| {
        format!(
            "The count finds more of {names} than the books had. If these units have come from \
             another location, enter that transfer with its true time or count there too, or they \
             are offered twice. A location with `withhold_found` keeps such units back."
        )
    }));
    report.notes.extend(listed(&withheld).map(|names| {
        format!(
            "Units of {names} are withheld from the offer, because another location may have them \
             in its books. Enter the forgotten transfer or delivery with its true time, or count \
             the other locations. If those are right, dismiss the withheld units."
        )
    }));
    (report.waiting_count, report.waiting_orders) = booked.waiting.clone();
    (report.ready_count, report.ready_orders) = booked.ready.clone();
    Ok(json_reply(StatusCode::OK, &report))
}

/// The first names, if there are any.
fn listed(items: &BTreeMap<u64, String>) -> Option<String> {
    let names: Vec<_> = items.values().take(NAMED_ROWS_MAX).map(String::as_str).collect();
    let more = if items.len() > NAMED_ROWS_MAX { " and others" } else { "" };
    (!names.is_empty()).then(|| names.join(", ") + more)
}
