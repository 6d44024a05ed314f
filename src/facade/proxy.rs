//! Admits a request, buffers its body, and forwards it to a member.
//!
//! Overload is refused at once: no request waits for a permit.

use std::sync::{Arc, atomic::Ordering};

use axum::{
    body::{Body, HttpBody},
    response::{IntoResponse, Response},
};
use bytes::Bytes;
use futures_util::TryStreamExt;
use http::{
    HeaderValue,
    header::{CONTENT_LENGTH, VIA},
    request::Parts,
};
use pygmy_client::api::WriteOutcome;
use pygmy_http::{
    chunks::Chunks,
    head::RequestHead,
    problem::{ApiError, Code},
    stale_reserve,
};
use tokio::{sync::OwnedSemaphorePermit, time::timeout};

use crate::{
    Core, authentication,
    cluster::loop_error,
    import::import,
    legacy, read,
    route::{Read, Write},
    upstream::UpstreamRequest,
    write,
};

/// The unit of the budget for request bodies, in bytes.
pub(super) const BODY_UNIT: usize = 1024;

/// A request that is forwarded to a member.
#[derive(Debug, Clone, Copy)]
pub(super) enum Operation {
    Read(Read),
    Write(Write),
}

impl Operation {
    /// The reply to a request that was not forwarded.
    fn refuse(self, error: ApiError) -> Response {
        match self {
            Self::Read(_) => error.into_response(),
            Self::Write(write) => {
                legacy::refuse_write(write, error.outcome(WriteOutcome::NotApplied))
            }
        }
    }
}

/// Forwards a request and returns its reply.
pub(super) async fn forward(
    core: &Arc<Core>,
    operation: Operation,
    head: &RequestHead,
    parts: &mut Parts,
    body: Body,
) -> Response {
    if let Operation::Write(write) = operation
        && let Some(refusal) = legacy::disabled_buy(core, write)
    {
        return refusal;
    }
    if head.has_via && parts.headers.get_all(VIA).iter().any(|hops| contains_hop(hops, &core.via)) {
        core.loop_detected.store(true, Ordering::Relaxed);
        return operation.refuse(loop_error());
    }
    let is_feed =
        matches!(operation, Operation::Read(Read { changes: true, .. })) && head.wants_events;
    let permits =
        if is_feed { Permits::feed(core) } else { Permits::request(core, operation, parts, &body) };
    let Some(permits) = permits else {
        let limit = if is_feed { "live feeds" } else { "requests in flight" };
        return operation.refuse(overloaded(&format!("has reached its limit of {limit}")));
    };
    if let Operation::Write(Write { import: true, .. }) = operation {
        let request = UpstreamRequest::forward(head, parts, Bytes::new(), &core.via);
        return Box::pin(import(core, request, body)).await;
    }
    let endpoint = &head.found.endpoint;
    let limit = endpoint.body_limit(core.settings.body_limit);
    let Some(_budget) = reserve_body(core, parts, &body, limit) else {
        return operation.refuse(overloaded("has reached its limit of memory for request bodies"));
    };
    let body = match read_body(core, body, limit).await {
        Ok(body) => body,
        Err(error) => return operation.refuse(error),
    };
    // The token may have been revoked while the body arrived.
    if !body.is_empty()
        && let Err(error) = authentication::check(core, endpoint, parts).await
    {
        return operation.refuse(error);
    }
    let response = match operation {
        Operation::Read(read) => read::answer(core, read, head, parts, body, is_feed).await,
        Operation::Write(write) => {
            let request = UpstreamRequest::forward(head, parts, body, &core.via);
            write::complete(core, write, request).await
        }
    };
    permits.hold_until_end_of(response)
}

fn overloaded(reason: &str) -> ApiError {
    ApiError::new(Code::Overloaded, format!("This facade {reason}. Try again shortly."))
}

