//! Reads: from the cache if it is valid at the requested consistency, or else from a replica.

use std::{
    sync::{Arc, OnceLock},
    time::Duration,
};

use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use http::{
    HeaderMap, HeaderName, HeaderValue, Method, StatusCode, Uri,
    header::{ACCEPT, AGE, AUTHORIZATION, CACHE_CONTROL, CONTENT_LENGTH, DATE, RANGE},
    request::Parts,
};
use pygmy_client::api::header;
use pygmy_http::{
    gzip,
    head::RequestHead,
    is_tracking,
    problem::{ApiError, Code},
    query_value,
};
use tokio::time::Instant;

use crate::{
    Core,
    cache::{Entry, ReadStart, path_key},
    event_proxy::stream_events,
    legacy,
    read_index::{confirmed, is_caught_up},
    read_retry::{NoReply, ReplicaRead, Timeouts},
    route::{Read, Scope},
    upstream::{UpstreamReply, UpstreamRequest},
};

/// The consistency that a request asks for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum RequestedConsistency {
    /// None, for a read of the legacy API: [`legacy::send_read`].
    LegacyDefault,
    /// `stale` without a bound: any valid entry of the cache will do.
    Stale,
    /// `linearizable`, also by default: an entry needs a read index that confirms it.
    Linearizable,
    /// Any other: always sent to a replica.
    Other,
}

/// Answers a read.
pub(super) async fn answer(
    core: &Arc<Core>,
    read: Read,
    head: &RequestHead,
    parts: &mut Parts,
    body: Bytes,
    is_feed: bool,
) -> Response {
    let consistency = requested_consistency(read, &parts.headers, &parts.uri);
    let cacheable = cache_key(core, read, consistency, parts);
    let accepts_gzip = head.takes_gzip && gzip::is_offered(parts.uri.path());
    if let Some((key, _)) = &cacheable
        && let Some(response) = from_cache(core, consistency, key, accepts_gzip).await
        // The cluster may have been replaced since the request arrived.
        && core.is_own_cluster(head.cluster.as_ref())
    {
        return response;
    }
    let cacheable = cacheable.map(|(key, scope)| (key, scope, core.cache.start_read()));
    let timeouts = Timeouts::new(core, read, &parts.uri);
    let request = UpstreamRequest::forward(head, parts, body, &core.via);
    let mut read = ReplicaRead { read, request, is_feed };
    let result = match consistency {
        RequestedConsistency::LegacyDefault => {
            Box::pin(legacy::send_read(core, &mut read, timeouts)).await
        }
        RequestedConsistency::Stale
        | RequestedConsistency::Linearizable
        | RequestedConsistency::Other => read.send(core, timeouts, true).await,
    };
    let method = &read.request.method;
    match result {
        Ok((reply, replica)) => {
            if let Some((key, scope, start)) = cacheable
                // While others write, no read index would confirm the entry.
                && (consistency != RequestedConsistency::Linearizable || is_caught_up(core))
            {
                store(core, key, scope, consistency, &reply, start);
            }
            let response = reply.into_response(method);
            match is_feed && response.status() == StatusCode::OK {
                true => response.map(|body| stream_events(core, replica, body)),
                false => response,
            }
        }
        Err(NoReply { no_cluster: Some(error), .. }) => error.into_response(),
        Err(NoReply { refusal: Some(reply), .. }) => reply.into_response(method),
        Err(NoReply { timed_out: true, .. }) => {
            let detail = "No replica replied within the deadline. Try again.";
            ApiError::new(Code::Timeout, detail).into_response()
        }
        Err(NoReply { timed_out: false, .. }) => {
            let detail = "No member of the store is reachable. Try again shortly.";
            ApiError::new(Code::NoLeader, detail).into_response()
        }
    }
}

fn requested_consistency(read: Read, headers: &HeaderMap, uri: &Uri) -> RequestedConsistency {
    let text = |name: HeaderName| headers.get(name).and_then(|value| value.to_str().ok());
    let is_bounded =
        ["min_index", "max_staleness_ms"].iter().any(|name| query_value(uri, name).is_some())
            || headers.contains_key(header::MIN_INDEX)
            || headers.contains_key(header::MAX_STALENESS_MS);
    let level = query_value(uri, "consistency").or(text(header::CONSISTENCY));
    match level {
        _ if is_bounded => RequestedConsistency::Other,
        None if headers.contains_key(header::CONSISTENCY) => RequestedConsistency::Other,
        None if read.legacy => RequestedConsistency::LegacyDefault,
        None | Some("linearizable") => RequestedConsistency::Linearizable,
        Some("stale") => RequestedConsistency::Stale,
        _ => RequestedConsistency::Other,
    }
}

