//! Serves one connection: its protocol, its watchdog and its end.

use std::{
    convert::Infallible, io::Write, mem::take, net::SocketAddr, pin::pin, sync::Arc, time::Duration,
};

use axum::{
    body::Body,
    extract::ConnectInfo,
    response::{IntoResponse, Response},
};
use futures_util::{FutureExt, StreamExt, stream::FuturesUnordered};
use http::{Method, Request, Version, header::CONTENT_LENGTH};
use hyper::{
    body::{Body as _, Incoming},
    server::conn::http1,
    service::service_fn,
};
use hyper_util::{
    rt::{TokioExecutor, TokioIo, TokioTimer},
    server::conn::auto::Builder,
};
use pygmy_client::api::WriteOutcome;
use tokio::{
    net::TcpStream,
    sync::{OwnedSemaphorePermit, watch},
    time::{Instant, Interval, MissedTickBehavior},
};

use super::{
    Limits,
    admission::{Admission, RequestAdmission},
    body::{ActiveBody, TimedBody},
    io::Socket,
    stream::{self, Offer, Stream, raw_reply},
    watchdog::{ActiveRequest, Activity, Verdict},
};
use crate::{
    app::App,
    endpoints::HEALTH,
    head::RequestHead,
    host, is_write,
    problem::{ApiError, Code},
    request_id::RequestId,
    tls::Tls,
};

/// The smallest read buffer that hyper supports.
const READ_BUFFER_MIN: usize = 8192;

/// The timeout for the header section on a refused connection.
const REFUSAL_HEAD_TIMEOUT: Duration = Duration::from_secs(1);

/// The timeout of a refused connection. A health check may wait for the cluster.
const REFUSAL_TIMEOUT: Duration = Duration::from_secs(10);

/// The timeout of a graceful close.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(5);

/// The state that all connections of a listener share.
pub(super) struct Server {
    app: App,
    limits: Limits,
    tls: Option<Arc<Tls>>,
    protocol: Builder<TokioExecutor>,
    stopped: watch::Receiver<bool>,
    admission: Arc<Admission>,
}

impl Server {
    pub(super) fn new(
        app: App,
        limits: Limits,
        tls: Option<Arc<Tls>>,
        stopped: watch::Receiver<bool>,
    ) -> Self {
        let mut protocol = Builder::new(TokioExecutor::new());
        // A header section above the limit is refused by this module, one above these sizes by
        // hyper.
        let list_max = (2 * limits.header_bytes_max).max(READ_BUFFER_MIN);
        // hyper adds chunks to its write buffer up to the same size. By default that buffer thus
        // stays within 32 KiB; one more byte would double it for the life of the connection.
        let buffer_max = (limits.header_bytes_max / 2 * 3).max(READ_BUFFER_MIN);
        protocol
            .http1()
            // The watchdog has this timeout: it starts at the first byte and does not affect idle
            // connections. hyper would set a timer for each request.
            .header_read_timeout(None)
            // Replies are short: copying one behind its header section costs less than a vectored
            // write.
            .writev(false)
            .max_buf_size(buffer_max);
        protocol
            .http2()
            .timer(TokioTimer::new())
            .max_header_list_size(u32::try_from(list_max).unwrap_or(u32::MAX))
            .max_concurrent_streams(limits.http2_streams_max)
            .keep_alive_interval(Some(limits.idle_timeout.min(Duration::from_secs(20))))
            .keep_alive_timeout(Duration::from_secs(10));
        Self { app, limits, tls, protocol, stopped, admission: Admission::new() }
    }

    pub(super) fn admission(&self) -> &Admission {
        &self.admission
    }

    pub(super) fn limits(&self) -> &Limits {
        &self.limits
    }

    /// Completes the TLS handshake within `limit`, if the listener has TLS.
    async fn secure(
        &self,
        tcp: TcpStream,
        peer: SocketAddr,
        offer: Offer,
        limit: Duration,
    ) -> Option<Stream> {
        let Some(tls) = &self.tls else { return Some(Stream::Plain(tcp)) };
        let admission = RequestAdmission::new(Arc::clone(&self.admission));
        // Boxed, so that it does not enlarge the task of each connection.
        let handshake = Box::pin(stream::handshake(tls, tcp, peer, offer, admission));
        let mut stopped = self.stopped.clone();
        tokio::select! {
            stream = tokio::time::timeout(limit, handshake) => stream.ok().flatten(),
            _ = stopped.wait_for(|stopped| *stopped) => None,
        }
    }

