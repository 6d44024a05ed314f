//! `(State, entry) -> (State, Outcome)`: the only place where a command has an effect.
//!
//! The result depends on the state and the entry alone: no clock, no randomness, no environment, no
//! I/O, no iteration in random order. Every replica applies the same entries and must reach the
//! same state, however the entries are divided into batches.

mod amend;
mod batch;
mod cancel;
mod erase;
mod idempotency;
mod items;
mod orders;
mod refused_lines;
mod reservations;
mod returns;

use std::sync::Arc;

use crate::{
    apply_state::ApplyState,
    changes::{ChangeAction, ChangeKind},
    command::{Applied, Command, Outcome, Policy, Proposal, Rejection},
    idempotency::DATED_CLAIMS,
    ids::{ItemId, LogIndex, OrderId, ReservationId},
    sequence::CHUNK_ROWS,
    state::State,
};

pub use batch::BATCH_REFUSALS_MAX;
pub use items::IMPORT_REFUSALS_MAX;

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

/// Applies an entry that carries a proposal.
pub fn apply(
    target: &mut ApplyState,
    index: LogIndex,
    proposal: &Proposal,
    effects: &mut Effects,
) -> Applied {
    let state = &mut target.state;
    debug_assert!(
        state.applied.is_none_or(|applied| applied < index),
        "entries are applied in log order"
    );
    state.log_time_ms = state.log_time_ms.max(proposal.stamp_ms);
    let before = RecordCounts::of(state);
    reservations::expire(state, index, effects);
    let applied = match idempotency::replay(target, index, proposal) {
        Some(applied) => applied,
        // Without an idempotency record, so that the same request can succeed after the
        // maintenance.
        None if is_refused_in_maintenance(target, &proposal.command) => {
            let outcome = Outcome::Rejected(Rejection::Maintenance);
            Applied { index, replayed: false, outcome }
        }
        None => {
            let outcome = execute(target, index, &proposal.command, effects);
            if let Some(claim) = proposal.key {
                idempotency::store_record(target, index, claim, outcome.clone());
            }
            Applied { index, replayed: false, outcome }
        }
    };
    prune(target, &before, effects);
    target.state.finish_entry(index);
    applied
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
    command: &Command,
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
        Command::ChangeStock(change) => items::change_stock(state, index, change, effects),
        Command::Restock => Ok(items::restock(state, index, effects)),
        Command::CancelOrder(cancel) => cancel::cancel_order(state, index, cancel, effects),
        Command::Reserve(request) => reservations::reserve(state, index, request, effects),
        Command::ConfirmReservation { id } => reservations::confirm(state, index, *id, effects),
        Command::ConfirmCharged(confirm) => {
            reservations::confirm_charged(state, index, confirm, effects)
        }
        Command::ReleaseReservation { id } => reservations::release(state, index, *id, effects),
        Command::ExtendReservation { id, ttl_ms } => {
            reservations::extend(state, index, (*id, *ttl_ms), effects)
        }
        Command::AmendOrder(amend) => amend::amend_order(state, index, amend, effects),
        Command::ReturnUnits(request) => returns::return_units(state, index, request, effects),
        Command::Erase(erase) => Ok(erase::erase(state, index, erase, effects)),
        Command::SetPolicy(policy) => Ok(set_policy(state, index, policy)),
        Command::SetPolicyIf { version, policy } => match state.policy_index {
            Some(current) if current == *version => Ok(set_policy(state, index, policy)),
            current => Err(Rejection::VersionMismatch { current }),
        },
        Command::SetCurrency(currency) => {
            state.policy.currency = *currency;
            state.push_change(index, ChangeKind::Policy, 0, ChangeAction::Changed);
            Ok(Outcome::PolicySet)
        }
        Command::SetMaintenance(on) => {
            state.maintenance = *on;
            Ok(Outcome::MaintenanceSet(*on))
        }
        Command::ChangeToken(change) => Arc::make_mut(&mut state.tokens)
            .apply(change, state.log_time_ms)
            .map(Outcome::TokenChanged),
        Command::Purge(()) => {
            state.purge_index = Some(index);
            Ok(Outcome::PurgeStarted(()))
        }
        Command::Tick => Ok(Outcome::Ticked),
        Command::RaiseLevel(level) => {
            if state.level < DATED_CLAIMS && *level >= DATED_CLAIMS {
                idempotency::begin_dating(state, index);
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

fn set_policy(state: &mut State, index: LogIndex, policy: &Policy) -> Outcome {
    let currency = policy.currency.or(state.policy.currency);
    state.policy = Policy { currency, ..policy.clone() };
    state.policy_index = Some(index);
    state.push_change(index, ChangeKind::Policy, 0, ChangeAction::Changed);
    Outcome::PolicySet
}