/// The cache key of the reply and its scope, if the reply may be cached.
fn cache_key(
    core: &Core,
    read: Read,
    consistency: RequestedConsistency,
    parts: &Parts,
) -> Option<(String, Scope)> {
    let (uri, headers) = (&parts.uri, &parts.headers);
    // Only a member can judge credentials that this facade has not checked. The reply to a
    // conditional request may lack its body.
    let is_special = headers.contains_key(AUTHORIZATION) && core.settings.authorization.is_none()
        || headers.get(ACCEPT).is_some_and(|accept| !accepts_json(accept))
        || headers.contains_key(RANGE)
        || headers.keys().any(|name| name.as_str().starts_with("if-"));
    if consistency == RequestedConsistency::Other || parts.method != Method::GET || is_special {
        return None;
    }
    let scope = read.scope?;
    let level = match consistency {
        // Lists change too often to be confirmed by a read index.
        RequestedConsistency::Linearizable if scope == Scope::AllItems => return None,
        RequestedConsistency::Linearizable => "consistency=linearizable",
        RequestedConsistency::LegacyDefault
        | RequestedConsistency::Stale
        | RequestedConsistency::Other => "consistency=stale",
    };
    let mut key = path_key(uri.path());
    let parameters = uri.query().unwrap_or_default().split('&');
    let is_ignored = |pair: &str| {
        pair.is_empty() || pair == level || is_tracking(pair.split('=').next().unwrap_or_default())
    };
    for (place, pair) in parameters.filter(|pair| !is_ignored(pair)).enumerate() {
        key.push(if place == 0 { '?' } else { '&' });
        key.push_str(pair);
    }
    Some((key, scope))
}

/// Whether a client with this `Accept` header gets the default media type.
fn accepts_json(accept: &HeaderValue) -> bool {
    accept.to_str().is_ok_and(|text| text.contains("*/*") || text.contains("application/json"))
}

fn store(
    core: &Core,
    key: String,
    scope: Scope,
    consistency: RequestedConsistency,
    reply: &UpstreamReply,
    read: ReadStart,
) {
    let (StatusCode::OK, Some(index), Some(body)) = (reply.status, reply.index(), reply.buffered())
    else {
        return;
    };
    let mut headers = reply.headers.clone();
    let may_store = |value: &HeaderValue| !value.as_bytes().starts_with(b"no-store");
    if !headers.get_all(CACHE_CONTROL).iter().all(may_store) {
        return;
    }
    // These belong to the one exchange.
    headers.remove(header::REQUEST_ID);
    headers.remove(DATE);
    if consistency == RequestedConsistency::Linearizable {
        // The entry is served to stale reads, too: from now on it ages.
        headers.insert(header::STALENESS_MS, HeaderValue::from(0));
    }
    let (status, body, packed) = (reply.status, body.clone(), OnceLock::new());
    let stored_at = Instant::now();
    core.cache.put(key, Entry { status, headers, body, packed, index, scope, stored_at, read });
}

/// The reply from the cache, if there is one that is valid at this consistency.
async fn from_cache(
    core: &Core,
    consistency: RequestedConsistency,
    key: &str,
    accepts_gzip: bool,
) -> Option<Response> {
    if consistency == RequestedConsistency::Linearizable {
        let (entry, index) = confirmed(core, key).await?;
        let mut response = cache_hit(&entry, accepts_gzip);
        let headers = response.headers_mut();
        headers.insert(header::INDEX, HeaderValue::from(index.max(entry.index)));
        headers.remove(header::STALENESS_MS);
        return Some(response);
    }
    let entry = core.cache.get(key)?;
    let age = entry.stored_at.elapsed();
    let mut response = cache_hit(&entry, accepts_gzip);
    let headers = response.headers_mut();
    headers.insert(AGE, HeaderValue::from(age.as_secs()));
    let staleness = headers.get(header::STALENESS_MS).and_then(|value| value.to_str().ok());
    if let Some(staleness) = staleness.and_then(|text| text.parse::<u64>().ok()) {
        let aged = Duration::from_millis(staleness).saturating_add(age);
        let aged = u64::try_from(aged.as_millis()).unwrap_or(u64::MAX);
        headers.insert(header::STALENESS_MS, HeaderValue::from(aged));
    }
    Some(response)
}

/// A reply from the cache. It is compressed for the first client that accepts that, and not for
/// each.
fn cache_hit(entry: &Entry, accepts_gzip: bool) -> Response {
    let mut response = Response::new(entry.body.clone().into());
    *response.status_mut() = entry.status;
    *response.headers_mut() = entry.headers.clone();
    response.headers_mut().remove(CONTENT_LENGTH);
    if accepts_gzip && gzip::is_compressible(&response) {
        *response.body_mut() = entry.packed.get_or_init(|| gzip::pack(&entry.body)).clone().into();
        gzip::mark_packed(response.headers_mut());
    }
    response.headers_mut().insert(header::X_CACHE, HeaderValue::from_static("HIT"));
    response
}
