//! One HTTP exchange with one member.
//!
//! Owns the rules of a proxy for headers (RFC 9110, section 7.6), and what a failed exchange says
//! about the replica and about the outcome of a write. Of a body only the code and the outcome of a
//! problem document are read.

use std::{
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
    time::Duration,
};

use axum::{body::Body, response::Response};
use bytes::Bytes;
use http::{
    HeaderMap, HeaderValue, Method, Request, StatusCode, Uri, header as std_header,
    header::{Entry, HeaderName},
    request::Parts,
};
use http_body_util::{BodyExt, Full, Limited};
use hyper::body::Body as _;
use hyper_util::{
    client::legacy::{Client, connect::HttpConnector},
    rt::{TokioExecutor, TokioTimer},
};
use pygmy_client::{
    api::{WriteOutcome, header},
    attempts::Stated,
};
use pygmy_http::{
    anonymous::{is_facade, is_forwarding_header},
    audit,
    head::RequestHead,
    origin::DECIDED_BY,
    problem::Code,
    request_id,
    serve::TimedBody,
    tls::Tls,
};

use crate::{Core, connector::Connector, resolver::NameService};

/// Replies up to this length are buffered before the client gets them, so that a reply that fails
/// halfway can be requested from another replica. Longer ones, and those of unknown length, are
/// streamed.
const BUFFERED_BYTES_MAX: u64 = 1024 * 1024;

/// The buffer of a connection to a member. It stays full while a client does not read a streamed
/// reply.
const READ_BUFFER_BYTES: usize = 32 << 10;

/// The longest pause within a reply. Live feeds send a comment every 15 seconds: this is more than
/// two of them.
const READ_TIMEOUT: Duration = Duration::from_secs(35);

/// The shortest pause that fails a buffered reply, however short the timeout of its request is.
const PAUSE_MIN: Duration = Duration::from_secs(1);

/// How long an idle connection to a member is kept. Well below the idle timeout of the servers, so
/// that the facade closes it first and no request meets a connection that is being closed.
const POOL_IDLE_TIMEOUT: Duration = Duration::from_secs(20);

/// The longest reply to a request whose body is streamed.
const STREAM_REPLY_BYTES_MAX: usize = 1024 * 1024;

/// A request to a member.
#[derive(Debug, Clone)]
pub(super) struct UpstreamRequest {
    pub(super) method: Method,
    /// Path and query.
    pub(super) target: String,
    pub(super) headers: HeaderMap,
    pub(super) body: Bytes,
    /// The only cluster that may answer, if the client has named one.
    pub(super) cluster: Option<HeaderValue>,
}

/// The reply of a member.
#[derive(Debug)]
pub(super) struct UpstreamReply {
    pub(super) status: StatusCode,
    pub(super) headers: HeaderMap,
    pub(super) body: ReplyBody,
}

#[derive(Debug)]
pub(super) enum ReplyBody {
    Buffered(Bytes),
    Stream(Body),
}

/// Why there is no reply.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum UpstreamError {
    /// No connection: the member has not received the request.
    NotSent,
    /// The connection failed. The member may have processed the request.
    Disconnected,
    /// No reply in time. The member may have processed the request.
    TimedOut,
    /// The member may have processed a write, and cannot send its reply as a frame.
    TooLong,
}

impl UpstreamError {
    /// What the error says about the member.
    pub(super) fn failure(self) -> Failure {
        match self {
            Self::NotSent | Self::Disconnected => Failure::Unavailable,
            // A healthy member without a quorum holds requests, too: a health check decides.
            Self::TimedOut | Self::TooLong => Failure::Ambiguous,
        }
    }
}

impl UpstreamRequest {
    /// A read of the facade itself.
    pub(super) fn get(target: impl Into<String>, headers: HeaderMap) -> Self {
        let (target, body) = (target.into(), Bytes::new());
        Self { method: Method::GET, target, headers, body, cluster: None }
    }

