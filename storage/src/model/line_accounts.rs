//! What has been paid back for each line of an order, and for its shipping.
//!
//! A shop may move goods and money in separate steps, in either sequence. These accounts keep the
//! second step from paying again. They are derived from the returns, and never stored.

use super::{Amendment, LogIndex, Money, RefundSubject, Rejection, Sale, money::proportion};
use crate::disk::level::KEPT_REFUNDS;

/// One line, or the shipping as a line of one unit.
struct Account {
    quantity: u64,
    /// What the customer has paid for all units.
    value: Money,
    /// Returned and cancelled units.
    undone: u64,
    refunded: Money,
    /// The units that the customer had at the last refund of this line, and still has.
    kept: u64,
}

impl Account {
    fn value_of(&self, units: u64) -> Money {
        self.value.part(units.min(self.quantity).into(), self.quantity.into())
    }

    /// The value of the units that follow some others.
    fn value_after(&self, others: u64, units: u64) -> Money {
        self.value_of(others.saturating_add(units)).minus(self.value_of(others))
    }

    /// What the shop owes if further units are undone.
    fn due_for_goods(&self, units: u64) -> Money {
        let unrefunded = self.value_of(self.undone.saturating_add(units)).minus(self.refunded);
        self.value_after(self.undone, units).at_most(unrefunded)
    }

    /// What it owes for cancelled units, if earlier refunds were for units that the customer keeps.
    fn due_for_unshipped(&self, units: u64) -> Money {
        let all = self.undone.saturating_add(self.kept).saturating_add(units);
        self.value_after(self.undone, units).at_most(self.value_of(all).minus(self.refunded))
    }

    /// The most units whose value has been refunded.
    fn settled(&self) -> u64 {
        let scaled = (u128::from(self.refunded.cents) + 1) * u128::from(self.quantity);
        proportion(1, scaled.saturating_sub(1), self.value.cents.into())
    }

    /// What the shop owes if it pays back units, beginning with one that it has paid back in part.
    fn due_for_money(&self, units: u64) -> Money {
        self.value_of(self.settled().saturating_add(units)).minus(self.refunded)
    }

    /// How much more it owes if it means other units than that one.
    fn due_besides(&self, units: u64) -> Money {
        let whole =
            self.value_after(self.settled(), units).at_most(self.value.minus(self.refunded));
        whole.minus(self.due_for_money(units))
    }
}

/// The accounts of an order, by position. The last one is that of the shipping.
struct Accounts(Vec<Account>);

/// Units by the position of their account.
type Units = Vec<(usize, u64)>;
type Amount = fn(&Account, u64) -> Money;

impl Accounts {
    fn of(sale: &Sale, amendment: &Amendment) -> Self {
        let lines = &sale.sold.lines;
        let values = lines.iter().map(|line| line.quantity).chain([1]).zip(sale.values());
        let open = |(quantity, value)| Account {
            quantity,
            value,
            undone: 0,
            kept: 0,
            refunded: Money::default(),
        };
        let mut accounts = Self(values.map(open).collect());
        let mut cancellation = amendment.cancel_refund.map(|money| {
            let progress = sale.progress(amendment);
            (added(&sale.undone(&progress, false), &sale.undone(&progress, true)), money)
        });
        let mut returned = vec![0u64; lines.len()];
        for one in &amendment.returns {
            if let Some((units, money)) = cancellation.take_if(|_| one.subject.follows_cancellation)
            {
                accounts.cancel(&units, money);
            }
            let goods: Units = one.by_position(lines.iter().map(|line| line.item)).collect();
            let money = one.refund(sale.paid());
            accounts.cancel(&positions(&one.subject.cancelled), money);
            accounts.undo(&goods, money, Account::due_for_goods);
            for (at, units) in goods {
                returned[at] += units;
                accounts.0[at].kept = accounts.0[at].kept.saturating_sub(units);
            }
            if sale.level >= KEPT_REFUNDS && !one.subject.refunded.is_empty() {
                let shipped = shipped_before(amendment, one.index, lines.len());
                for (at, _) in positions(&one.subject.refunded) {
                    accounts.0[at].kept = shipped[at].saturating_sub(returned[at]);
                }
            }
            accounts.pay(&accounts.named_by(&one.subject), money);
        }
        if let Some((units, money)) = cancellation {
            accounts.cancel(&units, money);
        }
        accounts
    }

    fn named_by(&self, subject: &RefundSubject) -> Units {
        let mut units = positions(&subject.refunded);
        units.extend(subject.has_shipping.then_some((self.0.len() - 1, 1)));
        units
    }

    fn sum(&self, units: &Units, amount: Amount) -> Money {
        units
            .iter()
            .map(|&(at, units)| amount(&self.0[at], units))
            .fold(Money::default(), Money::plus)
    }

