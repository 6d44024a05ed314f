//! A budget for the memory of the replies that clients have not read yet.
//!
//! The length of a reply is known only after its handler has run. So a reply beyond the budget is
//! replaced by an error. Reads get half of the budget: unread pages never cost a write its reply.

use std::sync::{
    Arc,
    atomic::{AtomicUsize, Ordering},
};

use axum::{
    body::{Body, Bytes, HttpBody},
    response::{IntoResponse, Response},
};
use futures_util::FutureExt;
use http::Version;
use http_body_util::BodyExt;
use pygmy_client::api::WriteOutcome;

use crate::problem::{ApiError, Code};

/// From this many unread bytes on, long replies to writes are replaced.
const BUDGET_BYTES: usize = 64 << 20;
/// Shorter replies are not counted. They fit into the buffer of a connection.
const FREE_BYTES: u64 = 32 << 10;
/// The same on HTTP/2, where a connection has hundreds of streams. A short order fits.
const HTTP2_FREE_BYTES: u64 = 1 << 10;

/// The bytes of the long replies of a node that are not sent yet.
#[derive(Default)]
pub struct ReplyBudget(Arc<AtomicUsize>);

impl ReplyBudget {
    /// Counts a long reply until its last byte is dropped. Streams have limits of their own.
    pub fn admit(&self, response: Response, is_write: bool, version: Version) -> Response {
        let free = if version == Version::HTTP_2 { HTTP2_FREE_BYTES } else { FREE_BYTES };
        if response.body().size_hint().exact().is_none_or(|bytes| bytes <= free) {
            return response;
        }
        let budget = if is_write { BUDGET_BYTES } else { BUDGET_BYTES / 2 };
        if self.0.load(Ordering::Relaxed) >= budget {
            return refusal(is_write).into_response();
        }
        let (head, body) = response.into_parts();
        // A body of known length is in memory, so reading it neither waits nor fails.
        let Some(Ok(collected)) = body.collect().now_or_never() else {
            return refusal(is_write).into_response();
        };
        let bytes = collected.to_bytes();
        self.0.fetch_add(bytes.len(), Ordering::Relaxed);
        let counted = CountedReply { bytes, unread: Arc::clone(&self.0) };
        Response::from_parts(head, Body::from(Bytes::from_owner(counted)))
    }
}

/// The error that replaces a reply.
pub fn refusal(is_write: bool) -> ApiError {
    if !is_write {
        let detail = "This node is at its limit of memory for replies. Retry later, request a \
                      shorter page, or send the request to another node.";
        return ApiError::new(Code::Overloaded, detail);
    }
    // Released facades take `overloaded` for a write that was not applied.
    let detail = "This node is at its limit of memory for replies, and cannot send this one. The \
                  write may have been applied.";
    ApiError::new(Code::Timeout, detail).outcome(WriteOutcome::Unknown)
}

struct CountedReply {
    bytes: Bytes,
    unread: Arc<AtomicUsize>,
}

impl AsRef<[u8]> for CountedReply {
    fn as_ref(&self) -> &[u8] {
        &self.bytes
    }
}

impl Drop for CountedReply {
    fn drop(&mut self) {
        self.unread.fetch_sub(self.bytes.len(), Ordering::Relaxed);
    }
}

#[cfg(test)]
mod tests {
    use http::StatusCode;

    use super::*;

    #[tokio::test]
    async fn reads_get_half_and_bytes_count_until_dropped() {
        let budget = ReplyBudget::default();
        let long = Bytes::from(vec![0; BUDGET_BYTES / 2]);
        let admit = |bytes: &Bytes, is_write| {
            budget.admit(bytes.clone().into_response(), is_write, Version::HTTP_11)
        };
        let read = admit(&long, false).into_body();
        let last_byte = read.collect().await.unwrap().to_bytes().slice(long.len() - 1..);
        assert_eq!(admit(&long, false).status(), StatusCode::SERVICE_UNAVAILABLE);

        let written = admit(&long, true);
        assert_eq!(written.status(), StatusCode::OK);
        assert_eq!(admit(&long, true).status(), StatusCode::GATEWAY_TIMEOUT);
        assert_eq!(admit(&long.slice(..32 << 10), false).status(), StatusCode::OK);

        let stream =
            |length| budget.admit(long.slice(..length).into_response(), false, Version::HTTP_2);
        assert_eq!(stream(32 << 10).status(), StatusCode::SERVICE_UNAVAILABLE);
        assert_eq!(stream(1 << 10).status(), StatusCode::OK);

        drop(written);
        assert_eq!(admit(&long, false).status(), StatusCode::SERVICE_UNAVAILABLE);
        drop(last_byte);
        assert_eq!(admit(&long, false).status(), StatusCode::OK);
    }
}
