//! The refund for returned units, unless the shop gives another amount.
//!
//! It is the returned share of what the customer paid for the goods. The share of a line is its
//! total × returned units / sold units. A discount on the whole order, and a tax that was added to
//! the prices, are shared in the same proportion. Shipping and its share of the tax are not
//! refunded. All divisions round down, and apply to all returns together, so that the refunds add
//! up exactly once everything is returned.
//!
//! If the lines have taxes of their own, each unit refunds its share of the tax of its line.

use std::{collections::BTreeMap, sync::Arc};

use serde::{Deserialize, Serialize};

use super::{
    Amendment, Currency, ItemId, LineProgress, LogIndex, Metadata, Money, Order, OrderCharge,
    Return, money::proportion,
};
use crate::disk::{Level, level::SHIPPING_TAX};

/// The facts of a sale that a return depends on. They never change.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Sold {
    /// Log index of the sale.
    pub index: LogIndex,
    /// The lines.
    pub lines: Vec<SoldLine>,
    /// The total that the customer paid, in cents.
    pub paid_cents: u64,
    /// The total without shipping, in cents.
    pub goods_cents: u64,
}

/// A line of a [`Sold`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct SoldLine {
    /// The item's number.
    pub item: ItemId,
    /// Units sold.
    pub quantity: u64,
    /// The total of the line, in cents.
    pub total_cents: u64,
}

impl Sold {
    /// The facts of an order.
    pub fn of(order: &Order) -> Self {
        let charged = order.charged.as_deref();
        let lines = order.lines.iter().enumerate().map(|(position, line)| {
            let total_cents = match charged.and_then(|charged| charged.lines.get(position)) {
                Some(paid) => paid.total_cents(line.quantity).unwrap_or(0),
                None => line.quantity.saturating_mul(line.unit_price_cents),
            };
            SoldLine { item: line.item, quantity: line.quantity, total_cents }
        });
        let shipping_cents = charged.map_or(0, |charged| charged.order.shipping_cents);
        let paid_cents = order.paid_cents();
        Self {
            index: order.index,
            lines: lines.collect(),
            paid_cents,
            goods_cents: paid_cents.saturating_sub(shipping_cents),
        }
    }

    /// The share of an amount that these units of each line have in the totals of the lines.
    fn share_of(&self, cents: u64, units: &[u64]) -> u64 {
        let (mut all, mut share) = (0u128, 0u128);
        for (line, units) in self.lines.iter().zip(units) {
            let total = u128::from(line.total_cents);
            all = all.saturating_add(total);
            let quantity = u128::from(line.quantity.max(1));
            share = share.saturating_add(total * u128::from(*units) / quantity);
        }
        proportion(cents, share, all)
    }
}

/// The sale that a change of an order refers to.
#[derive(Debug, Default)]
pub(crate) struct Sale {
    pub(crate) sold: Sold,
    pub(crate) metadata: Metadata,
    /// `None` if the facts are from a command. Such an order has no taxes by line, and its units
    /// have left the shelf.
    pub(crate) order: Option<Arc<Order>>,
    /// The level whose rules apply to its refunds.
    pub(crate) level: Level,
    /// Whether the goods have all of an added tax, as they do below [`SHIPPING_TAX`].
    pub(crate) goods_have_all_tax: bool,
    /// The first sale and each addition, if the order has grown. Each shares its discount and its
    /// tax among its own lines.
    pub(crate) parts: Vec<Self>,
}

impl Sale {
    pub(crate) fn of(order: &Arc<Order>) -> Self {
        let (sold, metadata) = (Sold::of(order), order.metadata.clone());
        Self {
            sold,
            metadata,
            order: Some(Arc::clone(order)),
            level: Level::FIRST,
            goods_have_all_tax: false,
            parts: Vec::new(),
        }
    }

    /// The same sale for an entry that is applied at a level.
    pub(crate) fn at_level(self, level: Level) -> Self {
        let parts = self.parts.into_iter().map(|part| part.at_level(level)).collect();
        Self { level, goods_have_all_tax: level < SHIPPING_TAX, parts, ..self }
    }

    /// The sale of an order with the lines that it has got since.
    #[inline]
    pub(crate) fn with(order: &Arc<Order>, amendment: &Amendment) -> Self {
        let Some(growth) = &amendment.growth else { return Self::of(order) };
        let mut sale = Self::of(&growth.applied_to(order));
        if !amendment.additions().is_empty() {
            sale.parts.push(Self::of(order));
            sale.parts
                .extend(amendment.additions().iter().map(|one| Self::of(&one.as_order(order))));
        }
        sale
    }

    /// The parts, each with the position of its first line.
    fn placed_parts(&self) -> impl Iterator<Item = (usize, &Self)> {
        self.parts.iter().scan(0, |next, part| {
            Some((std::mem::replace(next, *next + part.sold.lines.len()), part))
        })
    }

