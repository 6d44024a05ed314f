//! Replaces the lines of a held reservation. Only the difference moves, so no other request can
//! take the units that it keeps.

use std::collections::BTreeMap;

use super::{
    backorders::Backorders,
    orders::{WantedLines, plan},
    reservations::{check_version, find_held, find_unmarked},
};
use crate::{
    apply::{
        checks::customer_limits::{self, Buyer},
        stock::{free_units, hold_units, move_hold, plan_missing, uncertain_units},
    },
    disk::level::KEPT_INACTIVE,
    model::{
        Event, Held, Item, ItemId, MissingUnits, OrderLine, Outcome, Own, Queue, Rejection,
        ReplaceLines, Reservation, tracked_units,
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
    let held = find_unmarked(state, request.id)?;
    replace(
        state,
        Reservation::clone(&held),
        WantedLines { lines: &request.lines, stay_apart: request.separate_lines },
        &Backorders::default(),
    )
}

/// Gives lines to a copy of a held reservation, which may have another customer, expiry and place.
pub(crate) fn replace(
    state: &mut State,
    held: Reservation,
    lines: WantedLines<'_>,
    backorders: &Backorders,
) -> Result<Outcome, Rejection> {
    let stored = find_held(state, held.id)?;
    let (owner, before) = (Owner::reservation(held.id), tracked_units(&held.lines));
    let (pickup, moves) = (held.pickup.as_ref(), held.pickup != stored.pickup);
    let sellable = |item: &Item| {
        let item = &*backorders.limited(item);
        if pickup.is_some() || moves {
            let units = units(&before, item.id);
            let waiting = if held.is_stock_only { held.missing_of(item.id).waiting } else { 0 };
            let own = Own { pickup: stored.pickup.as_ref(), units, certain: units - waiting };
            return item.offer(pickup, own).max(backorders.in_hand(item.id));
        }
        // A channel asks again to learn whether it may charge, so it must hear of lost units.
        let own = match held.is_stock_only {
            true => {
                let gone = uncertain_units(&state.holds, item, &held);
                let promised = match backorders.refuses(item.id) {
                    true => units(&before, item.id) - held.missing_of(item.id).waiting,
                    false => held.promised_units(item.id),
                };
                promised.saturating_sub(gone)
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
    backorders.admit(state, &plan.lines);
    let missing = match moves {
        true => move_hold(state, &stored, &plan.lines, pickup),
        false => resize(state, &held, &before, &plan.lines),
    };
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

type Units = BTreeMap<ItemId, u64>;

fn units(of: &Units, item: ItemId) -> u64 {
    of.get(&item).copied().unwrap_or(0)
}

/// Frees and reserves the difference to some lines. Returns the units that these wait for.
fn resize(
    state: &mut State,
    held: &Reservation,
    before: &Units,
    lines: &[OrderLine],
) -> Vec<MissingUnits> {
    let (pickup, after) = (held.pickup.as_ref(), tracked_units(lines));
    let missing = plan_missing(state, lines, pickup, Some(held));
    for (&item, &had) in before.iter().filter(|(item, had)| **had > units(&after, **item)) {
        let freed = Held::of(pickup, had - units(&after, item), held.missing_of(item).waiting);
        free_units(state, &Queue::of(item, held.pickup_location()), freed, Event::Released);
    }
    for (&item, &has) in after.iter().filter(|(item, has)| **has > units(before, **item)) {
        hold_units(state, item, has - units(before, item), pickup);
    }
    missing
}
