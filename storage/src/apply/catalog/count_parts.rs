//! The parts of an open count. They only wait: the proposer adds them up, and books them like any
//! other count.

use std::{collections::BTreeMap, sync::Arc};

use crate::{
    apply::checks::facts::check_time,
    disk::level::OWN_ROOM,
    model::{
        COUNT_AGE_DAYS, COUNT_LINES, COUNT_PARTS, CountPart, FinishCount, Outcome, Rejection, Room,
        StockroomRefusal,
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
    // The parts and the lines of each location.
    let mut used: BTreeMap<&str, [u64; 2]> = BTreeMap::new();
    for part in others {
        let [parts, lines] = used.entry(&part.location).or_default();
        (*parts, *lines) = (*parts + 1, *lines + part.lines.len() as u64);
    }
    let (added, own) = ([1, new.lines.len() as u64], used.get(&*new.location));
    let is_exceeded = |(at, room): &(usize, Room)| {
        let total: u64 = used.values().map(|one| one[*at]).sum();
        let own = || own.map_or(0, |own| own[*at]) + added[*at];
        !room.admits(state.level(), total + added[*at], own)
    };
    let Some((at, _)) = [COUNT_PARTS, COUNT_LINES].into_iter().enumerate().find(is_exceeded) else {
        return Ok(());
    };
    let fullest = used.iter().max_by_key(|(_, one)| one[at]).filter(|_| state.level() >= OWN_ROOM);
    Err(fullest
        .map_or(StockroomRefusal::TooManyParts, |(fullest, &[parts, lines])| {
            let (location, fullest) = (new.location.clone(), (*fullest).to_owned());
            StockroomRefusal::NoRoomForPart { location, fullest, parts, lines }
        })
        .into())
}

/// Discards the counts that can no longer be booked.
pub(crate) fn end_outdated(state: &mut State) {
    for (reference, location) in state.outdated_counts(state.log_time_ms()) {
        state.open_counts.remove(&reference, &location, None);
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
