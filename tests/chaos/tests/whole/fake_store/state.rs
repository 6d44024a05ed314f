//! The state of the store, idempotency keys, and the form of replies.

use std::collections::{BTreeMap, HashMap};

use axum::{
    http::{HeaderMap, StatusCode},
    response::{IntoResponse, Response},
};
use pygmy_client::api::{
    ChangeDetails, LedgerRowDetails, OrderDetails, ProblemDetails, ReservationDetails, WriteOutcome,
};

use super::{Bug, Node, TIME};

#[derive(Default)]
pub(super) struct Store {
    pub(super) index: u64,
    pub(super) counts: Counts,
    pub(super) prices: BTreeMap<u64, u64>,
    pub(super) orders: Vec<OrderDetails>,
    pub(super) reservations: Vec<ReservationDetails>,
    /// The rows of all ledgers with their items, oldest first.
    pub(super) ledger: Vec<(u64, LedgerRowDetails)>,
    pub(super) changes: Vec<ChangeDetails>,
    /// For each key, the first request and its reply.
    keys: HashMap<String, (String, Reply)>,
    pub(super) purchases: u64,
    pub(super) cancellations: u64,
    pub(super) reads: u64,
    /// The units at earlier indexes, for [`Bug::StaleReads`].
    pub(super) past: Vec<(u64, Counts)>,
}

/// The units of each item, and the index of its last change.
#[derive(Clone, Default)]
pub(super) struct Counts {
    pub(super) stock: BTreeMap<u64, i64>,
    pub(super) reserved: BTreeMap<u64, i64>,
    pub(super) versions: BTreeMap<u64, u64>,
}

impl Counts {
    pub(super) fn available(&self, id: u64) -> i64 {
        self.stock[&id] - self.reserved.get(&id).copied().unwrap_or(0)
    }
}

/// The reply to a write, which retries repeat.
#[derive(Clone)]
pub(super) struct Reply {
    pub(super) status: StatusCode,
    pub(super) index: u64,
    pub(super) body: String,
}

impl Store {
    /// Changes the stock of an item, and adds a row to its ledger.
    pub(super) fn change_stock(&mut self, id: u64, delta: i64, reason: &str, order: Option<u64>) {
        *self.counts.stock.entry(id).or_default() += delta;
        self.counts.versions.insert(id, self.index);
        let mut row = LedgerRowDetails::default();
        row.delta = delta;
        row.reason = reason.into();
        row.order = order;
        row.index = self.index;
        row.at = TIME.into();
        self.ledger.push((id, row));
    }

    pub(super) fn save_past(&mut self, bug: Bug) {
        if bug == Bug::StaleReads {
            self.past.push((self.index, self.counts.clone()));
        }
    }

    /// Applies a write once for each key, and sends its reply.
    pub(super) fn reply_once(
        &mut self,
        node: &Node,
        headers: &HeaderMap,
        request: String,
        write: impl FnOnce(&mut Self) -> (StatusCode, String),
    ) -> Response {
        let generated = format!("generated-{}", self.index);
        let key = headers.get("idempotency-key").map_or(&*generated, |key| key.to_str().unwrap());
        let Some((reply, replayed)) = self.apply_once(node.bug, key, request, write) else {
            let problem = problem(422, "idempotency_key_reused");
            return respond(node, StatusCode::UNPROCESSABLE_ENTITY, self.index, &problem);
        };
        let mut response = reply.into_response(node);
        if replayed {
            response.headers_mut().insert("idempotent-replayed", "true".parse().unwrap());
        }
        response
    }

    /// Returns the reply to a write and whether it is a replay. `None` if another request has used
    /// the key.
    pub(super) fn apply_once(
        &mut self,
        bug: Bug,
        key: &str,
        request: String,
        write: impl FnOnce(&mut Self) -> (StatusCode, String),
    ) -> Option<(Reply, bool)> {
        self.expire_reservations(bug);
        if let Some((first_request, reply)) = self.keys.get(key) {
            return (*first_request == request).then(|| (reply.clone(), true));
        }
        self.index += 1;
        let (status, body) = write(self);
        let reply = Reply { status, index: self.index, body };
        if bug != Bug::IgnoresKeys {
            self.keys.insert(key.to_owned(), (request, reply.clone()));
        }
        self.save_past(bug);
        Some((reply, false))
    }
}

impl Reply {
    fn into_response(self, node: &Node) -> Response {
        let is_success = self.status.is_success();
        let kind = if is_success { "application/json" } else { "application/problem+json" };
        let headers = [
            ("content-type", kind.to_owned()),
            ("pygmy-index", self.index.to_string()),
            ("pygmy-node", node.name.clone()),
            ("pygmy-staleness-ms", "0".to_owned()),
            ("x-request-id", "r".to_owned()),
        ];
        (self.status, headers, self.body).into_response()
    }
}

/// A response with a JSON body.
pub(super) fn respond(
    node: &Node,
    status: StatusCode,
    index: u64,
    body: &impl serde::Serialize,
) -> Response {
    Reply { status, index, body: serde_json::to_string(body).unwrap() }.into_response(node)
}

pub(super) fn problem(status: u16, code: &str) -> ProblemDetails {
    let mut problem = ProblemDetails::default();
    problem.kind = format!("about:blank#{code}");
    problem.title = code.into();
    problem.status = status;
    problem.detail = code.into();
    problem.code = code.into();
    problem.outcome = Some(WriteOutcome::NotApplied);
    problem
}

/// The refusal of a write for an order or reservation that does not exist.
pub(super) fn not_found() -> (StatusCode, String) {
    (StatusCode::NOT_FOUND, serde_json::to_string(&problem(404, "not_found")).unwrap())
}

/// The refusal of a write that the status of the order or reservation does not allow.
pub(super) fn wrong_state(state: &str) -> (StatusCode, String) {
    let mut refusal = problem(409, "wrong_state");
    refusal.state = Some(state.into());
    (StatusCode::CONFLICT, serde_json::to_string(&refusal).unwrap())
}

/// The position of the order or reservation with a number. No vector has the one of number 0.
pub(super) fn position(id: u64) -> usize {
    usize::try_from(id).unwrap().wrapping_sub(1)
}
