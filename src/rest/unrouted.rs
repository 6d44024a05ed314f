//! The replies to requests that no handler gets.

use axum::{
    extract::Request,
    response::{IntoResponse, Response},
};
use pygmy_http::{
    BUY, legacy_removed,
    problem::{ApiError, Code},
    refuse,
};

/// The reply for a path without a route.
pub(super) async fn not_found(request: Request) -> Response {
    if let Some(removed) = legacy_removed::replaced(request.method(), request.uri().path()) {
        return removed.into_response();
    }
    let detail = format!("The path {} does not exist.", request.uri().path());
    refuse(ApiError::new(Code::NotFound, detail), &request)
}

/// The reply for a path that has a route, but not with this method.
pub(super) async fn method_not_allowed(request: Request) -> Response {
    if let Some(removed) = legacy_removed::replaced(request.method(), request.uri().path()) {
        return removed.into_response();
    }
    let detail = format!("{} does not support {}.", request.uri().path(), request.method());
    let error = ApiError::new(Code::MethodNotAllowed, detail);
    match request.uri().path().starts_with(BUY) {
        // axum would also allow HEAD.
        true => refuse(error.allow("GET"), &request),
        // axum adds the header Allow.
        false => refuse(error, &request),
    }
}
