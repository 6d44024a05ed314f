//! The warnings in the reply to a sheet, and the items that a count has left out.

use std::{collections::BTreeSet, sync::Arc};

use pygmy_client::api::{Advice, StockReportLine};
use pygmy_storage::{
    Result,
    disk::level::WITHHOLDS_BY_DEFAULT,
    model::{Booking, Item, LogTimeMs, SourceFilter},
    query::View,
};
use pygmy_table::stock::Purpose;

use super::resolved::Resolved;
use crate::{
    handlers::{
        broken_promises,
        doubled::{Change, Doubled, NAMED_ROWS_MAX, listed, name},
        open_orders,
    },
    render::wall_clock_ms,
};

/// The uncounted items that a reply lists.
const UNCOUNTED_MAX: usize = 100;
/// A count that follows another one within this time may be meant as a further part of it.
const SAME_DAY_MS: LogTimeMs = 12 * 3_600_000;
/// The rows of an item's ledger among which its last count is looked for.
const LEDGER_ROWS: usize = 20;

const HOW_TO_BELIEVE: &str =
    "If the goods are new, as in an opening count, add `new_goods` (--new-goods).";
const FINISHED_BEFORE: &str = "This count was finished before, so no further item was set to 0.";

/// The result for one shelf.
pub(super) struct Shelved {
    pub(super) line: StockReportLine,
    pub(super) item: Arc<Item>,
    pub(super) location: Arc<str>,
}

/// The first view of a replayed request has that request already.
pub(super) fn add(
    (views, is_replayed): ([&View; 2], bool),
    sheet: &mut Resolved,
    results: &[Shelved],
) -> Result<()> {
    let reference = sheet.request.reference.clone().unwrap_or_default();
    let (request, [before, after]) = (&sheet.request, views);
    let mut notes = Vec::new();
    let coded = |code, text: Option<String>| text.map(|text| Advice::new(code, text));
    let mut warnings = Vec::from_iter(coded("overdrawn", overdrawn(sheet, results)));
    let lowered = results.iter().filter(|it| it.line.difference < 0);
    let shelves = lowered.map(|it| (&*it.item, &it.location));
    warnings.extend(broken_promises::reservations(views, shelves));
    let mut doubled = Doubled::new(after, request.fact.new_goods);
    let changes = results.iter().map(|Shelved { line, item, location }| Change {
        items: (before.item(item.id).filter(|_| !is_replayed).map(|it| &**it), item),
        location,
        quantity: line.quantity,
        difference: (line.status != "already_booked").then_some(line.difference),
    });
    match (sheet.purpose, &request.booking) {
        (Purpose::Delivery, Booking::Units) => {
            if request.reference.is_some() && !request.replaces {
                doubled.add_delivery(&reference, &changes.collect::<Vec<_>>())?;
            }
            notes.extend(still_short(after, request.order.as_ref().unwrap_or(&reference)));
            warnings.extend(coded("beyond_order", beyond_order(after, &reference, results)));
            let arrived = results.iter().filter(|it| it.line.quantity > 0).map(|it| &*it.item);
            sheet.report.open_orders = open_orders::of(&reference, arrived);
        }
        (Purpose::Count, _) => {
            for change in changes {
                let id = change.items.1.id;
                let is_counted =
                    |at: &Arc<str>| request.lines.contains_key(&(id, Some(Arc::clone(at))));
                doubled.add_count(&change, is_counted);
            }
            if sheet.steps.was_finished && sheet.steps.is_full && !is_replayed {
                notes.push(FINISHED_BEFORE.to_owned());
            }
            if !sheet.steps.finishes {
                warnings
                    .extend(coded("replaces_count", replaced_count(before, &reference, results)?));
            }
            let is_last = sheet.report.next_cursor.is_none();
            if !sheet.steps.is_full && is_last {
                list_uncounted(after, sheet, results)?;
            }
        }
        _ => {}
    }
    let report = &mut sheet.report;
    let afterwards =
        match sheet.request.fact.is_unique && after.state.level() >= WITHHOLDS_BY_DEFAULT {
            true => format!(
                "If the goods are new, as in an opening count, send the same count again with \
             `new_goods` (--reference {reference:?} --new-goods)."
            ),
            false => doubled.how_to_dismiss(),
        };
    let mut advice = doubled.advice(if report.dry_run { HOW_TO_BELIEVE } else { &afterwards });
    advice.extend(open_orders::advice(after, &report.open_orders));
    advice.extend(warnings);
    report.advice.extend_from_slice(&advice);
    report.notes.extend(advice.into_iter().map(|one| one.text).chain(notes));
    Ok(())
}

