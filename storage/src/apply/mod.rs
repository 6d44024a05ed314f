//! `(State, entry) -> (State, Outcome)`: the only place where a command has an effect.
//!
//! The result depends on the state and the entry alone: no clock, no randomness, no environment, no
//! iteration in random order. Every replica applies the same entries and must reach the same state,
//! however the entries are divided into batches. The only I/O precedes all effects: it fetches the
//! records of its keys and of an old order.

mod allocation;
mod apply_state;
mod batch;
mod cancel;
mod cart;
mod changing;
mod cost;
mod currency;
mod customer_limits;
mod erase;
mod expiry;
mod fetch;
mod idempotency;
mod item_change;
mod items;
mod order_change;
mod orders;
mod overdue;
pub(crate) mod past_orders;
mod refused_lines;
mod reservations;
mod restock;
mod returns;
mod ship;
mod stock;

use std::sync::Arc;

use self::fetch::Fetched;
pub use self::{
    apply_state::ApplyState, batch::BATCH_REFUSALS_MAX, cost::CHUNKS_PER_ENTRY,
    items::IMPORT_REFUSALS_MAX,
};
use crate::{
    disk::level::STOCK_AND_MONEY,
    model::{
        Applied, ChangeKind, ChangeOrder, Command, DATED_CLAIMS, Event, ItemId, LogIndex, OrderId,
        Outcome, Policy, Proposal, Rejection, ReservationId, SKIPPED_NUMBER_MAX, Sale,
    },
    packed::CHUNK_ROWS,
    state::State,
};

/// Old records of a kind that an entry may prune, whatever it adds. Bounds the time that an entry
/// takes.
const PRUNED_PER_ENTRY: u64 = 8;
/// Old records that an entry may prune for each one that it adds, if that is more. With fewer,
/// batches would exceed the limits.
const PRUNED_PER_ADDED: u64 = 2;

/// The records that entries changed, for structures derived from the state, such as checkpoints.
/// Not part of the state.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Effects {
    /// The changed items, in the order of the changes.
    pub items: Vec<(LogIndex, ItemId)>,
    /// The changed or pruned reservations.
    pub reservations: Vec<ReservationId>,
    /// The amended orders.
    pub amendments: Vec<OrderId>,
    /// The owners of changed counts against customers' limits.
    pub customer_counts: Vec<u64>,
    /// The orders from which personal data was erased.
    pub erased: Vec<OrderId>,
    /// The rows of changed idempotency records.
    pub keys: Vec<u64>,
}

/// Numbers of records of the kinds that are pruned.
struct RecordCounts {
    keys: u64,
    ended: u64,
    changes: u64,
}

impl RecordCounts {
    fn of(state: &State) -> Self {
        let ended = state.ended.len() as u64;
        Self { keys: state.keys.stored(), ended, changes: state.changes.next() }
    }
}

/// Like [`try_apply`], for a caller that cannot handle a damaged history.
///
/// # Panics
///
/// If the entry needs an old record that cannot be read.
pub fn apply(
    target: &mut ApplyState,
    index: LogIndex,
    proposal: &Proposal,
    effects: &mut Effects,
) -> Applied {
    try_apply(target, index, proposal, effects).expect("the history is readable")
}

/// Applies an entry that carries a proposal.
///
/// Errors: the entry needs an old record that cannot be read. It has had no effect then. Only a
/// state from a [`StateStore`](crate::persist::store::StateStore) can read old records.
pub fn try_apply(
    target: &mut ApplyState,
    index: LogIndex,
    proposal: &Proposal,
    effects: &mut Effects,
) -> crate::Result<Applied> {
    idempotency::fetch(target, proposal)?;
    let state = &mut target.state;
    let fetched = fetch::fetch(state, &proposal.command)?;
    debug_assert!(
        state.applied.is_none_or(|applied| applied < index),
        "entries are applied in log order"
    );
    state.log_time_ms = state.log_time_ms.max(proposal.stamp_ms);
    let before = RecordCounts::of(state);
    expiry::before(target, index, &proposal.command, effects);
    let applied = match idempotency::replay(target, index, proposal) {
        Some(applied) => applied,
        // Without an idempotency record, so that the same request can succeed after the
        // maintenance.
        None if is_refused_in_maintenance(target, &proposal.command) => {
            let outcome = Outcome::Rejected(Rejection::Maintenance);
            Applied { index, replayed: false, outcome }
        }
        None => {
            let mut attempt = 0;
            let outcome = loop {
                let outcome =
                    execute(target, index, (&proposal.command, fetched.as_ref()), effects);
                match &outcome {
                    Outcome::Rejected(reason)
                        if expiry::after(target, index, (reason, attempt), effects) =>
                    {
                        attempt += 1;
                    }
                    _ => break outcome,
                }
            };
            if let Some(claim) = proposal.key {
                idempotency::store_record(target, index, claim, outcome.clone());
            }
            Applied { index, replayed: false, outcome }
        }
    };
    prune(target, &before, effects);
    target.state.finish_entry(index);
    Ok(applied)
}