    /// Books goods. Any refund settles them, because the shop may keep a fee. Without one, their
    /// money is still to follow.
    fn undo(&mut self, units: &Units, money: Money, due: Amount) {
        for &(at, units) in units {
            let account = &mut self.0[at];
            if money.cents > 0 {
                account.refunded = account.refunded.plus(due(account, units));
            }
            account.undone += units;
        }
    }

    /// Books cancelled units. Their refund shows which units the earlier ones were for.
    fn cancel(&mut self, units: &Units, money: Money) {
        let is_more = money.cents > self.sum(units, Account::due_for_goods).cents;
        self.undo(
            units,
            money,
            if is_more { Account::due_for_unshipped } else { Account::due_for_goods },
        );
    }

    /// Books a refund in proportion to what was due. Anything above that is goodwill.
    fn pay(&mut self, units: &Units, money: Money) {
        let (due, besides) =
            (self.sum(units, Account::due_for_money), self.sum(units, Account::due_besides));
        for &(at, units) in units {
            let account = &mut self.0[at];
            let first = share(money, account.due_for_money(units), due);
            let second = share(money.minus(due), account.due_besides(units), besides);
            account.refunded = account.refunded.plus(first).plus(second);
        }
    }
}

/// The share that one debt among `all` has in a payment, but no more than that debt.
fn share(paid: Money, own: Money, all: Money) -> Money {
    let cents = proportion(paid.cents, own.cents.into(), all.cents.into());
    let tax_cents = proportion(paid.tax_cents, own.tax_cents.into(), all.tax_cents.into());
    Money { cents, tax_cents }.at_most(own)
}

/// The units of each line that were shipped before a log index.
fn shipped_before(amendment: &Amendment, index: LogIndex, lines: usize) -> Vec<u64> {
    let mut shipped = vec![0; lines];
    let earlier = amendment.valid_shipments().filter(|one| one.index < index);
    earlier.flat_map(|one| &one.lines).for_each(|&(at, units)| shipped[at as usize] += units);
    shipped
}

fn positions(lines: &[(u32, u64)]) -> Units {
    lines.iter().map(|&(at, units)| (at as usize, units)).collect()
}

fn added(before: &[u64], after: &[u64]) -> Units {
    after
        .iter()
        .zip(before)
        .map(|(after, before)| after.saturating_sub(*before))
        .enumerate()
        .collect()
}

impl Sale {
    /// The refund for the undone units by which `after` exceeds `before`: their share, without
    /// what was paid back for them in advance.
    pub(crate) fn due_for_goods(
        &self,
        amendment: &Amendment,
        before: &[u64],
        after: &[u64],
    ) -> Money {
        if amendment.returns.iter().any(|one| !one.subject.refunded.is_empty()) {
            let (accounts, units) = (Accounts::of(self, amendment), added(before, after));
            let due = accounts.sum(&units, Account::due_for_goods);
            if due != accounts.sum(&units, |line, units| line.value_after(line.undone, units)) {
                return due;
            }
        }
        self.share_between(before, after)
    }

    /// Like [`due_for_goods`](Self::due_for_goods) for a cancellation. A reduction was for the
    /// units that the customer had. The price of a whole unit may have been for either, so the shop
    /// must give the amount.
    pub(crate) fn due_for_unshipped(
        &self,
        amendment: &Amendment,
        (before, after): (&[u64], &[u64]),
        given_cents: Option<u64>,
    ) -> Result<Money, Rejection> {
        let least = self.due_for_goods(amendment, before, after);
        if amendment.shipments.is_empty() || given_cents.is_some_and(|cents| cents <= least.cents) {
            return Ok(least);
        }
        let (accounts, mut most, mut is_unclear) = (Accounts::of(self, amendment), least, false);
        for (at, units) in added(before, after) {
            let line = &accounts.0[at];
            let further = line.due_for_unshipped(units).minus(line.due_for_goods(units));
            is_unclear |= further.cents >= line.value_of(1).cents.max(1);
            most = most.plus(further);
        }
        match is_unclear && given_cents.is_none() {
            true => {
                Err(Rejection::RefundUnclear { least_cents: least.cents, most_cents: most.cents })
            }
            false => Ok(most),
        }
    }

    /// What is still unrefunded of the units and the shipping that a refund names. If the shop
    /// gives the amount, it may mean any units of these lines.
    pub(crate) fn due_for_money(
        &self,
        amendment: &Amendment,
        subject: &RefundSubject,
        given_cents: Option<u64>,
    ) -> Money {
        let accounts = Accounts::of(self, amendment);
        let units = accounts.named_by(subject);
        let due = accounts.sum(&units, Account::due_for_money);
        match given_cents > Some(due.cents) {
            true => due.plus(accounts.sum(&units, Account::due_besides)),
            false => due,
        }
    }
}
