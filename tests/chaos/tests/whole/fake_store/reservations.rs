//! Reservations and the change history.

use std::collections::HashMap;

use axum::{
    Router,
    extract::{Path, Query, State},
    http::{HeaderMap, StatusCode},
    response::{IntoResponse, Response},
    routing::{delete, get, post},
};
use jiff::{SignedDuration, Timestamp};
use pygmy_client::api::{
    ChangeDetails, ChangeDetailsPage, NewReservationBody, OrderLineDetails, ReservationDetails,
    ReservationDetailsPage,
};

use super::{
    Bug, Node,
    orders::total_cents,
    state::{Store, not_found, position, respond, wrong_state},
};

pub(super) fn router() -> Router<Node> {
    Router::new()
        .route("/v1/reservations", get(list).post(reserve))
        .route("/v1/reservations/{id}", delete(release))
        .route("/v1/reservations/{id}/confirm", post(confirm))
        .route("/v1/changes", get(changes))
}

impl Store {
    /// Ends each expired reservation at its own index.
    pub(super) fn expire_reservations(&mut self, bug: Bug) {
        let now = Timestamp::now();
        for position in 0..self.reservations.len() {
            let reservation = &self.reservations[position];
            let has_expired = || reservation.expires_at.parse::<Timestamp>().unwrap() <= now;
            if reservation.status != "held" || !has_expired() {
                continue;
            }
            self.index += 1;
            let lines = reservation.lines.clone();
            if bug != Bug::KeepsReservedUnits {
                self.change_reserved(&lines, -1);
            }
            self.end(position, "expired", now);
            self.save_past(bug);
        }
    }

    /// Reserves the units of these lines if `sign` is 1, and releases them if it is -1.
    fn change_reserved(&mut self, lines: &[OrderLineDetails], sign: i64) {
        for line in lines {
            let units = sign * line.quantity as i64;
            *self.counts.reserved.entry(line.item).or_default() += units;
            self.counts.versions.insert(line.item, self.index);
        }
    }

    fn end(&mut self, position: usize, status: &str, now: Timestamp) {
        self.reservations[position].status = status.into();
        self.reservations[position].ended_at = Some(now.to_string());
        self.add_change(position as u64 + 1, status);
    }

    fn add_change(&mut self, id: u64, what: &str) {
        let mut change = ChangeDetails::default();
        change.index = self.index;
        change.kind = "reservation".into();
        change.id = id;
        change.what = what.into();
        self.changes.push(change);
    }

    fn reserve(&mut self, bug: Bug, request: NewReservationBody) -> (StatusCode, String) {
        if let Err(refusal) = self.check_stock(bug, &request.lines) {
            return refusal;
        }
        let now = Timestamp::now();
        let lines = self.order_lines(&request.lines);
        let id = self.reservations.len() as u64 + 1;
        self.change_reserved(&lines, 1);
        let duration = SignedDuration::from_secs(request.ttl_seconds as i64);
        let mut reservation = ReservationDetails::default();
        reservation.id = id;
        reservation.total_cents = total_cents(&lines);
        reservation.lines = lines;
        reservation.status = "held".into();
        reservation.reference = request.reference;
        reservation.created_at = now.to_string();
        reservation.expires_at = (now + duration).to_string();
        reservation.index = self.index;
        self.add_change(id, "created");
        let body = serde_json::to_string(&reservation).unwrap();
        self.reservations.push(reservation);
        (StatusCode::CREATED, body)
    }

    /// The position of a held reservation.
    ///
    /// Errors: the refusal, if the reservation does not exist or has ended.
    fn held(&self, id: u64) -> Result<usize, (StatusCode, String)> {
        let position = position(id);
        match self.reservations.get(position) {
            None => Err(not_found()),
            Some(reservation) if reservation.status != "held" => {
                Err(wrong_state(&reservation.status))
            }
            Some(_) => Ok(position),
        }
    }

    fn confirm(&mut self, id: u64) -> (StatusCode, String) {
        let position = match self.held(id) {
            Ok(position) => position,
            Err(refusal) => return refusal,
        };
        let ReservationDetails { lines, reference, .. } = self.reservations[position].clone();
        self.change_reserved(&lines, -1);
        let mut order = self.new_order(lines, reference);
        order.reservation = Some(id);
        self.reservations[position].order = Some(order.id);
        let body = serde_json::to_string(&order).unwrap();
        self.place(order);
        self.end(position, "confirmed", Timestamp::now());
        (StatusCode::CREATED, body)
    }

    fn release(&mut self, id: u64) -> (StatusCode, String) {
        let position = match self.held(id) {
            Ok(position) => position,
            Err(refusal) => return refusal,
        };
        let lines = self.reservations[position].lines.clone();
        self.change_reserved(&lines, -1);
        self.end(position, "released", Timestamp::now());
        (StatusCode::OK, serde_json::to_string(&self.reservations[position]).unwrap())
    }
}

async fn reserve(State(node): State<Node>, headers: HeaderMap, body: String) -> Response {
    let request: NewReservationBody = serde_json::from_str(&body).unwrap();
    let mut store = node.store.lock().unwrap();
    store.reply_once(&node, &headers, body, |store| store.reserve(node.bug, request))
}

async fn confirm(State(node): State<Node>, Path(id): Path<u64>, headers: HeaderMap) -> Response {
    let mut store = node.store.lock().unwrap();
    store.reply_once(&node, &headers, format!("confirm {id}"), |store| store.confirm(id))
}

async fn release(State(node): State<Node>, Path(id): Path<u64>, headers: HeaderMap) -> Response {
    let mut store = node.store.lock().unwrap();
    store.reply_once(&node, &headers, format!("release {id}"), |store| store.release(id))
}

async fn list(State(node): State<Node>, Query(query): Query<HashMap<String, String>>) -> Response {
    let mut store = node.store.lock().unwrap();
    store.expire_reservations(node.bug);
    let is_wanted =
        |one: &&ReservationDetails| query.get("status").is_none_or(|is| *is == one.status);
    let reservations = store.reservations.iter().filter(is_wanted).cloned().collect();
    let page = ReservationDetailsPage::new(reservations, None);
    respond(&node, StatusCode::OK, store.index, &page)
}

/// A page, or a feed that ends after the present changes.
async fn changes(
    State(node): State<Node>,
    Query(query): Query<HashMap<String, String>>,
    headers: HeaderMap,
) -> Response {
    let store = node.store.lock().unwrap();
    if let Some(last) = headers.get("last-event-id") {
        let last: u64 = last.to_str().unwrap().parse().unwrap();
        let later = store.changes.iter().filter(|change| change.index > last);
        let event = |change: &ChangeDetails| {
            format!("id: {}\ndata: [{}]\n\n", change.index, serde_json::to_string(change).unwrap())
        };
        return later.map(event).collect::<String>().into_response();
    }
    let after: u64 = query["after"].parse().unwrap();
    let later = store.changes.iter().filter(|change| change.index > after);
    let mut page = ChangeDetailsPage::default();
    page.changes = later.cloned().collect();
    page.next_after = store.index;
    respond(&node, StatusCode::OK, store.index, &page)
}
