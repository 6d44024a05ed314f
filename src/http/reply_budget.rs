//! A budget for the memory of the replies that clients have not read yet.
//!
//! The length of a reply is known only after its handler has run. So a reply beyond the budget is
//! replaced by an error. Reads get half of the budget: unread pages never cost a write its reply.
//!
//! Clients that read nothing must not cost other clients their pages either. So on a facade a new
//! reply first takes the memory of the pages that have stalled, whose connections then fail.

use std::{
    collections::BTreeMap,
    io,
    pin::Pin,
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
    task::{Context, Poll},
    time::Duration,
};

use axum::{
    body::{Body, Bytes, HttpBody},
    response::{IntoResponse, Response},
};
use futures_util::FutureExt;
use http::Version;
use http_body_util::BodyExt;
use hyper::body::{Frame, SizeHint};
use parking_lot::Mutex;
use pygmy_client::api::WriteOutcome;
use tokio::time::Instant;

use crate::problem::{ApiError, Code};

/// From this many unread bytes on, long replies to writes are replaced.
const BUDGET_BYTES: usize = 64 << 20;
/// Shorter replies are not counted. They fit into the buffer of a connection.
const FREE_BYTES: u64 = 32 << 10;
/// The same on HTTP/2, where a connection has hundreds of streams. A short order fits.
const HTTP2_FREE_BYTES: u64 = 1 << 10;
/// A page is sent in copies of this length, so that its connection does not keep the whole of it.
const PIECE_BYTES: usize = 8_000;
/// A page has stalled if its connection has taken no piece for this time.
const STALLED_AFTER: Duration = Duration::from_secs(2);

/// The long replies of a server that are not sent yet.
#[derive(Default)]
pub struct ReplyBudget(Arc<Unread>);

#[derive(Default)]
struct Unread {
    bytes: AtomicUsize,
    pages: Mutex<Pages>,
}

/// The time at which the connection of a page took its last piece, and a number.
type PageId = (Instant, u64);

#[derive(Default)]
struct Pages {
    /// The rest of each long reply to a read, those that have waited longest first.
    rests: BTreeMap<PageId, Bytes>,
    count: u64,
}

impl Pages {
    fn insert(&mut self, rest: Bytes) -> PageId {
        self.count += 1;
        let id = (Instant::now(), self.count);
        self.rests.insert(id, rest);
        id
    }
}

impl Unread {
    /// Counts bytes until the last of them is dropped.
    fn count(self: &Arc<Self>, bytes: Bytes) -> Bytes {
        self.bytes.fetch_add(bytes.len(), Ordering::Relaxed);
        Bytes::from_owner(CountedReply { bytes, unread: Arc::clone(self) })
    }

    /// Drops stalled pages until fewer bytes than these are unread. Returns whether they are.
    fn make_room(&self, budget: usize) -> bool {
        while self.bytes.load(Ordering::Relaxed) >= budget {
            match self.pages.lock().rests.first_entry() {
                Some(page) if page.key().0.elapsed() >= STALLED_AFTER => drop(page.remove()),
                _ => return false,
            }
        }
        true
    }
}

impl ReplyBudget {
    /// Counts a long reply until its last byte is dropped. Streams have limits of their own.
    pub fn admit(&self, response: Response, is_write: bool, version: Version) -> Response {
        let free = if version == Version::HTTP_2 { HTTP2_FREE_BYTES } else { FREE_BYTES };
        if response.body().size_hint().exact().is_none_or(|bytes| bytes <= free) {
            return response;
        }
        if !self.0.make_room(if is_write { BUDGET_BYTES } else { BUDGET_BYTES / 2 }) {
            return refusal(is_write).into_response();
        }
        let (head, body) = response.into_parts();
        // A body of known length is in memory, so reading it neither waits nor fails.
        let Some(Ok(collected)) = body.collect().now_or_never() else {
            return refusal(is_write).into_response();
        };
        Response::from_parts(head, self.0.count(collected.to_bytes()).into())
    }

