//! Reservations.

use serde::{Deserialize, Serialize};

#[cfg(doc)]
use crate::api::ReservationDetailsPage;
use crate::api::{
    Metadata, NewOrderLine, NewOrderLineBody, NewReservationBody, OrderLine, OrderLineDetails,
    ReservationDetails, object, reservation_ttl_default,
};

/// `POST /v1/reservations`.
///
/// [`NewReservationBody`] also has the fields that later versions added.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct NewReservation {
    /// The reserved items; all lines are reserved, or none.
    #[serde(deserialize_with = "object::list")]
    #[cfg_attr(feature = "openapi", schema(min_items = 1, max_items = 100))]
    pub lines: Vec<NewOrderLine>,
    /// Seconds until it expires. The policy sets the maximum.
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
}

impl From<NewReservation> for NewReservationBody {
    fn from(new: NewReservation) -> Self {
        let NewReservation { lines, ttl_seconds, customer, reference } = new;
        let lines = lines.into_iter().map(NewOrderLineBody::from).collect();
        Self {
            lines,
            ttl_seconds,
            customer,
            reference,
            metadata: None,
            separate_lines: false,
            channel: None,
            pickup_location: None,
        }
    }
}

/// A reservation: it holds units until it is confirmed, released or expired.
///
/// [`ReservationDetails`] also has the fields that later versions added.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Reservation {
    /// The reservation number: from 1, in log order. Only a restore skips numbers.
    pub id: u64,
    /// The reserved items, with their titles and prices at the time of the reservation.
    pub lines: Vec<OrderLine>,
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

/// `GET /v1/reservations`.
///
/// [`ReservationDetailsPage`] also has the fields that later versions added.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ReservationPage {
    /// The rows.
    pub reservations: Vec<Reservation>,
    /// The `cursor` of the next page; null on the last.
    pub next_cursor: Option<String>,
}

impl From<Reservation> for ReservationDetails {
    fn from(reservation: Reservation) -> Self {
        Self {
            id: reservation.id,
            lines: reservation.lines.into_iter().map(OrderLineDetails::from).collect(),
            total_cents: reservation.total_cents,
            status: reservation.status,
            order: reservation.order,
            customer: reservation.customer,
            reference: reservation.reference,
            metadata: Metadata::default(),
            created_at: reservation.created_at,
            expires_at: reservation.expires_at,
            ended_at: reservation.ended_at,
            index: reservation.index,
            currency_decimals: None,
            version: 0,
            actor: Default::default(),
            channel: None,
            pickup_location: None,
            in_hand: false,
        }
    }
}

impl From<ReservationDetails> for Reservation {
    fn from(reservation: ReservationDetails) -> Self {
        Self {
            id: reservation.id,
            lines: reservation.lines.into_iter().map(OrderLine::from).collect(),
            total_cents: reservation.total_cents,
            status: reservation.status,
            order: reservation.order,
            customer: reservation.customer,
            reference: reservation.reference,
            created_at: reservation.created_at,
            expires_at: reservation.expires_at,
            ended_at: reservation.ended_at,
            index: reservation.index,
        }
    }
}
