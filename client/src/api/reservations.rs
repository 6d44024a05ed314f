//! Reservations.

use serde::{Deserialize, Serialize};

use super::{
    Metadata, NewOrderLineBody, OrderLineDetails, RESERVATION_TTL_SECONDS_DEFAULT, object,
};

/// `POST /v1/reservations`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = NewReservation))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct NewReservationBody {
    /// The reserved items; all lines are reserved, or none.
    #[serde(deserialize_with = "object::list")]
    #[cfg_attr(feature = "openapi", schema(min_items = 1, max_items = 100))]
    pub lines: Vec<NewOrderLineBody>,
    /// Seconds until it expires. The policy sets the maximum.
    #[serde(default = "reservation_ttl_default")]
    #[cfg_attr(feature = "openapi", schema(minimum = 1, default = 900))]
    pub ttl_seconds: u64,
    /// The customer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(
        feature = "openapi",
        schema(min_length = 1, max_length = 200, pattern = r"^[^\x00-\x1f\x7f-\x9f]+$")
    )]
    pub customer: Option<String>,
    /// The caller's own reference.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(
        feature = "openapi",
        schema(min_length = 1, max_length = 200, pattern = r"^[^\x00-\x1f\x7f-\x9f]+$")
    )]
    pub reference: Option<String>,
    /// The shop's own strings by key, also for the order that confirms the reservation.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub metadata: Option<Metadata>,
}

impl NewReservationBody {
    /// A reservation of these lines for the default time.
    pub fn new(lines: impl IntoIterator<Item = NewOrderLineBody>) -> Self {
        let lines = lines.into_iter().collect();
        let ttl_seconds = RESERVATION_TTL_SECONDS_DEFAULT;
        Self { lines, ttl_seconds, customer: None, reference: None, metadata: None }
    }

    /// Sets the seconds until it expires.
    #[must_use]
    pub fn ttl_seconds(self, ttl_seconds: u64) -> Self {
        Self { ttl_seconds, ..self }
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

    /// Sets the metadata.
    #[must_use]
    pub fn metadata(self, metadata: Metadata) -> Self {
        Self { metadata: Some(metadata), ..self }
    }
}

pub(crate) fn reservation_ttl_default() -> u64 {
    RESERVATION_TTL_SECONDS_DEFAULT
}

/// A reservation.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = Reservation))]
#[non_exhaustive]
pub struct ReservationDetails {
    /// The reservation number: from 1 without gaps, in log order.
    pub id: u64,
    /// The reserved items, with their titles and prices at the time of the reservation.
    pub lines: Vec<OrderLineDetails>,
    /// Sum of the lines, in cents.
    pub total_cents: u64,
    /// `held`, `confirmed`, `released` or `expired`.
    pub status: String,
    /// `confirmed`: the order.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub order: Option<u64>,
    /// The customer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub customer: Option<String>,
    /// The caller's own reference.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reference: Option<String>,
    /// The shop's own strings by key. Missing if the reservation has none.
    #[serde(default, skip_serializing_if = "Metadata::is_empty")]
    pub metadata: Metadata,
    /// Log time of the creation, RFC 3339 UTC.
    pub created_at: String,
    /// Log time at which it expires, RFC 3339 UTC.
    pub expires_at: String,
    /// Log time of its end, RFC 3339 UTC; missing while it is `held`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ended_at: Option<String>,
    /// Log index of the creation.
    pub index: u64,
}

/// `GET /v1/reservations` with all fields of the reservations.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = ReservationPage))]
#[non_exhaustive]
pub struct ReservationDetailsPage {
    /// The rows.
    pub reservations: Vec<ReservationDetails>,
    /// The `cursor` of the next page; null on the last page.
    pub next_cursor: Option<String>,
}

impl ReservationDetailsPage {
    /// A page with all fields.
    #[doc(hidden)]
    pub fn new(reservations: Vec<ReservationDetails>, next_cursor: Option<String>) -> Self {
        Self { reservations, next_cursor }
    }
}

/// `POST /v1/reservations/{id}/extend`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct ExtendReservation {
    /// Seconds from now on until it expires. The policy sets the maximum.
    #[serde(default = "reservation_ttl_default")]
    #[cfg_attr(feature = "openapi", schema(minimum = 1, default = 900))]
    pub ttl_seconds: u64,
}

impl ExtendReservation {
    /// An extension for this time.
    pub fn new(ttl_seconds: u64) -> Self {
        Self { ttl_seconds }
    }
}

impl Default for ExtendReservation {
    fn default() -> Self {
        Self::new(RESERVATION_TTL_SECONDS_DEFAULT)
    }
}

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
