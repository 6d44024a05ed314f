//! The parts of an open count. They only wait: the proposer adds them up, and books them like any
//! other count.

use std::{collections::BTreeMap, sync::Arc};

use crate::{
    apply::checks::facts::check_time,
    model::{
        COUNT_AGE_DAYS, COUNT_LINES_MAX, COUNT_PARTS_MAX, CountPart, FinishCount, Outcome,
        Rejection, StockroomRefusal,
    },
    state::State,
};

pub(crate) fn set(state: &mut State, part: &CountPart) -> Result<Outcome, Rejection> {
    let CountPart { reference, location, name, lines } = part;
    if !name.is_empty() && is_being_booked(state, reference, location) {
        return Err(StockroomRefusal::CountBooked(reference.clone()).into());
    }
    if !lines.is_empty() {
        check_new(state, part)?;
    }
    // A part that is sent again has not seen the sales since.
    let earlier = state.open_counts.of(reference, location).filter(|(_, it)| it.name == *name);
    let earlier =
        earlier.flat_map(|(_, it)| &it.lines).map(|&(item, units, ms)| ((item, units), ms));
    let earlier: BTreeMap<_, _> = earlier.collect();
    state.open_counts.remove(reference, location, Some(&**name).filter(|it| !it.is_empty()));
    if !lines.is_empty() {
        let (mut part, now_ms) = (part.clone(), state.log_time_ms());
        for (item, units, ms) in &mut part.lines {
            let known = Some(*ms).filter(|ms| *ms > 0).or(earlier.get(&(*item, *units)).copied());
            *ms = known.map_or(now_ms, |ms| ms.min(now_ms));
        }
        state.open_counts.add(state.index(), part);
    }
    Ok(Outcome::StockBooked(Arc::default()))
}

fn is_being_booked(state: &State, reference: &str, location: &str) -> bool {
    state.open_counts.of(reference, location).any(|(_, part)| part.name.is_empty())
}

fn check_new(state: &State, new: &CountPart) -> Result<(), Rejection> {
    state.locations().find(&new.location)?;
    for (.., ms) in new.lines.iter().filter(|(.., ms)| *ms > 0) {
        check_time(state, Some(*ms), COUNT_AGE_DAYS)?;
    }
    let names = (&new.reference, &new.location, &new.name);
    let all = state.open_counts.all().values();
    let others = all.filter(|part| (&part.reference, &part.location, &part.name) != names);
    let (parts, lines) = others
        .fold((1, new.lines.len()), |(parts, lines), part| (parts + 1, lines + part.lines.len()));
    match parts <= COUNT_PARTS_MAX && lines <= COUNT_LINES_MAX {
        true => Ok(()),
        false => Err(StockroomRefusal::TooManyParts.into()),
    }
}

/// Refuses sums that lack a part which has arrived since.
pub(super) fn check(state: &State, reference: &str, finish: FinishCount) -> Result<(), Rejection> {
    match state.open_counts.version(reference, state.source().shelf()) == Some(finish.version) {
        true => Ok(()),
        false => Err(StockroomRefusal::CountChanged.into()),
    }
}

/// Removes the parts after their last items. Until then they stay as they are, so that an
/// interrupted booking can go on with the same sums.
pub(super) fn finish(state: &mut State, reference: &str, finish: FinishCount) {
    let location = state.source().shelf().to_string();
    if finish.is_last {
        state.open_counts.remove(reference, &location, None);
    } else if !is_being_booked(state, reference, &location) {
        let mark = CountPart { reference: reference.to_owned(), location, ..CountPart::default() };
        state.open_counts.add(state.index(), mark);
    }
}
