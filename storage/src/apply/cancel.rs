//! Cancellation of an order, or of some of its units: unshipped units go back to the stock, and are
//! refunded. An order without shipments of its own can give back all units that were not returned.

use std::sync::Arc;

use super::{changing::Changing, taken_back::Restocked};
use crate::{
    disk::level::JOURNAL,
    model::{
        Cancellation, Event, LineName, OpenLine, RefundAmounts, RefundSubject, Rejection, Return,
        StockReason, WrongState,
    },
};

pub(super) fn cancel(
    changing: &mut Changing<'_>,
    amounts: RefundAmounts,
    reason: Option<&str>,
) -> Result<Event, Rejection> {
    changing.check_placed()?;
    let Changing { sale, amendment, .. } = &*changing;
    let order = amendment.order;
    let progress = sale.progress(amendment);
    let lines = || progress.iter().enumerate();
    let keeps_goods = lines().any(|(at, line)| sale.ships(at) && line.shipped > line.returned);
    if keeps_goods && amendment.open.is_empty() {
        return Err(WrongState::OrderShipped { order }.into());
    }
    let left = sale.left(amendment, false);
    let share = match keeps_goods {
        true => sale.due_for_goods(
            amendment,
            &sale.undone(&progress, false),
            &sale.undone(&progress, true),
        ),
        false => left,
    };
    let refund = left.refund(amounts, share)?;
    let units: Vec<_> = lines().map(|(at, line)| (at, sale.cancelled_units(at, line))).collect();
    let restocked = free(changing, &units)?;
    // Nothing is refused from here on.
    let Changing { state, sale, amendment, .. } = changing;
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
        amendment.cancel_refund = refund;
        changing.store();
    }
    restocked.store(changing.state, StockReason::Cancelled, true);
    Ok(Event::Cancelled)
}

/// Cancels some units. The order stays placed, even if none is left.
pub(super) fn cancel_units(
    changing: &mut Changing<'_>,
    named: &[(LineName, u64)],
    amounts: RefundAmounts,
    reason: Option<&str>,
) -> Result<Event, Rejection> {
    changing.check_placed()?;
    let (sale, mut units) = (&changing.sale, Vec::new());
    let progress = sale.progress(&changing.amendment);
    for (at, (line, requested)) in changing.find_lines(named)? {
        let (item, left) = (sale.sold.lines[at].item, sale.cancelled_units(at, &progress[at]));
        if !(1..=left).contains(&requested) {
            return Err(Rejection::LineNotCancellable { line, item, requested, left });
        }
        units.push((at, requested));
    }
    changing.check_refunds(units.len())?;
    let refund = changing.refund_for(units.iter().copied(), amounts)?;
    let restocked = free(changing, &units)?;

    // Nothing is refused from here on.
    let stored = |(at, units)| (u32::try_from(at).expect("lines are limited"), units);
    let subject = RefundSubject {
        cancelled: units.into_iter().map(stored).collect(),
        ..RefundSubject::default()
    };
    changing.store_refund(Return { subject, ..Return::default() }, refund, reason);
    restocked.store(changing.state, StockReason::Cancelled, true);
    Ok(Event::UnitsCancelled)
}

/// Takes units from the lines at these positions, waiting ones first. Returns the items after that.
fn free(
    Changing { state, sale, amendment, .. }: &mut Changing<'_>,
    units: &[(usize, u64)],
) -> Result<Restocked, Rejection> {
    let mut restocked = Restocked::new(amendment.order, sale.sold.index);
    for &(at, units) in units.iter().filter(|(_, units)| *units > 0) {
        let (mut waiting, mut allocated) = (0, 0);
        if let Some(open) = amendment.open_line(at) {
            waiting = open.waiting.min(units);
            allocated = open.allocated.min(units - waiting);
            open.waiting -= waiting;
            open.allocated -= allocated;
        }
        if sale.is_tracked(at)
            && let Some(item) = restocked.item(state, sale.sold.lines[at].item, units)?
        {
            item.close(allocated, waiting);
            item.take_back(units).ok_or(Rejection::Overflow)?;
        }
    }
    amendment.open.retain(OpenLine::is_open);
    Ok(restocked)
}
