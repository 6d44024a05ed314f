//! The request that turns a reservation into an order.

use serde::{Deserialize, Serialize};

use super::{Metadata, object};

/// `POST /v1/reservations/{id}/confirm`: the amounts that the shop charges. Without them, the
/// customer pays the prices of the reservation.
///
/// ```
/// use pygmy_client::api::{ConfirmBody, ConfirmLine};
///
/// let reduced = ConfirmLine::of_item(5).unit_price_cents(899);
/// let paid = ConfirmBody::new([reduced]).shipping_cents(490).expected_total_cents(1389);
/// ```
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = ConfirmReservation))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct ConfirmBody {
    /// The lines with amounts of their own. The others keep the prices of the reservation.
    #[serde(default, deserialize_with = "object::list", skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(feature = "openapi", schema(max_items = 1000))]
    pub lines: Vec<ConfirmLine>,
    /// Discount on the whole order, in cents.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(maximum = 1_000_000_000_000u64))]
    pub discount_cents: Option<u64>,
    /// Shipping, in cents.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(maximum = 1_000_000_000_000u64))]
    pub shipping_cents: Option<u64>,
    /// Tax, in cents. If lines have one, their sum and the tax on shipping; by default their sum.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(maximum = 1_000_000_000_000u64))]
    pub tax_cents: Option<u64>,
    /// `true`: the prices include the tax, so it is not added to the total.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tax_included: Option<bool>,
    /// Refuse the confirmation if the total is not this one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub expected_total_cents: Option<u64>,
    /// The customer of the order. Without it, that of the reservation.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 200))]
    pub customer: Option<String>,
    /// The reference of the order, such as that of the payment. Without it, that of the
    /// reservation.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 200))]
    pub reference: Option<String>,
    /// Entries that the order has besides those of the reservation, or in their place.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub metadata: Option<Metadata>,
    /// `true`: sell it even if it has expired, if a new order could get its units. Otherwise the
    /// refusal is `refund_required`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub after_expiry: bool,
    /// `true`: refuse it with `reference_taken` if any order has this `reference`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub unique_reference: bool,
}

impl ConfirmBody {
    /// Amounts for these lines.
    pub fn new(lines: impl IntoIterator<Item = ConfirmLine>) -> Self {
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

    /// Sets the customer.
    #[must_use]
    pub fn customer(self, customer: impl Into<String>) -> Self {
        Self { customer: Some(customer.into()), ..self }
    }

    /// Sets the caller's own reference.
    #[must_use]
    pub fn reference(self, reference: impl Into<String>) -> Self {
        Self { reference: Some(reference.into()), ..self }
    }

    /// Sets a reference that no order may have yet.
    #[must_use]
    pub fn unique_reference(self, reference: impl Into<String>) -> Self {
        Self { unique_reference: true, ..self.reference(reference) }
    }

    /// Sets further metadata.
    #[must_use]
    pub fn metadata(self, metadata: Metadata) -> Self {
        Self { metadata: Some(metadata), ..self }
    }

    /// Sells the reservation even if it has expired.
    #[must_use]
    pub fn after_expiry(self) -> Self {
        Self { after_expiry: true, ..self }
    }
}

/// The amounts for a line of a [`ConfirmBody`].
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = ConfirmedLine))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct ConfirmLine {
    /// The item number. One of `item`, `sku` and `line` names the line.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub item: Option<u64>,
    /// The SKU that the line shows.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 200))]
    pub sku: Option<String>,
    /// The position of the line, from 0. Needed if its item is in several lines.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(maximum = 999))]
    pub line: Option<u32>,
    /// The price of a unit that the customer pays, in cents. Without it, that of the reservation.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(maximum = 1_000_000_000_000u64))]
    pub unit_price_cents: Option<u64>,
    /// Discount on all units of the line together, in cents.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(maximum = 1_000_000_000_000u64))]
    pub discount_cents: Option<u64>,
    /// Tax on all units of the line together, in cents. It is a part of `tax_cents` of the order.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(maximum = 1_000_000_000_000u64))]
    pub tax_cents: Option<u64>,
    /// In place of `discount_cents`: the total of the line.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(maximum = 1_000_000_000_000u64))]
    pub total_cents: Option<u64>,
}

impl ConfirmLine {
    /// The line of the item with a number.
    pub fn of_item(item: u64) -> Self {
        Self { item: Some(item), ..Self::default() }
    }

    /// The line with a SKU.
    pub fn of_sku(sku: impl Into<String>) -> Self {
        Self { sku: Some(sku.into()), ..Self::default() }
    }

    /// The line at a position, from 0.
    pub fn of_line(line: u32) -> Self {
        Self { line: Some(line), ..Self::default() }
    }

    /// Sets the price of a unit that the customer pays.
    #[must_use]
    pub fn unit_price_cents(self, cents: u64) -> Self {
        Self { unit_price_cents: Some(cents), ..self }
    }

    /// Sets the discount on all units of the line together.
    #[must_use]
    pub fn discount_cents(self, cents: u64) -> Self {
        Self { discount_cents: Some(cents), ..self }
    }

    /// Sets the tax on all units of the line together.
    #[must_use]
    pub fn tax_cents(self, cents: u64) -> Self {
        Self { tax_cents: Some(cents), ..self }
    }
}
