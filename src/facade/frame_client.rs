//! Requests to a member as frames on one shared connection, or by HTTP if it does not support them.

use std::{
    pin::pin,
    sync::{
        Arc,
        atomic::{AtomicBool, AtomicU64, Ordering},
    },
    time::Duration,
};

use http::{
    HeaderMap, HeaderValue, Request, StatusCode, Uri,
    header::{CONNECTION, UPGRADE},
};
use http_body_util::Full;
use hyper_util::rt::TokioIo;
use parking_lot::Mutex;
use pygmy_base::link::{Answer, Link, Writes};
use pygmy_client::api::header;
use pygmy_http::{endpoints::paths, frames, header_value, is_write};
use tokio::time::{Instant, timeout_at};

use crate::{
    Core,
    upstream::{
        self, InFlight, ReplyBody, UpstreamError, UpstreamReply, UpstreamRequest, granted_ms,
    },
};

/// How long a member counts as one that does not support frames.
const UNSUPPORTED_TTL: Duration = Duration::from_secs(10);

/// A connection is closed if no byte arrives for this time after a ping.
const PING_TIMEOUT: Duration = Duration::from_secs(2);

/// A long reply counts as making progress if bytes have arrived within this time.
const PROGRESS_INTERVAL: Duration = Duration::from_millis(500);

/// The timeout of a request.
#[derive(Debug, Clone, Copy)]
pub(super) struct Timeout {
    /// The time that the member has for its reply.
    pub(super) idle: Duration,
    /// Up to this time it is extended while a long reply makes progress: that of the request, or
    /// one ahead of it on the connection.
    pub(super) end: Instant,
}

/// The connection for frames to one member.
#[derive(Debug, Default)]
pub(super) struct FrameClient {
    address: String,
    state: Mutex<State>,
    /// Held while a connection is opened; other requests wait for it.
    connecting: tokio::sync::Mutex<()>,
    /// The number of failed attempts to connect.
    failures: AtomicU64,
    /// Whether a ping is in flight.
    is_pinging: Arc<AtomicBool>,
}

#[derive(Debug, Default, Clone)]
enum State {
    #[default]
    Unknown,
    Connected(Arc<Link>),
    /// The member did not support frames at this time.
    Unsupported(Instant),
}

impl FrameClient {
    pub(super) fn new(address: &str) -> Self {
        Self { address: address.to_owned(), ..Self::default() }
    }

    /// The open connection, or `Some(None)` if the member does not support frames. `None` if
    /// neither is known.
    fn current(&self) -> Option<Option<Arc<Link>>> {
        match &*self.state.lock() {
            State::Connected(link) if link.is_open() => Some(Some(Arc::clone(link))),
            State::Unsupported(since) if since.elapsed() < UNSUPPORTED_TTL => Some(None),
            State::Unknown | State::Connected(_) | State::Unsupported(_) => None,
        }
    }

    fn set(&self, state: State) {
        *self.state.lock() = state;
    }

    /// Closes the connection if it is dead, so that the next request opens a new one. The timeout
    /// of a request does not show that: it may be short, or the member may hold the request.
    fn ping(&self, link: Arc<Link>) {
        if self.is_pinging.swap(true, Ordering::Relaxed) {
            return;
        }
        let is_pinging = Arc::clone(&self.is_pinging);
        tokio::spawn(async move {
            let ping = encode(&UpstreamRequest::get(paths::READYZ, HeaderMap::new()), PING_TIMEOUT);
            let sent_at = Instant::now();
            if let Ok(answer) = link.send(ping)
                && tokio::time::timeout(PING_TIMEOUT, answer).await.is_err()
            {
                link.close_if_silent_since(sent_at);
            }
            is_pinging.store(false, Ordering::Relaxed);
        });
    }

    /// Opens the connection unless another request does; `None` if the member has no frames.
    ///
    /// Errors: the member is unreachable.
    async fn open(&self, core: &Core) -> Result<Option<Arc<Link>>, UpstreamError> {
        let failures = self.failures.load(Ordering::Relaxed);
        let _connecting = self.connecting.lock().await;
        if let Some(current) = self.current() {
            return Ok(current);
        }
        // The attempt that this request waited for has failed: it does not wait for another one.
        if self.failures.load(Ordering::Relaxed) != failures {
            return Err(UpstreamError::NotSent);
        }
        match connect(core, &self.address).await {
            Ok(link) => {
                let link = link.map(Arc::new);
                self.set(match &link {
                    Some(link) => State::Connected(Arc::clone(link)),
                    None => State::Unsupported(Instant::now()),
                });
                Ok(link)
            }
            Err(error) => {
                self.failures.fetch_add(1, Ordering::Relaxed);
                Err(error)
            }
        }
    }
}