    /// The request of a client as it is forwarded to a member. It takes the headers.
    /// `via` names this facade.
    pub(super) fn forward(
        head: &RequestHead,
        parts: &mut Parts,
        body: Bytes,
        via: &HeaderValue,
    ) -> Self {
        let client = audit::forwarded_for(&head.found.endpoint, parts);
        let mut headers = forwarded_headers(std::mem::take(&mut parts.headers), via);
        if let Some(client) = client {
            headers.insert(audit::FORWARDED_FOR, client);
        }
        // The facade reads and caches replies, except live feeds, so it compresses them itself.
        if head.has_accept_encoding && !head.wants_events {
            headers.remove(std_header::ACCEPT_ENCODING);
        }
        if let Some(id) = request_id::current() {
            headers.insert(header::REQUEST_ID, id.header_value());
        }
        let target = parts.uri.path_and_query().map_or("/", |target| target.as_str()).to_owned();
        let cluster = head.cluster.as_ref().and_then(|_| headers.remove(header::CLUSTER_ID));
        Self { method: parts.method.clone(), target, headers, body, cluster }
    }
}

/// The client for all exchanges with members, except streamed bodies.
pub(super) type HttpClient = Client<Connector, Full<Bytes>>;

/// Keeps at most `idle_max` idle connections to each member.
///
/// This is hyper's client and not reqwest, which the rest of the program uses: requests are
/// forwarded unread, and what reqwest adds for redirects, proxies and cookies was half of the cost
/// of forwarding one.
pub(super) fn client(
    connect_timeout: Duration,
    idle_max: usize,
    tls: Option<Arc<Tls>>,
    names: NameService,
) -> HttpClient {
    let mut connector = HttpConnector::new_with_resolver(names);
    connector.set_connect_timeout(Some(connect_timeout));
    connector.set_nodelay(true);
    let connector = Connector { tcp: connector, tls, handshake_timeout: connect_timeout };
    Client::builder(TokioExecutor::new())
        .timer(TokioTimer::new())
        .pool_timer(TokioTimer::new())
        .pool_idle_timeout(POOL_IDLE_TIMEOUT)
        .pool_max_idle_per_host(idle_max)
        .http1_max_buf_size(READ_BUFFER_BYTES)
        .build(connector)
}

/// The client for streamed request bodies.
pub(super) type StreamClient = Client<Connector, Body>;

/// How long a member may leave keepalive probes unacknowledged while a body is streamed.
const STREAM_SILENCE_MAX: Duration = Duration::from_secs(15);

/// Opens a connection for each request: a streamed body cannot be sent again after a pooled
/// connection turned out to be closed.
pub(super) fn stream_client(
    connect_timeout: Duration,
    tls: Option<Arc<Tls>>,
    names: NameService,
) -> StreamClient {
    let mut connector = HttpConnector::new_with_resolver(names);
    connector.set_connect_timeout(Some(connect_timeout));
    connector.set_nodelay(true);
    // The whole request has no deadline: keepalive probes and the import's health checks detect an
    // unreachable member. `TCP_USER_TIMEOUT` would also end an upload that a busy one reads slowly.
    connector.set_keepalive(Some(STREAM_SILENCE_MAX / 3));
    connector.set_keepalive_interval(Some(STREAM_SILENCE_MAX / 3));
    connector.set_keepalive_retries(Some(2));
    let connector = Connector { tcp: connector, tls, handshake_timeout: connect_timeout };
    Client::builder(TokioExecutor::new()).pool_max_idle_per_host(0).build(connector)
}

/// The part of a timeout, as a divisor, that is reserved for the way of the reply: the member is
/// granted the rest. A member that replies "no leader, not applied" in time leaves the outcome
/// certain; an exchange that times out does not.
const REPLY_RESERVE_PART: u32 = 8;

/// The shortest reserve, if the member is granted at least as much: on a busy machine a reply may
/// be delivered late, however short the timeout is.
pub(super) const REPLY_RESERVE_MIN: Duration = Duration::from_millis(250);