    /// Lets later replies take the memory of this admitted reply to a read, if it stalls. For the
    /// body in its final form, after compression.
    pub fn evictable(&self, response: Response) -> Response {
        if response.body().size_hint().exact().is_none_or(|bytes| bytes <= FREE_BYTES) {
            return response;
        }
        let (head, body) = response.into_parts();
        let Some(Ok(collected)) = body.collect().now_or_never() else {
            return refusal(false).into_response();
        };
        let bytes = collected.to_bytes();
        let (left, id) = (bytes.len(), self.0.pages.lock().insert(bytes));
        Response::from_parts(head, Body::new(PageBody { id, left, unread: Arc::clone(&self.0) }))
    }
}

/// The body of a long reply to a read. It fails if the budget has dropped its rest.
struct PageBody {
    id: PageId,
    left: usize,
    unread: Arc<Unread>,
}

impl HttpBody for PageBody {
    type Data = Bytes;
    type Error = io::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        _: &mut Context<'_>,
    ) -> Poll<Option<io::Result<Frame<Bytes>>>> {
        let Self { id, left, unread } = &mut *self;
        if *left == 0 {
            return Poll::Ready(None);
        }
        let mut pages = unread.pages.lock();
        let Some(mut rest) = pages.rests.remove(id) else {
            return Poll::Ready(Some(Err(io::Error::other("the client has read too slowly"))));
        };
        let piece = Bytes::copy_from_slice(&rest.split_to(PIECE_BYTES.min(*left)));
        *left = rest.len();
        if *left > 0 {
            *id = pages.insert(rest);
        }
        Poll::Ready(Some(Ok(Frame::data(unread.count(piece)))))
    }

    fn is_end_stream(&self) -> bool {
        self.left == 0
    }

    fn size_hint(&self) -> SizeHint {
        SizeHint::with_exact(self.left as u64)
    }
}

impl Drop for PageBody {
    fn drop(&mut self) {
        self.unread.pages.lock().rests.remove(&self.id);
    }
}

/// The error that replaces a reply.
pub fn refusal(is_write: bool) -> ApiError {
    if !is_write {
        let detail = "This server is at its limit of memory for replies. Retry later, request a \
                      shorter page, or send the request to another server.";
        return ApiError::new(Code::Overloaded, detail);
    }
    // `overloaded` would say that the write was not applied.
    let detail = "This server is at its limit of memory for replies, and cannot send this one. \
                  The write may have been applied.";
    ApiError::new(Code::Timeout, detail).outcome(WriteOutcome::Unknown)
}

struct CountedReply {
    bytes: Bytes,
    unread: Arc<Unread>,
}

impl AsRef<[u8]> for CountedReply {
    fn as_ref(&self) -> &[u8] {
        &self.bytes
    }
}

impl Drop for CountedReply {
    fn drop(&mut self) {
        self.unread.bytes.fetch_sub(self.bytes.len(), Ordering::Relaxed);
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

    #[tokio::test(start_paused = true)]
    async fn only_stalled_pages_give_way() {
        let budget = ReplyBudget::default();
        let long = Bytes::from(vec![0; BUDGET_BYTES / 4]);
        let page = || {
            budget.evictable(budget.admit(long.clone().into_response(), false, Version::HTTP_11))
        };
        let [mut slow, stalled] = [page(), page()].map(Response::into_body);
        assert_eq!(page().status(), StatusCode::SERVICE_UNAVAILABLE);
        tokio::time::advance(STALLED_AFTER).await;
        let first = slow.frame().await.unwrap().unwrap().into_data().unwrap().len();
        assert_eq!(page().status(), StatusCode::OK);
        assert!(stalled.collect().await.is_err());
        assert_eq!(first + slow.collect().await.unwrap().to_bytes().len(), long.len());
        assert_eq!(budget.0.bytes.load(Ordering::Relaxed), 0);
    }
}
