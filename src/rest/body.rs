//! Reads request bodies into memory, within a budget for all requests of the node.
//!
//! A body is counted as it arrives and after it is unpacked, so a declared length takes nothing
//! from other requests. It stays counted until its request is answered, for the values parsed from
//! it.

use std::sync::Arc;

use axum::{
    body::{Body, Bytes, HttpBody},
    extract::Request,
};
use http::{header::CONTENT_ENCODING, request::Parts};
use http_body_util::BodyExt;
use parking_lot::Mutex;
use pygmy_http::{
    audit::LoggedBody,
    chunks::Chunks,
    gzip,
    problem::{ApiError, Code},
};
use tokio::sync::OwnedSemaphorePermit;

use crate::{authentication, node_api::Api};

/// This much of each body is not counted, so that long bodies cannot keep orders out.
const FREE_BYTES: usize = 8 << 10;
/// The memory of a gzip decoder.
const DECODER_BYTES: usize = 80 << 10;

/// The part of the budget that a request has. It is returned when the last clone is dropped.
#[derive(Clone, Default)]
pub(super) struct BodyShare(Arc<Mutex<Option<OwnedSemaphorePermit>>>);

impl BodyShare {
    /// Gives a request an empty share, unless its body is known to be short.
    pub(super) fn attach(request: &mut Request) -> Option<Self> {
        let is_short = request.body().size_hint().upper().is_some_and(|n| n <= FREE_BYTES as u64);
        if is_short && !request.headers().contains_key(CONTENT_ENCODING) {
            return None;
        }
        let share = Self::default();
        request.extensions_mut().insert(share.clone());
        Some(share)
    }

    fn grow_to(&self, api: &Api, body_bytes: usize) -> Result<(), ApiError> {
        let mut held = self.0.lock();
        let counted = FREE_BYTES + held.as_ref().map_or(0, OwnedSemaphorePermit::num_permits);
        let more = acquire(api, body_bytes.saturating_sub(counted))?;
        match &mut *held {
            Some(held) => held.merge(more),
            None => *held = Some(more),
        }
        Ok(())
    }
}

fn acquire(api: &Api, bytes: usize) -> Result<OwnedSemaphorePermit, ApiError> {
    let bytes = u32::try_from(bytes).unwrap_or(u32::MAX);
    Arc::clone(&api.bodies).try_acquire_many_owned(bytes).map_err(|_| {
        let detail = "This node is at its limit of memory for request bodies. Retry later, or send \
                      the request to another node.";
        ApiError::new(Code::Overloaded, detail)
    })
}

/// Reads a body of at most `body_limit_bytes`, after it is unpacked. If the announced length is
/// greater, nothing is read, so that a client that waits for `100 Continue` sends no body.
pub(super) async fn read(api: &Api, request: &Parts, body: Body) -> Result<Bytes, ApiError> {
    read_up_to(api, request, body, api.settings.body_limit_bytes).await
}

/// The same for a route with a limit of its own.
pub(super) async fn read_up_to(
    api: &Api,
    request: &Parts,
    body: Body,
    bytes_max: usize,
) -> Result<Bytes, ApiError> {
    if body.is_end_stream() {
        return Ok(Bytes::new());
    }

    let too_large = || {
        let detail = format!("The body is larger than the limit of {bytes_max} bytes.");
        ApiError::new(Code::TooLarge, detail)
    };
    if usize::try_from(body.size_hint().lower()).is_ok_and(|length| length > bytes_max) {
        return Err(too_large());
    }
    let is_packed = gzip::is_packed(&request.headers)?;
    let _decoder = is_packed.then(|| acquire(api, DECODER_BYTES)).transpose()?;
    let mut body = gzip::unpack(&request.headers, body)?;
    let mut chunks = Chunks::default();
    while let Some(frame) = body.frame().await {
        let frame = frame.map_err(|error| {
            ApiError::new(Code::Malformed, format!("The body could not be read: {error}."))
        })?;
        let Ok(chunk) = frame.into_data() else { continue };
        let length = chunks.byte_count() + chunk.len();
        if length > bytes_max {
            return Err(too_large());
        }
        if let Some(share) = request.extensions.get::<BodyShare>() {
            share.grow_to(api, length)?;
        }
        chunks.push(chunk);
    }
    authentication::recheck(api, &request.headers)?;
    let body = chunks.into_bytes();
    if let Some(logged) = request.extensions.get::<LoggedBody>() {
        logged.set(&body);
    }
    Ok(body)
}
