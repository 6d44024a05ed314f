//! The warnings in the reply to a sheet, and the items that a count has left out.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use pygmy_client::api::{Advice, StockReportLine};
use pygmy_storage::{
    Result,
    disk::level::STOCKROOM,
    model::{
        BookedPaper, Booking, Item, ItemId, LogTimeMs, MAIN, Shelf, SourceFilter, StockReason,
    },
    query::View,
};
use pygmy_table::stock::Purpose;

use super::resolved::Resolved;
use crate::render::wall_clock_ms;

/// The rows that a message names.
pub(super) const NAMED_ROWS_MAX: usize = 10;
/// The uncounted items that a reply lists.
const UNCOUNTED_MAX: usize = 100;
/// A count that follows another one within this time may be meant as a further part of it.
const SAME_DAY_MS: LogTimeMs = 12 * 3_600_000;
/// The rows of an item's ledger among which its last count is looked for.
const LEDGER_ROWS: usize = 20;

const HOW_TO_DOUBT: &str =
    "To prevent that at all locations, run `pygmy location set main --withhold-found true`.";
const HOW_TO_BELIEVE: &str =
    "If the goods are new, as in an opening count, add `new_goods` (--new-goods).";
const HOW_TO_DISMISS: &str = "If the goods are new, run `pygmy stock ITEM --dismiss-withheld`. For \
    many items, take the count back, and send it with its first time, `new_goods` and another \
    reference.";

type Names = BTreeMap<ItemId, String>;

/// The result for one shelf.
pub(super) struct Shelved {
    pub(super) line: StockReportLine,
    pub(super) item: Arc<Item>,
    pub(super) location: Arc<str>,
}

pub(super) fn add(views: [&View; 2], sheet: &mut Resolved, results: &[Shelved]) -> Result<()> {
    let reference = sheet.request.reference.clone().unwrap_or_default();
    let (mut notes, [withheld, mut believed]) = of_shelves(views, sheet, results);
    match (sheet.purpose, &sheet.request.booking) {
        (Purpose::Delivery, Booking::Units) => {
            believed = delivered_elsewhere(views[0], sheet, results)?;
            notes.extend(still_short(views[1], &reference));
        }
        (Purpose::Count, _) => {
            if sheet.request.finishes.is_none() {
                notes.extend(replaced_count(views[0], &reference, results)?);
            }
            let is_last = sheet.report.next_cursor.is_none();
            if !sheet.steps.is_full && is_last && views[1].state.level() >= STOCKROOM {
                list_uncounted(views[1], sheet, results)?;
            }
        }
        _ => {}
    }
    let (Resolved { request, report, .. }, state) = (sheet, &views[1].state);
    let may_doubt = request.fact.new_goods.is_none() && !state.locations().withholds_found(&MAIN);
    for (warning, remedy) in [
        (withheld, Some(if report.dry_run { HOW_TO_BELIEVE } else { HOW_TO_DISMISS })),
        (believed, may_doubt.then_some(HOW_TO_DOUBT)),
    ] {
        let Some(warning) = warning.filter(|_| request.fact.new_goods != Some(true)) else {
            continue;
        };
        // An earlier level has none of the remedies.
        if state.level() >= STOCKROOM {
            report.advice.push(Advice::new("doubled", &warning));
            report.advice.extend(remedy.map(|text| Advice::new("for_programs", text)));
        }
        report.notes.push(warning);
        report.notes.extend(remedy.filter(|_| state.level() >= STOCKROOM).map(str::to_owned));
    }
    report.notes.extend(notes);
    Ok(())
}

fn name(item: &Item) -> (ItemId, String) {
    (item.id, item.sku.as_deref().map_or_else(|| format!("item {}", item.id), str::to_owned))
}

/// The first names, if there are any.
fn listed(items: &Names) -> Option<String> {
    let names: Vec<_> = items.values().take(NAMED_ROWS_MAX).map(String::as_str).collect();
    let more = if items.len() > NAMED_ROWS_MAX { " and others" } else { "" };
    (!names.is_empty()).then(|| names.join(", ") + more)
}

