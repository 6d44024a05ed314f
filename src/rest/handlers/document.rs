//! `/openapi.json`: the OpenAPI 3.1 document of the whole interface, generated from the
//! `#[utoipa::path]` of the handlers and the types of [`pygmy_client::api`].
//!
//! Parameters and errors that endpoints share are in [`openapi`](crate::openapi). [`finish`] adds
//! the headers that every reply has.

mod descriptions;
mod examples;
mod finish;
mod shop;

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
use crate::{
    extract::Params,
    query::{Choice, choice, query_parameters},
};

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
            leave that out, because generated clients expect the body. To connect a web shop, \
            begin with [its few calls](/openapi.json?for=shop) and \
            [the recipe](/docs/web-shop.md).",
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
static SHOP_BYTES: LazyLock<Bytes> = LazyLock::new(|| shop::of(&DOCUMENT).to_string().into());

query_parameters! {
    /// The choice of a document.
    DocumentQuery {
        /// `shop`: only the calls of a web shop, with examples that work as they are.
        FOR: Choice = choice("for", &["shop"]);
    }
}

/// Returns this document.
#[utoipa::path(
    get,
    path = paths::OPENAPI,
    tag = "documentation",
    params(DocumentQuery),
    responses((status = 200, description = "The OpenAPI 3.1 document", body = serde_json::Value)),
)]
pub(super) async fn document(mut params: Params) -> Response {
    // Other parameters are ignored, because tools add their own to bypass a cache.
    let is_short = params.get(&DocumentQuery::FOR).is_some();
    let bytes = if is_short { &SHOP_BYTES } else { &DOCUMENT_BYTES };
    let mut response = (StatusCode::OK, Bytes::clone(bytes)).into_response();
    let json = HeaderValue::from_static("application/json");
    response.headers_mut().insert(CONTENT_TYPE, json);
    response
}
