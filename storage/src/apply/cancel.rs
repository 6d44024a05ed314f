//! Cancellation of an order: its unshipped units go back to the stock, and are refunded. An order
//! without shipments of its own gives back all units that were not returned before.

use std::sync::Arc;

use super::{changing::Changing, taken_back::Restocked};
use crate::{
    disk::level::JOURNAL,
    model::{Cancellation, Event, RefundAmounts, Rejection, StockReason, WrongState},
};

pub(super) fn cancel(
    changing: &mut Changing<'_>,
    amounts: RefundAmounts,
    reason: Option<&str>,
) -> Result<Event, Rejection> {
    let Changing { state, sale, amendment, is_cancelled, .. } = changing;
    let order = amendment.order;
    if *is_cancelled {
        return Err(WrongState::OrderCancelled { order }.into());
    }
    let progress = sale.progress(amendment);
    let lines = || progress.iter().enumerate();
    let keeps_goods = lines().any(|(at, line)| sale.ships(at) && line.shipped > line.returned);
    if keeps_goods && amendment.open.is_empty() {
        return Err(WrongState::OrderShipped { order }.into());
    }
    let left = sale.left(amendment, false);
    let share = match keeps_goods {
        true => sale.share_between(&sale.undone(&progress, false), &sale.undone(&progress, true)),
        false => left,
    };
    let refund = left.refund(amounts, share)?;
    let mut restocked = Restocked::new(order, sale.sold.index);
    let mut open = amendment.open.iter().peekable();
    for (at, line) in lines().filter(|(at, _)| sale.is_tracked(*at)) {
        let open = open.next_if(|open| open.line as usize == at);
        let units = sale.cancelled_units(at, line);
        if units > 0
            && let Some(item) = restocked.item(state, sale.sold.lines[at].item, units)?
        {
            item.allocated -= open.map_or(0, |open| open.allocated);
            item.waiting -= line.waiting;
            item.take_back(units).ok_or(Rejection::Overflow)?;
        }
    }
    // Nothing is refused from here on.
    let refund = Some(refund).filter(|_| state.level() >= JOURNAL);
    let cancellation = Cancellation {
        order,
        // Readers would not see it.
        reason: reason.filter(|_| !amendment.erased.reasons).map(Arc::from),
        index: state.index(),
        at_ms: state.log_time_ms(),
        refund,
        currency: sale.currency(),
        imported_ms: None,
    };
    state.orders.push_cancellation(Arc::new(cancellation));
    if refund.is_some() {
        (amendment.open, amendment.cancel_refund) = (Vec::new(), refund);
        changing.store();
    }
    restocked.store(changing.state, StockReason::Cancelled, true);
    Ok(Event::Cancelled)
}