    /// Serves one connection to its end. `permit` is held until the socket closes, also after an
    /// upgrade.
    pub(super) async fn run(
        self: Arc<Self>,
        stream: TcpStream,
        peer: SocketAddr,
        permit: OwnedSemaphorePermit,
    ) {
        // Replies are written as a whole, so Nagle's algorithm would only delay them.
        if let Err(error) = stream.set_nodelay(true) {
            tracing::debug!(%peer, %error, "cannot set TCP_NODELAY");
        }
        let secured = self.secure(stream, peer, Offer::All, self.limits.header_timeout);
        let Some(stream) = secured.await else { return };
        let activity = Activity::new();
        let service = {
            let (server, activity) = (Arc::clone(&self), Arc::clone(&activity));
            service_fn(move |request: Request<Incoming>| {
                let active = activity.start_request(request.version() == Version::HTTP_2);
                server.answer(request, peer, active)
            })
        };
        let admission = RequestAdmission::new(Arc::clone(&self.admission));
        let socket = Socket::new(stream, Arc::clone(&activity), admission, permit);
        let socket = TokioIo::new(socket);
        let mut connection = pin!(self.protocol.serve_connection_with_upgrades(socket, service));
        let events = Events::new(self.stopped.clone(), self.tick_interval());
        // A set of one future: it is polled only after its own wake-up, and not at each step of a
        // request.
        let mut pending = FuturesUnordered::from_iter([events.next()]);
        let mut close_by = None;
        loop {
            tokio::select! {
                biased;
                ended = connection.as_mut() => {
                    if let Err(error) = ended {
                        tracing::debug!(%peer, error = %error, "connection ended");
                    }
                    return;
                }
                Some((event, events)) = pending.next() => {
                    pending.push(events.next());
                    let now = match event {
                        Event::Stop => {
                            connection.as_mut().graceful_shutdown();
                            continue;
                        }
                        Event::Tick(now) => now,
                    };
                    match activity.verdict(&self.limits) {
                        Verdict::Keep => {}
                        Verdict::Close => {
                            let by = *close_by.get_or_insert_with(|| {
                                connection.as_mut().graceful_shutdown();
                                now + CLOSE_TIMEOUT
                            });
                            if now >= by {
                                return;
                            }
                        }
                        Verdict::Abort(reason) => {
                            tracing::debug!(%peer, reason, "connection aborted");
                            return;
                        }
                    }
                }
            }
        }
    }

    /// Answers one request on a connection beyond the limit: a health check as usual, and any other
    /// request with a 503.
    pub(super) async fn refuse(
        self: Arc<Self>,
        stream: TcpStream,
        peer: SocketAddr,
        permit: OwnedSemaphorePermit,
    ) {
        let secured = self.secure(stream, peer, Offer::Http1, REFUSAL_HEAD_TIMEOUT);
        let Some(stream) = secured.await else { return };
        let activity = Activity::new();
        let admission = RequestAdmission::new(Arc::clone(&self.admission));
        let socket = Socket::new(stream, Arc::clone(&activity), admission, permit);
        let service = service_fn(move |request: Request<Incoming>| {
            let (server, active) = (Arc::clone(&self), activity.start_request(false));
            async move {
                if HEALTH.contains(&request.uri().path()) {
                    return server.answer(request, peer, active).await;
                }
                if !request.body().is_end_stream() {
                    active.leave_unread();
                }
                let refused = refuse(request, too_many());
                Ok(refused.map(|body| ActiveBody::new(body, active)))
            }
        });
        let mut protocol = http1::Builder::new();
        protocol.keep_alive(false).timer(TokioTimer::new());
        protocol.header_read_timeout(REFUSAL_HEAD_TIMEOUT);
        let answered = protocol.serve_connection(TokioIo::new(socket), service);
        // An error means that the client disconnected or was too slow: it is refused either way.
        let _ = tokio::time::timeout(REFUSAL_TIMEOUT, answered).await;
    }

    /// The interval of the watchdog: a quarter of the shortest time limit, within bounds that keep
    /// its cost negligible.
    fn tick_interval(&self) -> Duration {
        let limits = &self.limits;
        let shortest = [
            limits.first_byte_timeout,
            limits.header_timeout,
            limits.idle_timeout,
            limits.write_timeout,
        ]
        .into_iter()
        .min()
        .expect("the list is not empty");
        (shortest / 4).clamp(Duration::from_millis(5), Duration::from_secs(1))
    }

