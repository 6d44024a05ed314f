//! Layer 5: `(State, entry) -> (State, Outcome)`, the only place where a command has an effect.
//!
//! The result depends on the state and the entry alone: no clock, no randomness, no environment, no
//! iteration in random order. Every replica applies the same entries and must reach the same state,
//! however the entries are divided into batches. The only I/O precedes all effects: it fetches the
//! records of its keys and of an old order.
//!
//! [`try_apply`] leads from a command to its folder. A command decides what happens, and leaves the
//! booking of units to `stock`.

mod amendments;
pub(crate) mod catalog;
mod channel_order;
pub(crate) mod checks;
mod entry;
pub(crate) mod past_orders;
mod sales;
mod senders;
mod stock;

use std::sync::Arc;

pub(crate) use self::stock::share_marked;
use self::{
    amendments::{erase, order_change, returns},
    catalog::{book_stock, count_parts, currency, items, locations, restock},
    checks::{
        commit_default, facts,
        fetched::{Fetched, check_reference},
        lookup::{existing, with_sku},
    },
    entry::{batch, expiry, fetch, idempotency, skip_time},
    sales::{cart, confirm, credit, orders, reservations},
};
pub use self::{
    catalog::items::IMPORT_REFUSALS_MAX,
    entry::{apply_state::ApplyState, batch::BATCH_REFUSALS_MAX, cost::CHUNKS_PER_ENTRY},
};
pub use crate::state::Effects;
use crate::{
    disk::{
        Level,
        level::{
            CHANNEL_KEYS, COMMITS_BY_DEFAULT, DATED_CLAIMS, JOURNAL, SHELF_DEBTS, WAITING_HOLDS,
            WHOLE_ERASURES, WITHHOLDS_BY_DEFAULT,
        },
    },
    model::{
        Applied, ChangeKind, ChangeOrder, Command, ConfirmCharged, Event, FACT_AGE_DAYS,
        LocationRefusal, LogIndex, Outcome, PlaceOrderOfBatch, Policy, Proposal, Rejection,
        ReservationChange, ReservationId, SKIPPED_NUMBER_MAX, Sale, Source,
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

/// Numbers of records of the kinds that are pruned.
struct RecordCounts {
    keys: u64,
    ended: u64,
    changes: u64,
}

impl RecordCounts {
    fn of(state: &State) -> Self {
        let ended = state.holds.ended().len() as u64;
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
    let fetched = fetch::fetch(state, proposal)?;
    debug_assert!(
        state.applied().is_none_or(|applied| applied < index),
        "entries are applied in log order"
    );
    state.begin_entry(index, proposal.stamp_ms);
    let before = RecordCounts::of(state);
    expiry::before(target, &proposal.command);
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
                let outcome = match facts::begin(&mut target.state, proposal, fetched.as_ref()) {
                    Ok(()) => execute(target, proposal, fetched.as_ref()),
                    Err(reason) => Outcome::Rejected(reason),
                };
                match &outcome {
                    Outcome::Rejected(reason) if expiry::after(target, reason, attempt) => {
                        attempt += 1;
                    }
                    _ => break outcome,
                }
            };
            senders::note_report(&mut target.state, proposal, &outcome);
            if let Some(claim) = proposal.key {
                idempotency::store_record(target, claim, outcome.clone());
            }
            Applied { index, replayed: false, outcome }
        }
    };
    stock::share_marked(&mut target.state);
    target.state.set_source(Source::default());
    prune(target, &before);
    target.state.take_dirty(effects);
    target.state.finish_entry();
    Ok(applied)
}

/// The outcome of the change of an order in a copy of the state, as if it were the next entry.
pub(crate) fn try_out(state: &mut State, proposal: &Proposal) -> crate::Result<Outcome> {
    let Command::ChangeOrder(request) = &proposal.command else {
        unreachable!("only the changes of orders have such a preview");
    };
    let fetched = fetch::fetch(state, proposal)?;
    state.begin_entry(state.applied().unwrap_or(0) + 1, proposal.stamp_ms);
    let changed = facts::begin(state, proposal, fetched.as_ref())
        .and_then(|()| order_change::change_order(state, request, fetched.as_ref(), Sale::default));
    Ok(changed.unwrap_or_else(Outcome::Rejected))
}

/// Applies an entry without a command: a blank one or a membership change.
pub fn apply_blank(target: &mut ApplyState, index: LogIndex) {
    target.state.begin_entry(index, 0);
    target.state.finish_entry();
}

