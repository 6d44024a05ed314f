//! An atomic batch of orders in one log entry: all new orders are placed, or none.
//!
//! First every order is planned, with the units that the orders before it take already subtracted.
//! Only if none is refused are the orders placed. An order with its own idempotency key is decided
//! by its record: one that was placed before is replayed and takes no units, one that was refused
//! before stays refused. All others must be placed.
//!
//! A refusal is recorded under the order's key, so that a late duplicate of the batch is refused
//! again. An order that was not placed only because another was refused has no record: its key
//! stays free.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use super::{
    apply_state::ApplyState,
    expiry,
    idempotency::{find_record, store_record},
};
use crate::{
    apply::{
        checks::customer_limits::BatchCounts,
        sales::orders::{Plan, Shortfall, add_order, pickup_of, plan_order, sale_terms},
    },
    model::{
        BatchOrder, BatchOutcome, BatchRefusal, Held, Item, ItemId, KeyClaim, KeyHash, OrderId,
        Outcome, Pickup, PlaceOrders, Rejection, clamped,
    },
    state::State,
};

/// Refused orders that an outcome lists. Orders after them are not planned, so that the record of a
/// batch stays small.
pub const BATCH_REFUSALS_MAX: usize = 16;

/// The decision about an order before anything changes.
enum Decision {
    New(Plan, Option<Pickup>),
    Replayed(OrderId),
    /// Refused by its plan.
    Refused(Rejection),
    /// Refused by the record of its key.
    RefusedByKey {
        reason: Rejection,
        replayed: bool,
    },
}

/// The units that the planned orders take of an item.
#[derive(Default)]
struct Taken {
    needs_shipment: Option<bool>,
    unbound: u64,
    bound: BTreeMap<Arc<str>, u64>,
}

impl Taken {
    /// The units that a further order can have.
    fn sellable(&self, item: &Item, pickup: Option<&Pickup>) -> u64 {
        let is_pooled = |name: &str| item.shelf_at(name).is_some_and(|shelf| shelf.is_pooled);
        let pooled = self.bound.iter().filter(|(name, _)| is_pooled(name));
        let from_pool = self.unbound + pooled.map(|(_, units)| units).sum::<u64>();
        let Some(Pickup { location, .. }) = pickup else {
            return item.sellable().saturating_sub(from_pool);
        };
        let here = item.sellable_at(pickup).saturating_sub(*self.bound.get(location).unwrap_or(&0));
        match is_pooled(location) {
            true => here.min(clamped(item.unpromised() - i128::from(from_pool))),
            false => here,
        }
    }

    /// The bound units come first, because back-orders of the pool would take them.
    fn sell(&self, state: &mut State, item: ItemId, of_pool: &mut Shortfall) {
        let terms = sale_terms(state).with_shipping(self.needs_shipment);
        for (location, units) in &self.bound {
            Shortfall::at(Some(location)).sell(state, terms, item, *units, Held::default());
        }
        if self.unbound > 0 || self.bound.is_empty() {
            of_pool.sell(state, terms, item, self.unbound, Held::default());
        }
    }
}