/// The notes on shelves that are below zero now, and those on found units that another location may
/// have in its books: the withheld and the believed ones.
fn of_shelves(
    [before, after]: [&View; 2],
    sheet: &Resolved,
    results: &[Shelved],
) -> (Vec<String>, [Option<String>; 2]) {
    let Resolved { request, location, .. } = sheet;
    let [mut overdrawn, mut doubled, mut withheld] = [const { Names::new() }; 3];
    for Shelved { line, item, location } in results {
        overdrawn.extend((line.difference < 0 && item.units_at(location) < 0).then(|| name(item)));
        if line.difference > 0 && sheet.purpose == Purpose::Count {
            let is_left_out = |other: Shelf| {
                other.units > 0
                    && other.location != *location
                    && !request.lines.contains_key(&(item.id, Some(other.location)))
            };
            let earlier = before.item(item.id).map_or(0, |it| it.withheld());
            let debt = item.withheld().saturating_sub(earlier);
            withheld.extend((debt > 0).then(|| name(item)));
            let is_believed = line.difference.unsigned_abs() > debt && line.quantity > 0;
            let is_doubted = after.state.locations().doubts(location, request.fact.new_goods);
            let is_believed = is_believed && !is_doubted;
            doubled
                .extend((is_believed && item.used_shelves().any(is_left_out)).then(|| name(item)));
        }
    }
    let mut notes = Vec::new();
    notes.extend(listed(&overdrawn).map(|names| match request.booking {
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
    }));
    let doubled = listed(&doubled).map(|names| {
        format!(
            "The count finds more of {names} than the books had. If these units have come from \
             another location, enter that transfer with its true time or count there too, or they \
             are offered twice."
        )
    });
    let withheld = listed(&withheld).map(|names| {
        format!(
            "Units of {names} are withheld from the offer, because another location may have them \
             in its books. Enter the forgotten transfer or delivery with its true time, or count \
             the other locations after this one."
        )
    });
    (notes, [withheld, doubled])
}

/// A delivery that is sent again with another location is probably meant to move there.
fn delivered_elsewhere(
    before: &View,
    sheet: &Resolved,
    results: &[Shelved],
) -> Result<Option<String>> {
    let is_new = !sheet.request.replaces && before.state.locations().are_several();
    let Some(reference) = sheet.request.reference.as_deref().filter(|_| is_new) else {
        return Ok(None);
    };
    let mut paper = BookedPaper::default();
    before.paper_rows((StockReason::Received, reference), &mut |row| paper.add(row))?;
    let named: BTreeSet<_> = results.iter().map(|it| (it.item.id, &it.location)).collect();
    let others = paper.lines.keys().filter(|((item, at, _), _)| !named.contains(&(*item, at)));
    let others: BTreeMap<_, _> = others.map(|((item, at, _), _)| (*item, at)).collect();
    let is_share = |it: &Shelved, other: &str| {
        let (item, share) = (before.item(it.item.id), (&*it.location, it.line.quantity));
        item.is_some_and(|item| item.expects_share(reference, share, other))
    };
    let twice = results.iter().filter(|it| it.line.status != "already_booked");
    let twice = twice.filter_map(|it| {
        Some((&it.item, others.get(&it.item.id).filter(|other| !is_share(it, other))?))
    });
    let twice: Vec<_> = twice.collect();
    let names = listed(&twice.iter().map(|(item, _)| name(item)).collect());
    Ok(names.zip(twice.first()).map(|(names, (_, at))| {
        format!(
            "{at} has this delivery of {names} already, so this adds the units a second time. If \
             they have arrived only once, someone who may book at both locations must send all \
             lines of the delivery with `replace`."
        )
    }))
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
                "{order} still lacks {names}. Give each further delivery its own reference that \
                 begins with {order}/. If the rest will not arrive, close it with `expected` \
                 and `undo`."
            )
        },
    ))
}

/// Two counts of one shelf do not add up, although each may have had only one aisle.
fn replaced_count(before: &View, reference: &str, results: &[Shelved]) -> Result<Option<String>> {
    let since_ms = wall_clock_ms().saturating_sub(SAME_DAY_MS);
    let is_replaced = |it: &&Shelved| {
        let counted_ms = before.item(it.item.id).and_then(|item| item.counted_at(&it.location));
        it.line.difference < 0 && counted_ms > Some(since_ms)
    };
    for first in results.iter().filter(is_replaced).take(NAMED_ROWS_MAX) {
        let mut filter = SourceFilter::default();
        filter.location = first.line.location.as_deref().map(Arc::from);
        let rows = before.ledger_rows_without_sales((first.item.id, &filter), None, LEDGER_ROWS)?;
        let last = rows.rows.iter().find(|row| row.counted.is_some());
        if let Some(other) =
            last.and_then(|row| row.movement.reference.as_deref()).filter(|it| *it != reference)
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
            counted.extend(after.counted_under(reference, location)?.0);
        }
        for item in after.uncounted(location, LogTimeMs::MAX).filter(|it| !counted.contains(it)) {
            count += 1;
            let item = after.item(item).filter(|_| report.uncounted.len() < UNCOUNTED_MAX);
            report.uncounted.extend(item.map(|item| name(item).1));
        }
    }
    report.uncounted_count = Some(count);
    Ok(())
}
