//! Replaces the lines of a held reservation. Only the difference moves, so no other request can
//! take the units that it keeps.

use std::collections::BTreeMap;

use super::{
    customer_limits::{self, Buyer},
    orders::plan,
    reservations::{check_version, find_held, free_units, hold_units, put},
};
use crate::{
    model::{Event, Item, ItemId, OrderLine, Outcome, Rejection, ReplaceLines, Reservation},
    state::{Owner, State},
};

pub(super) fn replace_lines(
    state: &mut State,
    request: &ReplaceLines,
) -> Result<Outcome, Rejection> {
    if let Some(version) = request.version {
        check_version(state, request.id, version)?;
    }
    let held = find_held(state, request.id)?;
    let (owner, before) = (Owner::reservation(held.id), reserved_units(&held.lines));
    let units = |of: &BTreeMap<ItemId, u64>, item| of.get(&item).copied().unwrap_or(0);
    let sellable = |item: &Item| item.sellable().saturating_add(units(&before, item.id));
    let customer = held.customer.as_deref();
    let buyer = Buyer { customer, is_holding: true, replaces: Some(owner), batch: None };
    let plan = plan(state, (&request.lines, request.separate_lines), None, buyer, sellable)?;
    // Nothing is refused from here on.
    let after = reserved_units(&plan.lines);
    for (&item, &had) in before.iter().filter(|(item, had)| **had > units(&after, **item)) {
        free_units(state, item, had - units(&after, item), Event::Released);
    }
    for (&item, &has) in after.iter().filter(|(item, has)| **has > units(&before, **item)) {
        hold_units(state, item, has - units(&before, item));
    }
    customer_limits::remove(state, owner);
    plan.counts.store(state, owner);
    let (lines, total_cents, currency) = (plan.lines, plan.total_cents, state.policy().currency);
    if (&lines, currency) == (&held.lines, held.currency) {
        return Ok(Outcome::Reservation(held));
    }
    let changed = Some(state.index());
    let replaced =
        Reservation { lines, total_cents, currency, changed, ..Reservation::clone(&held) };
    Ok(Outcome::Reservation(put(state, replaced, Event::Edited)))
}

/// The units of each item that these lines reserve.
fn reserved_units(lines: &[OrderLine]) -> BTreeMap<ItemId, u64> {
    let mut units = BTreeMap::new();
    for line in lines.iter().filter(|line| !line.is_untracked) {
        // Never more than the item can reserve, so it cannot overflow.
        *units.entry(line.item).or_default() += line.quantity;
    }
    units
}
