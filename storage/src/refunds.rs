//! The refund for returned units, unless the shop gives another amount.
//!
//! It is the returned share of what the customer paid for the goods. The share of a line is its
//! total × returned units / sold units. A discount on the whole order, and a tax that was added to
//! the prices, are shared in the same proportion. Shipping is not refunded. All divisions round
//! down, and apply to all returns together, so that the refunds add up exactly once everything is
//! returned.

use serde::{Deserialize, Serialize};

use crate::{
    ids::{ItemId, LogIndex},
    orders::Order,
};

/// The facts of a sale that a return depends on. They never change.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Sold {
    /// Log index of the sale.
    pub index: LogIndex,
    /// The lines: one for each item.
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

    /// The sold units of an item.
    pub(crate) fn quantity(&self, item: ItemId) -> u64 {
        self.lines.iter().find(|line| line.item == item).map_or(0, |line| line.quantity)
    }

    /// The refund in cents, if this number of units of each item is returned in total.
    pub(crate) fn refund_cents(&self, returned: impl Fn(ItemId) -> u64) -> u64 {
        let (mut all, mut share) = (0u128, 0u128);
        for line in &self.lines {
            let total = u128::from(line.total_cents);
            all = all.saturating_add(total);
            let quantity = u128::from(line.quantity.max(1));
            share = share.saturating_add(total * u128::from(returned(line.item)) / quantity);
        }
        let refund = u128::from(self.goods_cents).saturating_mul(share).checked_div(all);
        refund.map_or(0, |cents| u64::try_from(cents).unwrap_or(u64::MAX))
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
        sold.refund_cents(|item| if item == 1 { returned[0] } else { returned[1] })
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