    /// Not an `async fn`: hyper moves the future, which thus has no copy of the request.
    fn answer(
        &self,
        request: Request<Incoming>,
        peer: SocketAddr,
        active: ActiveRequest,
    ) -> impl Future<Output = Result<Response<ActiveBody>, Infallible>> + use<> {
        let is_http10 = request.version() == Version::HTTP_10;
        let is_http2_head = active.is_http2() && request.method() == Method::HEAD;
        let answered = match host::check(&request).and_then(|()| self.check_headers(&request)) {
            Ok(()) => {
                let mut request = request.map(|body| match body.is_end_stream() {
                    true => Body::empty(),
                    false => {
                        let Limits { body_timeout, body_rate_min, .. } = self.limits;
                        let body = TimedBody::new(body, body_timeout);
                        Body::new(body.with_rate_min(body_rate_min))
                    }
                });
                if self.limits.tell_peer {
                    request.extensions_mut().insert(ConnectInfo(peer));
                }
                self.app.answer(request)
            }
            Err(error) => std::future::ready(refuse(request, error)).boxed(),
        };
        answered.map(move |mut response| {
            // hyper leaves the body out only on HTTP/1.
            if is_http2_head
                && let Some(length @ 1..) = take(response.body_mut()).size_hint().exact()
            {
                response.headers_mut().entry(CONTENT_LENGTH).or_insert(length.into());
            }
            let has_length = response.headers().contains_key(CONTENT_LENGTH)
                || response.body().size_hint().exact().is_some();
            if is_http10 && !has_length {
                active.reply_ends_with_connection();
            }
            Ok(response.map(|body| ActiveBody::new(body, active)))
        })
    }

    fn check_headers(&self, request: &Request<Incoming>) -> Result<(), ApiError> {
        let headers = request.headers();
        let target = request.uri().path_and_query().map_or(0, |target| target.as_str().len());
        // Two bytes for the colon and the space, two for the end of the line.
        let bytes = headers
            .iter()
            .fold(target, |sum, (name, value)| sum + name.as_str().len() + value.len() + 4);
        let limits = &self.limits;
        if bytes <= limits.header_bytes_max && headers.len() <= limits.header_count_max {
            return Ok(());
        }
        let error = ApiError::new(
            Code::HeadersTooLarge,
            format!(
                "The request has {} headers and {bytes} bytes before its body; {} and {} are \
                 allowed.",
                headers.len(),
                limits.header_count_max,
                limits.header_bytes_max
            ),
        );
        Err(match is_write(request.method(), request.uri().path()) {
            true => error.outcome(WriteOutcome::NotApplied),
            false => error,
        })
    }
}

/// An event of a connection that does not come from its client.
enum Event {
    /// The server shuts down.
    Stop,
    /// The watchdog is due.
    Tick(Instant),
}

/// The source of [`Event`]s.
struct Events {
    /// `None` after [`Event::Stop`].
    stopped: Option<watch::Receiver<bool>>,
    ticks: Interval,
}

impl Events {
    fn new(stopped: watch::Receiver<bool>, interval: Duration) -> Self {
        let mut ticks = tokio::time::interval(interval);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        Self { stopped: Some(stopped), ticks }
    }

    async fn next(mut self) -> (Event, Self) {
        let Some(stopped) = &mut self.stopped else {
            return (Event::Tick(self.ticks.tick().await), self);
        };
        let event = tokio::select! {
            // The channel also closes if the server is dropped, which is a stop, too.
            _ = stopped.wait_for(|stopped| *stopped) => Event::Stop,
            now = self.ticks.tick() => Event::Tick(now),
        };
        if let Event::Stop = event {
            self.stopped = None;
        }
        (event, self)
    }
}

/// The reply to a request that the app does not get.
fn refuse(mut request: Request<Incoming>, error: ApiError) -> Response<Body> {
    let head = RequestHead::of(&request);
    let write = head.begin_write(&mut request, (None, 0));
    head.id.unwrap_or_else(RequestId::random).answers(|| match write {
        Some(write) => write.finish(error.into_response()),
        None => error.into_response(),
    })
}

fn too_many() -> ApiError {
    let detail = "This server has reached its connection limit. Nothing was changed. Try again.";
    ApiError::new(Code::Overloaded, detail).outcome(WriteOutcome::NotApplied)
}

/// Closes a connection with a 503 without reading the request, when [`Server::refuse`] has reached
/// its own limit. A reset may follow, which costs some clients the reply.
pub(super) fn refuse_unread(stream: TcpStream) {
    if let Ok(mut stream) = stream.into_std() {
        // The empty send buffer has room for all of it. A failure is no worse than no reply.
        let _ = stream.write(&raw_reply(&too_many(), &RequestId::random()));
    }
}