/// Applies an entry without a command: a blank one or a membership change.
pub fn apply_blank(target: &mut ApplyState, index: LogIndex) {
    target.state.finish_entry(index);
}

fn is_refused_in_maintenance(target: &ApplyState, command: &Command) -> bool {
    if !target.state.maintenance || command.is_allowed_in_maintenance() {
        return false;
    }
    match command {
        // A replay changes nothing.
        Command::PlaceOrders(batch) => !batch::is_replay(target, batch),
        _ => true,
    }
}

/// Prunes expired records and those over their limits, oldest first. The number depends on the
/// state and the entry alone, so every replica prunes the same records.
fn prune(target: &mut ApplyState, before: &RecordCounts, effects: &mut Effects) {
    let at_most = |added: u64| PRUNED_PER_ENTRY.max(added * PRUNED_PER_ADDED);
    let now = RecordCounts::of(&target.state);
    let state = &mut target.state;
    idempotency::prune_keys(state, at_most(now.keys - before.keys));
    reservations::prune(state, at_most(now.ended - before.ended), effects);
    for _ in 0..=(now.changes - before.changes) * PRUNED_PER_ADDED / CHUNK_ROWS {
        if !state.pop_changes() {
            return;
        }
    }
}

fn execute(
    target: &mut ApplyState,
    index: LogIndex,
    (command, fetched): (&Command, Option<&Fetched>),
    effects: &mut Effects,
) -> Outcome {
    let state = &mut target.state;
    let result = match command {
        Command::PlaceOrder(order) => orders::place_order(state, index, order, effects),
        Command::PlaceOrderOfBatch(one) => orders::place_order(state, index, &one.order, effects),
        Command::PlaceOrders(batch) => Ok(batch::place_orders(target, index, batch, effects)),
        Command::PutItem(put) => items::put(state, index, put, effects),
        Command::CreateItem(create) => items::create(state, index, create, effects),
        Command::PatchItem(patch) => items::patch(state, index, patch, effects),
        Command::DeleteItem(delete) => items::delete(state, index, delete, effects),
        Command::PutItems(import) => Ok(items::put_many(state, index, import, effects)),
        Command::ChangeStock(change) => stock::change(state, index, (change.item, change), effects),
        Command::ChangeStockOfSku { sku, change } => match state.skus.get(sku.as_str()) {
            Some(&id) => stock::change(state, index, (id, change), effects),
            None => Err(Rejection::UnknownSku { line: 0, sku: sku.as_str().into() }),
        },
        Command::Restock => Ok(stock::restock(state, index, effects)),
        Command::ChangeOrder(change) => {
            order_change::change_order(state, index, (change, fetched), Sale::default, effects)
        }
        Command::CancelOrder(cancel) => {
            let changed = (cancel.into(), cancel.into());
            change_as_before(state, index, changed, fetched, effects).map(|_| {
                let newest = state.cancellations.get(state.cancellations.next() - 1);
                Outcome::Cancelled(Arc::clone(newest.expect("it was just added")))
            })
        }
        Command::AmendOrder(amend) => {
            let sale = Sale { metadata: amend.sold.clone(), ..Sale::default() };
            change_as_before(state, index, (amend.into(), sale), fetched, effects)
        }
        Command::ReturnUnits(request) => {
            let sale = Sale { sold: request.sold.clone(), ..Sale::default() };
            change_as_before(state, index, (request.into(), sale), fetched, effects)
        }
        Command::ChangeReservationIf { id, version, change } => {
            reservations::change_if(state, index, (*id, *version, change), effects)
        }
        Command::Reserve(request) => reservations::reserve(state, index, request, effects),
        Command::ReplaceLines(request) => cart::replace_lines(state, index, request, effects),
        Command::ConfirmReservation { id } => reservations::confirm(state, index, *id, effects),
        Command::ConfirmCharged(confirm) => {
            reservations::confirm_charged(state, index, (confirm.id, confirm), effects)
        }
        Command::ReleaseReservation { id } => reservations::release(state, index, *id, effects),
        Command::ExtendReservation { id, ttl_ms } => {
            reservations::extend(state, index, (*id, *ttl_ms), effects)
        }
        Command::Erase(erase) => Ok(erase::erase(state, index, (erase, fetched), effects)),
        Command::ImportOrders(orders) => {
            let known = fetched.map_or(&[][..], |fetched| &fetched.imported);
            Ok(past_orders::import(state, index, (orders, known), effects))
        }
        Command::SetStockPolicy(policy) => {
            state.stock_policy = *policy;
            state.push_change(index, ChangeKind::Policy, 0, Event::Edited);
            Ok(Outcome::PolicySet)
        }
        Command::SetPolicy(policy) => set_policy(state, index, policy),
        Command::SetPolicyIf { version, policy } => match state.policy_index {
            Some(current) if current == *version => set_policy(state, index, policy),
            current => Err(Rejection::VersionMismatch { current }),
        },
        Command::SetCurrency(wanted) => currency::set(state, index, *wanted),
        Command::SetMaintenance(on) => {
            state.maintenance = *on;
            Ok(Outcome::MaintenanceSet(*on))
        }
        Command::ChangeToken(change) => Arc::make_mut(&mut state.tokens)
            .apply(change, state.log_time_ms)
            .map(Outcome::TokenChanged),
        Command::ChangeRegistry(change) => {
            Arc::make_mut(&mut state.registry).apply(change, index).map(Outcome::RegistryChanged)
        }
        Command::SkipNumbers { last_order, last_reservation } => {
            let [order, reservation] =
                [last_order, last_reservation].map(|id| SKIPPED_NUMBER_MAX.min(*id));
            state.order_numbers.skip(state.orders.next(), order + 1);
            state.reservation_count = state.reservation_count.max(reservation);
            Ok(Outcome::NumbersSkipped(()))
        }
        Command::Purge(()) => {
            state.purge_index = Some(index);
            Ok(Outcome::PurgeStarted(()))
        }
        Command::Tick => Ok(Outcome::Ticked),
        Command::RaiseLevel(level) => {
            if state.level < DATED_CLAIMS && *level >= DATED_CLAIMS {
                idempotency::begin_dating(state, index);
            }
            if state.level < STOCK_AND_MONEY && *level >= STOCK_AND_MONEY {
                returns::open_journal(state);
            }
            state.level = state.level.max(*level);
            Ok(Outcome::Level(state.level))
        }
        Command::ReserveNodeId { at_least } => {
            let id = state.next_node_id.max(*at_least);
            state.next_node_id = id.saturating_add(1);
            Ok(Outcome::NodeId(id))
        }
    };
    result.unwrap_or_else(Outcome::Rejected)
}

/// Applies a command that precedes [`ChangeOrder`] and carries the facts of its sale, with the
/// outcomes that it always had.
fn change_as_before(
    state: &mut State,
    index: LogIndex,
    (change, sale): (ChangeOrder, Sale),
    fetched: Option<&Fetched>,
    effects: &mut Effects,
) -> Result<Outcome, Rejection> {
    match order_change::change_order(state, index, (&change, fetched), || sale, effects) {
        Ok(_) => Ok(Outcome::Amended(change.order)),
        Err(Rejection::LineNotReturnable { order, item, requested, left, .. }) => {
            Err(Rejection::NotReturnable { order, item, requested, left })
        }
        Err(refusal) => Err(refusal),
    }
}

fn set_policy(state: &mut State, index: LogIndex, policy: &Policy) -> Result<Outcome, Rejection> {
    let currency = policy.currency.or(state.policy.currency);
    currency::check_decimals(state, currency)?;
    state.policy = Policy { currency, ..policy.clone() };
    state.policy_index = Some(index);
    state.push_change(index, ChangeKind::Policy, 0, Event::Edited);
    Ok(Outcome::PolicySet)
}