fn is_refused_in_maintenance(target: &ApplyState, command: &Command) -> bool {
    if !target.state.maintenance() || command.is_allowed_in_maintenance() {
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
fn prune(target: &mut ApplyState, before: &RecordCounts) {
    let at_most = |added: u64| PRUNED_PER_ENTRY.max(added * PRUNED_PER_ADDED);
    let now = RecordCounts::of(&target.state);
    let state = &mut target.state;
    idempotency::prune_keys(state, at_most(now.keys - before.keys));
    reservations::prune(state, at_most(now.ended - before.ended));
    for _ in 0..=(now.changes - before.changes) * PRUNED_PER_ADDED / CHUNK_ROWS {
        if !state.changes.pop_chunk(state.policy().change_history) {
            return;
        }
    }
}

fn execute(target: &mut ApplyState, proposal: &Proposal, fetched: Option<&Fetched>) -> Outcome {
    let (state, Proposal { command, author, .. }) = (&mut target.state, proposal);
    let stock_search = || fetched?.stock.as_ref();
    let result = match command {
        Command::PlaceOrder(order)
        | Command::PlaceOrderOfBatch(PlaceOrderOfBatch { order, .. }) => check_reference(fetched)
            .and_then(|()| facts::check_time(state, order.happened_ms, FACT_AGE_DAYS))
            .and_then(|()| match &order.credit {
                Some(refund) => credit::take_back(state, order, refund),
                None => orders::place_order(state, order),
            }),
        Command::PlaceOrders(batch) => Ok(batch::place_orders(target, batch)),
        Command::PutItem(put) => items::put(state, put, author),
        Command::CreateItem(create) => items::create(state, create, author),
        Command::PatchItem(patch) => items::patch(state, patch.id, patch, author),
        Command::PatchItemOfSku { sku, patch } => with_sku(state.item_with_sku(sku), sku)
            .and_then(|id| items::patch(state, id, patch, author)),
        Command::DeleteItem(delete) => items::delete(state, delete),
        Command::PutItems(import) => Ok(items::put_many(state, import, author)),
        Command::ChangeStock(change) => book_stock::one(state, change.item, change, stock_search()),
        Command::BookStock(request) => {
            book_stock::many(state, request, stock_search()).map(Arc::new).map(Outcome::StockBooked)
        }
        Command::ChangeStockOfSku { sku, change } => {
            with_sku(state.item_with_sku_or_barcode(sku), sku)
                .and_then(|id| book_stock::one(state, id, change, stock_search()))
        }
        Command::ChannelOrder(request) => channel_order::call(state, request, author, fetched),
        Command::DismissWithheld(which) => existing(state, which.item)
            .and_then(|item| stock::dismiss_withheld(state, item, which).map(Outcome::Item)),
        Command::SetCountPart(part) => count_parts::set(state, part),
        Command::BookUnknownSkus(_) => {
            channel_order::unknown::book(state, fetched.and_then(|it| it.channel_order.as_ref()))
        }
        Command::DismissUnknownSkus(which) => Ok(channel_order::unknown::dismiss(state, which)),
        Command::NoteRefusals(refusals) => Ok(senders::note_refusals(state, refusals)),
        Command::Restock => Ok(restock::restock(state)),
        Command::ChangeOrder(change) => {
            order_change::change_order(state, change, fetched, Sale::default)
        }
        Command::CancelOrder(cancel) => {
            change_as_before(state, cancel.into(), cancel.into(), fetched).map(|_| {
                let rows = state.orders.cancellations();
                let newest = rows.get(rows.next() - 1);
                Outcome::Cancelled(Arc::clone(newest.expect("it was just added")))
            })
        }
        Command::AmendOrder(amend) => {
            let sale = Sale { metadata: amend.sold.clone(), ..Sale::default() };
            change_as_before(state, amend.into(), sale, fetched)
        }
        Command::ReturnUnits(request) => {
            let sale = Sale { sold: request.sold.clone(), ..Sale::default() };
            change_as_before(state, request.into(), sale, fetched)
        }
        Command::ChangeReservationIf { id, version, change } => {
            change_reservation(state, *id, *version, change, fetched)
        }
        Command::Reserve(request) => reservations::reserve(state, request),
        Command::ReplaceLines(request) => cart::replace_lines(state, request),
        Command::ConfirmReservation { id } => {
            confirm::confirm(state, *id, &ConfirmCharged::default(), None)
        }
        Command::ConfirmCharged(confirm) => confirm::confirm(state, confirm.id, confirm, fetched),
        Command::ReleaseReservation { id } => reservations::release(state, *id),
        Command::ExtendReservation { id, ttl_ms } => reservations::extend(state, *id, *ttl_ms),
        Command::Erase(erase) => Ok(erase::erase(state, erase, fetched)),
        Command::ImportOrders(orders) => {
            let known = fetched.map_or(&[][..], |fetched| &fetched.imported);
            Ok(past_orders::import(state, orders, known))
        }
        Command::SetLocation { name, location } => locations::set(state, name, location.as_ref()),
        Command::SetStockPolicy(policy) if !policy.commits && state.locations().are_several() => {
            Err(LocationRefusal::NeedsShipments.into())
        }
        Command::SetStockPolicy(policy) => {
            commit_default::set(state, *policy);
            state.push_change(ChangeKind::Policy, 0, Event::Edited);
            Ok(Outcome::PolicySet)
        }
        Command::SetPolicy(policy) => set_policy(state, policy),
        Command::SetPolicyIf { version, policy } => match state.policy_index() {
            Some(current) if current == *version => set_policy(state, policy),
            current => Err(Rejection::VersionMismatch { current }),
        },
        Command::SetCurrency(wanted) => currency::set(state, *wanted),
        Command::SetMaintenance(on) => {
            state.cluster.set_maintenance(*on);
            Ok(Outcome::MaintenanceSet(*on))
        }
        Command::ChangeToken(change) => {
            state.cluster.change_token(change, state.log_time_ms()).map(Outcome::TokenChanged)
        }
        Command::ChangeRegistry(change) => {
            state.cluster.change_registry(change, state.index()).map(Outcome::RegistryChanged)
        }
        Command::SkipNumbers { last_order, last_reservation } => {
            state.orders.skip_ids_up_to(SKIPPED_NUMBER_MAX.min(*last_order));
            state.holds.skip_ids_up_to(SKIPPED_NUMBER_MAX.min(*last_reservation));
            Ok(Outcome::NumbersSkipped(()))
        }
        Command::Purge(()) => {
            state.cluster.start_purge(state.index(), state.log_time_ms());
            Ok(Outcome::PurgeStarted(()))
        }
        Command::SkipTime(to_ms) => Ok(skip_time::skip(state, *to_ms)),
        Command::SkipDowntime(to_ms) => Ok(skip_time::skip_downtime(state, *to_ms)),
        Command::Tick => {
            stock::sweep(state);
            count_parts::end_outdated(state);
            Ok(Outcome::Ticked)
        }
        Command::RaiseLevel(level) => Ok(raise_level(state, *level, fetched)),
        Command::ReserveNodeId { at_least } => {
            Ok(Outcome::NodeId(state.cluster.take_node_id(*at_least)))
        }
    };
    result.unwrap_or_else(Outcome::Rejected)
}

/// Applies a command that precedes [`ChangeOrder`] and carries the facts of its sale, with the
/// outcomes that it always had.
fn change_as_before(
    state: &mut State,
    change: ChangeOrder,
    sale: Sale,
    fetched: Option<&Fetched>,
) -> Result<Outcome, Rejection> {
    match order_change::change_order(state, &change, fetched, || sale) {
        Ok(_) => Ok(Outcome::Amended(change.order)),
        Err(Rejection::LineNotReturnable { order, item, requested, left, .. }) => {
            Err(Rejection::NotReturnable { order, item, requested, left })
        }
        Err(refusal) => Err(refusal),
    }
}

/// Changes a reservation if it has a version.
fn change_reservation(
    state: &mut State,
    id: ReservationId,
    version: LogIndex,
    change: &ReservationChange,
    fetched: Option<&Fetched>,
) -> Result<Outcome, Rejection> {
    reservations::check_version(state, id, version)?;
    match change {
        ReservationChange::Confirm(request) => confirm::confirm(state, id, request, fetched),
        ReservationChange::Extend { ttl_ms } => reservations::extend(state, id, *ttl_ms),
        ReservationChange::Release => reservations::release(state, id),
    }
}

fn raise_level(state: &mut State, level: Level, fetched: Option<&Fetched>) -> Outcome {
    let before = state.level();
    let begins = |rule: Level| before < rule && rule <= level;
    if begins(DATED_CLAIMS) {
        state.keys.begin_dating(state.index());
    }
    if begins(JOURNAL) {
        returns::open_journal(state);
    }
    state.cluster.raise_level(level);
    if begins(WAITING_HOLDS) {
        stock::share_all(state);
    }
    if begins(SHELF_DEBTS) {
        stock::begin_debts(state);
    }
    if begins(COMMITS_BY_DEFAULT) {
        commit_default::begin(state, fetched.is_some_and(|fetched| fetched.has_ordinary_orders));
    }
    if begins(WITHHOLDS_BY_DEFAULT) {
        state.cluster.locations_mut().withhold_by_default();
    }
    if begins(CHANNEL_KEYS) {
        state.cluster.end_shared_keys(state.index());
    }
    if begins(WHOLE_ERASURES) {
        erase::begin_whole_erasures(state);
    }
    Outcome::Level(state.level())
}

fn set_policy(state: &mut State, policy: &Policy) -> Result<Outcome, Rejection> {
    let currency = policy.currency.or(state.policy().currency);
    currency::check_decimals(state, currency)?;
    state.cluster.set_policy(Policy { currency, ..policy.clone() }, state.index());
    state.push_change(ChangeKind::Policy, 0, Event::Edited);
    Ok(Outcome::PolicySet)
}