/// Whether `via` is one of the hops in a `Via` header.
fn contains_hop(hops: &HeaderValue, via: &HeaderValue) -> bool {
    hops.as_bytes().split(|byte| *byte == b',').any(|hop| hop.trim_ascii() == via.as_bytes())
}

/// The permits of a request in flight.
struct Permits {
    _request: OwnedSemaphorePermit,
    _write: Option<OwnedSemaphorePermit>,
}

impl Permits {
    fn request(core: &Core, operation: Operation, parts: &Parts, body: &Body) -> Option<Self> {
        let Parts { method, uri, headers, .. } = parts;
        if core.is_at_stale_reserve()
            && !(body.is_end_stream() && stale_reserve::admits(method, uri, headers))
        {
            return None;
        }
        let _write = match operation {
            Operation::Read(_) => None,
            Operation::Write(_) => Some(Arc::clone(&core.writes).try_acquire_owned().ok()?),
        };
        let _request = Arc::clone(&core.requests).try_acquire_owned().ok()?;
        Some(Self { _request, _write })
    }

    /// Live feeds are long-lived, so they have permits of their own.
    fn feed(core: &Core) -> Option<Self> {
        let _request = Arc::clone(&core.feeds).try_acquire_owned().ok()?;
        Some(Self { _request, _write: None })
    }

    /// Keeps the permits until the last byte of a streamed reply.
    fn hold_until_end_of(self, response: Response) -> Response {
        if response.body().size_hint().exact().is_some() {
            return response;
        }
        response.map(|body| {
            Body::from_stream(body.into_data_stream().inspect_ok(move |_| {
                let _until_the_stream_ends = &self;
            }))
        })
    }
}

/// Reserves memory for a body: as much as `Content-Length` says, or the longest allowed body
/// without it. `None` if the budget is exhausted.
fn reserve_body(
    core: &Core,
    parts: &Parts,
    body: &Body,
    limit: usize,
) -> Option<OwnedSemaphorePermit> {
    let length = parts.headers.get(CONTENT_LENGTH).and_then(|value| value.to_str().ok());
    let length = match length.and_then(|text| text.parse().ok()) {
        Some(length) => limit.min(length),
        None if body.is_end_stream() => 0,
        None => limit,
    };
    let units = u32::try_from(length.div_ceil(BODY_UNIT)).unwrap_or(u32::MAX);
    Arc::clone(&core.body_budget).try_acquire_many_owned(units).ok()
}

/// Buffers the body of a request, which may have to be sent several times.
async fn read_body(core: &Core, body: Body, limit: usize) -> Result<Bytes, ApiError> {
    let too_large = || {
        let detail = format!("The request body is longer than {limit} bytes. Send a shorter one.");
        Err(ApiError::new(Code::TooLarge, detail))
    };
    if body.size_hint().lower() > limit as u64 {
        return too_large();
    }
    if body.is_end_stream() {
        return Ok(Bytes::new());
    }
    let mut chunks = body.into_data_stream();
    let mut bytes = Chunks::default();
    let read = async {
        while let Some(chunk) = chunks.try_next().await.map_err(|error| {
            ApiError::new(Code::Malformed, format!("The request body is truncated: {error}."))
        })? {
            if bytes.byte_count() + chunk.len() > limit {
                return too_large();
            }
            bytes.push(chunk);
        }
        Ok(bytes.into_bytes())
    };
    timeout(core.settings.deadline, read).await.unwrap_or_else(|_| {
        let detail = "The request body did not arrive within the deadline.";
        Err(ApiError::new(Code::Malformed, detail))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hop_is_found_in_via_list() {
        let via = HeaderValue::from_static("1.1 pygmy-facade-1");
        let list = |text| HeaderValue::from_static(text);
        assert!(contains_hop(&list("1.1 proxy, 1.1 pygmy-facade-1"), &via));
        assert!(!contains_hop(&list("1.1 pygmy-facade-12"), &via));
    }
}
