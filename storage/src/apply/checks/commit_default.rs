//! Makes sold units stay on hand until they are shipped, in a new store and in an upgraded one.
//!
//! Without that policy, a count finds sold units and offers them again. With it, a store that never
//! reports shipments offers too few. So the policy changes by itself only where it has not mattered
//! so far, and in any other store the office must decide.

use crate::{
    Result,
    model::{Item, Rejection, StockPolicy, WrongState},
    state::State,
};

/// The newest orders that are searched. No sale is applied meanwhile.
const SEARCHED_ORDERS_MAX: u64 = 100_000;

/// Whether the store has an order to which the policy has applied. Channel orders always commit
/// their units, and imported orders and returns without a receipt have none.
pub(crate) fn has_ordinary_orders(state: &State) -> Result<bool> {
    let (count, history) = (state.order_count(), state.history());
    for row in (count.saturating_sub(SEARCHED_ORDERS_MAX)..count).rev() {
        let order = state.read_order(state.orders.numbers().of_row(row), history.as_deref())?;
        if order.is_some_and(|order| order.is_journal_sale()) {
            return Ok(true);
        }
    }
    Ok(false)
}

pub(crate) fn begin(state: &mut State, has_ordinary_orders: bool) {
    let policy = state.stock_policy();
    if !policy.commits {
        let commits = !has_ordinary_orders;
        state.cluster.set_stock_policy(StockPolicy { commits, is_undecided: !commits, ..policy });
    }
}

/// A request has the whole policy, so one that only changes the limit has decided nothing.
pub(crate) fn set(state: &mut State, mut policy: StockPolicy) {
    let before = state.stock_policy();
    policy.is_undecided |= before.is_undecided
        && !policy.commits
        && policy.open_order_limit != before.open_order_limit;
    state.cluster.set_stock_policy(policy);
}

/// Refuses a count that finds further units while these may be sold ones.
pub(crate) fn check_found_units(state: &State, item: &Item) -> Result<(), Rejection> {
    match state.stock_policy().is_undecided && item.sold > 0 {
        true => Err(WrongState::ShippingUndecided { item: item.id }.into()),
        false => Ok(()),
    }
}
