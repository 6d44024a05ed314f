//! Shipments: allocated units leave the shelf.

use std::{collections::BTreeMap, sync::Arc};

use super::{changing::Changing, item_change::update_counts};
use crate::model::{
    Event, ItemId, LISTED_LINES_MAX, LineName, OpenLine, Rejection, SHIPMENTS_MAX, Shipment,
    WrongState,
};

pub(super) fn ship(
    changing: &mut Changing<'_>,
    named: &[(LineName, u64)],
    reference: Option<&str>,
) -> Result<Event, Rejection> {
    let order = changing.amendment.order;
    if changing.is_cancelled {
        return Err(WrongState::OrderCancelled { order }.into());
    }
    if !changing.amendment.commits || changing.amendment.open.is_empty() {
        return Err(WrongState::OrderShipped { order }.into());
    }
    // For each line: its place in the request, and the units.
    let mut wanted: BTreeMap<usize, (Option<u32>, u64)> = BTreeMap::new();
    for (place, (name, units)) in (0u32..).zip(named) {
        let (_, sum) = wanted.entry(changing.find_line(place, name)?).or_insert((Some(place), 0));
        *sum = sum.checked_add(*units).ok_or(Rejection::Overflow)?;
    }
    let Changing { amendment, sale, .. } = changing;
    if named.is_empty() {
        let all = |line: &OpenLine| (line.line as usize, (None, line.allocated + line.waiting));
        wanted.extend(amendment.open.iter().map(all));
    }
    let mut lines = Vec::with_capacity(wanted.len());
    let mut items: BTreeMap<ItemId, u64> = BTreeMap::new();
    for (position, (line, requested)) in wanted {
        let item = sale.sold.lines[position].item;
        let found = amendment.open.binary_search_by_key(&position, |open| open.line as usize);
        match found.ok().map(|at| &mut amendment.open[at]) {
            Some(open) if (1..=open.allocated).contains(&requested) => {
                open.allocated -= requested;
                lines.push((open.line, requested));
                *items.entry(item).or_default() += requested;
            }
            open => {
                let (ready, waiting) = open.map_or((0, 0), |open| (open.allocated, open.waiting));
                return Err(Rejection::NotShippable { line, item, requested, ready, waiting });
            }
        }
    }
    amendment.open.retain(OpenLine::is_open);
    let listed: usize = amendment.shipments.iter().map(|one| one.lines.len()).sum();
    let is_full =
        amendment.shipments.len() >= SHIPMENTS_MAX || listed + lines.len() > LISTED_LINES_MAX;
    if is_full && !amendment.open.is_empty() {
        return Err(WrongState::TooManyShipments { order }.into());
    }
    // Nothing is refused from here on.
    let (index, at_ms) = (changing.state.index(), changing.state.log_time_ms());
    let reference = reference.map(Arc::from);
    changing.amendment.shipments.push(Shipment { lines, reference, index, at_ms });
    changing.store();
    for (id, units) in items {
        update_counts(changing.state, id, Event::Shipped, |item| {
            item.allocated -= units;
        });
    }
    Ok(Event::Shipped)
}
