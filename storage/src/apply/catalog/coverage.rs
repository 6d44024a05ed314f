//! What a count books besides its lines: the shelves that it could not judge, the time of a full
//! count, and the release of units when the count is sent again with new goods.

use std::sync::Arc;

use crate::{
    apply::stock::{self, update_copy},
    disk::level::WITHHOLDS_BY_DEFAULT,
    model::{BookStock, CountSpan, Coverage, Event, FullCount, ItemId, Spot, StockSearch},
    state::State,
};

/// Books the [`Coverage`] of a count.
pub(super) fn book(state: &mut State, coverage: &Coverage, reference: &Arc<str>) {
    let full_ms = coverage.full_ms.map(|ms| ms.min(state.log_time_ms()));
    let happened_ms = state.source().happened_ms;
    for (id, location) in &coverage.recount {
        let Ok(location) = state.locations().find(location).cloned() else { continue };
        if state.item(*id).is_none() {
            continue;
        }
        let named = state.locations().were_several().then_some(&location);
        stock::note_recount(state, *id, &Spot { happened_ms, location: named.cloned() }, reference);
        // A count that is not complete yet may still become a full one.
        update_copy(state, *id, Event::StockChanged, |books| books.mark_unjudged(&location));
    }
    if let Some(at_ms) = full_ms {
        let (location, index) = (Arc::clone(state.source().shelf()), state.index());
        let until_ms = coverage.end_ms.unwrap_or(at_ms).clamp(at_ms, state.log_time_ms());
        let count = FullCount { reference: Arc::clone(reference), at_ms, until_ms, index };
        state.cluster.locations_mut().add_full_count(&location, count);
    }
}

/// How long the count of an item has gone on after the time of its line.
pub(super) fn span_of(state: &State, request: &BookStock, item: ItemId) -> Option<CountSpan> {
    let Coverage { left_out, end_ms, last_parts, .. } = &request.coverage;
    let (until_ms, in_parts_of) = match left_out.contains(&item) {
        true => ((*end_ms)?, None),
        false => (*last_parts.get(&item)?, request.reference.as_deref().map(Arc::from)),
    };
    Some(CountSpan { until_ms: until_ms.min(state.log_time_ms()), in_parts_of })
}

/// Offers the units that the booked lines of a count withhold, if the request has new goods.
pub(super) fn release_new_goods(state: &mut State, request: &BookStock, search: &StockSearch) {
    if request.fact.new_goods != Some(true) || state.level() < WITHHOLDS_BY_DEFAULT {
        return;
    }
    for ((id, location), past) in &search.shelves {
        let Some((item, count_ms)) = state.item(*id).zip(past.booked_count_ms) else { continue };
        if item.withholding_counts().any(|it| it.location == location && it.at_ms == count_ms) {
            update_copy(state, *id, Event::StockChanged, |books| {
                books.dismiss_count(location, count_ms)
            });
        }
    }
}
