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
    #[cfg_attr(feature = "openapi", schema(min_items = 1, max_items = 1000))]
    pub lines: Vec<NewOrderLineBody>,
    /// Seconds until it expires. The policy sets the maximum, but a bound one may last 14 days.
    #[serde(default = "reservation_ttl_default")]
    #[cfg_attr(feature = "openapi", schema(minimum = 1, default = 900))]
    pub ttl_seconds: u64,
    /// The customer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 200))]
    pub customer: Option<String>,
    /// The caller's own reference.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 200))]
    pub reference: Option<String>,
    /// The shop's own strings by key, also for the order that confirms the reservation.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub metadata: Option<Metadata>,
    /// `true`: lines of the same item stay apart, each with its own amounts. Otherwise they are
    /// merged.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub separate_lines: bool,
    /// The sales channel; without it, that of the token.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(pattern = "^[A-Za-z0-9_-]{1,64}$"))]
    pub channel: Option<String>,
    /// Binds all units to this location, where the customer gets them; without it, to the pool.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(pattern = "^[A-Za-z0-9_-]{1,64}$"))]
    pub pickup_location: Option<String>,
}

impl NewReservationBody {
    /// A reservation of these lines for the default time.
    pub fn new(lines: impl IntoIterator<Item = NewOrderLineBody>) -> Self {
        let lines = lines.into_iter().collect();
        let ttl_seconds = RESERVATION_TTL_SECONDS_DEFAULT;
        Self {
            lines,
            ttl_seconds,
            customer: None,
            reference: None,
            metadata: None,
            separate_lines: false,
            channel: None,
            pickup_location: None,
        }
    }

    /// Sets the seconds until it expires.
    #[must_use]
    pub fn ttl_seconds(self, ttl_seconds: u64) -> Self {
        Self { ttl_seconds, ..self }
    }

    /// Keeps lines of the same item apart.
    #[must_use]
    pub fn separate_lines(self) -> Self {
        Self { separate_lines: true, ..self }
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

    /// Binds it to the location where the customer gets the goods.
    #[must_use]
    pub fn pickup_location(self, name: impl Into<String>) -> Self {
        Self { pickup_location: Some(name.into()), ..self }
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
    /// The reservation number: from 1, in log order. Only a restore skips numbers.
    pub id: u64,
    /// The reserved items, with their titles and prices at the time when the lines were set.
    pub lines: Vec<OrderLineDetails>,
    /// Sum of the lines, in cents.
    pub total_cents: u64,
    /// The decimals of the amounts of this reservation. Missing if they are 2.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub currency_decimals: Option<u8>,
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
    /// Log index of the last change; the reservation's ETag.
    #[serde(default, skip_serializing_if = "super::is_zero")]
    pub version: u64,
    /// The token that has written it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub actor: Option<String>,
    /// The sales channel.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub channel: Option<String>,
    /// The location to which its units are bound. Missing for the pool.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pickup_location: Option<String>,
    /// `true`: the customer has the goods in hand at a till. Missing otherwise.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub in_hand: bool,
    /// `true`: it is the hold of a channel order. Missing otherwise.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub stock_only: bool,
    /// The currency of its amounts; missing if the store had none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub currency: Option<String>,
}

/// `GET /v1/reservations` with all fields of the reservations.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = ReservationPage))]
#[non_exhaustive]
pub struct ReservationDetailsPage {
    /// The rows.
    pub reservations: Vec<ReservationDetails>,
    /// The `cursor` of the next page; null on the last.
    pub next_cursor: Option<String>,
}

impl ReservationDetailsPage {
    /// A page with all fields.
    #[doc(hidden)]
    pub fn new(reservations: Vec<ReservationDetails>, next_cursor: Option<String>) -> Self {
        Self { reservations, next_cursor }
    }
}

/// `PUT /v1/reservations/{id}/lines`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct ReservationLines {
    /// All lines that the reservation is to have.
    #[serde(deserialize_with = "object::list")]
    #[cfg_attr(feature = "openapi", schema(min_items = 1, max_items = 1000))]
    pub lines: Vec<NewOrderLineBody>,
    /// `true`: lines of the same item stay apart. Otherwise they are merged.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub separate_lines: bool,
}

impl ReservationLines {
    /// These lines.
    pub fn new(lines: impl IntoIterator<Item = NewOrderLineBody>) -> Self {
        Self { lines: lines.into_iter().collect(), separate_lines: false }
    }

    /// Keeps lines of the same item apart.
    #[must_use]
    pub fn separate_lines(self) -> Self {
        Self { separate_lines: true, ..self }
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