pub(crate) fn place_orders(target: &mut ApplyState, batch: &PlaceOrders) -> Outcome {
    let first = target.state.next_order_number();
    let mut count = 0;
    let (mut replayed, mut refused) = (Vec::new(), Vec::new());
    let mut plans = Vec::with_capacity(batch.orders.len());
    let mut taken: BTreeMap<ItemId, Taken> = BTreeMap::new();
    let mut counts = BatchCounts::default();
    let mut seen: BTreeSet<KeyHash> = BTreeSet::new();
    for (position, one) in (0u32..).zip(&batch.orders) {
        count = position + 1;
        let decision = match decide_by_key(target, one, &mut seen) {
            Some(decision) => decision,
            None if refused.len() == BATCH_REFUSALS_MAX => continue,
            None if one.order.recorded.is_some() || one.order.unique.is_some() => {
                Decision::Refused(Rejection::NotAtomic(()))
            }
            None => {
                let plan = |state: &State| {
                    let pickup = pickup_of(state, &one.order)?;
                    let sellable = |item: &Item| match taken.get(&item.id) {
                        Some(taken) => taken.sellable(item, pickup.as_ref()),
                        None => item.sellable_at(pickup.as_ref()),
                    };
                    let plan = plan_order(state, &one.order, Some(&counts), sellable)?;
                    Ok(Decision::New(plan, pickup))
                };
                let mut attempt = 0;
                // An expiry only frees units, so the earlier plans still hold.
                loop {
                    match plan(&target.state) {
                        Ok(decision) => break decision,
                        Err(reason) if expiry::after(target, &reason, attempt) => {
                            attempt += 1;
                        }
                        Err(reason) => break Decision::Refused(reason),
                    }
                }
            }
        };
        match decision {
            Decision::New(plan, pickup) => {
                for line in plan.lines.iter().filter(|line| !line.is_untracked) {
                    let taken = taken.entry(line.item).or_default();
                    taken.needs_shipment = line.requires_shipping;
                    // Never more than is available, so it cannot overflow.
                    *match &pickup {
                        Some(it) => taken.bound.entry(Arc::clone(&it.location)).or_default(),
                        None => &mut taken.unbound,
                    } += line.quantity;
                }
                counts.add(&plan.counts);
                plans.push((one, plan));
            }
            Decision::Replayed(id) => replayed.push((position, id)),
            Decision::Refused(reason) => {
                if let Some(claim) = one.key {
                    store_record(target, claim, Outcome::Rejected(reason.clone()));
                }
                refused.push(BatchRefusal { position, reason, replayed: false });
            }
            Decision::RefusedByKey { reason, replayed } if refused.len() < BATCH_REFUSALS_MAX => {
                refused.push(BatchRefusal { position, reason, replayed });
            }
            Decision::RefusedByKey { .. } => {}
        }
    }
    if refused.is_empty() {
        // Nothing is refused from here on.
        let mut shortfall = Shortfall::at(None);
        for (item, taken) in taken {
            taken.sell(&mut target.state, item, &mut shortfall);
        }
        // The last orders of the pool wait.
        let waiting = plans.iter().rev().map(|(one, plan)| {
            one.order.pickup_location.is_none().then(|| shortfall.take(&plan.lines))?
        });
        let mut waiting: Vec<_> = waiting.collect();
        for (one, plan) in plans {
            let id = add_order(&mut target.state, &one.order, plan, waiting.pop().flatten());
            if let Some(claim) = one.key {
                let claim = KeyClaim { is_generated: false, ..claim };
                store_record(target, claim, Outcome::Ordered(id));
            }
        }
    }
    Outcome::Batch(Arc::new(BatchOutcome { count, first, replayed, refused }))
}

/// Whether every order has a key with a record, so that none is new.
pub(crate) fn is_replay(target: &ApplyState, batch: &PlaceOrders) -> bool {
    let known = |one: &BatchOrder| one.key.is_some_and(|key| find_record(target, &key).is_some());
    batch.orders.iter().all(known)
}

/// The decision by the record of an order's key, if there is one.
fn decide_by_key(
    target: &ApplyState,
    one: &BatchOrder,
    seen: &mut BTreeSet<KeyHash>,
) -> Option<Decision> {
    let claim = one.key?;
    let reused = Decision::RefusedByKey { reason: Rejection::KeyReused, replayed: false };
    // The API refuses two orders with the same key. Here the second one is refused as well.
    if !seen.insert(claim.key) {
        return Some(reused);
    }
    let record = find_record(target, &claim)?;
    if record.fingerprint != claim.fingerprint {
        return Some(reused);
    }
    Some(match &record.outcome {
        Outcome::Ordered(id) => Decision::Replayed(*id),
        Outcome::Rejected(reason) => {
            Decision::RefusedByKey { reason: reason.clone(), replayed: true }
        }
        // The fingerprint is that of an order, which has no other outcomes.
        _ => reused,
    })
}
