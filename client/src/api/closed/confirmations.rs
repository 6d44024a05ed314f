//! The first body of a confirmation.

use serde::{Deserialize, Serialize};

use crate::api::object;

/// `POST /v1/reservations/{id}/confirm`: the amounts that the shop charges. Without them, the
/// customer pays the prices of the reservation.
///
/// ```
/// use pygmy_client::api::{ConfirmReservation, ConfirmedLine};
///
/// let reduced = ConfirmedLine::new(5, Some(899), None);
/// let paid = ConfirmReservation::new([reduced]).shipping_cents(490).expected_total_cents(1389);
/// ```
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct ConfirmReservation {
    /// The items with amounts of their own. The others keep the prices of the reservation.
    #[serde(default, deserialize_with = "object::list", skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(feature = "openapi", schema(max_items = 100))]
    pub lines: Vec<ConfirmedLine>,
    /// Discount on the whole order, in cents.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(maximum = 1_000_000_000_000u64))]
    pub discount_cents: Option<u64>,
    /// Shipping, in cents.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(maximum = 1_000_000_000_000u64))]
    pub shipping_cents: Option<u64>,
    /// Tax, in cents.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(maximum = 1_000_000_000_000u64))]
    pub tax_cents: Option<u64>,
    /// `true`: the prices include the tax, so it is not added to the total.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tax_included: Option<bool>,
    /// Refuse the confirmation if the total is not this one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub expected_total_cents: Option<u64>,
}

impl ConfirmReservation {
    /// Amounts for these items.
    pub fn new(lines: impl IntoIterator<Item = ConfirmedLine>) -> Self {
        Self { lines: lines.into_iter().collect(), ..Self::default() }
    }

    /// Sets the discount on the whole order.
    #[must_use]
    pub fn discount_cents(self, cents: u64) -> Self {
        Self { discount_cents: Some(cents), ..self }
    }

    /// Sets the shipping.
    #[must_use]
    pub fn shipping_cents(self, cents: u64) -> Self {
        Self { shipping_cents: Some(cents), ..self }
    }

    /// Sets the tax, and whether the prices include it.
    #[must_use]
    pub fn tax_cents(self, cents: u64, included: bool) -> Self {
        Self { tax_cents: Some(cents), tax_included: Some(included), ..self }
    }

    /// Sets the total that the order must have.
    #[must_use]
    pub fn expected_total_cents(self, cents: u64) -> Self {
        Self { expected_total_cents: Some(cents), ..self }
    }
}

/// The amounts for an item of a [`ConfirmReservation`].
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct ConfirmedLine {
    /// The item number.
    pub item: u64,
    /// The price of a unit that the customer pays, in cents. Without it, that of the reservation.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(maximum = 1_000_000_000_000u64))]
    pub unit_price_cents: Option<u64>,
    /// Discount on all units of the item together, in cents.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(maximum = 1_000_000_000_000u64))]
    pub discount_cents: Option<u64>,
}

impl ConfirmedLine {
    /// Amounts for an item.
    pub fn new(item: u64, unit_price_cents: Option<u64>, discount_cents: Option<u64>) -> Self {
        Self { item, unit_price_cents, discount_cents }
    }
}
