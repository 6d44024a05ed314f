//! The amounts of added units that a request leaves out.
//!
//! As far as the units are worth the removed ones, they cost what those did, so a swap of sizes
//! keeps its discount. The rest has the prices of the catalog, or a free gift could be swapped for
//! anything. The tax has the rate of the removed units, or else that of the order.

use std::collections::BTreeSet;

use crate::{
    apply::{
        amendments::{cancel::find_cancellable, changing::Changing},
        sales::orders::{Plan, charge},
    },
    model::{
        Charged, ChargedLine, Charges, EditOrder, LineCharge, Money, Order, Rejection, proportion,
    },
    state::State,
};

pub(super) struct Terms {
    /// What the customer has paid for the removed units, without a tax that was added, and its tax.
    paid: Money,
    /// Their number, and their present price in the catalog.
    units: u64,
    worth_cents: u64,
    /// A price of that kind with its tax, which gives the rate for the rest.
    rate: Money,
    tax_included: bool,
}

impl Terms {
    pub(super) fn of(
        changing: &Changing<'_>,
        request: &EditOrder,
        order: &Order,
    ) -> Result<Self, Rejection> {
        let Changing { state, sale, amendment, .. } = changing;
        let before = sale.undone(&sale.progress(amendment), false);
        let (mut after, mut units, mut worth_cents) = (before.clone(), 0u64, 0u64);
        let cancelled = find_cancellable(changing, &request.remove)?;
        for &(at, removed) in &cancelled {
            let line = &order.lines[at];
            let item = state.item_since(line.item, sale.index_of(at));
            let price_cents = item.map_or(line.unit_price_cents, |item| item.price_cents);
            after[at] += removed;
            units = units.saturating_add(removed);
            worth_cents = worth_cents.saturating_add(removed.saturating_mul(price_cents));
        }
        let tax_included = order.charged.as_ref().is_some_and(|own| own.order.tax_included);
        let mut paid = sale.share_between(&before, &after);
        // An earlier goodwill lowers the refund for these units, and must not be charged again.
        if amendment.returns.iter().all(|one| one.subject.refunded.is_empty()) {
            paid = paid.at_most(changing.money_left());
        } else {
            paid = paid.minus(reduction(changing, &before, &cancelled));
        }
        let first = sale.parts.first().unwrap_or(sale).order.as_deref().unwrap_or(order);
        let all = Vec::from_iter(order.lines.iter().map(|line| line.quantity));
        let rate = match first.charged.as_ref().is_some_and(|own| own.has_line_tax()) {
            true if paid.cents > 0 => paid,
            true => sale.share_between(&vec![0; all.len()], &all),
            false => first.paid(),
        };
        let [paid, rate] = [paid, rate].map(|money| {
            money.minus(Money {
                cents: if tax_included { 0 } else { money.tax_cents },
                tax_cents: 0,
            })
        });
        Ok(Self { paid, units, worth_cents, rate, tax_included })
    }

    fn tax_on(&self, cents: u64) -> u64 {
        let rest = cents.saturating_sub(self.paid.cents);
        self.paid.tax_in(cents - rest).saturating_add(self.rate.tax_in(rest))
    }

    /// The price of some units that are worth an amount in the catalog.
    fn price(&self, units: u128, cents: u64) -> u64 {
        // The shop keeps its prices elsewhere.
        if (self.worth_cents, cents) == (0, 0) {
            return proportion(self.paid.cents, units, self.units.into());
        }
        let rest = cents.saturating_sub(self.worth_cents);
        proportion(self.paid.cents, (cents - rest).into(), self.worth_cents.into())
            .saturating_add(rest)
            // The removed item may have been marked down since.
            .min(cents.max(self.paid.cents))
    }

    /// Completes the amounts of a request. Sums are rounded, so that the lines add up to them.
    pub(super) fn charge(
        &self,
        state: &State,
        plan: &Plan,
        request: &EditOrder,
    ) -> Result<Box<Charged>, Rejection> {
        let Charges { lines: given, mut order } = request.charges.clone().unwrap_or_default();
        order.tax_included = self.tax_included;
        let (mut lines, mut totals, mut units, mut cents) = (Vec::new(), Vec::new(), 0, 0);
        for (at, line) in plan.lines.iter().enumerate() {
            let mut own = given.get(at).copied().unwrap_or_default();
            if (LineCharge { tax_cents: None, ..own }) == LineCharge::default() {
                let before = self.price(units, cents);
                units += u128::from(line.quantity);
                cents += line.quantity * line.unit_price_cents;
                own.unit_price_cents = Some(line.unit_price_cents);
                own.total_cents = Some(self.price(units, cents).saturating_sub(before));
            }
            let charged = ChargedLine::new(own, line.unit_price_cents, line.quantity);
            totals.push(u128::from(charged.total_cents(line.quantity).unwrap_or(0)));
            lines.push(charged);
        }
        if !request.has_tax && self.paid.tax_cents.max(self.rate.tax_cents) > 0 {
            let (all, mut before): (u128, _) = (totals.iter().sum(), 0);
            let taxed = all.saturating_sub(order.discount_cents.into());
            order.tax_cents = self.tax_on(taxed.try_into().map_err(|_| Rejection::Overflow)?);
            for (line, total) in lines.iter_mut().zip(totals) {
                let [from, to] =
                    [before, before + total].map(|sum| proportion(order.tax_cents, sum, all));
                (line.tax_cents, before) = (Some(to - from), before + total);
            }
        }
        charge(state, &plan.lines, lines, order)
    }
}

/// What refunds of their lines have taken off the price of removed units. The price of a whole unit
/// is no reduction: it was paid back in advance, and the new unit must not be free.
fn reduction(changing: &Changing<'_>, before: &[u64], removed: &[(usize, u64)]) -> Money {
    let of_line = |&(at, units): &(usize, u64)| {
        let mut after = before.to_vec();
        after[at] += units;
        let share = changing.sale.share_between(before, &after);
        let due = changing.refund_for([(at, units)].into_iter(), Default::default(), true).ok()?.0;
        Some(share.minus(due)).filter(|less| less.cents < share.cents / units)
    };
    let refunded = changing.amendment.returns.iter().flat_map(|one| &one.subject.refunded);
    let lines: BTreeSet<_> = refunded.map(|(at, _)| *at as usize).collect();
    let reduced = removed.iter().filter(|(at, _)| lines.contains(at));
    reduced.filter_map(of_line).fold(Money::default(), Money::plus)
}
