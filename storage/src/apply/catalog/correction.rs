//! Replaces a delivery or a transfer: compares the new lines with those that its reference has
//! booked, and plans the difference.
//!
//! Each difference has the time of the line that it corrects. Say that 60 vases were entered on
//! Monday in place of 6, and a count has missed the other 54 on Tuesday. A correction on Wednesday
//! then explains that count, and does not remove them a second time.

use std::{collections::BTreeMap, sync::Arc};

use crate::{
    apply::{
        checks::{facts::check_time, lookup::existing},
        stock::Movement,
    },
    model::{
        BookStock, BookedPaper, Booking, FACT_AGE_DAYS, ItemId, LogTimeMs, PAPER_LINES_MAX,
        Rejection, Route, Spot, StockChange, StockroomRefusal,
    },
    state::State,
};

/// The movements of each item, those that take units back first.
pub(super) fn plan(
    state: &State,
    request: &BookStock,
    reference: &str,
    booked: Option<&BookedPaper>,
) -> Result<Vec<(ItemId, Movement)>, Rejection> {
    let unknown = || StockroomRefusal::UnknownPaper(reference.to_owned());
    let booked = &booked.filter(|paper| paper.exists).ok_or_else(unknown)?.lines;
    if booked.len() > PAPER_LINES_MAX {
        return Err(StockroomRefusal::LongPaper.into());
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