/// Sends a request to the member at `address`. The header section arrives within `timeout`, and the
/// body may take as long as it makes progress. `in_flight` ends with the last byte of the reply.
pub(super) async fn send(
    client: &HttpClient,
    address: &str,
    request: &UpstreamRequest,
    timeout: Duration,
    in_flight: Option<InFlight>,
) -> Result<UpstreamReply, UpstreamError> {
    let http_request = http_request(address, request, Full::new(request.body.clone()), timeout)?;
    let response = tokio::time::timeout(timeout, client.request(http_request)).await;
    let response = response.map_err(|_| UpstreamError::TimedOut)?;
    let (head, body) = response.map_err(|error| client_error(&error))?.into_parts();
    let headers = end_to_end(head.headers, |_| false);
    // The length of a reply to HEAD is that of a body which is not sent.
    let is_short = request.method == Method::HEAD
        || body.size_hint().exact().is_some_and(|length| length <= BUFFERED_BYTES_MAX);
    let body = if is_short {
        let read = TimedBody::new(body, timeout.max(PAUSE_MIN)).collect().await;
        ReplyBody::Buffered(read.map_err(|error| disconnected(&*error))?.to_bytes())
    } else {
        let body = TimedBody::new(body, READ_TIMEOUT);
        ReplyBody::Stream(Body::new(body.map_frame(move |frame| {
            let _until_the_stream_ends = &in_flight;
            frame
        })))
    };
    Ok(UpstreamReply { status: head.status, headers, body })
}

/// Sends a request and streams `body` in place of its own. `timeout` is granted to the member for
/// each step; the whole takes as long as the body. The reply is buffered.
pub(super) async fn send_stream(
    core: &Core,
    address: &str,
    request: &UpstreamRequest,
    body: Body,
    timeout: Duration,
) -> Result<UpstreamReply, UpstreamError> {
    #[cfg(test)]
    if let Some(network) = core.network.get() {
        return network.exchange(core, request, Some(body), timeout).await;
    }
    let request = http_request(address, request, body, timeout)?;
    let response = core.stream_client.request(request).await;
    let response = response.map_err(|error| client_error(&error))?;
    let (head, body) = response.into_parts();
    let headers = end_to_end(head.headers, |_| false);
    let read = Limited::new(TimedBody::new(body, READ_TIMEOUT), STREAM_REPLY_BYTES_MAX).collect();
    let read = read.await.map_err(|error| disconnected(&*error))?;
    Ok(UpstreamReply { status: head.status, headers, body: ReplyBody::Buffered(read.to_bytes()) })
}

/// The part of a timeout that the member is granted, in milliseconds: all but the reserve for its
/// reply.
pub(super) fn granted_ms(timeout: Duration) -> u64 {
    let reserve = (timeout / REPLY_RESERVE_PART).max(REPLY_RESERVE_MIN.min(timeout / 2));
    u64::try_from((timeout - reserve).as_millis()).unwrap_or(u64::MAX)
}

fn http_request<B>(
    address: &str,
    request: &UpstreamRequest,
    body: B,
    timeout: Duration,
) -> Result<Request<B>, UpstreamError> {
    let mut headers = request.headers.clone();
    headers.insert(header::TIMEOUT_MS, HeaderValue::from(granted_ms(timeout)));
    let Ok(uri) = format!("http://{address}{}", request.target).parse::<Uri>() else {
        tracing::debug!(address, target = request.target, "invalid address of a member");
        return Err(UpstreamError::NotSent);
    };
    let mut http_request = Request::new(body);
    *http_request.method_mut() = request.method.clone();
    *http_request.uri_mut() = uri;
    *http_request.headers_mut() = headers;
    Ok(http_request)
}

fn client_error(error: &hyper_util::client::legacy::Error) -> UpstreamError {
    match error.is_connect() {
        true => {
            tracing::debug!(error = error as &dyn std::error::Error, "cannot connect to a member");
            UpstreamError::NotSent
        }
        false => disconnected(error),
    }
}

fn disconnected(error: &(dyn std::error::Error + 'static)) -> UpstreamError {
    tracing::debug!(error, "exchange with a member failed");
    UpstreamError::Disconnected
}

/// The code and the outcome of an error reply, as far as it has them.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct ReplyProblem {
    pub(super) code: Option<Code>,
    pub(super) outcome: Option<WriteOutcome>,
}

