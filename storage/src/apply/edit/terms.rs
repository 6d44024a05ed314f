//! The amounts of added units that a request leaves out.
//!
//! As far as the units are worth the removed ones, they cost what those did, so a swap of sizes
//! keeps its discount. The rest has the prices of the catalog, or a free gift could be swapped for
//! anything. The tax has the rate of the removed units, or else that of the order.

use crate::{
    apply::{
        cancel::find_cancellable,
        changing::Changing,
        orders::{Plan, charge},
    },
    model::{
        Charged, ChargedLine, Charges, EditOrder, LineCharge, Money, Order, Rejection, proportion,
    },
    state::State,
};

pub(super) struct Terms {
    /// What the customer has paid for the removed units, without a tax that was added.
    paid_cents: u64,
    /// Their number, and their present price in the catalog.
    units: u64,
    worth_cents: u64,
    /// A price of that kind, and the tax for it.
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
        for (at, removed) in find_cancellable(changing, &request.remove)? {
            let line = &order.lines[at];
            let item = state.item_since(line.item, sale.index_of(at));
            let price_cents = item.map_or(line.unit_price_cents, |item| item.price_cents);
            after[at] += removed;
            units = units.saturating_add(removed);
            worth_cents = worth_cents.saturating_add(removed.saturating_mul(price_cents));
        }
        let tax_included = order.charged.as_ref().is_some_and(|own| own.order.tax_included);
        let all = Vec::from_iter(order.lines.iter().map(|line| line.quantity));
        let [paid, goods] =
            [(&before, &after), (&vec![0; all.len()], &all)].map(|(before, after)| {
                let money = sale.share_between(before, after);
                money.minus(Money {
                    cents: if tax_included { 0 } else { money.tax_cents },
                    tax_cents: 0,
                })
            });
        let rate = if paid.cents > 0 { paid } else { goods };
        Ok(Self { paid_cents: paid.cents, units, worth_cents, rate, tax_included })
    }

    /// The price of some units that are worth an amount in the catalog.
    fn price(&self, units: u128, cents: u64) -> u64 {
        // The shop keeps its prices elsewhere.
        if (self.worth_cents, cents) == (0, 0) {
            return proportion(self.paid_cents, units, self.units.into());
        }
        let rest = cents.saturating_sub(self.worth_cents);
        proportion(self.paid_cents, (cents - rest).into(), self.worth_cents.into())
            .saturating_add(rest)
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
            if (LineCharge { tax_cents: None, ..own }) == LineCharge::default()
                && order.discount_cents == 0
            {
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
        if !request.has_tax && self.rate.tax_cents > 0 {
            let (all, mut before): (u128, _) = (totals.iter().sum(), 0);
            let taxed = all.saturating_sub(order.discount_cents.into());
            order.tax_cents = proportion(self.rate.tax_cents, taxed, self.rate.cents.into());
            for (line, total) in lines.iter_mut().zip(totals) {
                let [from, to] =
                    [before, before + total].map(|sum| proportion(order.tax_cents, sum, all));
                (line.tax_cents, before) = (Some(to - from), before + total);
            }
        }
        charge(state, &plan.lines, lines, order)
    }
}
