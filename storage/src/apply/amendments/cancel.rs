//! Cancellation of an order, or of some of its units: unshipped units go back to the stock, and are
//! refunded. An order without shipments of its own can give back all units that were not returned.

use std::sync::Arc;

use super::changing::{Changing, Purpose};
use crate::{
    apply::stock::Restocked,
    disk::level::JOURNAL,
    model::{
        Amendment, Cancellation, Event, LineName, Money, OpenLine, RefundAmounts, RefundSubject,
        Rejection, Return, StockReason, Unshipped, WrongState,
    },
};

pub(crate) fn cancel(
    changing: &mut Changing<'_>,
    amounts: RefundAmounts,
    reason: Option<&str>,
) -> Result<Event, Rejection> {
    changing.check_placed()?;
    let Changing { sale, amendment, .. } = &*changing;
    let order = amendment.order;
    if sale.order.as_ref().is_some_and(|sold| sold.credit.is_some()) {
        return Err(WrongState::OrderReturned { order }.into());
    }
    let progress = sale.progress(amendment);
    let lines = || progress.iter().enumerate();
    let keeps_goods = lines().any(|(at, line)| sale.ships(at) && line.shipped > line.returned);
    if keeps_goods && amendment.open.is_empty() {
        return Err(WrongState::OrderShipped { order }.into());
    }
    let left = changing.money_left();
    let before = sale.undone(&progress, false);
    let share = match keeps_goods {
        true => sale.due_for_unshipped(
            amendment,
            (&before, &sale.undone(&progress, true)),
            amounts.cents,
        )?,
        false => left.minus(kept_fees(amendment)),
    };
    let refund = left.refund(amounts, share)?;
    let units: Vec<_> = lines().map(|(at, line)| (at, sale.cancelled_units(at, line))).collect();
    let restocked = free(changing, &units)?;
    // Nothing is refused from here on.
    let Changing { state, sale, amendment, reference, .. } = changing;
    amendment.cancel_reference = reference.take();
    let refund = (state.level() >= JOURNAL).then_some(refund);
    let cancellation = Cancellation {
        order,
        // Readers would not see it.
        reason: reason.filter(|_| !amendment.erased.reasons).map(Arc::from),
        index: state.index(),
        at_ms: state.log_time_ms(),
        refund,
        currency: sale.currency(),
        imported_ms: None,
        source: state.source().clone(),
    };
    state.orders.push_cancellation(Arc::new(cancellation));
    if refund.is_some() {
        amendment.cancel_refund = refund;
        changing.store();
    }
    restocked.store(changing.state, StockReason::Cancelled, true);
    Ok(Event::Cancelled)
}

/// The fees of earlier returns and cancellations, unless a later refund has waived them.
fn kept_fees(amendment: &Amendment) -> Money {
    amendment.returns.iter().fold(Money::default(), |fees, one| {
        let is_amount_alone = one.line_count() == 0 && !one.subject.has_shipping;
        if is_amount_alone { fees.minus(one.refund(fees)) } else { fees.plus(one.fee) }
    })
}

/// Cancels some units. The order stays placed, even if none is left.
pub(crate) fn cancel_units(
    changing: &mut Changing<'_>,
    named: &[(LineName, u64)],
    amounts: RefundAmounts,
    reason: Option<&str>,
) -> Result<Event, Rejection> {
    changing.check_placed()?;
    let units = find_cancellable(changing, named)?;
    changing.check_refunds(units.len())?;
    let (refund, fee) = changing.refund_for(units.iter().copied(), amounts, true)?;
    let restocked = free(changing, &units)?;

    // Nothing is refused from here on.
    let stored = |(at, units)| (u32::try_from(at).expect("lines are limited"), units);
    let subject = RefundSubject {
        cancelled: units.into_iter().map(stored).collect(),
        ..RefundSubject::default()
    };
    changing.store_refund(Return { subject, fee, ..Return::default() }, refund, reason);
    restocked.store(changing.state, StockReason::Cancelled, true);
    Ok(Event::UnitsCancelled)
}

/// The units that a request cancels, by the position of their line.
pub(crate) fn find_cancellable(
    changing: &Changing<'_>,
    named: &[(LineName, u64)],
) -> Result<Vec<(usize, u64)>, Rejection> {
    let (sale, mut units) = (&changing.sale, Vec::new());
    let progress = sale.progress(&changing.amendment);
    for (at, (line, requested)) in changing.find_lines(named, Purpose::Cancel)? {
        let (item, left) = (sale.sold.lines[at].item, sale.cancelled_units(at, &progress[at]));
        if !(1..=left).contains(&requested) {
            return Err(Rejection::LineNotCancellable { line, item, requested, left });
        }
        units.push((at, requested));
    }
    Ok(units)
}

/// Takes units from the lines at these positions, waiting ones first. Returns the items after that.
fn free(
    Changing { state, sale, amendment, .. }: &mut Changing<'_>,
    units: &[(usize, u64)],
) -> Result<Restocked, Rejection> {
    // Bound units that need no shipment have left their pickup location, and go back there.
    let at = state.source().spot();
    let at = at.at(at.location.as_ref().or(amendment.pickup_location.as_ref()));
    let mut restocked = Restocked::of_sale(amendment, sale, at);
    for &(at, units) in units.iter().filter(|(_, units)| *units > 0) {
        let mut closed = Unshipped::default();
        if let Some(open) = amendment.open_line(at) {
            closed.waiting = open.waiting.min(units);
            closed.allocated = open.allocated.min(units - closed.waiting);
            open.waiting -= closed.waiting;
            open.allocated -= closed.allocated;
        }
        if sale.is_tracked(at)
            && let Some(back) =
                restocked.item(state, sale.sold.lines[at].item, sale.index_of(at), units)?
        {
            back.restock(state, units, closed)?;
        }
    }
    amendment.open.retain(OpenLine::is_open);
    Ok(restocked)
}
