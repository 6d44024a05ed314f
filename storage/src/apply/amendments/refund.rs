//! Refunds: their entries in an order and in the journal, and those that move no goods.

use std::sync::Arc;

use super::changing::{Changing, Purpose};
use crate::{
    disk::level::{JOURNAL, KEPT_REFUNDS},
    model::{
        Amendment, Event, LISTED_LINES_MAX, LineName, Money, RETURNS_MAX, RefundAmounts, RefundRow,
        RefundSubject, Rejection, Return, SoldLine, WrongState,
    },
};

/// Pays back units or the shipping.
pub(crate) fn refund(
    changing: &mut Changing<'_>,
    named: &[(LineName, u64)],
    has_shipping: bool,
    amounts: RefundAmounts,
    reference: Option<&str>,
    reason: Option<&str>,
) -> Result<Event, Rejection> {
    let lines = changing.find_lines(named, Purpose::Refund)?;
    changing.check_refunds(lines.len())?;
    let Changing { sale, amendment, is_cancelled, .. } = &*changing;
    let mut subject = RefundSubject {
        has_shipping,
        reference: reference.map(Arc::from),
        follows_cancellation: *is_cancelled,
        ..RefundSubject::default()
    };
    for (position, (line, requested)) in lines {
        let SoldLine { item, quantity: left, .. } = sale.sold.lines[position];
        if requested > left {
            return Err(Rejection::LineNotRefundable { line, item, requested, left });
        }
        subject.refunded.push((u32::try_from(position).expect("lines are limited"), requested));
    }
    let (left, due) =
        (changing.money_left(), sale.due_for_money(amendment, &subject, amounts.cents));
    // A higher amount is for something else, so it has the average tax of all other things.
    let cents = amounts.cents.unwrap_or(0).saturating_sub(due.cents);
    let money =
        left.refund(amounts, due.plus(Money { cents, tax_cents: left.minus(due).tax_in(cents) }))?;
    if money.cents == 0 {
        return Err(WrongState::NothingToRefund { order: amendment.order }.into());
    }
    changing.store_refund(Return { subject, ..Return::default() }, money, reason);
    Ok(Event::Refunded)
}

impl Changing<'_> {
    /// Refuses a further refund with this number of lines at the limits of an order.
    pub(crate) fn check_refunds(&self, lines: usize) -> Result<(), Rejection> {
        let Amendment { order, returns, .. } = &self.amendment;
        let listed: usize = returns.iter().map(Return::line_count).sum();
        match returns.len() < RETURNS_MAX && listed + lines <= LISTED_LINES_MAX {
            true => Ok(()),
            false => Err(Rejection::TooManyReturns { order: *order }),
        }
    }

    /// The refund for further returned or cancelled units, given by the position of their line, and
    /// the fee that the shop keeps. Without a refund, their money is still to follow.
    pub(crate) fn refund_for(
        &self,
        units: impl Iterator<Item = (usize, u64)>,
        amounts: RefundAmounts,
        is_unshipped: bool,
    ) -> Result<(Money, Money), Rejection> {
        let Self { sale, amendment, is_cancelled, .. } = self;
        let before = sale.undone(&sale.progress(amendment), *is_cancelled);
        let mut after = before.clone();
        units.for_each(|(at, units)| after[at] = after[at].saturating_add(units));
        let due = match is_unshipped {
            true => sale.due_for_unshipped(amendment, (&before, &after), amounts.cents)?,
            false => sale.due_for_goods(amendment, &before, &after),
        };
        let left = self.money_left();
        let refund = left.refund(amounts, due)?;
        let fee = due.at_most(left).minus(refund);
        let has_fee = refund.cents > 0 && fee.cents > 0 && sale.level >= KEPT_REFUNDS;
        Ok((refund, if has_fee { fee } else { Money::default() }))
    }

    /// Adds a refund for these `goods` to the order and to the journal, and stores the amendment.
    pub(crate) fn store_refund(&mut self, mut goods: Return, money: Money, reason: Option<&str>) {
        let has_books = self.state.level() >= JOURNAL;
        goods.subject.reference = goods.subject.reference.or(self.reference.take());
        let one = Return {
            source: self.state.source().clone(),
            refund_cents: money.cents,
            tax_cents: has_books.then_some(money.tax_cents),
            reason: reason.map(Arc::from),
            index: self.state.index(),
            at_ms: self.state.log_time_ms(),
            ..goods
        };
        if has_books {
            let number = u32::try_from(self.amendment.returns.len() + 1).expect("it is limited");
            let row = RefundRow::of(self.amendment.order, number, &one, self.sale.currency());
            self.state.orders.push_refund(row);
        }
        self.amendment.returns.push(one);
        self.store();
    }
}
