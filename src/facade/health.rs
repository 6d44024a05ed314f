//! The facade's own health endpoints, `/livez` and `/readyz`.

use std::time::Duration;

use axum::response::{IntoResponse, Response};
use http::{HeaderValue, StatusCode, header::CONTENT_TYPE};
use pygmy_http::problem::{ApiError, Code};
use serde_json::{Value, json};

use crate::Core;

/// The facade is ready if a member was heard from within this time.
const HEARD_WITHIN: Duration = Duration::from_secs(3);

pub(super) const TOKEN_REFUSED: &str = "The members refuse this facade: its token is missing, \
    revoked, expired or lacks the scope read. Put a valid one into facade.token_file.";

/// The process is alive: it replies.
pub(super) fn livez() -> Response {
    json_response(&json!({ "status": "ok" }))
}

/// Whether requests can be sent to a member.
pub(super) fn readyz(core: &Core) -> Response {
    if core.is_stopping() {
        let detail = "This facade is shutting down. Send the request to another one.";
        return ApiError::new(Code::ShuttingDown, detail).into_response();
    }
    if core.own_token_is_refused() && !core.members.heard_within(HEARD_WITHIN) {
        return ApiError::new(Code::NoLeader, TOKEN_REFUSED).into_response();
    }
    let view = core.members.view();
    if view.cluster_id.is_none() {
        return core.no_cluster(&view).into_response();
    }
    if !core.members.heard_within(HEARD_WITHIN) {
        let detail = "No member has replied to this facade for 3 seconds. Check facade.seeds and \
                      the members.";
        return ApiError::new(Code::NoLeader, detail).into_response();
    }
    json_response(&json!({ "status": "ok", "checks": { "members": "ok" } }))
}

pub(super) fn json_response(value: &Value) -> Response {
    let mut response = (StatusCode::OK, value.to_string()).into_response();
    response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static("application/json"));
    response
}
