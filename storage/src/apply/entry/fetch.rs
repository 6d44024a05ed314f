//! Reads the old records that a command needs, before it has any effect.
//!
//! No outcome depends on which records are in memory: each replica has the same ones in its engine.
//! A replica that cannot read them applies nothing more.

use std::{collections::BTreeSet, slice, sync::Arc};

use crate::{
    Result,
    apply::{
        catalog::stock_search,
        checks::{commit_default, fetched::Fetched},
        past_orders::{overlap::reference_to_sale, search::find},
    },
    disk::level::{COLD_AMENDMENTS, COMMITS_BY_DEFAULT, IMPORTED_RETURNS, REFERENCE_INDEX},
    model::{
        Cancellation, Command, Erase, KeyRecord, Order, OrderId, Proposal, ReferenceSearch,
        credited::Credited,
    },
    state::{ChunkChange, Namesakes, State, Subjects},
};

/// Below the level [`COLD_AMENDMENTS`], commands carry the facts of the sale, and all amendments
/// are in memory.
pub(crate) fn fetch(state: &mut State, proposal: &Proposal) -> Result<Option<Fetched>> {
    let command = &proposal.command;
    let order = match command {
        Command::Erase(erase) => return fetch_erased(state, erase).map(Some),
        Command::RaiseLevel(level)
            if state.level() < COMMITS_BY_DEFAULT
                && COMMITS_BY_DEFAULT <= *level
                && !state.stock_policy().commits =>
        {
            let has_ordinary_orders = commit_default::has_ordinary_orders(state)?;
            return Ok(Some(Fetched { has_ordinary_orders, ..Fetched::default() }));
        }
        _ if state.level() < COLD_AMENDMENTS => return Ok(None),
        Command::ImportOrders(orders) => {
            let imported = find(state, state.history().as_deref(), orders, None)?;
            return Ok(Some(Fetched { imported, ..Fetched::default() }));
        }
        Command::BookUnknownSkus(order) => {
            let channel_order = fetch_channel_order(state, *order)?;
            return Ok(Some(Fetched { channel_order, ..Fetched::default() }));
        }
        _ if command.stock_fact().is_some() => {
            return Ok(Some(Fetched {
                stock: stock_search::finish(state, command)?,
                ..Fetched::default()
            }));
        }
        _ => command.order(),
    };
    let Some(order) = order else {
        let Some((_, search)) = command.unique_reference() else { return Ok(None) };
        let namesake = continue_search(state, proposal, search)?;
        let channel_order = match (command, namesake.found) {
            (Command::ChannelOrder(_), Some(id)) if !namesake.is_hidden => {
                fetch_channel_order(state, id)?
            }
            _ => None,
        };
        return Ok(Some(Fetched { namesake, channel_order, ..Fetched::default() }));
    };
    let Some(sale) = state.read_order(order, state.history().as_deref())? else { return Ok(None) };
    fetch_amendments(state, [order])?;
    // A cancellation from before the level has left no amendment, but gives the order's version.
    let is_needed = state.orders.cancelled().contains_key(&order)
        && state.amendment(order).is_none_or(|row| row.cancel_refund.is_none());
    let cancellations = if is_needed { cancellations(state, [order])? } else { Vec::new() };
    let credited = credited(state, &sale)?;
    Ok(Some(Fetched { order: Some(sale), cancellations, credited, ..Fetched::default() }))
}

/// The sum of the credit notes that later imports have added for an imported sale.
fn credited(state: &State, sale: &Order) -> Result<Credited> {
    let mut sum = Credited::default();
    if sale.imported.is_none() || state.level() < IMPORTED_RETURNS {
        return Ok(sum);
    }
    let history = state.history();
    let history = history.as_deref();
    let amendment_of = &mut |order| state.read_amendment(order, history);
    let mut all = Namesakes { state, history, first: 0, skips_imports: false, amendment_of };
    all.find(vec![(&reference_to_sale(sale.id), 0)], &mut |_, note| sum.add(sale, note))?;
    Ok(sum)
}

fn fetch_channel_order(state: &mut State, id: OrderId) -> Result<Option<Arc<Order>>> {
    let order =
        state.read_order(id, state.history().as_deref())?.filter(|order| order.is_stock_only);
    fetch_amendments(state, order.as_ref().map(|order| order.id))?;
    order.iter().for_each(|order| state.orders.keep(order));
    Ok(order)
}

/// Searches the orders that the proposer has not searched, which are usually all.
fn continue_search(
    state: &State,
    Proposal { command, author, .. }: &Proposal,
    mut search: ReferenceSearch,
) -> Result<ReferenceSearch> {
    if search.found.is_none() || search.is_reused {
        let (history, first) = (state.history(), search.rows);
        let history = history.as_deref();
        let amendment_of = &mut |order| match state.level() >= REFERENCE_INDEX {
            true => state.read_amendment(order, history),
            false => Ok(None),
        };
        let mut all = Namesakes { state, history, first, skips_imports: false, amendment_of };
        all.search(slice::from_ref(command), author, slice::from_mut(&mut search))?;
    }
    Ok(search)
}

fn fetch_erased(state: &mut State, erase: &Erase) -> Result<Fetched> {
    let keys = prepare_keys(state, erase)?;
    if state.level() < COLD_AMENDMENTS {
        return Ok(Fetched { keys, ..Fetched::default() });
    }
    let orders = || erase.orders.iter().map(|one| one.order);
    fetch_amendments(state, orders())?;
    let cancellations = cancellations(state, orders().filter(|_| erase.fields.reasons))?;
    Ok(Fetched { cancellations, keys, ..Fetched::default() })
}

fn fetch_amendments(state: &mut State, orders: impl IntoIterator<Item = OrderId>) -> Result<()> {
    for order in orders {
        if !state.has_in_memory(order)
            && let Some(row) = state.read_amendment(order, state.history().as_deref())?
        {
            state.orders.recall(&row);
        }
    }
    Ok(())
}

/// The cancellations of those of these orders that have one.
fn cancellations(
    state: &State,
    orders: impl IntoIterator<Item = OrderId>,
) -> Result<Vec<Arc<Cancellation>>> {
    let found = state.orders.read_cancellations(orders, state.history().as_deref())?;
    Ok(found.into_iter().flatten().collect())
}

/// Reads the idempotency records that an erasure changes: those that it names, and those of changes
/// of its orders that the proposer could not know yet.
fn prepare_keys(state: &State, erase: &Erase) -> Result<Vec<ChunkChange>> {
    let (history, mut numbers) = (state.history(), erase.keys.clone());
    let own = erase.orders.iter().filter(|one| !one.is_former);
    let orders: BTreeSet<OrderId> = own.map(|one| one.order).collect();
    if let Some(found_at) = erase.found_at.filter(|_| !orders.is_empty()) {
        let subjects = Subjects { orders, ..Subjects::default() };
        numbers.extend(state.keys.of_subjects_after(&subjects, found_at, history.as_deref())?);
    }
    state.keys.prepare_changes(numbers, history.as_deref(), |record| {
        Some(KeyRecord { outcome: record.outcome.without(erase.fields)?, ..*record })
    })
}
