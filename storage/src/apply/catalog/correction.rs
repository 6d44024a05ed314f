//! Replaces a delivery or a transfer: compares the new lines with those that its reference has
//! booked, and plans the difference.
//!
//! Each difference has the time of the line that it corrects. Say that 60 vases were entered on
//! Monday in place of 6, and a count has missed the other 54 on Tuesday. A correction on Wednesday
//! then explains that count, and does not remove them a second time.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use crate::{
    apply::{
        checks::{facts::check_time, lookup::existing},
        stock::Movement,
    },
    disk::level::RECENT_DELIVERIES,
    model::{
        BookStock, BookedPaper, Booking, FACT_AGE_DAYS, ItemId, LogTimeMs, PAPER_LINES_MAX,
        Rejection, Route, Spot, StockChange, StockSearch, StockroomRefusal,
    },
    state::State,
};

/// The booked lines that a request replaces, if it is a correction.
pub(super) fn replaced_lines(
    state: &State,
    request: &BookStock,
    search: Option<&StockSearch>,
) -> Option<BookedPaper> {
    let mut paper = search.filter(|_| request.replaces)?.paper.clone();
    // The search has stopped reading a longer paper.
    if state.level() >= RECENT_DELIVERIES && paper.lines.len() <= PAPER_LINES_MAX {
        let usual = (!request.lines.is_empty()).then_some(state.source().shelf());
        paper.keep_meant(request, state.source().location.as_ref().or(usual));
    }
    Some(paper)
}

/// Refuses a replacement that would remove the lines of a location with which it has too little in
/// common. Say that the depot has got lamps as `1001`, and that a replacement of `1001` has only
/// mugs in town. Recent lines need the same location or a shared item, and older ones both.
/// Lines that count for another order than those of the replacement are unrelated, too.
fn check_related(
    state: &State,
    request: &BookStock,
    booked: &BookedPaper,
) -> Result<(), Rejection> {
    let usual = state.source().shelf();
    let lines = request.lines.keys().map(|(item, own)| (*item, own.as_ref().unwrap_or(usual)));
    let shelves = BTreeSet::from_iter(lines);
    let items = BTreeSet::from_iter(shelves.iter().map(|(item, _)| *item));
    let locations = BTreeSet::from_iter(shelves.iter().map(|(_, location)| *location));
    let since_ms = state.recent_since_ms(None);
    let related = booked.lines.keys().filter(|((item, location, _), ms)| {
        shelves.contains(&(*item, location))
            || *ms >= since_ms && (items.contains(item) || locations.contains(location))
    });
    let related = BTreeSet::from_iter(related.map(|((_, location, _), _)| location));
    let reference = request.reference.as_deref().unwrap_or_default();
    let order_of = |item: &ItemId| state.item(*item)?.order_of(reference);
    let orders = BTreeSet::from_iter(items.iter().filter_map(order_of));
    let is_of_other_order =
        |item| !orders.is_empty() && order_of(item).is_some_and(|own| !orders.contains(own));
    match booked
        .lines
        .keys()
        .find(|((item, location, _), _)| !related.contains(location) || is_of_other_order(item))
    {
        Some(((item, location, _), at_ms)) => {
            let (name, location) = (existing(state, *item)?.name(), location.to_string());
            Err(StockroomRefusal::OtherPaper { name, location, at_ms: *at_ms }.into())
        }
        None => Ok(()),
    }
}

/// The movements of each item, those that take units back first.
pub(super) fn plan(
    state: &State,
    request: &BookStock,
    reference: &str,
    booked: Option<&BookedPaper>,
) -> Result<Vec<(ItemId, Movement)>, Rejection> {
    let unknown = || StockroomRefusal::UnknownPaper(reference.to_owned());
    let paper = booked.filter(|paper| paper.exists).ok_or_else(unknown)?;
    let booked = &paper.lines;
    if booked.len() > PAPER_LINES_MAX {
        return Err(StockroomRefusal::LongPaper.into());
    }
    if state.level() >= RECENT_DELIVERIES && !request.lines.is_empty() {
        check_related(state, request, paper)?;
    }
    check_time(state, request.fact.happened_ms, FACT_AGE_DAYS)?;
    let mut differences: BTreeMap<_, i128> =
        booked.iter().map(|(line, units)| (line.clone(), -i128::from(*units))).collect();
    for (line, units) in wanted(state, request, booked) {
        *differences.entry(line).or_default() += units;
    }
    let mut differences = Vec::from_iter(differences.into_iter().filter(|(_, units)| *units != 0));
    differences.sort_by_key(|(((item, ..), _), units)| (*item, *units > 0));
    let each = differences.into_iter().map(|(((item, from, to), ms), units)| {
        existing(state, item)?;
        check_time(state, Some(ms), FACT_AGE_DAYS)?;
        let spot = |name: &str| -> Result<Spot, Rejection> {
            let location = Some(Arc::clone(state.locations().find(name)?));
            let location = location.filter(|_| state.locations().were_several());
            Ok(Spot { happened_ms: Some(ms), location })
        };
        let delta = i64::try_from(units).map_err(|_| Rejection::Overflow)?;
        let movement = match to {
            Some(to) => {
                let to = spot(&to)?;
                Movement::transfer(units, spot(&from)?, to)
            }
            None => Movement::reported(delta, request.reason, spot(&from)?),
        };
        Ok((item, movement))
    });
    each.collect()
}

/// The lines of the request, each at its time. Without a new time, a line keeps its arrivals as far
/// as its units go. A line for another location has the time of its item, and a new item that of
/// the paper.
fn wanted(
    state: &State,
    request: &BookStock,
    booked: &BTreeMap<(Route, LogTimeMs), i64>,
) -> Vec<((Route, LogTimeMs), i128)> {
    let to = match &request.booking {
        Booking::Transfer { to, .. } => Some(Arc::<str>::from(to.as_str())),
        _ => None,
    };
    let of_items: BTreeMap<_, _> = booked.keys().map(|((item, ..), ms)| (*item, *ms)).collect();
    let of_paper = booked.keys().map(|(_, ms)| *ms).min().unwrap_or(state.log_time_ms());
    let (given_ms, mut lines) = (state.source().happened_ms, Vec::new());
    for ((item, location), change) in &request.lines {
        let location = location.as_ref().unwrap_or(state.source().shelf());
        let route = (*item, Arc::clone(location), to.clone());
        let mut left = match *change {
            StockChange::Delta(units) => i128::from(units).abs(),
            StockChange::Set(units) => units.into(),
        };
        let mut last_ms = given_ms.or(of_items.get(item).copied()).unwrap_or(of_paper);
        let own = booked.range((route.clone(), 0)..=(route.clone(), LogTimeMs::MAX));
        for (line, units) in own.filter(|_| given_ms.is_none()) {
            let kept = left.min((*units).into());
            lines.push((line.clone(), kept));
            (left, last_ms) = (left - kept, line.1);
        }
        lines.push(((route, last_ms), left));
    }
    lines
}