/// Opens a connection. No request has been sent yet, so every error is [`UpstreamError::NotSent`].
async fn connect(core: &Core, address: &str) -> Result<Option<Link>, UpstreamError> {
    let Ok(uri) = format!("http://{address}{}", frames::PATH).parse::<Uri>() else {
        return Err(UpstreamError::NotSent);
    };
    let mut request = Request::new(Full::default());
    *request.uri_mut() = uri;
    request.headers_mut().insert(CONNECTION, HeaderValue::from_static("upgrade"));
    request.headers_mut().insert(UPGRADE, HeaderValue::from_static(frames::PROTOCOL));
    request.headers_mut().extend(core.own_headers());
    let failed = |error: &(dyn std::error::Error + 'static)| {
        tracing::debug!(address, error, "cannot open a connection for frames");
        UpstreamError::NotSent
    };
    let response = core.client.request(request).await.map_err(|error| failed(&error))?;
    if response.status() != StatusCode::SWITCHING_PROTOCOLS {
        return Ok(None);
    }
    let stream = hyper::upgrade::on(response).await.map_err(|error| failed(&error))?;
    Ok(Some(Link::new(TokioIo::new(stream), frames::REPLY_BYTES_MAX, Writes::Coalesced)))
}

/// Sends a request to a member: as a frame if the member supports it and the body is short enough,
/// or else by [`upstream::send`]. A reply in a frame is always buffered. A write is sent once.
pub(super) async fn send(
    core: &Core,
    frames: &FrameClient,
    request: &UpstreamRequest,
    Timeout { idle: timeout, end }: Timeout,
    in_flight: Option<InFlight>,
) -> Result<UpstreamReply, UpstreamError> {
    #[cfg(test)]
    if let Some(network) = core.network.get() {
        return network.exchange(core, request, None, timeout).await;
    }
    let by_http = |in_flight| {
        Box::pin(upstream::send(&core.client, &frames.address, request, timeout, in_flight))
    };
    let is_write = is_write(&request.method, &request.target);
    let body_max = if is_write { frames::WRITE_BODY_MAX } else { frames::REQUEST_BODY_MAX };
    if request.body.len() > body_max {
        return by_http(in_flight).await;
    }
    let mut deadline = Instant::now() + timeout;
    let mut left = timeout;
    let (link, answer) = loop {
        let link = match frames.current() {
            Some(link) => link,
            None => {
                let opened = Box::pin(timeout_at(deadline, frames.open(core))).await;
                // Connecting has used up a part of the timeout: the member is granted the rest.
                left = deadline.saturating_duration_since(Instant::now());
                opened.unwrap_or(Err(UpstreamError::NotSent))?
            }
        };
        let Some(link) = link else { return by_http(in_flight).await };
        // After an error, the connection has just closed, and nothing was sent.
        if let Ok(answer) = link.send(encode(request, left)) {
            break (link, answer);
        }
    };
    let mut answer = pin!(answer);
    let answer = loop {
        if let Ok(answer) = timeout_at(deadline, &mut answer).await {
            break answer;
        }
        let now = Instant::now();
        let recently = now.checked_sub(PROGRESS_INTERVAL).unwrap_or(now);
        if now >= end || !link.was_receiving_since(recently) {
            frames.ping(link);
            return Err(UpstreamError::TimedOut);
        }
        deadline = end.min(now + PROGRESS_INTERVAL);
    };
    match answer.ok_or(UpstreamError::Disconnected)? {
        Answer::Reply(frame) => {
            let reply = frames::decode_reply(&frame.into());
            let (status, headers, body) = reply.ok_or(UpstreamError::Disconnected)?;
            Ok(UpstreamReply { status, headers, body: ReplyBody::Buffered(body) })
        }
        Answer::Refusal(reason) => {
            let reason = String::from_utf8_lossy(&reason);
            tracing::debug!(
                address = frames.address,
                target = request.target,
                %reason,
                "request refused as a frame"
            );
            // The member is healthy: only its reply is too long for a frame.
            if is_write { Err(UpstreamError::TooLong) } else { by_http(in_flight).await }
        }
    }
}

fn encode(request: &UpstreamRequest, timeout: Duration) -> Vec<u8> {
    let granted = header_value::number(granted_ms(timeout));
    let last = (&header::TIMEOUT_MS, &granted);
    frames::encode_request(&request.method, &request.target, &request.headers, last, &request.body)
}