/// The note on shelves that are below zero now.
fn overdrawn(Resolved { request, location, .. }: &Resolved, results: &[Shelved]) -> Option<String> {
    let is_overdrawn = |it: &&Shelved| it.line.difference < 0 && it.item.units_at(&it.location) < 0;
    let names = listed(&results.iter().filter(is_overdrawn).map(|it| name(&it.item)).collect())?;
    Some(match request.booking {
        _ if request.replaces => format!(
            "More units of {names} have left than there were without this paper. Enter the missing \
             delivery, or count them."
        ),
        Booking::Units => format!(
            "More units of {names} have left since the count than it has found. Enter the missing \
             delivery, or count again."
        ),
        _ => format!(
            "More units of {names} have left {location} than its books had. Enter the missing \
             delivery, or count there."
        ),
    })
}

/// What the expected delivery of a reference lacks, also of the items that the sheet does not have.
fn still_short(after: &View, reference: &str) -> Option<String> {
    let mut ends = reference.match_indices('/').map(|(at, _)| at).chain([reference.len()]).rev();
    let is_expected =
        |end: &usize| after.state.items_expecting(&reference[..*end]).next().is_some();
    let order = &reference[..ends.find(is_expected)?];
    let short = after.state.items_expecting(order).filter_map(|item| {
        let own = item.expected_lines().iter().filter(|line| *line.reference == *order);
        let (units, (id, name)) =
            (own.map(|line| u128::from(line.incoming())).sum::<u128>(), name(item));
        (units > 0).then(|| (id, format!("{units} of {name}")))
    });
    Some(listed(&short.collect()).map_or_else(
        || format!("All that {order} expects has arrived."),
        |names| {
            format!(
                "{order} still lacks {names}. Give each further delivery its own reference, and \
                 name this `order` (--order). If the rest will not arrive, close it with \
                 `expected` and `undo`."
            )
        },
    ))
}

fn beyond_order(after: &View, reference: &str, results: &[Shelved]) -> Option<String> {
    let surplus = results.iter().filter_map(|Shelved { item, .. }| {
        let ((_, units), (id, name)) =
            (item.complete_order(reference, after.state.recent_since_ms(None))?, name(item));
        (units > 0).then(|| (id, format!("{units} of {name}")))
    });
    listed(&surplus.collect()).map(|names| format!("Beyond the order, the books have got {names}."))
}

/// Two counts of one shelf do not add up, although each may have had only one aisle.
fn replaced_count(before: &View, reference: &str, results: &[Shelved]) -> Result<Option<String>> {
    let since_ms = wall_clock_ms().saturating_sub(SAME_DAY_MS);
    let is_replaced = |it: &&Shelved| {
        let counted_ms = before.item(it.item.id).and_then(|item| item.counted_at(&it.location));
        it.line.difference < 0 && counted_ms > Some(since_ms)
    };
    for first in results.iter().filter(is_replaced).take(NAMED_ROWS_MAX) {
        let filter = SourceFilter {
            location: first.line.location.as_deref().map(Arc::from),
            ..SourceFilter::default()
        };
        let rows = before.ledger_without_sales((first.item.id, &filter), None, LEDGER_ROWS)?;
        let last = rows.rows.iter().find(|row| row.counted.is_some());
        if let Some(other) =
            last.and_then(|row| row.reference.as_deref()).filter(|it| *it != reference)
        {
            return Ok(Some(format!(
                "This count replaces the recent count {other:?} of {}, and does not add to it. If \
                 they have counted different shelves, send each as a `part` of one new count.",
                name(&first.item).1
            )));
        }
    }
    Ok(None)
}

fn list_uncounted(after: &View, sheet: &mut Resolved, results: &[Shelved]) -> Result<()> {
    let Resolved { request, location, report, .. } = sheet;
    let mut locations: BTreeSet<_> = results.iter().map(|it| &it.location).collect();
    locations.extend(results.is_empty().then_some(&*location));
    let mut count = 0;
    for location in locations {
        let own = results.iter().filter(|it| it.location == *location);
        let mut counted: BTreeSet<_> = own.map(|it| it.item.id).collect();
        if let Some(reference) = &request.reference {
            counted.extend(after.counted_under(reference, location)?.lines.into_keys());
        }
        let here = after.uncounted_beside(location, &counted);
        count += here;
        let room = UNCOUNTED_MAX - report.uncounted.len();
        let named = usize::try_from(here).map_or(room, |here| here.min(room));
        let items = after.uncounted(location, LogTimeMs::MAX).filter(|it| !counted.contains(it));
        let items = items.take(named).filter_map(|id| after.item(id));
        report.uncounted.extend(items.map(|item| name(item).1));
    }
    report.uncounted_count = Some(count);
    Ok(())
}
