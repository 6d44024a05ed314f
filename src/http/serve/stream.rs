//! An accepted connection with or without TLS, and the handshake.

use std::{
    io::{IoSlice, Result},
    net::SocketAddr,
    pin::Pin,
    sync::Arc,
    task::{Context, Poll, ready},
    time::Duration,
};

use http::StatusCode;
use pygmy_client::{api::WriteOutcome, tls::explain};
use tokio::{
    io::{AsyncBufRead, AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, ReadBuf},
    net::TcpStream,
};
use tokio_rustls::{TlsAcceptor, server::TlsStream};

use super::admission::RequestAdmission;
use crate::{
    problem::{ApiError, CONTENT_TYPE_PROBLEM, Code},
    request_id::RequestId,
    tls::Tls,
};

/// The first byte of a TLS handshake. No HTTP request begins with it.
const HANDSHAKE_RECORD: u8 = 22;
/// The limits for discarding the input of a refused client. A close with unread bytes resets the
/// connection, and the client would lose the reason.
const DISCARD_BYTES_MAX: u64 = 1 << 20;
const DISCARD_TIMEOUT: Duration = Duration::from_secs(1);

pub(super) enum Stream {
    Plain(TcpStream),
    Tls(Box<TlsStream<TcpStream>>),
}

/// The versions of HTTP that a handshake offers.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Offer {
    All,
    Http1,
}

/// Completes the handshake, or tells the client why it is refused. The caller limits the time.
pub(super) async fn handshake(
    tls: &Tls,
    mut tcp: TcpStream,
    peer: SocketAddr,
    offer: Offer,
    mut admission: RequestAdmission,
) -> Option<Stream> {
    let mut first = [0];
    tcp.peek(&mut first).await.ok().filter(|read| *read > 0)?;
    // A handshake costs more CPU time than a request, so many at once could starve heartbeats.
    std::future::poll_fn(|cx| admission.poll(cx)).await;
    let reason = if first == [HANDSHAKE_RECORD] {
        let mut config = tls.server();
        if offer == Offer::Http1 {
            Arc::make_mut(&mut config).alpn_protocols.retain(|name| name != b"h2");
        }
        match TlsAcceptor::from(config).accept(tcp).into_fallible().await {
            Ok(stream) => return Some(Stream::Tls(Box::new(stream))),
            Err((error, refused)) => {
                tcp = refused;
                explain(&error)?
            }
        }
    } else if tls.is_optional {
        return Some(Stream::Plain(tcp));
    } else {
        let detail = "This port uses TLS, and the request was plain HTTP. Use https://.";
        let error = ApiError::new(Code::Malformed, detail).outcome(WriteOutcome::NotApplied);
        tcp.write_all(&raw_reply(&error, &RequestId::random())).await.ok()?;
        "the other side sent plain HTTP; a client needs https://, a facade nodes_ca_file, and a \
         member the TLS keys of [peer]"
            .to_owned()
    };
    tls.log_failure("listener", &peer.to_string(), &reason);
    tcp.shutdown().await.ok()?;
    let (mut unread, mut sink) = (tcp.take(DISCARD_BYTES_MAX), tokio::io::sink());
    // The connection is closed in any case.
    let _ = tokio::time::timeout(DISCARD_TIMEOUT, tokio::io::copy(&mut unread, &mut sink)).await;
    None
}

impl Stream {
    pub(super) fn set_zero_linger(&self) -> Result<()> {
        match self {
            Self::Plain(tcp) => tcp.set_zero_linger(),
            Self::Tls(tls) => tls.get_ref().0.set_zero_linger(),
        }
    }

    pub(super) fn poll_read_ready(&mut self, cx: &mut Context<'_>) -> Poll<Result<()>> {
        match self {
            Self::Plain(tcp) => tcp.poll_read_ready(cx),
            // The next request may be in the buffer of TLS while the socket is empty.
            Self::Tls(tls) => {
                ready!(poll_input(tls, cx))?;
                Pin::new(tls).poll_fill_buf(cx).map_ok(|_| ())
            }
        }
    }
}

/// Pending while neither TLS nor the socket has input. hyper tries to read several times during
/// each request, and rustls would prepare its buffer each time.
fn poll_input(tls: &TlsStream<TcpStream>, cx: &mut Context<'_>) -> Poll<Result<()>> {
    let (tcp, session) = tls.get_ref();
    if session.wants_read() { tcp.poll_read_ready(cx) } else { Poll::Ready(Ok(())) }
}

impl AsyncRead for Stream {
    fn poll_read(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buf: &mut ReadBuf<'_>,
    ) -> Poll<Result<()>> {
        match self.get_mut() {
            Self::Plain(tcp) => Pin::new(tcp).poll_read(cx, buf),
            Self::Tls(tls) => {
                ready!(poll_input(tls, cx))?;
                Pin::new(tls).poll_read(cx, buf)
            }
        }
    }
}

impl AsyncWrite for Stream {
    fn poll_write(self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &[u8]) -> Poll<Result<usize>> {
        match self.get_mut() {
            Self::Plain(tcp) => Pin::new(tcp).poll_write(cx, buf),
            Self::Tls(tls) => Pin::new(tls).poll_write(cx, buf),
        }
    }

    fn poll_write_vectored(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bufs: &[IoSlice<'_>],
    ) -> Poll<Result<usize>> {
        match self.get_mut() {
            Self::Plain(tcp) => Pin::new(tcp).poll_write_vectored(cx, bufs),
            Self::Tls(tls) => Pin::new(tls).poll_write_vectored(cx, bufs),
        }
    }

    fn is_write_vectored(&self) -> bool {
        true
    }

    fn poll_flush(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Result<()>> {
        match self.get_mut() {
            Self::Plain(tcp) => Pin::new(tcp).poll_flush(cx),
            Self::Tls(tls) => Pin::new(tls).poll_flush(cx),
        }
    }

    fn poll_shutdown(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Result<()>> {
        match self.get_mut() {
            Self::Plain(tcp) => Pin::new(tcp).poll_shutdown(cx),
            Self::Tls(tls) => Pin::new(tls).poll_shutdown(cx),
        }
    }
}

/// Renders an error as an HTTP/1.1 reply, for connections without a readable request.
pub(super) fn raw_reply(error: &ApiError, id: &RequestId) -> Vec<u8> {
    let mut problem = error.to_problem();
    problem.instance = Some(id.as_str().to_owned());
    let body =
        serde_json::to_string(&problem).expect("a problem has string keys and plain values only");
    let status: StatusCode = error.code().status();
    let retry_after =
        error.retry_after_s().map(|s| format!("retry-after: {s}\r\n")).unwrap_or_default();
    format!(
        "HTTP/1.1 {status}\r\nconnection: close\r\ncontent-type: {CONTENT_TYPE_PROBLEM}\r\n\
         content-length: {}\r\n{}: {}\r\n{retry_after}\r\n{body}",
        body.len(),
        pygmy_client::api::header::REQUEST_ID,
        id.as_str(),
    )
    .into_bytes()
}