    /// The log index at which a line was sold.
    pub(crate) fn index_of(&self, position: usize) -> LogIndex {
        let part = self.placed_parts().take_while(|(first, _)| *first <= position).last();
        part.map_or(self, |(_, part)| part).sold.index
    }

    pub(crate) fn currency(&self) -> Option<Currency> {
        self.order.as_ref()?.currency
    }

    /// Whether a line has taken units from the stock.
    pub(crate) fn is_tracked(&self, position: usize) -> bool {
        self.order.as_ref().is_none_or(|order| !order.lines[position].is_untracked)
    }

    /// Whether the units of a line leave the shelf by shipments.
    pub(crate) fn ships(&self, position: usize) -> bool {
        self.order
            .as_ref()
            .is_some_and(|order| order.commits && order.lines[position].needs_shipment())
    }

    /// Whether a cancellation undoes a line although the customer keeps shipped units. It does not
    /// undo a download or postage.
    pub(crate) fn is_cancellable(&self, position: usize) -> bool {
        let commits = self.order.as_ref().is_some_and(|order| order.commits);
        self.ships(position) || commits && self.is_tracked(position)
    }

    pub(crate) fn progress(&self, amendment: &Amendment) -> Vec<LineProgress> {
        amendment.progress(self.sold.lines.iter().map(|line| line.item))
    }

    /// The units of a line that a cancellation gives back to the stock.
    pub(crate) fn cancelled_units(&self, position: usize, progress: &LineProgress) -> u64 {
        let kept = if self.ships(position) { progress.shipped } else { progress.returned };
        self.sold.lines[position].quantity.saturating_sub(kept).saturating_sub(progress.cancelled)
    }

    /// The units of each line that were returned or cancelled.
    pub(crate) fn undone(&self, progress: &[LineProgress], is_cancelled: bool) -> Vec<u64> {
        let units = |(at, line): (usize, &LineProgress)| {
            let rest = if is_cancelled && self.is_cancellable(at) {
                self.cancelled_units(at, line)
            } else {
                0
            };
            line.returned.saturating_add(line.cancelled).saturating_add(rest)
        };
        progress.iter().enumerate().map(units).collect()
    }

    /// The units of each item that the customer has or will get.
    pub(crate) fn kept_units(
        &self,
        amendment: &Amendment,
        is_cancelled: bool,
    ) -> BTreeMap<ItemId, u64> {
        let mut kept: BTreeMap<ItemId, u64> = BTreeMap::new();
        for (at, (line, progress)) in
            self.sold.lines.iter().zip(self.progress(amendment)).enumerate()
        {
            let cancelled = if is_cancelled { self.cancelled_units(at, &progress) } else { 0 };
            let undone = [progress.returned, progress.cancelled, cancelled];
            let units = undone.into_iter().fold(line.quantity, u64::saturating_sub);
            let sum = kept.entry(line.item).or_default();
            *sum = sum.saturating_add(units);
        }
        kept
    }

    pub(super) fn paid(&self) -> Money {
        let untaxed = Money { cents: self.sold.paid_cents, tax_cents: 0 };
        self.order.as_ref().map_or(untaxed, |order| order.paid())
    }