impl UpstreamReply {
    /// The log index that the reply reflects.
    pub(super) fn index(&self) -> Option<u64> {
        self.headers.get(header::INDEX)?.to_str().ok()?.parse().ok()
    }

    /// The body, unless it is streamed.
    pub(super) fn buffered(&self) -> Option<&Bytes> {
        match &self.body {
            ReplyBody::Buffered(bytes) => Some(bytes),
            ReplyBody::Stream(_) => None,
        }
    }

    /// The code and the outcome, from the headers or the problem document.
    pub(super) fn problem(&self) -> ReplyProblem {
        let body = self.buffered().map_or(&[][..], |body| body);
        let Stated { code, outcome } = Stated::of(&self.headers, body);
        ReplyProblem { code: code.as_deref().and_then(Code::parse), outcome }
    }

    /// Whether the request named an index beyond the end of the store's log.
    pub(super) fn is_index_ahead(&self) -> bool {
        self.status == Code::IndexAhead.status() && self.problem().code == Some(Code::IndexAhead)
    }

    /// The reply for the client.
    pub(super) fn into_response(self, method: &Method) -> Response {
        let mut headers = self.headers;
        let body = match self.body {
            ReplyBody::Buffered(bytes) => {
                // hyper sets the length of a body, and cannot know that of a reply to HEAD.
                if *method != Method::HEAD {
                    headers.remove(std_header::CONTENT_LENGTH);
                }
                Body::from(bytes)
            }
            ReplyBody::Stream(body) => body,
        };
        let mut response = Response::new(body);
        *response.status_mut() = self.status;
        *response.headers_mut() = headers;
        response
    }
}

/// The headers of a client's request as they are forwarded to a member.
fn forwarded_headers(from: HeaderMap, via: &HeaderValue) -> HeaderMap {
    // The facade has read the body and connects to another host. It also enforces the client's rate
    // limit: a member that trusts the facade's address would count the request again. The same
    // holds for the checks of the origin and of proxies.
    let mut headers = end_to_end(from, |name| {
        matches!(name.as_str(), "host" | "content-length" | "expect")
            || is_forwarding_header(name)
            || *name == audit::FORWARDED_FOR
            || DECIDED_BY.contains(name)
    });
    if let Entry::Occupied(hops) = headers.entry(std_header::VIA) {
        // Other facades need their own hops, to detect a loop.
        let facades: Vec<_> = hops.remove_entry_mult().1.filter(is_facade).collect();
        headers.extend(facades.into_iter().map(|hop| (std_header::VIA, hop)));
    }
    headers.append(std_header::VIA, via.clone());
    headers
}

/// The end-to-end headers (RFC 9110, section 7.6.1) without those for which `is_removed` holds.
fn end_to_end(mut headers: HeaderMap, is_removed: impl Fn(&HeaderName) -> bool) -> HeaderMap {
    let named: Vec<HeaderName> = headers
        .get_all(std_header::CONNECTION)
        .iter()
        .filter_map(|value| value.to_str().ok())
        .flat_map(|value| value.split(','))
        .filter_map(|name| name.trim().parse().ok())
        .collect();
    for name in named {
        headers.remove(name);
    }
    let is_removed = |name: &&HeaderName| is_hop_by_hop(name) || is_removed(name);
    while let Some(name) = headers.keys().find(is_removed).cloned() {
        headers.remove(name);
    }
    headers
}

fn is_hop_by_hop(name: &HeaderName) -> bool {
    matches!(
        name.as_str(),
        "connection"
            | "keep-alive"
            | "proxy-connection"
            | "proxy-authenticate"
            | "proxy-authorization"
            | "te"
            | "trailer"
            | "transfer-encoding"
            | "upgrade"
    )
}

/// A failure that the replica itself may have caused.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Failure {
    /// No reply in time, or an internal error. The request may be the cause: the replica is suspect
    /// until a health check succeeds.
    Ambiguous,
    /// It is unreachable, disconnected, or reported that it cannot serve requests.
    Unavailable,
}

