//! Enters, replaces and closes an expected delivery. It moves no units.

use std::{collections::BTreeMap, sync::Arc};

use crate::{
    apply::{checks::lookup::existing, stock::update_item},
    disk::level::RECENT_DELIVERIES,
    model::{
        BookStock, Event, ExpectedLine, Item, ItemId, PAPER_LINES_MAX, Rejection, StockChange,
        StockSearch, StockroomRefusal,
    },
    state::State,
};

pub(super) fn enter(
    state: &mut State,
    request: &BookStock,
    reference: &Arc<str>,
    search: Option<&StockSearch>,
) -> Result<(), Rejection> {
    let mut all: BTreeMap<ItemId, Vec<ExpectedLine>> = BTreeMap::new();
    for item in state.items_expecting(reference) {
        let own = item.expected_lines().iter().filter(|line| line.reference == *reference);
        all.insert(item.id, own.filter(|_| !request.replaces).cloned().collect());
    }
    if request.replaces && all.is_empty() {
        return Err(StockroomRefusal::UnknownPaper(reference.to_string()).into());
    }
    if !request.replaces {
        check_former_owners(state, request, reference)?;
    }
    for ((id, location), change) in &request.lines {
        let location =
            state.locations().find(location.as_ref().unwrap_or(state.source().shelf()))?;
        let (item, units) = (existing(state, *id)?, units_of(*change));
        let arrived = match item.expected_line(reference, location) {
            Some(line) if request.replaces => line.arrived,
            Some(line) if line.units == units => continue,
            Some(&ExpectedLine { units: expected, .. }) => {
                let (name, requested) = (item.name(), units);
                return Err(
                    StockroomRefusal::ExpectedOtherwise { name, expected, requested }.into()
                );
            }
            None if item.expected_lines().iter().any(|line| line.reference == *reference) => 0,
            // The goods can be faster than the office.
            None => {
                let past = search.and_then(|it| it.shelves.get(&(*id, Arc::clone(location))));
                past.and_then(|past| past.booked).map_or(0, units_of)
            }
        };
        let (reference, location) = (Arc::clone(reference), Arc::clone(location));
        let known = item.expected_lines().iter().find(|line| line.reference == reference);
        let has_arrived = arrived > 0 && state.level() >= RECENT_DELIVERIES;
        let first_ms = if has_arrived { state.log_time_ms() } else { 0 };
        all.entry(*id).or_default().push(ExpectedLine {
            reference,
            location,
            units,
            arrived,
            arrived_ms: known.map_or(first_ms, |line| line.arrived_ms),
            deliveries: known.map(|line| line.deliveries.clone()).unwrap_or_default(),
        });
    }
    if all.values().map(Vec::len).sum::<usize>() > PAPER_LINES_MAX {
        return Err(StockroomRefusal::LongPaper.into());
    }
    let mut changed = Vec::new();
    for (id, lines) in all {
        let before = existing(state, id)?;
        let own = before.expected_lines().iter().filter(|line| line.reference == *reference);
        if !own.eq(&lines) {
            let mut item = Item::clone(&before);
            item.expect(reference, lines, state.level())?;
            changed.push(item);
        }
    }
    // Nothing is refused from here on.
    changed.into_iter().for_each(|item| drop(update_item(state, item, Event::Edited)));
    Ok(())
}

/// Refuses new items if the request lacks an expected item, and has the heir of one of its texts.
fn check_former_owners(
    state: &State,
    request: &BookStock,
    reference: &str,
) -> Result<(), Rejection> {
    let is_named = |id: ItemId| {
        request.lines.range((id, None)..).next().is_some_and(|((first, _), _)| *first == id)
    };
    let expected = BTreeMap::from_iter(state.items_expecting(reference).map(|it| (it.id, it)));
    if request.lines.keys().all(|(id, _)| expected.contains_key(id)) {
        return Ok(());
    }
    for former in expected.values().filter(|item| !is_named(item.id)) {
        if let Some(heir) = state.heirs_of(former, 0).find(|heir| is_named(*heir)) {
            let (name, former) = (existing(state, heir)?.name(), former.name());
            return Err(StockroomRefusal::NameMoved { name, former, is_replaceable: true }.into());
        }
    }
    Ok(())
}

fn units_of(change: StockChange) -> u64 {
    match change {
        StockChange::Delta(units) => units.try_into().unwrap_or(0),
        StockChange::Set(units) => units,
    }
}
