//! A delivery that names the order which it fulfils, and keeps the supplier's number as its
//! reference.
//!
//! Say that `PO-7` expects 48 candles, and that they were booked as `DN-88`. If that delivery is
//! sent again with the order `PO-7`, no candle moves, and the 48 count for `PO-7`.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use crate::{
    apply::{checks::lookup::existing, stock::update_copy},
    model::{
        BookStock, BookedPaper, Event, ItemId, Rejection, StockChange, StockSearch,
        StockroomRefusal,
    },
    state::State,
};

/// The items for which a delivery begins to count for its order.
#[derive(Default)]
pub(super) struct Attachment {
    order: Option<Arc<str>>,
    /// For each of them, the units that the delivery has booked so far, by location.
    booked: BTreeMap<ItemId, Vec<(Arc<str>, i64)>>,
}

impl Attachment {
    /// `replaced` has the lines that a correction replaces.
    pub(super) fn plan(
        state: &State,
        request: &BookStock,
        search: Option<&StockSearch>,
        replaced: Option<&BookedPaper>,
    ) -> Result<Self, Rejection> {
        let Some(delivery) = &request.reference else { return Ok(Self::default()) };
        // The items that a replacement adds count for the order of its other items.
        let mut items = replaced.iter().flat_map(|paper| paper.lines.keys());
        let earlier =
            || items.find_map(|((id, ..), _)| state.item(*id)?.named_order(delivery)).cloned();
        let Some(order) = request.order.as_deref().map(Arc::from).or_else(earlier) else {
            return Ok(Self::default());
        };
        if state.items_expecting(&order).next().is_none() {
            return Err(StockroomRefusal::UnknownOrder(order.to_string()).into());
        }
        let mut booked: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for (id, _) in request.lines.keys() {
            let item = existing(state, *id)?;
            let is_ordered = item.expected_lines().iter().any(|line| line.reference == order);
            if is_ordered
                && item
                    .order_of(delivery)
                    .is_none_or(|own| *own != order && request.order.is_some())
            {
                item.check_naming(&order)?;
                booked.entry(*id).or_default();
            }
        }
        let mut add = |id: &ItemId, location: &Arc<str>, units: i64| {
            booked.entry(*id).and_modify(|all| all.push((Arc::clone(location), units)));
        };
        if let Some(paper) = replaced {
            paper.lines.iter().for_each(|(((id, at, _), _), units)| add(id, at, *units));
        } else {
            for ((id, location), past) in search.iter().flat_map(|search| &search.shelves) {
                if let Some(StockChange::Delta(units)) = past.booked {
                    add(id, location, units);
                }
            }
        }
        Ok(Self { order: Some(order), booked })
    }

    /// Precedes the lines of the request.
    pub(super) fn book(self, state: &mut State, delivery: &Arc<str>) {
        let Some(order) = &self.order else { return };
        for (id, booked) in self.booked {
            update_copy(state, id, Event::Edited, |books| {
                for (location, units) in &booked {
                    books.count_for_order(delivery, location, units.saturating_neg());
                }
                books.item.name_order(delivery, Some(order));
                for (location, units) in &booked {
                    books.count_for_order(delivery, location, *units);
                }
            });
        }
    }
}

/// Follows a correction. The items that it has taken out of a delivery no longer name an order, so
/// that the next delivery with this reference does not count for that order.
pub(super) fn detach_removed(
    state: &mut State,
    request: &BookStock,
    replaced: &BookedPaper,
    delivery: &Arc<str>,
) {
    let kept = request.lines.iter().filter(|(_, change)| change.units() != 0);
    let kept = BTreeSet::from_iter(kept.map(|((id, _), _)| *id));
    for ((id, ..), _) in replaced.lines.keys().filter(|((id, ..), _)| !kept.contains(id)) {
        if state.item(*id).is_some_and(|item| item.named_order(delivery).is_some()) {
            update_copy(state, *id, Event::Edited, |books| books.item.name_order(delivery, None));
        }
    }
}