/// Counts a request as in flight.
#[derive(Debug)]
pub(super) struct InFlight(Arc<AtomicUsize>);

impl InFlight {
    pub(super) fn new(count: &Arc<AtomicUsize>) -> Self {
        count.fetch_add(1, Ordering::Relaxed);
        Self(Arc::clone(count))
    }
}

impl Drop for InFlight {
    fn drop(&mut self) {
        self.0.fetch_sub(1, Ordering::Relaxed);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn headers(pairs: &[(&'static str, &'static str)]) -> HeaderMap {
        pairs
            .iter()
            .map(|(name, value)| (HeaderName::from_static(name), HeaderValue::from_static(value)))
            .collect()
    }

    #[test]
    fn hop_by_hop_headers_are_not_forwarded() {
        let from = headers(&[
            ("connection", "close, x-mine"),
            ("x-mine", "1"),
            ("keep-alive", "timeout=5"),
            ("transfer-encoding", "chunked"),
            ("host", "shop"),
            ("content-length", "5"),
            ("idempotency-key", "k"),
            ("accept", "text/csv"),
            ("x-forwarded-for", "192.0.2.1"),
            ("forwarded", "for=192.0.2.1"),
            ("x-forwarded-proto", "https"),
            ("x-real-ip", "192.0.2.1"),
            ("via", "1.1 Caddy"),
            ("pygmy-forwarded-for", "192.0.2.1"),
            ("origin", "http://127.0.0.1:8080"),
            ("referer", "http://127.0.0.1:8080/docs"),
            ("sec-fetch-site", "same-origin"),
            ("accept-language", "en"),
        ]);
        let to = forwarded_headers(from, &HeaderValue::from_static("1.1 f"));
        assert_eq!(
            to,
            headers(&[("idempotency-key", "k"), ("accept", "text/csv"), ("via", "1.1 f")])
        );
    }

    #[tokio::test]
    async fn upload_waits_for_busy_member() {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}/", listener.local_addr().unwrap());
        let client = stream_client(STREAM_SILENCE_MAX, None, NameService::default());
        let upload = Request::post(url).body(Body::from(vec![0; 32 << 20])).unwrap();
        // The member's kernel answers, but the member reads nothing.
        let sent = tokio::time::timeout(STREAM_SILENCE_MAX * 4 / 3, client.request(upload)).await;
        assert!(sent.is_err(), "{sent:?}");
    }

    #[test]
    fn member_timeout_leaves_time_for_reply() {
        let granted = |ms| granted_ms(Duration::from_millis(ms));
        assert_eq!([0, 1, 100, 500, 600].map(granted), [0, 0, 50, 250, 350]);
        assert_eq!([2000, 10_000].map(granted), [1750, 8750]);
    }

    #[test]
    fn problem_is_read_from_headers_or_document() {
        let reply = |pairs: &[(&'static str, &'static str)], body: &'static str| UpstreamReply {
            status: StatusCode::SERVICE_UNAVAILABLE,
            headers: headers(pairs),
            body: ReplyBody::Buffered(Bytes::from_static(body.as_bytes())),
        };
        let document = r#"{"code":"leadership_lost","outcome":"unknown","status":503}"#;
        assert_eq!(
            reply(&[], document).problem(),
            ReplyProblem { code: Some(Code::LeadershipLost), outcome: Some(WriteOutcome::Unknown) }
        );
        let by_header = [("pygmy-code", "no_leader"), ("pygmy-outcome", "not_applied")];
        assert_eq!(
            reply(&by_header, r#"{"Result": "0"}"#).problem(),
            ReplyProblem { code: Some(Code::NoLeader), outcome: Some(WriteOutcome::NotApplied) }
        );
        assert_eq!(reply(&[], "<html>").problem(), ReplyProblem { code: None, outcome: None });
        assert_eq!(reply(&[], "[1]").problem(), ReplyProblem { code: None, outcome: None });
    }
}