    /// The payment without these refunds.
    pub(crate) fn left_after<'a>(&self, returns: impl Iterator<Item = &'a Return>) -> Money {
        let first = self.parts.first().unwrap_or(self).paid();
        returns.fold(self.paid(), |left, one| left.minus(one.refund(first)))
    }

    /// The payment without all refunds so far.
    pub(crate) fn left(&self, amendment: &Amendment, is_cancelled: bool) -> Money {
        let left = self.left_after(amendment.returns.iter());
        match amendment.cancel_refund {
            // A cancellation from before the journal has refunded all that was left.
            None if is_cancelled => Money::default(),
            refund => left.minus(refund.unwrap_or_default()),
        }
    }

    /// The refund for the units by which `after` exceeds `before`.
    pub(crate) fn share_between(&self, before: &[u64], after: &[u64]) -> Money {
        self.share(after).minus(self.share(before))
    }

    /// What the customer has paid for each line, and then for the shipping.
    pub(crate) fn values(&self) -> Vec<Money> {
        if !self.parts.is_empty() {
            let (mut values, mut shipping) = (Vec::new(), Money::default());
            for part in &self.parts {
                values.extend(part.values());
                shipping = shipping.plus(values.pop().unwrap_or_default());
            }
            values.push(shipping);
            return values;
        }
        let lines = &self.sold.lines;
        let goods = self.share(&lines.iter().map(|line| line.quantity).collect::<Vec<_>>());
        let charged = self.order.as_ref().and_then(|order| order.charged.as_deref());
        let own_tax = |at: usize| {
            let tax_cents =
                charged.and_then(|charged| charged.lines.get(at)?.tax_cents).unwrap_or(0);
            let is_added = charged.is_some_and(|charged| !charged.order.tax_included);
            Money { cents: if is_added { tax_cents } else { 0 }, tax_cents }
        };
        let shared = (0..lines.len()).map(own_tax).fold(goods, Money::minus);
        let all: u128 = lines.iter().map(|line| u128::from(line.total_cents)).sum();
        let (mut values, mut before) = (Vec::with_capacity(lines.len() + 1), 0);
        for (at, line) in lines.iter().enumerate() {
            let after = before + u128::from(line.total_cents);
            values.push(shared.part(after, all).minus(shared.part(before, all)).plus(own_tax(at)));
            before = after;
        }
        values.push(self.paid().minus(goods));
        values
    }

    /// The refund for these units of each line in total.
    fn share(&self, units: &[u64]) -> Money {
        if !self.parts.is_empty() {
            let shares = self.placed_parts().map(|(first, part)| part.share(&units[first..]));
            return shares.fold(Money::default(), Money::plus);
        }
        let sold = &self.sold;
        let Some(charged) = self.order.as_ref().and_then(|order| order.charged.as_deref()) else {
            return Money { cents: sold.share_of(sold.goods_cents, units), tax_cents: 0 };
        };
        let (tax_cents, is_included) = (charged.order.tax_cents, charged.order.tax_included);
        if !charged.has_line_tax() {
            if is_included {
                let cents = sold.share_of(sold.goods_cents, units);
                return Money { cents, tax_cents: self.paid().tax_in(cents) };
            }
            let shipping_tax_cents = self.added_tax_on_shipping(charged.order);
            return Money {
                cents: sold.share_of(sold.goods_cents.saturating_sub(shipping_tax_cents), units),
                tax_cents: sold.share_of(tax_cents - shipping_tax_cents, units),
            };
        }
        let of_lines = charged.lines.iter().zip(&sold.lines).zip(units);
        let of_lines = of_lines.map(|((charged, line), units)| {
            proportion(charged.tax_cents.unwrap_or(0), (*units).into(), line.quantity.into())
        });
        let of_lines = of_lines.fold(0, u64::saturating_add);
        let cents = match is_included {
            true => sold.share_of(sold.goods_cents, units),
            false => {
                let net = sold.share_of(sold.goods_cents.saturating_sub(tax_cents), units);
                net.saturating_add(of_lines)
            }
        };
        Money { cents, tax_cents: of_lines }
    }

    /// Without taxes by line, goods and shipping have the same rate. Of a tax of 20.90 on goods for
    /// 100.00 and shipping for 10.00, the shipping has 1.90.
    fn added_tax_on_shipping(&self, charge: OrderCharge) -> u64 {
        if self.goods_have_all_tax {
            return 0;
        }
        let net_cents = self.sold.paid_cents.saturating_sub(charge.tax_cents);
        // The discount may have paid for a part of the shipping.
        let shipping_cents = charge.shipping_cents.min(net_cents);
        proportion(charge.tax_cents, shipping_cents.into(), net_cents.into())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sold(lines: &[(u64, u64)], goods_cents: u64) -> Sold {
        let lines = (1..).zip(lines).map(|(item, &(quantity, total_cents))| SoldLine {
            item,
            quantity,
            total_cents,
        });
        Sold { lines: lines.collect(), paid_cents: goods_cents + 490, goods_cents, index: 1 }
    }

    fn refund(sold: &Sold, returned: [u64; 2]) -> u64 {
        sold.share_of(sold.goods_cents, &returned)
    }

    #[test]
    fn refund_is_the_returned_share_of_the_line() {
        let sold = sold(&[(3, 1000), (1, 500)], 1500);
        let refunds = [[0, 0], [1, 0], [2, 0], [3, 0], [0, 1], [3, 1]];
        assert_eq!(refunds.map(|one| refund(&sold, one)), [0, 333, 666, 1000, 500, 1500]);
    }

    #[test]
    fn refund_has_a_share_of_discount_and_tax() {
        // 1500 cents of goods, of which the customer paid 1350.
        let reduced = sold(&[(2, 1000), (1, 500)], 1350);
        assert_eq!(refund(&reduced, [1, 0]), 450);
        assert_eq!(refund(&reduced, [2, 1]), 1350);
        let free = sold(&[(2, 0)], 0);
        assert_eq!(refund(&free, [1, 0]), 0);
    }

    #[test]
    fn refund_of_impossible_amounts_does_not_overflow() {
        let huge = sold(&[(1, u64::MAX), (1, u64::MAX)], u64::MAX - 490);
        assert_eq!(refund(&huge, [u64::MAX, 0]), 1 << 63);
    }
}
