//! The legacy API: all special cases of its endpoints.
//!
//! - `GET /search/{topic}` and `GET /lookup/{n}` are reads with a default consistency of their own.
//! - `GET /buy/{n}` is a write. Its clients know one reply to a refusal, `{"Result": "0"}`.
//! - `GET /heartbeat/` and `DELETE /invalidate/{n}` are answered by the facade.
//! - The former server-to-server endpoints are removed: see [`legacy_removed`].
//!
//! `/restock/` is a write like any other.

use axum::response::{IntoResponse, Response};
use http::{HeaderValue, Method, StatusCode, Uri, header::CACHE_CONTROL};
use pygmy_client::api::{WriteOutcome, header};
use pygmy_http::{
    legacy_removed,
    problem::{ApiError, Code},
};
use serde::Deserialize;
use serde_json::{Map, Value, json};
use tokio::time::Instant;

use crate::{
    Core,
    cache::path_key,
    health::json_response,
    read_retry::{NoReply, ReplicaRead, ReplicaReply, Timeouts},
    route::{LegacyEndpoint, Route, Write},
    upstream::UpstreamReply,
};

/// Classifies a request of the legacy API that is not forwarded; `None` for any other.
pub(super) fn classify(method: &Method, segments: &[&str]) -> Option<Route> {
    let endpoint = match (method, segments) {
        (_, ["update" | "update_order" | "sync", ..]) | (&Method::PUT, ["heartbeat"]) => {
            LegacyEndpoint::Removed
        }
        (&Method::GET | &Method::HEAD, ["heartbeat"]) => LegacyEndpoint::Heartbeat,
        (&Method::DELETE, ["invalidate", item]) => LegacyEndpoint::Invalidate(item.parse().ok()),
        (_, ["buy", _]) if method != Method::GET => LegacyEndpoint::BuyWithoutGet,
        _ => return None,
    };
    Some(Route::Legacy(endpoint))
}

/// Sends a read at the default consistency of the legacy API: `session`, at this facade's newest
/// write.
///
/// If no replica has applied that write within `session_wait`, the read is repeated as `stale`.
/// This happens after the leader crashed before any other member learned the commit index. An older
/// state is more useful than an error, and `Pygmy-Index` and `Pygmy-Staleness-Ms` tell its age. A
/// read that names a consistency level gets that level or an error.
pub(super) async fn send_read(
    core: &Core,
    read: &mut ReplicaRead,
    timeouts: Timeouts,
) -> Result<ReplicaReply, NoReply> {
    read.set_session(core.members.newest_write());
    let deadline = timeouts.deadline.min(Instant::now() + core.settings.session_wait);
    match read.send(core, Timeouts { deadline, end: deadline, ..timeouts }, false).await {
        Ok(reply) if !reply.0.is_index_ahead() => Ok(reply),
        result => {
            // The index came from this facade and not from the client.
            if result.is_ok() {
                core.log_was_replaced();
            }
            read.set_stale();
            read.send(core, timeouts, true).await
        }
    }
}

/// The refusal of `GET /buy/{n}`, if the configuration disables it.
pub(super) fn disabled_buy(core: &Core, write: Write) -> Option<Response> {
    let is_disabled = write.legacy_buy && !core.settings.legacy_get_buy;
    is_disabled.then(|| legacy_removed::buy_switched_off().into_response())
}

/// The reply to a write that the facade refuses. For `GET /buy/{n}` it has the form that legacy
/// clients know.
pub(super) fn refuse_write(write: Write, error: ApiError) -> Response {
    match write.legacy_buy {
        true => legacy_removed::buy_unavailable(error),
        false => error.into_response(),
    }
}

/// Adds code and outcome to a reply to `GET /buy/{n}` that says in the legacy form alone that
/// nothing was sold.
pub(super) fn with_outcome(write: Write, mut reply: UpstreamReply) -> UpstreamReply {
    #[derive(Deserialize)]
    struct Buy {
        #[serde(rename = "Result")]
        result: String,
    }
    let is_refused = write.legacy_buy
        && reply.status == StatusCode::SERVICE_UNAVAILABLE
        && !reply.headers.contains_key(header::CODE)
        && reply
            .buffered()
            .and_then(|body| serde_json::from_slice::<Buy>(body).ok())
            .is_some_and(|buy| buy.result == "0");
    if is_refused {
        reply.headers.insert(header::CODE, HeaderValue::from_static(Code::NoLeader.as_str()));
        reply.headers.insert(header::OUTCOME, HeaderValue::from_static("not_applied"));
    }
    reply
}

/// Answers the endpoints that are not forwarded.
pub(super) fn answer(
    core: &Core,
    endpoint: LegacyEndpoint,
    method: &Method,
    uri: &Uri,
) -> Response {
    match endpoint {
        LegacyEndpoint::Heartbeat => heartbeat(core),
        LegacyEndpoint::Invalidate(item) => {
            if let Some(item) = item {
                let paths = [format!("/lookup/{item}"), format!("/v1/items/{item}")];
                core.cache.remove(&paths.map(|path| path_key(&path)));
            }
            json_response(&json!({ "invalidated": true }))
        }
        LegacyEndpoint::BuyWithoutGet => {
            let detail = "This path sells by GET only. Use POST /v1/orders instead.";
            ApiError::new(Code::MethodNotAllowed, detail)
                .allow("GET")
                .outcome(WriteOutcome::NotApplied)
                .into_response()
        }
        LegacyEndpoint::Removed => legacy_removed::replaced(method, uri.path())
            .unwrap_or_else(|| ApiError::new(Code::Replaced, "This endpoint has been removed."))
            .into_response(),
    }
}

/// The members by name: 1 for each that the cluster reports as up and that this facade does not
/// find unavailable, 0 for the others.
fn heartbeat(core: &Core) -> Response {
    let view = core.members.view();
    let flags: Map<String, Value> = view
        .members
        .iter()
        .filter_map(|member| {
            let name = member.name.clone()?;
            let is_up = member.up && !member.replica.is_unavailable();
            Some((name, Value::from(u8::from(is_up))))
        })
        .collect();
    let mut response = json_response(&Value::Object(flags));
    response.headers_mut().insert(CACHE_CONTROL, HeaderValue::from_static("no-store"));
    response
}
