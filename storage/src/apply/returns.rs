//! Returned units of an order: they go back to the stock or are written off, and the order keeps a
//! list of its returns.

use std::sync::Arc;

use super::{
    Effects,
    amend::store_amendment,
    cancel::{check_placed, sold_item},
    items::update_item,
};
use crate::{
    amendments::{Amendment, RETURNS_MAX, Return},
    catalog::{Item, LedgerRow, StockReason},
    command::{Outcome, Rejection, ReturnUnits},
    ids::{ItemId, LogIndex},
    state::State,
};

pub(super) fn return_units(
    state: &mut State,
    index: LogIndex,
    request: &ReturnUnits,
    effects: &mut Effects,
) -> Result<Outcome, Rejection> {
    let order = request.order;
    check_placed(state, order)?;
    let mut amendment = state.amendment_of(order);
    if amendment.returns.len() >= RETURNS_MAX {
        return Err(Rejection::TooManyReturns { order });
    }
    let lines = merge(&request.lines)?;
    let refund_cents = refund(request, &amendment, &lines)?;
    let returned = returned(state, request, &amendment, &lines)?;
    // Nothing is refused from here on.
    for (item, units) in returned {
        let mut row = |delta, reason| {
            let (reference, at_ms, order) = (None, state.log_time_ms, Some(order));
            let item = item.id;
            state.push_ledger(LedgerRow { item, delta, reason, reference, index, at_ms, order });
        };
        row(units, StockReason::Returned);
        if !request.restock {
            row(-units, StockReason::Damaged);
        }
        update_item(state, index, item, effects);
    }
    amendment.returns.push(Return {
        lines,
        restocked: request.restock,
        refund_cents,
        reason: request.reason.as_deref().map(Arc::from),
        index,
        at_ms: state.log_time_ms,
    });
    Ok(store_amendment(state, index, amendment, effects))
}

/// The returned units of each item.
fn merge(lines: &[(ItemId, u64)]) -> Result<Vec<(ItemId, u64)>, Rejection> {
    let mut merged: Vec<(ItemId, u64)> = Vec::with_capacity(lines.len());
    for &(item, units) in lines {
        match merged.iter_mut().find(|(other, _)| *other == item) {
            Some((_, sum)) => *sum = sum.checked_add(units).ok_or(Rejection::Overflow)?,
            None => merged.push((item, units)),
        }
    }
    Ok(merged)
}

/// The refunded amount: that of the request, or the one that follows from the sale.
fn refund(
    request: &ReturnUnits,
    amendment: &Amendment,
    lines: &[(ItemId, u64)],
) -> Result<u64, Rejection> {
    let sold = &request.sold;
    let left_cents = sold.paid_cents.saturating_sub(amendment.refunded_cents());
    if let Some(refund_cents) = request.refund_cents {
        return match refund_cents <= left_cents {
            true => Ok(refund_cents),
            false => Err(Rejection::RefundTooHigh { refund_cents, left_cents }),
        };
    }
    let before = sold.refund_cents(|item| amendment.returned(item));
    let after = sold.refund_cents(|item| {
        let units = lines.iter().find(|(id, _)| *id == item).map_or(0, |(_, units)| *units);
        amendment.returned(item).saturating_add(units)
    });
    // The shop may have refunded more before.
    Ok(after.saturating_sub(before).min(left_cents))
}

/// The items after the return, and the number of units for each. An item that was deleted since the
/// sale gets none.
fn returned(
    state: &State,
    request: &ReturnUnits,
    amendment: &Amendment,
    lines: &[(ItemId, u64)],
) -> Result<Vec<(Item, i64)>, Rejection> {
    let mut returned = Vec::with_capacity(lines.len());
    for &(id, units) in lines {
        let refuse = |left| Rejection::NotReturnable {
            order: request.order,
            item: id,
            requested: units,
            left,
        };
        let left = request.sold.quantity(id).saturating_sub(amendment.returned(id));
        if units > left {
            return Err(refuse(left));
        }
        let Some(mut item) = sold_item(state, id, request.sold.index) else { continue };
        match request.restock {
            true => item.take_back(units).ok_or(Rejection::Overflow)?,
            // Units that were never delivered cannot be damaged.
            false => item.write_off_sold(units).ok_or_else(|| refuse(item.delivered()))?,
        }
        returned.push((item, i64::try_from(units).map_err(|_| Rejection::Overflow)?));
    }
    Ok(returned)
}
