//! Bodies with a time limit, and bodies that note their progress.

use std::{
    pin::Pin,
    task::{Context, Poll, ready},
    time::Duration,
};

use axum::{BoxError, body::Body as AxumBody};
use bytes::Bytes;
use hyper::body::{Body, Frame, Incoming, SizeHint};
use tokio::time::{Instant, Sleep, sleep};

use super::watchdog::ActiveRequest;

/// A body that fails if its sender pauses for too long or is too slow on average. Only the time in
/// which the receiver waits for data counts.
pub struct TimedBody {
    inner: Incoming,
    pause_max: Duration,
    /// The least average rate in bytes per second, after one `pause_max`.
    rate_min: Option<u32>,
    bytes: u64,
    waited: Duration,
    pause: Option<(Instant, Pin<Box<Sleep>>)>,
}

impl TimedBody {
    pub fn new(inner: Incoming, pause_max: Duration) -> Self {
        let (bytes, waited) = (0, Duration::ZERO);
        Self { inner, pause_max, rate_min: None, bytes, waited, pause: None }
    }

    pub(super) fn with_rate_min(self, bytes_per_second: u32) -> Self {
        Self { rate_min: Some(bytes_per_second.max(1)), ..self }
    }

    /// The longest time that the next pause may take.
    fn pause_limit(&self) -> Duration {
        let Some(rate_min) = self.rate_min else { return self.pause_max };
        let earned = Duration::from_millis(self.bytes.saturating_mul(1000) / u64::from(rate_min));
        self.pause_max.min((self.pause_max + earned).saturating_sub(self.waited))
    }
}

impl Body for TimedBody {
    type Data = Bytes;
    type Error = BoxError;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, BoxError>>> {
        let this = &mut *self;
        if let Poll::Ready(frame) = Pin::new(&mut this.inner).poll_frame(cx) {
            if let Some((since, _)) = this.pause.take() {
                this.waited += since.elapsed();
            }
            if let Some(Ok(frame)) = &frame {
                this.bytes += frame.data_ref().map_or(0, |data| data.len() as u64);
            }
            return Poll::Ready(frame.map(|frame| frame.map_err(Into::into)));
        }
        let limit = this.pause_limit();
        let (_, pause) = this.pause.get_or_insert_with(|| (Instant::now(), Box::pin(sleep(limit))));
        match pause.as_mut().poll(cx) {
            Poll::Ready(()) => Poll::Ready(Some(Err("the body arrived too slowly".into()))),
            Poll::Pending => Poll::Pending,
        }
    }

    fn is_end_stream(&self) -> bool {
        self.inner.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.inner.size_hint()
    }
}

/// The length of the chunks in which replies are sent on HTTP/1. hyper copies each into a buffer
/// that lasts as long as the connection. With its framing a chunk has less than 8 KiB.
const HTTP1_CHUNK_BYTES: usize = 8_000;
/// The same on HTTP/2, where the client must read each chunk in time.
const HTTP2_CHUNK_BYTES: usize = 32 << 10;

/// The body of a reply. It keeps its request active until the last byte is sent, and notes when the
/// client reads each chunk.
pub(super) struct ActiveBody {
    inner: AxumBody,
    /// The rest of a frame that was longer than a chunk.
    rest: Bytes,
    /// `None` after the last chunk on HTTP/2.
    request: Option<ActiveRequest>,
}

/// The last chunk of a reply on HTTP/2. hyper drops the body when it has this chunk, which may then
/// wait for the client's window.
struct LastChunk {
    bytes: Bytes,
    _request: Option<ActiveRequest>,
}

impl AsRef<[u8]> for LastChunk {
    fn as_ref(&self) -> &[u8] {
        &self.bytes
    }
}

impl ActiveBody {
    pub(super) fn new(inner: AxumBody, request: ActiveRequest) -> Self {
        request.chunk_ready();
        Self { inner, rest: Bytes::new(), request: Some(request) }
    }
}

impl Body for ActiveBody {
    type Data = Bytes;
    type Error = axum::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, axum::Error>>> {
        let this = &mut *self;
        let Some(request) = &this.request else { return Poll::Ready(None) };
        request.chunk_taken();
        if this.rest.is_empty() {
            match ready!(Pin::new(&mut this.inner).poll_frame(cx)) {
                Some(Ok(frame)) => match frame.into_data() {
                    Ok(data) => this.rest = data,
                    Err(trailers) => return Poll::Ready(Some(Ok(trailers))),
                },
                ended => return Poll::Ready(ended),
            }
        }
        request.chunk_ready();
        let length = if request.is_http2() { HTTP2_CHUNK_BYTES } else { HTTP1_CHUNK_BYTES };
        let mut chunk = this.rest.split_to(this.rest.len().min(length));
        if request.is_http2() && this.is_end_stream() {
            chunk = Bytes::from_owner(LastChunk { bytes: chunk, _request: this.request.take() });
        }
        Poll::Ready(Some(Ok(Frame::data(chunk))))
    }

    fn is_end_stream(&self) -> bool {
        self.rest.is_empty() && self.inner.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        let (rest, inner) = (self.rest.len() as u64, self.inner.size_hint());
        let mut hint = SizeHint::new();
        hint.set_lower(inner.lower() + rest);
        if let Some(upper) = inner.upper() {
            hint.set_upper(upper + rest);
        }
        hint
    }
}
