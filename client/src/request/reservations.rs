//! Requests for reservations.

use reqwest::Method;

use super::{Parts, Request};
use crate::{
    ReservationFilter,
    api::{
        ConfirmBody, ExtendReservation, NewReservationBody, OrderDetails, ReservationDetails,
        ReservationDetailsPage, ReservationLines,
    },
};

requests! {
    /// Reserves units until the reservation is confirmed, released or expired.
    Reserve<'a>(wanted: &'a NewReservationBody) -> ReservationDetails {
        Parts::new(Method::POST, &["reservations"]).body(wanted)
    }

    /// Replaces the lines of a reservation in one step, at the current prices. A refusal keeps the
    /// old ones.
    ReplaceLines<'a>(id: u64, lines: &'a ReservationLines) -> ReservationDetails {
        Parts::new(Method::PUT, &["reservations", &id.to_string(), "lines"]).body(lines)
    }

    /// Prolongs a reservation: it expires after the new time, but never earlier than before.
    Extend<'a>(id: u64, extension: &'a ExtendReservation) -> ReservationDetails {
        Parts::new(Method::POST, &["reservations", &id.to_string(), "extend"]).body(extension)
    }

    /// Releases a reservation, which makes its units available again.
    Release(id: u64) -> ReservationDetails {
        Parts::new(Method::DELETE, &["reservations", &id.to_string()])
    }

    /// Reads a reservation.
    GetReservation(id: u64) -> ReservationDetails {
        Parts::new(Method::GET, &["reservations", &id.to_string()])
    }

    /// Reads a page of reservations, in the order of their numbers.
    ListReservations<'a>(filter: &'a ReservationFilter) -> ReservationDetailsPage {
        let ReservationFilter { query, customer, reference, short, source, pickup_location } =
            filter;
        Parts::new(Method::GET, &["reservations"])
            .query("status", query.status.as_ref())
            .query("limit", query.limit)
            .query("cursor", query.cursor.as_ref())
            .query("customer", customer.as_ref())
            .query("reference", reference.as_ref())
            .query("short", *short)
            .query("pickup_location", pickup_location.as_ref())
            .source(source)
    }
}

/// Sells the reserved units: the reservation becomes an order. The refusal of a second confirmation
/// has the `order` of the first one.
#[derive(Debug, Clone, Copy)]
#[non_exhaustive]
pub struct Confirm<'a> {
    id: u64,
    body: Option<&'a ConfirmBody>,
}

impl<'a> Confirm<'a> {
    /// A request for the reservation with this number, at its own prices.
    pub fn new(id: u64) -> Self {
        Self { id, body: None }
    }

    /// Sets amounts, customer and reference.
    #[must_use]
    pub fn body(self, body: &'a ConfirmBody) -> Self {
        Self { body: Some(body), ..self }
    }
}

impl Request for Confirm<'_> {
    type Reply = OrderDetails;

    fn into_parts(self) -> Parts<Self::Reply> {
        let parts = Parts::new(Method::POST, &["reservations", &self.id.to_string(), "confirm"]);
        match &self.body {
            Some(body) => parts.body(body),
            None => parts,
        }
    }
}
