//! The socket of a connection, between tokio and hyper.
//!
//! It notes reads and blocked writes for the watchdog. It also replaces hyper's empty reply to an
//! unreadable header section with a problem document, which clients get for all errors: hyper has
//! no other hook for it.

use std::{
    io::{IoSlice, Result},
    pin::Pin,
    sync::Arc,
    task::{Context, Poll, ready},
    time::Duration,
};

use pygmy_client::api::WriteOutcome;
use tokio::{
    io::{AsyncRead, AsyncWrite, ReadBuf},
    sync::OwnedSemaphorePermit,
    time::{Sleep, sleep},
};

use super::{
    admission::RequestAdmission,
    stream::{Stream, raw_reply},
    watchdog::Activity,
};
use crate::{
    problem::{ApiError, Code},
    request_id::RequestId,
};

/// The most bytes that are read from a refused client before the socket is closed. Closing with
/// unread bytes resets the connection, and the client would lose the reply.
const LINGER_BYTES_MAX: usize = 1024 * 1024;
/// The longest time that this may take. Clients that have read the reply close earlier.
const LINGER_TIMEOUT: Duration = Duration::from_secs(1);

pub(super) struct Socket {
    stream: Stream,
    activity: Arc<Activity>,
    admission: RequestAdmission,
    refusal: Option<Refusal>,
    /// The bytes that may still be read and discarded before the socket closes.
    linger_left: usize,
    linger_timeout: Option<Pin<Box<Sleep>>>,
    /// One of the listener's connections, while the socket is open.
    _permit: OwnedSemaphorePermit,
}

/// The reply that replaces hyper's.
struct Refusal {
    bytes: Vec<u8>,
    written: usize,
}

impl Socket {
    pub(super) fn new(
        stream: Stream,
        activity: Arc<Activity>,
        admission: RequestAdmission,
        permit: OwnedSemaphorePermit,
    ) -> Self {
        Self {
            stream,
            activity,
            admission,
            refusal: None,
            linger_left: LINGER_BYTES_MAX,
            linger_timeout: None,
            _permit: permit,
        }
    }

    fn note_write<T>(&self, polled: Poll<T>) -> Poll<T> {
        match &polled {
            Poll::Ready(_) => self.activity.write_resumed(),
            Poll::Pending => self.activity.write_blocked(),
        }
        polled
    }

    /// Writes the refusal. Reports all `replaced` bytes as written after its last byte.
    fn poll_refusal(&mut self, cx: &mut Context<'_>, replaced: usize) -> Poll<Result<usize>> {
        if let Some(refusal) = &mut self.refusal {
            while refusal.written < refusal.bytes.len() {
                let rest = &refusal.bytes[refusal.written..];
                refusal.written += ready!(Pin::new(&mut self.stream).poll_write(cx, rest))?;
            }
        }
        Poll::Ready(Ok(replaced))
    }
}

impl Drop for Socket {
    fn drop(&mut self) {
        // A reset tells the client that the reply is truncated.
        if self.activity.is_unfinished()
            && let Err(error) = self.stream.set_zero_linger()
        {
            tracing::debug!(%error, "cannot reset a connection");
        }
    }
}

impl AsyncRead for Socket {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buf: &mut ReadBuf<'_>,
    ) -> Poll<Result<()>> {
        if self.activity.is_between_requests() {
            ready!(self.stream.poll_read_ready(cx))?;
            ready!(self.admission.poll(cx));
        }
        let before = buf.filled().len();
        let polled = Pin::new(&mut self.stream).poll_read(cx, buf);
        if buf.filled().len() > before {
            self.activity.bytes_read();
        }
        polled
    }
}

impl AsyncWrite for Socket {
    fn poll_write(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buf: &[u8],
    ) -> Poll<Result<usize>> {
        if self.refusal.is_none()
            && self.activity.in_head()
            && let Some(code) = empty_refusal(buf)
        {
            let bytes = raw_reply(&unreadable(code), &RequestId::random());
            self.refusal = Some(Refusal { bytes, written: 0 });
            self.activity.leave_unread();
        }
        let polled = match self.refusal {
            Some(_) => self.poll_refusal(cx, buf.len()),
            None => Pin::new(&mut self.stream).poll_write(cx, buf),
        };
        self.note_write(polled)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bufs: &[IoSlice<'_>],
    ) -> Poll<Result<usize>> {
        // hyper's own replies are one slice, and nothing else is written before a request is read.
        if self.refusal.is_some() || self.activity.in_head() {
            let first = bufs.iter().find(|buf| !buf.is_empty()).map_or(&[][..], |buf| &buf[..]);
            return self.poll_write(cx, first);
        }
        let polled = Pin::new(&mut self.stream).poll_write_vectored(cx, bufs);
        self.note_write(polled)
    }

    fn is_write_vectored(&self) -> bool {
        self.stream.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Result<()>> {
        let polled = Pin::new(&mut self.stream).poll_flush(cx);
        match self.stream {
            Stream::Plain(_) => polled,
            // TLS buffers the end of a reply, so it is the flush that blocks.
            Stream::Tls(_) => self.note_write(polled),
        }
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Result<()>> {
        ready!(Pin::new(&mut self.stream).poll_shutdown(cx))?;
        self.activity.finished();
        let this = &mut *self;
        if !this.activity.has_unread() {
            return Poll::Ready(Ok(()));
        }
        let timeout = this.linger_timeout.get_or_insert_with(|| Box::pin(sleep(LINGER_TIMEOUT)));
        if timeout.as_mut().poll(cx).is_ready() {
            return Poll::Ready(Ok(()));
        }
        let mut scratch = [0; 4096];
        while this.linger_left > 0 {
            let mut buf = ReadBuf::new(&mut scratch);
            ready!(Pin::new(&mut this.stream).poll_read(cx, &mut buf))?;
            match buf.filled().len() {
                0 => break,
                read => this.linger_left = this.linger_left.saturating_sub(read),
            }
        }
        Poll::Ready(Ok(()))
    }
}

/// The code for one of hyper's own empty replies; `None` for any other reply.
fn empty_refusal(reply: &[u8]) -> Option<Code> {
    let head = std::str::from_utf8(reply).ok()?;
    let status = head.strip_prefix("HTTP/1.1 ").or_else(|| head.strip_prefix("HTTP/1.0 "))?;
    if !head.ends_with("\r\n\r\n") || !head.contains("content-length: 0\r\n") {
        return None;
    }
    match status.get(..3)? {
        "400" => Some(Code::Malformed),
        "414" | "431" => Some(Code::HeadersTooLarge),
        _ => None,
    }
}

fn unreadable(code: Code) -> ApiError {
    let detail = match code {
        Code::HeadersTooLarge => {
            "The header section of the request is too large. Send fewer headers."
        }
        _ => "The request is not valid HTTP.",
    };
    // The request may have been a write. It has not reached a handler.
    ApiError::new(code, detail).outcome(WriteOutcome::NotApplied)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_empty_replies_are_replaced() {
        let code = |reply: &str| empty_refusal(reply.as_bytes());
        let empty =
            |status| format!("HTTP/1.1 {status}\r\nconnection: close\r\ncontent-length: 0\r\n\r\n");
        assert_eq!(code(&empty("431 Too Large")), Some(Code::HeadersTooLarge));
        assert_eq!(code(&empty("400 Bad Request")), Some(Code::Malformed));
        assert_eq!(code(&empty("200 OK")), None);
        assert_eq!(code("HTTP/1.1 431 Too Large\r\ncontent-length: 10\r\n\r\n"), None);
        assert_eq!(code("HTTP/1.1 431"), None);
    }
}
