//! Internal to Pygmy: the HTTP server that nodes and facades share.
//!
//! Listener, middleware, endpoint table, problems and web pages. Nothing here depends on the log or
//! the storage engine, and every error is rendered by [`problem`].

// Most items are public for the other crates of Pygmy only.
#![allow(missing_docs)]

pub mod access;
pub mod anonymous;
pub mod app;
pub mod audit;
pub mod changed_items;
pub mod chunks;
pub mod echo;
pub mod endpoints;
pub mod frames;
pub mod gzip;
pub mod head;
pub mod header_value;
pub mod host;
pub mod legacy_removed;
pub mod lifecycle;
pub mod metrics;
pub mod offload;
pub mod origin;
pub mod outcome;
pub mod prefer;
pub mod problem;
pub mod rate_limit;
pub mod reply_budget;
pub mod request_headers;
pub mod request_id;
pub mod scheduling;
pub mod serve;
pub mod stale_reserve;
pub mod tls;
pub mod traces;
pub mod ui;
pub mod unread;

use std::pin::pin;

use axum::{
    extract::Request,
    response::{IntoResponse, Response},
};
use http::{HeaderValue, Method, Uri, header::CACHE_CONTROL};
use pygmy_base::role::Role;
use pygmy_client::api::{Scope, WriteOutcome};
pub use pygmy_client::event_stream;

use self::{
    endpoints::{Effect, Endpoint, Mark, Route},
    head::RequestHead,
    metrics::RequestMetrics,
    origin::Origins,
    outcome::KeyMaker,
    problem::ApiError,
    request_id::RequestScope,
    unread::Unread,
};
use crate::traces::RequestSpan;

/// The prefix of the only paths where GET changes something.
pub const BUY: &str = "/buy/";

/// Whether a request can change something. Its errors then tell the outcome.
pub fn is_write(method: &Method, path: &str) -> bool {
    // A facade treats several leading slashes as one.
    !method.is_safe() || path.trim_start_matches('/').starts_with(&BUY[1..])
}

/// The value of a query parameter, not decoded.
pub fn query_value<'a>(uri: &'a Uri, name: &str) -> Option<&'a str> {
    uri.query()?.split('&').find_map(|pair| match pair.split_once('=') {
        Some((key, value)) => (key == name).then_some(value),
        None => (pair == name).then_some(""),
    })
}

/// Query parameters that programs add to any URL, to bypass caches or to track visitors.
const TRACKING: [&str; 18] = [
    "_",
    "_ga",
    "_gl",
    "_hsenc",
    "_hsmi",
    "dclid",
    "fbclid",
    "gbraid",
    "gclid",
    "gclsrc",
    "igshid",
    "li_fat_id",
    "mc_cid",
    "mc_eid",
    "msclkid",
    "ttclid",
    "twclid",
    "wbraid",
];

/// Whether a query parameter of this name is ignored, because it has no meaning for any route.
pub fn is_tracking(name: &str) -> bool {
    name.starts_with("utm_") || TRACKING.contains(&name)
}

/// The middleware of nodes and facades: the key and the outcome of a write, the request id, unread
/// request bodies, the check of the origin, `Prefer`, compression, `Cache-Control`, metrics and
/// traces. `keys` are the maker and the index of `WriteRequest::begin`.
pub async fn around<F: Future<Output = Response>>(
    origins: &Origins,
    metrics: &RequestMetrics,
    keys: (Option<KeyMaker>, u64),
    head: &RequestHead,
    mut request: Request,
    answer: impl FnOnce(Request) -> F,
) -> Response {
    let measurement = metrics.begin(request.method(), head.found.route);
    let span = match measurement.route.is_some_and(|route| route.is(Mark::Polled)) {
        true => None,
        false => RequestSpan::begin(measurement.method, measurement.label(), request.headers_mut()),
    };
    let is_versioned = request.uri().path().starts_with("/v1/");
    let accepts_gzip = gzip::is_offered(request.uri().path()).then_some(head.takes_gzip);
    let write = head.begin_write(&mut request, keys);
    let unread = Unread::track(&mut request);
    let origin = origins.allowed_origin(request.headers());
    let scope = RequestScope::of(&request, head.id.clone());
    // One future for all steps: a future for each would copy the request and the inner futures.
    let answered = pin!(async {
        let own = head.may_be_of_page.then(|| origins.own_reply(&request, origin.is_some()));
        let mut response = match own.flatten() {
            Some(response) => {
                drop(request);
                response
            }
            None => answer(request).await,
        };
        origins.add_headers(origin, &mut response);
        if let Some(unread) = unread {
            unread.discard(&mut response).await;
        }
        if head.prefers_minimal {
            prefer::minimize(&mut response);
        }
        match write {
            Some(write) => write.finish(response),
            None => response,
        }
    });
    let mut response = scope.run(answered).await;
    if let Some(is_accepted) = accepts_gzip
        && gzip::is_compressible(&response)
    {
        response = Box::pin(gzip::compress(response, is_accepted)).await;
    }
    // Without this header caches choose a lifetime themselves, also for 404 and 410 (RFC 9111,
    // section 4.2.2). With it they revalidate each time, which an ETag makes cheap. Replies of the
    // legacy API do not change.
    if is_versioned && !response.headers().contains_key(CACHE_CONTROL) {
        response.headers_mut().insert(CACHE_CONTROL, cache_control(measurement.route));
    }
    measurement.end(&response);
    if let Some(span) = span {
        span.end(&response);
    }
    response
}

/// Keeps personal data out of shared caches, and files with all of it out of any.
fn cache_control(route: Option<&Route>) -> HeaderValue {
    let has_customers = |endpoint: &&Endpoint| {
        endpoint.scope() == Some(Scope::Order)
            || matches!(endpoint.effect, Effect::Read { role: Some(Role::Order), .. })
    };
    HeaderValue::from_static(match route {
        Some(route) if route.is(Mark::Download) => "no-store",
        Some(route) if route.endpoints.iter().any(has_customers) => "private, no-cache",
        _ => "no-cache",
    })
}

/// The reply for a request that is refused before a handler gets it. For a write it says that
/// nothing was applied.
pub fn refuse(error: ApiError, request: &Request) -> Response {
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn query_value_is_found_by_exact_name() {
        let uri: Uri = "/x?min_index=5&verbose&a=b=c".parse().unwrap();
        assert_eq!(query_value(&uri, "min_index"), Some("5"));
        assert_eq!(query_value(&uri, "verbose"), Some(""));
        assert_eq!(query_value(&uri, "a"), Some("b=c"));
        assert_eq!(query_value(&uri, "index"), None);
    }
}
