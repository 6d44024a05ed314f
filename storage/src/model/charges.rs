//! The amounts that a shop charges for an order, beside the prices of the catalog.
//!
//! The store has no rules for discounts, shipping or taxes. It records the amounts that the shop
//! gives, and checks that they add up:
//!
//! - line total = quantity × unit price − discount of the line
//! - order total = sum of the line totals − discount of the order + shipping + tax, unless the
//!   prices include the tax
//! - tax of the order = sum of the taxes of its lines, if they have any, + the tax on shipping

use serde::{Deserialize, Serialize};

use super::{ItemId, OrderLine, Rejection};
use crate::disk::Since;

/// The amounts in a request.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Charges {
    /// One for each line of the request, in the same order.
    pub lines: Vec<LineCharge>,
    /// The amounts of the whole order.
    pub order: OrderCharge,
}

/// The amounts of a line in a request.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LineCharge {
    /// Price of a unit in cents; `None` for that of the catalog or of the reservation.
    pub unit_price_cents: Option<u64>,
    /// Discount on all units of the line together, in cents.
    pub discount_cents: u64,
    /// Tax on all units of the line together, in cents. It is part of the tax of the order.
    #[serde(with = "Since::<8>")]
    pub tax_cents: Option<u64>,
    /// In place of the discount: the total of the line, in cents.
    #[serde(with = "Since::<14>")]
    pub total_cents: Option<u64>,
}

/// The amounts of a whole order.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct OrderCharge {
    /// Discount on the order, in cents.
    pub discount_cents: u64,
    /// Shipping, in cents.
    pub shipping_cents: u64,
    /// Tax, in cents.
    pub tax_cents: u64,
    /// Whether the prices include the tax. It is not added to the total then.
    pub tax_included: bool,
}

/// The amounts of an order, as they were charged.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Charged {
    /// One for each line of the order, in the same order.
    pub lines: Vec<ChargedLine>,
    /// The amounts of the whole order.
    pub order: OrderCharge,
    /// The total that the customer pays, in cents.
    pub total_cents: u64,
}

/// The amounts of a line of an order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct ChargedLine {
    /// Price of a unit in cents.
    pub unit_price_cents: u64,
    /// Discount on all units of the line together, in cents.
    pub discount_cents: u64,
    /// Tax on all units of the line together, in cents. It is part of the tax of the order.
    #[serde(with = "Since::<8>")]
    pub tax_cents: Option<u64>,
}

impl Charged {
    /// Adds up the amounts for these lines of an order.
    pub(crate) fn new(
        sold: &[OrderLine],
        lines: Vec<ChargedLine>,
        order: OrderCharge,
    ) -> Result<Self, Rejection> {
        let mut sum = 0u64;
        for (sold, line) in sold.iter().zip(&lines) {
            let price = sold.quantity.checked_mul(line.unit_price_cents);
            let price = price.ok_or(Rejection::Overflow)?;
            let total = subtract(price, line.discount_cents, Some(sold.item))?;
            sum = sum.checked_add(total).ok_or(Rejection::Overflow)?;
        }
        let tax = if order.tax_included { 0 } else { order.tax_cents };
        let sum = sum.checked_add(order.shipping_cents).and_then(|sum| sum.checked_add(tax));
        // The discount may pay for the shipping, too.
        let total_cents = subtract(sum.ok_or(Rejection::Overflow)?, order.discount_cents, None)?;
        Ok(Self { lines, order, total_cents })
    }

    /// Whether a line has a tax of its own.
    pub(crate) fn has_line_tax(&self) -> bool {
        self.lines.iter().any(|line| line.tax_cents.is_some())
    }

    /// Refuses a tax above the amount that includes it: that of a line, or of the order.
    pub(crate) fn check_tax(&self, sold: &[OrderLine]) -> Result<(), Rejection> {
        let check = |item, tax_cents, amount_cents| match tax_cents <= amount_cents {
            true => Ok(()),
            false => Err(Rejection::TaxTooHigh { item, tax_cents, amount_cents }),
        };
        let mut left_cents = self.order.tax_cents;
        for (sold, line) in sold.iter().zip(&self.lines) {
            let tax_cents = line.tax_cents.unwrap_or(0);
            let total = line.total_cents(sold.quantity).filter(|_| self.order.tax_included);
            check(Some(sold.item), tax_cents, left_cents.min(total.unwrap_or(u64::MAX)))?;
            left_cents -= tax_cents;
        }
        match self.order.tax_included {
            true => check(None, self.order.tax_cents, self.total_cents),
            false => Ok(()),
        }
    }
}

/// Subtracts the discount on a line, or on the order.
fn subtract(
    amount_cents: u64,
    discount_cents: u64,
    item: Option<ItemId>,
) -> Result<u64, Rejection> {
    let rest = amount_cents.checked_sub(discount_cents);
    rest.ok_or(Rejection::DiscountTooHigh { item, discount_cents, amount_cents })
}

