//! Checks the lines that orders have got after their sale.

use super::{Derived, charged_total_of, is_of_current_item, total_of};
use crate::{
    model::{Amendment, OpenLine, Order, RefundRow, Report, tracked_units},
    query::View,
    state::Findings,
};

/// The amounts of each addition add up, and it has its rows in the journal and in the ledger.
pub(super) fn check_additions(
    (order, amendment): (&Order, &Amendment),
    derived: &mut Derived,
    findings: &mut Findings,
) {
    for (at, one) in amendment.additions().iter().enumerate() {
        let is_charged_right = one.charged.as_ref().is_none_or(|charged| {
            charged_total_of(&one.lines, charged) == Some(charged.total_cents.into())
        });
        findings.expect(is_charged_right && total_of(&one.lines) == one.total_cents.into(), || {
            format!("the amounts of an addition to order {} do not add up: {one:?}", order.id)
        });
        derived.grown.insert(order.id);
        derived.refund_rows.insert((one.index, true), RefundRow::of_addition(order, at, one));
        for (item, units) in tracked_units(&one.lines) {
            *derived.later_units.entry((order.id, item)).or_default() += i128::from(units);
        }
    }
}

/// The open lines have the unshipped units of a report, and the ledger all that it has taken.
pub(super) fn check_report(
    view: &View,
    (amendment, report): (&Amendment, &Report),
    derived: &mut Derived,
    findings: &mut Findings,
) {
    let (id, mut open) = (amendment.order, amendment.open.iter().peekable());
    derived.channel_orders.insert(id);
    for (at, line) in (0..).zip(&report.lines).filter(|(_, line)| !line.sold.is_untracked) {
        let (item, units) = (line.sold.item, line.units);
        let (tally, mut unshipped) = (derived.tallies.entry(item).or_default(), 0);
        while let Some(&OpenLine { allocated, waiting, .. }) =
            open.next_if(|open| (open.line, open.item) == (at, item))
        {
            if amendment.pickup_location.is_none() {
                tally.allocated += i128::from(allocated);
                tally.waiting += i128::from(waiting);
            }
            unshipped += i128::from(allocated) + i128::from(waiting);
        }
        let is_right =
            units.is_consistent() && unshipped == (units.quantity - units.shipped).into();
        findings.expect(is_right, || {
            format!("line {at} of order {id} has {unshipped} unshipped units, but {units:?}")
        });
        if is_of_current_item(view, item, line.index) {
            let gone = i128::from(units.gone()) - i128::from(line.baseline);
            derived.later_units.insert((id, item), unshipped + gone);
        }
    }
    findings.expect(open.next().is_none(), || {
        format!("the open lines of order {id} do not match its report: {amendment:?}")
    });
}
