//! The type of the route table, and the replies to requests that no handler gets.

use axum::{
    Router,
    extract::Request,
    response::{IntoResponse, Response},
    routing::MethodRouter,
};

use super::node_api::Api;
use crate::{
    api::WriteOutcome,
    http::{
        BUY, is_write, legacy_removed,
        problem::{ApiError, Code},
    },
};

/// Routes and their paths. A `Router` does not list its paths, but metrics need them, and a test
/// compares them with the OpenAPI document.
#[derive(Default)]
pub(super) struct Routes {
    pub(super) router: Router<Api>,
    pub(super) paths: Vec<String>,
}

impl Routes {
    pub(super) fn route(mut self, path: &str, methods: MethodRouter<Api>) -> Self {
        self.paths.push(path.to_owned());
        self.router = self.router.route(path, methods);
        self
    }
}

/// The reply for a request that is refused before a handler gets it. For a write it says that
/// nothing was applied.
pub(in crate::http) fn refuse(error: ApiError, request: &Request) -> Response {
    let path = request.uri().path();
    if !is_write(request.method(), path) {
        return error.into_response();
    }
    let error = error.outcome(WriteOutcome::NotApplied);
    match path.starts_with(BUY) {
        true => legacy_removed::buy_unavailable(error),
        false => error.into_response(),
    }
}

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
