//! `/openapi.json`: the OpenAPI 3.1 document of the whole interface, generated from the
//! `#[utoipa::path]` of the handlers and the types of [`crate::api`].
//!
//! Parameters and errors that endpoints share are in [`openapi`](super::openapi). [`finish`] adds
//! the headers that every reply has.

mod descriptions;
mod docs;
mod examples;
mod finish;

use std::sync::LazyLock;

use axum::{
    body::Bytes,
    response::{IntoResponse, Response},
};
use http::{HeaderValue, StatusCode, header::CONTENT_TYPE};
use serde_json::Value;
use utoipa::OpenApi;

pub(super) use self::docs::{docs, docs_file};
use super::{
    amendments, backup, batch, changes, cluster, customers, export, health, import, items, legacy,
    members, metrics, metrics_history, orders, policy, reservations, tokens, ui,
};
use crate::{api, http::BUY};

/// The document as generated from the handlers. Add new handlers to `paths`.
#[derive(OpenApi)]
#[openapi(
    info(
        title = "Pygmy",
        description = "A replicated store for a product catalog and its orders. The facade and \
            every node serve the same interface. Money is in cents; times are RFC 3339 in UTC; \
            every error is an RFC 9457 problem document with a stable `code`. Numbers can have 63 \
            bits; JavaScript holds those up to 2^53 exactly.",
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
    paths(
        items::list,
        items::get,
        items::put,
        items::change_stock,
        items::topics,
        items::ledger,
        items::create,
        items::patch,
        items::delete,
        items::prices,
        orders::list,
        orders::create,
        batch::create,
        orders::get,
        orders::cancel,
        reservations::list,
        reservations::create,
        reservations::get,
        reservations::release,
        reservations::confirm,
        reservations::extend,
        amendments::patch,
        amendments::return_units,
        customers::erase,
        changes::changes,
        import::import,
        export::export,
        backup::backup,
        cluster::members,
        cluster::raise_level,
        members::change,
        cluster::verify,
        tokens::identity,
        tokens::list,
        tokens::create,
        tokens::revoke,
        policy::get,
        policy::put,
        policy::get_currency,
        policy::put_currency,
        policy::set_maintenance,
        health::livez,
        health::readyz,
        health::clusterz,
        metrics::metrics,
        metrics_history::requests,
        metrics_history::orders,
        legacy::welcome,
        legacy::search,
        legacy::lookup,
        legacy::buy,
        legacy::invalidate,
        legacy::restock,
        legacy::heartbeat,
        document,
        docs::docs,
        docs::docs_file,
        ui::page,
        ui::file,
    ),
    components(schemas(api::Consistency, api::ProblemDetails))
)]
struct Document;

/// The finished document. It does not change while the program runs.
pub(super) static DOCUMENT: LazyLock<Value> = LazyLock::new(|| {
    let document = serde_json::to_value(Document::openapi());
    finish::finish(document.expect("a document has string keys and plain values only"))
});
static DOCUMENT_BYTES: LazyLock<Bytes> = LazyLock::new(|| DOCUMENT.to_string().into());

/// The methods that a path supports, for the header `Allow`. `None` if the path does not exist.
pub(crate) fn methods_of(path: &str) -> Option<String> {
    let paths = DOCUMENT["paths"].as_object()?;
    let matching = paths.iter().filter(|(template, _)| matches_template(path, template));
    // `/v1/orders/batch` matches `/v1/orders/{id}`, too: the template with fewer parameters wins.
    let (template, item) = matching.min_by_key(|(template, _)| template.matches('{').count())?;
    let mut methods: Vec<_> =
        item.as_object()?.keys().map(|method| method.to_uppercase()).collect();
    if methods.iter().any(|method| method == "GET") && !template.starts_with(BUY) {
        methods.push("HEAD".to_owned());
    }
    Some(methods.join(", "))
}

/// Whether a path matches a template. Legacy paths also match without their trailing slash.
fn matches_template(path: &str, template: &str) -> bool {
    let path = match template.strip_suffix('/') {
        Some(_) => path.strip_suffix('/').unwrap_or(path),
        None => path,
    };
    let template = template.strip_suffix('/').unwrap_or(template);
    let (mut parts, mut templates) = (path.split('/'), template.split('/'));
    loop {
        match (parts.next(), templates.next()) {
            (None, None) => return true,
            (Some(part), Some(wanted)) if wanted.starts_with('{') && !part.is_empty() => {}
            (Some(part), Some(wanted)) if part == wanted => {}
            _ => return false,
        }
    }
}

/// Every operation: its method, and its path with 1 for each parameter.
#[cfg(test)]
pub(crate) fn operations() -> Vec<(http::Method, String)> {
    let paths = DOCUMENT["paths"].as_object().expect("the document has paths");
    let operations = paths.iter().flat_map(|(template, item)| {
        let parts = template.split('/').map(|part| if part.starts_with('{') { "1" } else { part });
        let path = parts.collect::<Vec<_>>().join("/");
        let methods = item.as_object().expect("a path has operations").keys();
        methods.map(move |method| {
            (method.to_uppercase().parse().expect("it is a method"), path.clone())
        })
    });
    operations.collect()
}

/// Returns this document.
#[utoipa::path(
    get,
    path = "/openapi.json",
    tag = "documentation",
    responses((status = 200, description = "The OpenAPI 3.1 document", body = serde_json::Value)),
)]
pub(super) async fn document() -> Response {
    let mut response = (StatusCode::OK, DOCUMENT_BYTES.clone()).into_response();
    let json = HeaderValue::from_static("application/json");
    response.headers_mut().insert(CONTENT_TYPE, json);
    response
}
