//! Payments and refunds: an amount with its tax, and its reason.

use serde::{Deserialize, Serialize};

use super::{OrderId, Rejection};

/// An amount with its tax.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Money {
    /// The amount, in cents.
    pub cents: u64,
    /// The tax in it, in cents.
    pub tax_cents: u64,
}

impl Money {
    pub(crate) fn plus(self, other: Self) -> Self {
        let cents = self.cents.saturating_add(other.cents);
        Self { cents, tax_cents: self.tax_cents.saturating_add(other.tax_cents) }
    }

    pub(crate) fn minus(self, other: Self) -> Self {
        let cents = self.cents.saturating_sub(other.cents);
        Self { cents, tax_cents: self.tax_cents.saturating_sub(other.tax_cents) }
    }

    /// Amount and tax × `part` / `whole`, rounded down.
    pub(crate) fn part(self, part: u128, whole: u128) -> Self {
        let [cents, tax_cents] =
            [self.cents, self.tax_cents].map(|cents| proportion(cents, part, whole));
        Self { cents, tax_cents }
    }

    /// The lower amount with the lower tax.
    pub(crate) fn at_most(self, limit: Self) -> Self {
        Self { cents: self.cents.min(limit.cents), tax_cents: self.tax_cents.min(limit.tax_cents) }
    }

    /// The tax in a part of the amount, in proportion.
    pub(crate) fn tax_in(self, cents: u64) -> u64 {
        proportion(self.tax_cents, cents.into(), self.cents.into())
    }

    /// A refund from this rest of a payment: the amounts of the request, or else those of the
    /// `share`, as far as they are left.
    pub(crate) fn refund(self, amounts: RefundAmounts, share: Self) -> Result<Self, Rejection> {
        let cents = amounts.cents.unwrap_or(share.cents.min(self.cents));
        let Some(rest) = self.cents.checked_sub(cents) else {
            return Err(Rejection::RefundTooHigh { refund_cents: cents, left_cents: self.cents });
        };
        // The last refund has all the tax that is left.
        let most = if rest == 0 { self.tax_cents } else { self.tax_cents.min(cents) };
        let tax_cents = match amounts.tax_cents {
            Some(tax_cents) if tax_cents > most => {
                return Err(Rejection::TaxTooHigh { item: None, tax_cents, amount_cents: most });
            }
            Some(tax_cents) => tax_cents,
            None => {
                let usual = if share.cents > 0 { share } else { self }.tax_in(cents);
                usual.max(self.tax_cents.saturating_sub(rest)).min(most)
            }
        };
        Ok(Self { cents, tax_cents })
    }
}

/// `cents` × `part` / `whole`, rounded down; 0 if the whole is.
pub(crate) fn proportion(cents: u64, part: u128, whole: u128) -> u64 {
    let share = u128::from(cents).saturating_mul(part).checked_div(whole);
    share.map_or(0, |cents| u64::try_from(cents).unwrap_or(u64::MAX))
}

/// The amounts of a refund in a request. `None` for one that follows from the sale.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RefundAmounts {
    /// The refunded amount, in cents.
    pub cents: Option<u64>,
    /// The tax in it, in cents.
    pub tax_cents: Option<u64>,
}

impl RefundAmounts {
    /// A request for these amounts.
    pub fn new(cents: Option<u64>, tax_cents: Option<u64>) -> Self {
        Self { cents, tax_cents }
    }
}

/// The reason of a payment.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum EntryKind {
    /// The customer pays an order.
    Sale,
    /// The shop refunds returned units. The number is that among the returns of the order.
    Return(u32),
    /// The shop refunds an amount without goods. It is numbered with the returns.
    Refund(u32),
    /// The shop refunds a cancelled order.
    Cancellation,
}

impl EntryKind {
    /// The kind of the return with this number.
    pub fn of_return(number: u32, has_goods: bool) -> Self {
        if has_goods { Self::Return(number) } else { Self::Refund(number) }
    }

    /// The name in the API.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Sale => "sale",
            Self::Return(_) => "return",
            Self::Refund(_) => "refund",
            Self::Cancellation => "cancellation",
        }
    }

    /// The identity of the row of this kind for an order. Equal on all replicas, and never reused.
    pub fn id(self, order: OrderId) -> String {
        match self {
            Self::Sale | Self::Cancellation => format!("{}-{order}", self.as_str()),
            Self::Return(number) | Self::Refund(number) => {
                format!("{}-{order}-{number}", self.as_str())
            }
        }
    }
}
