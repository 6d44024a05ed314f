//! Request bodies that the handler did not read to the end.
//!
//! Closing a connection with unread bytes resets it, and the client loses the reply (RFC 9112,
//! section 9.6). So the remaining bytes are read and discarded before the reply is sent, within
//! limits. A client that waits for `100 Continue` has sent nothing of its body and gets the reply
//! at once.

use std::{
    pin::Pin,
    sync::Arc,
    task::{Context, Poll},
    time::Duration,
};

use axum::{
    body::{Body, Bytes, HttpBody},
    extract::Request,
    response::Response,
};
use http::{
    HeaderValue, Version,
    header::{CONNECTION, EXPECT},
};
use http_body_util::BodyExt;
use hyper::body::{Frame, SizeHint};
use parking_lot::Mutex;

/// The most bytes of a body that are discarded.
const BYTES_MAX: usize = 64 << 20;

/// The longest time that this may take.
const TIMEOUT: Duration = Duration::from_secs(10);

/// Answers a request, and discards the unread part of its body.
pub async fn around<F: Future<Output = Response>>(
    mut request: Request,
    answer: impl FnOnce(Request) -> F,
) -> Response {
    let unread = Unread::track(&mut request);
    let mut response = answer(request).await;
    if let Some(unread) = unread {
        unread.discard(&mut response).await;
    }
    response
}

/// Takes the body of a request when it is dropped before its end.
pub(crate) struct Unread {
    rest: Rest,
    expects_continue: bool,
}

impl Unread {
    /// `None` if no byte of the request can stay unread.
    pub(crate) fn track(request: &mut Request) -> Option<Self> {
        // HTTP/2 ends the stream and not the connection.
        if request.body().is_end_stream() || request.version() == Version::HTTP_2 {
            return None;
        }
        let (body, rest) = (std::mem::take(request.body_mut()), Rest::default());
        let unread = Arc::clone(&rest);
        *request.body_mut() =
            Body::new(TrackedBody { body, is_started: false, is_ended: false, unread });
        Some(Self { rest, expects_continue: request.headers().contains_key(EXPECT) })
    }

    /// Discards the rest of the body, or else lets the reply close the connection.
    pub(crate) async fn discard(self, response: &mut Response) {
        let rest = self.rest.lock().take();
        let Some((body, is_started)) = rest else { return };
        let is_sent = is_started || !self.expects_continue;
        if !is_sent || !discard(body).await {
            response.headers_mut().insert(CONNECTION, HeaderValue::from_static("close"));
        }
    }
}

/// Reads a body to its end. False if it exceeds a limit or fails.
async fn discard(mut body: Body) -> bool {
    let read = async {
        let mut left = BYTES_MAX;
        while let Some(frame) = body.frame().await {
            let Ok(frame) = frame else { return false };
            let bytes = frame.data_ref().map_or(0, Bytes::len);
            let Some(less) = left.checked_sub(bytes) else { return false };
            left = less;
        }
        true
    };
    tokio::time::timeout(TIMEOUT, read).await.unwrap_or(false)
}

/// The body that a handler did not read to the end, and whether it read any of it.
type Rest = Arc<Mutex<Option<(Body, bool)>>>;

/// A body that is moved to `unread` if it is dropped before its end.
struct TrackedBody {
    body: Body,
    is_started: bool,
    /// Whether it has ended or failed, and must not be read again.
    is_ended: bool,
    unread: Rest,
}

impl HttpBody for TrackedBody {
    type Data = Bytes;
    type Error = axum::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, axum::Error>>> {
        self.is_started = true;
        let polled = Pin::new(&mut self.body).poll_frame(cx);
        self.is_ended |= matches!(polled, Poll::Ready(None | Some(Err(_))));
        polled
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}

impl Drop for TrackedBody {
    fn drop(&mut self) {
        if !self.is_ended && !self.body.is_end_stream() {
            let body = std::mem::take(&mut self.body);
            let mut unread = self.unread.lock();
            *unread = Some((body, self.is_started));
        }
    }
}