impl ChargedLine {
    /// The amounts of a line. A unit has the usual price, unless the request has another one.
    /// With a total it has the lowest price that reaches it, unless the request has a higher one.
    pub(crate) fn new(charge: LineCharge, usual_cents: u64, units: u64) -> Self {
        let LineCharge { unit_price_cents, discount_cents, tax_cents, total_cents } = charge;
        let Some(total_cents) = total_cents else {
            let unit_price_cents = unit_price_cents.unwrap_or(usual_cents);
            return Self { unit_price_cents, discount_cents, tax_cents };
        };
        let unit_price_cents =
            total_cents.div_ceil(units.max(1)).max(unit_price_cents.unwrap_or(0));
        // `Charged::new` refuses a product that overflows.
        let discount_cents = unit_price_cents.saturating_mul(units).saturating_sub(total_cents);
        Self { unit_price_cents, discount_cents, tax_cents }
    }

    /// Adds the units of another line. All units get the higher price, and the difference becomes a
    /// discount, so that the total is the sum of both totals. `None` if that overflows.
    pub(crate) fn add(&mut self, units: u64, other: Self, other_units: u64) -> Option<()> {
        let unit_price_cents = self.unit_price_cents.max(other.unit_price_cents);
        let discount = |line: Self, units: u64| {
            let difference = units.checked_mul(unit_price_cents - line.unit_price_cents)?;
            difference.checked_add(line.discount_cents)
        };
        let discount_cents = discount(*self, units)?.checked_add(discount(other, other_units)?)?;
        let tax_cents = match (self.tax_cents, other.tax_cents) {
            (Some(one), Some(other)) => Some(one.checked_add(other)?),
            (one, other) => one.or(other),
        };
        *self = Self { unit_price_cents, discount_cents, tax_cents };
        Some(())
    }

    /// The total of the line. `None` if a damaged record has impossible amounts.
    pub fn total_cents(&self, quantity: u64) -> Option<u64> {
        quantity.checked_mul(self.unit_price_cents)?.checked_sub(self.discount_cents)
    }
}

/// Refuses a total that the client does not expect.
pub(crate) fn check_total(expected_cents: Option<u64>, total_cents: u64) -> Result<(), Rejection> {
    match expected_cents {
        Some(expected_cents) if expected_cents != total_cents => {
            Err(Rejection::TotalMismatch { expected_cents, total_cents })
        }
        Some(_) | None => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sold(quantities: &[u64]) -> Vec<OrderLine> {
        let line = |(item, quantity): (u64, &u64)| OrderLine {
            item,
            title: "T".into(),
            quantity: *quantity,
            unit_price_cents: 1,
            ..OrderLine::default()
        };
        (1..).zip(quantities).map(line).collect()
    }

    fn line(unit_price_cents: u64, discount_cents: u64) -> ChargedLine {
        ChargedLine { unit_price_cents, discount_cents, tax_cents: None }
    }

    #[test]
    fn total_follows_the_stated_rule() {
        let order = OrderCharge {
            discount_cents: 100,
            shipping_cents: 490,
            tax_cents: 70,
            tax_included: false,
        };
        let total = |order| {
            let lines = vec![line(500, 50), line(7, 0)];
            Charged::new(&sold(&[2, 3]), lines, order).map(|charged| charged.total_cents)
        };
        assert_eq!(total(order), Ok(950 + 21 - 100 + 490 + 70));
        assert_eq!(total(OrderCharge { tax_included: true, ..order }), Ok(950 + 21 - 100 + 490));
        assert_eq!(total(OrderCharge { discount_cents: 1531, ..order }), Ok(0));
        let refused =
            Rejection::DiscountTooHigh { item: None, discount_cents: 1532, amount_cents: 1531 };
        assert_eq!(total(OrderCharge { discount_cents: 1532, ..order }), Err(refused));
        let huge = OrderCharge { shipping_cents: u64::MAX, ..order };
        assert_eq!(total(huge), Err(Rejection::Overflow));
    }

    #[test]
    fn discount_above_line_price_is_refused() {
        let charge = |price, discount| {
            Charged::new(&sold(&[2]), vec![line(price, discount)], OrderCharge::default())
        };
        assert_eq!(charge(500, 1000).unwrap().total_cents, 0);
        let refused =
            Rejection::DiscountTooHigh { item: Some(1), discount_cents: 1001, amount_cents: 1000 };
        assert_eq!(charge(500, 1001), Err(refused));
        assert_eq!(charge(u64::MAX, 0), Err(Rejection::Overflow));
    }

    #[test]
    fn lines_of_one_item_keep_their_total() {
        for (one, other) in [
            (line(500, 0), line(500, 30)),
            (line(500, 10), line(300, 20)),
            (line(300, 0), line(500, 1)),
        ] {
            let mut both = one;
            both.add(2, other, 3).unwrap();
            let total = one.total_cents(2).unwrap() + other.total_cents(3).unwrap();
            assert_eq!(both.total_cents(5), Some(total), "{one:?} {other:?}");
            assert_eq!(both.unit_price_cents, 500);
        }
        assert_eq!(line(u64::MAX, 0).add(1, line(0, 0), 2), None);
    }
}
