//! Replaces the lines of a held reservation. Only the difference moves, so no other request can
//! take the units that it keeps.

use std::collections::BTreeMap;

use super::{
    orders::plan,
    reservations::{check_version, find_held},
};
use crate::{
    apply::{
        checks::customer_limits::{self, Buyer},
        stock::{doubted_units, free_units, hold_units, plan_missing},
    },
    disk::level::KEPT_INACTIVE,
    model::{
        Event, Item, ItemId, Outcome, PlaceOrderLine, Rejection, ReplaceLines, Reservation,
        tracked_units,
    },
    state::{Owner, State},
};

pub(crate) fn replace_lines(
    state: &mut State,
    request: &ReplaceLines,
) -> Result<Outcome, Rejection> {
    if let Some(version) = request.version {
        check_version(state, request.id, version)?;
    }
    let held = find_held(state, request.id)?;
    replace(state, Reservation::clone(&held), (&request.lines, request.separate_lines))
}

/// Gives lines to a copy of a held reservation, which may have another customer and expiry.
pub(crate) fn replace(
    state: &mut State,
    held: Reservation,
    lines: (&[PlaceOrderLine], bool),
) -> Result<Outcome, Rejection> {
    let stored = find_held(state, held.id)?;
    let (owner, before) = (Owner::reservation(held.id), tracked_units(&held.lines));
    let units = |of: &BTreeMap<ItemId, u64>, item| of.get(&item).copied().unwrap_or(0);
    let sellable = |item: &Item| {
        // A channel asks again to learn whether it may charge, so it must hear of lost units.
        let own = match held.is_stock_only {
            true => {
                let gone = doubted_units(&state.holds, item, &held);
                held.promised_units(item.id).saturating_sub(gone)
            }
            false => units(&before, item.id),
        };
        item.sellable().saturating_add(own)
    };
    let customer = held.customer.as_deref();
    let kept = if state.level() >= KEPT_INACTIVE { &held.lines[..] } else { &[] };
    let buyer =
        Buyer { customer, is_holding: true, replaces: Some(owner), held: kept, ..Buyer::default() };
    let mut plan = plan(state, lines, None, buyer, sellable)?;
    // A channel reports the SKUs that it has held, even if an item is renamed in between.
    if held.is_stock_only {
        let skus: BTreeMap<_, _> = held.lines.iter().map(|line| (line.item, &line.sku)).collect();
        for line in &mut plan.lines {
            if let Some(&sku) = skus.get(&line.item) {
                line.sku.clone_from(sku);
            }
        }
    }
    // Nothing is refused from here on.
    let missing = plan_missing(state, &plan.lines, Some(&held));
    let after = tracked_units(&plan.lines);
    for (&item, &had) in before.iter().filter(|(item, had)| **had > units(&after, **item)) {
        free_units(
            state,
            item,
            (had - units(&after, item), held.missing_of(item).waiting),
            Event::Released,
        );
    }
    for (&item, &has) in after.iter().filter(|(item, has)| **has > units(&before, **item)) {
        hold_units(state, item, has - units(&before, item));
    }
    customer_limits::remove(state, owner);
    plan.counts.store(state, owner);
    let (lines, total_cents, currency) = (plan.lines, plan.total_cents, state.policy().currency);
    if (&lines, currency) == (&held.lines, held.currency) && held == *stored {
        return Ok(Outcome::Reservation(stored));
    }
    let changed = Some(state.index());
    let replaced = Reservation { lines, total_cents, currency, changed, missing, ..held };
    Ok(Outcome::Reservation(state.put_reservation(replaced, Event::Edited)))
}
