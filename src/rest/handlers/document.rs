//! `/openapi.json`: the OpenAPI 3.1 document of the whole interface, generated from the
//! `#[utoipa::path]` of the handlers and the types of [`pygmy_client::api`].
//!
//! Parameters and errors that endpoints share are in [`openapi`](crate::openapi). [`finish`] adds
//! the headers that every reply has.

mod descriptions;
mod examples;
mod finish;

use std::sync::LazyLock;

use axum::{
    body::Bytes,
    response::{IntoResponse, Response},
};
use http::{HeaderValue, StatusCode, header::CONTENT_TYPE};
use pygmy_client::api;
use pygmy_http::endpoints::paths;
use serde_json::Value;
use utoipa::OpenApi;

use super::Operations;

/// The document without its operations.
#[derive(OpenApi)]
#[openapi(
    info(
        title = "Pygmy",
        description = "A replicated store for a product catalog and its orders. The facade and \
            every node serve the same interface. Money is in cents; times are RFC 3339 in UTC; \
            every error is an RFC 9457 problem document with a stable `code`. Numbers can have 63 \
            bits; JavaScript holds those up to 2^53 exactly. With `Prefer: return=minimal`, a \
            write whose reply has an `ETag` gets no body, and 204 in place of 200. The operations \
            leave that out, because generated clients expect the body.",
    ),
    servers((url = "/")),
    tags(
        (name = "items", description = "The catalog and its stock."),
        (name = "orders", description = "Orders: all lines are sold, or none."),
        (name = "reservations", description = "Reserved units, until they are sold or released."),
        (name = "files", description = "Import and export of items and orders, and backups."),
        (name = "changes", description = "Changes since a log index, as pages or as a live feed."),
        (name = "cluster", description = "Members, policy, maintenance, and consistency checks."),
        (name = "tokens", description = "Access tokens and their scopes."),
        (name = "health", description = "Health checks, answered on an overloaded node, too."),
        (name = "original", description = "The legacy API, for existing clients only. Each path is \
            also valid without its trailing slash; values are strings."),
        (name = "documentation", description = "This document."),
        (name = "pages", description = "The web pages for the shop's office and the operator."),
    ),
    components(schemas(api::Consistency, api::ProblemDetails))
)]
struct Document;

/// The finished document. It does not change while the program runs.
pub(crate) static DOCUMENT: LazyLock<Value> = LazyLock::new(|| {
    let document = serde_json::to_value(Document::openapi().merge_from(Operations::openapi()));
    finish::finish(document.expect("a document has string keys and plain values only"))
});
static DOCUMENT_BYTES: LazyLock<Bytes> = LazyLock::new(|| DOCUMENT.to_string().into());

/// Returns this document.
#[utoipa::path(
    get,
    path = paths::OPENAPI,
    tag = "documentation",
    responses((status = 200, description = "The OpenAPI 3.1 document", body = serde_json::Value)),
)]
pub(super) async fn document() -> Response {
    let mut response = (StatusCode::OK, DOCUMENT_BYTES.clone()).into_response();
    let json = HeaderValue::from_static("application/json");
    response.headers_mut().insert(CONTENT_TYPE, json);
    response
}
