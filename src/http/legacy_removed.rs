//! Removed endpoints of the legacy API, for nodes and facades.
//!
//! The servers of the original system exchanged sales, heartbeats and files by HTTP. The Raft log
//! has replaced that, so these paths reply with an error that names the replacement.

use axum::response::{IntoResponse, Response};
use http::{
    HeaderValue, Method, StatusCode,
    header::{CACHE_CONTROL, CONTENT_TYPE, RETRY_AFTER},
};
use pygmy_client::api::{WriteOutcome, header};

use crate::problem::{ApiError, Code};

/// The error for a former server-to-server endpoint: `/update/…`, `/update_order/`, `/sync/` and
/// `PUT /heartbeat/`. `None` for any other request.
pub fn replaced(method: &Method, path: &str) -> Option<ApiError> {
    let first = path.trim_start_matches('/').split('/').next().unwrap_or_default();
    let instead = match first {
        "update" => "a sale reaches every replica through the log; POST /v1/orders sells",
        "update_order" => "orders reach every replica through the log; GET /v1/orders lists them",
        "sync" => "a replica that was offline catches up through the log or a snapshot",
        "heartbeat" if method == Method::PUT => {
            "GET /heartbeat/ and GET /v1/cluster list the members"
        }
        _ => return None,
    };
    let detail = format!("{method} {path} has been removed: {instead}.");
    let error = ApiError::new(Code::Replaced, detail);
    Some(if method.is_safe() { error } else { error.outcome(WriteOutcome::NotApplied) })
}

/// The error for `GET /buy/{n}` unless the configuration enables it.
pub fn buy_switched_off() -> ApiError {
    ApiError::new(
        Code::Replaced,
        "Buying by GET is off, because a link preview would buy. Use POST /v1/orders, or set \
         legacy_get_buy = true for each node.",
    )
    .outcome(WriteOutcome::NotApplied)
}

/// The error for `POST /restock/` unless the configuration enables it.
pub fn restock_switched_off() -> ApiError {
    ApiError::new(
        Code::Replaced,
        "Restocking is off, because it adds units that have not arrived. Use POST /v1/deliveries, \
         or set legacy_restock = true for each node.",
    )
    .outcome(WriteOutcome::NotApplied)
}

/// The reply to `GET /buy/{n}` when the store cannot sell: the body that legacy clients know, with
/// the code and the outcome in headers.
///
/// `"Result": "0"` means that nothing was sold. So an error with another outcome than `not_applied`
/// stays a problem document.
pub fn buy_unavailable(error: ApiError) -> Response {
    let is_not_applied = error.write_outcome() == Some(WriteOutcome::NotApplied);
    if !is_not_applied || error.code().status() != StatusCode::SERVICE_UNAVAILABLE {
        return error.into_response();
    }
    let mut response = (StatusCode::SERVICE_UNAVAILABLE, r#"{"Result": "0"}"#).into_response();
    let headers = response.headers_mut();
    headers.insert(CONTENT_TYPE, HeaderValue::from_static("application/json"));
    headers.insert(CACHE_CONTROL, HeaderValue::from_static("no-store"));
    headers.insert(header::CODE, HeaderValue::from_static(error.code().as_str()));
    headers.insert(header::OUTCOME, HeaderValue::from_static("not_applied"));
    if let Some(seconds) = error.retry_after_s() {
        headers.insert(RETRY_AFTER, HeaderValue::from(seconds));
    }
    response
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_server_to_server_endpoints_are_removed() {
        let code = |method: Method, path| replaced(&method, path).map(|error| error.code());
        for (method, path) in [
            (Method::GET, "/update/5:buy/"),
            (Method::PUT, "/update/5:restock"),
            (Method::POST, "/update_order/"),
            (Method::GET, "/sync/"),
            (Method::GET, "/sync"),
            (Method::PUT, "/heartbeat/"),
        ] {
            assert_eq!(code(method, path), Some(Code::Replaced), "{path}");
        }
        for (method, path) in [
            (Method::GET, "/heartbeat/"),
            (Method::GET, "/"),
            (Method::GET, "/updates"),
            (Method::GET, "/v1/sync"),
        ] {
            assert_eq!(code(method, path), None, "{path}");
        }
    }

    #[test]
    fn buy_result_0_requires_not_applied() {
        let sure = ApiError::new(Code::NoLeader, "").outcome(WriteOutcome::NotApplied);
        let response = buy_unavailable(sure);
        assert_eq!(response.status(), 503);
        assert_eq!(response.headers()[header::CODE], "no_leader");
        assert_eq!(response.headers()[RETRY_AFTER], "1");
        let unsure = ApiError::new(Code::LeadershipLost, "").outcome(WriteOutcome::Unknown);
        let response = buy_unavailable(unsure);
        assert_eq!(response.headers()[CONTENT_TYPE], "application/problem+json");
    }
}
