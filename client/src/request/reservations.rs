//! Requests for reservations.

use reqwest::Method;

use super::{Parts, Request};
use crate::{
    ReservationFilter,
    api::{
        ConfirmBody, ConfirmReservation, ExtendReservation, NewReservationBody, OrderDetails,
        ReservationDetails, ReservationDetailsPage, ReservationLines,
    },
};

/// Reserves units until the reservation is confirmed, released or expired.
#[derive(Debug, Clone, Copy)]
#[non_exhaustive]
pub struct Reserve<'a> {
    wanted: &'a NewReservationBody,
}

impl<'a> Reserve<'a> {
    /// A request for this reservation.
    pub fn new(wanted: &'a NewReservationBody) -> Self {
        Self { wanted }
    }
}

impl Request for Reserve<'_> {
    type Reply = ReservationDetails;

    fn into_parts(self) -> Parts {
        Parts::new(Method::POST, &["reservations"]).body(self.wanted)
    }
}

/// Replaces the lines of a reservation in one step, at the current prices. A refusal keeps the old
/// ones.
#[derive(Debug, Clone, Copy)]
#[non_exhaustive]
pub struct ReplaceLines<'a> {
    id: u64,
    lines: &'a ReservationLines,
}

impl<'a> ReplaceLines<'a> {
    /// A request for the reservation with this number.
    pub fn new(id: u64, lines: &'a ReservationLines) -> Self {
        Self { id, lines }
    }
}

impl Request for ReplaceLines<'_> {
    type Reply = ReservationDetails;

    fn into_parts(self) -> Parts {
        Parts::new(Method::PUT, &["reservations", &self.id.to_string(), "lines"]).body(self.lines)
    }
}

/// Prolongs a reservation: it expires after the new time, but never earlier than before.
#[derive(Debug, Clone, Copy)]
#[non_exhaustive]
pub struct Extend<'a> {
    id: u64,
    extension: &'a ExtendReservation,
}

impl<'a> Extend<'a> {
    /// A request for the reservation with this number.
    pub fn new(id: u64, extension: &'a ExtendReservation) -> Self {
        Self { id, extension }
    }
}

impl Request for Extend<'_> {
    type Reply = ReservationDetails;

    fn into_parts(self) -> Parts {
        Parts::new(Method::POST, &["reservations", &self.id.to_string(), "extend"])
            .body(self.extension)
    }
}

/// Sells the reserved units: the reservation becomes an order. The refusal of a second confirmation
/// has the `order` of the first one.
#[derive(Debug, Clone, Copy)]
#[non_exhaustive]
pub struct Confirm<'a> {
    id: u64,
    body: Option<Body<'a>>,
}

#[derive(Debug, Clone, Copy, serde::Serialize)]
#[serde(untagged)]
enum Body<'a> {
    Amounts(&'a ConfirmReservation),
    Whole(&'a ConfirmBody),
}

impl<'a> Confirm<'a> {
    /// A request for the reservation with this number, at its own prices.
    pub fn new(id: u64) -> Self {
        Self { id, body: None }
    }

    /// Sets the amounts that the shop charges. Versions before 0.4.0 ignore them.
    #[must_use]
    pub fn amounts(self, amounts: &'a ConfirmReservation) -> Self {
        Self { body: Some(Body::Amounts(amounts)), ..self }
    }

    /// Sets amounts, customer and reference, in place of [`amounts`](Self::amounts).
    #[must_use]
    pub fn body(self, body: &'a ConfirmBody) -> Self {
        Self { body: Some(Body::Whole(body)), ..self }
    }
}

impl Request for Confirm<'_> {
    type Reply = OrderDetails;

    fn into_parts(self) -> Parts {
        let parts = Parts::new(Method::POST, &["reservations", &self.id.to_string(), "confirm"]);
        match &self.body {
            Some(body) => parts.body(body),
            None => parts,
        }
    }
}

/// Releases a reservation, which makes its units available again.
#[derive(Debug, Clone, Copy)]
#[non_exhaustive]
pub struct Release {
    id: u64,
}

impl Release {
    /// A request for the reservation with this number.
    pub fn new(id: u64) -> Self {
        Self { id }
    }
}

impl Request for Release {
    type Reply = ReservationDetails;

    fn into_parts(self) -> Parts {
        Parts::new(Method::DELETE, &["reservations", &self.id.to_string()])
    }
}

/// Reads a reservation.
#[derive(Debug, Clone, Copy)]
#[non_exhaustive]
pub struct GetReservation {
    id: u64,
}

impl GetReservation {
    /// A request for the reservation with this number.
    pub fn new(id: u64) -> Self {
        Self { id }
    }
}

impl Request for GetReservation {
    type Reply = ReservationDetails;

    fn into_parts(self) -> Parts {
        Parts::new(Method::GET, &["reservations", &self.id.to_string()])
    }
}

/// Reads a page of reservations, in the order of their numbers.
#[derive(Debug, Clone, Copy)]
#[non_exhaustive]
pub struct ListReservations<'a> {
    filter: &'a ReservationFilter,
}

impl<'a> ListReservations<'a> {
    /// A request for the reservations that match this filter.
    pub fn new(filter: &'a ReservationFilter) -> Self {
        Self { filter }
    }
}

impl Request for ListReservations<'_> {
    type Reply = ReservationDetailsPage;

    fn into_parts(self) -> Parts {
        let ReservationFilter { query, customer } = self.filter;
        Parts::new(Method::GET, &["reservations"])
            .query("status", query.status.as_ref())
            .query("limit", query.limit)
            .query("cursor", query.cursor.as_ref())
            .query("customer", customer.as_ref())
    }
}
