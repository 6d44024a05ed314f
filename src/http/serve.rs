//! The accept loop of each listener, its limits and its graceful stop.
//!
//! Slow, silent and excess clients are closed, and none delays the others. Connections are never
//! queued: one beyond the limit gets an error and is closed. Health checks are served beyond the
//! limit, or a supervisor would kill a process that is merely full.

mod admission;
mod body;
mod connection;
mod io;
mod spare;
mod stream;
#[cfg(test)]
mod tests;
mod watchdog;

use std::{
    future::Future,
    io::{Error, ErrorKind, Result},
    sync::Arc,
    time::Duration,
};

use futures_util::future::BoxFuture;
use pygmy_base::sabotage;
use tokio::{
    net::TcpListener,
    sync::{Semaphore, watch},
    task::{JoinError, JoinSet},
    time::Instant,
};

pub use self::body::TimedBody;
use self::spare::{SpareFiles, is_shortage};
use crate::{app::App, tls::Tls};

/// The shortest and the longest back-off after a failed accept.
const ACCEPT_BACKOFF_MIN: Duration = Duration::from_millis(10);
const ACCEPT_BACKOFF_MAX: Duration = Duration::from_secs(1);

/// The listener counts as broken after this many failed accepts in a row, which take about a
/// minute.
const ACCEPT_FAILURES_MAX: u32 = 64;

/// The interval between two log lines about a shortage of file descriptors or memory.
const SHORTAGE_LOG_INTERVAL: Duration = Duration::from_secs(60);

/// The limits of a listener, for one client and for all of them.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Limits {
    /// The most open connections, upgraded ones included. Further ones are closed after one reply:
    /// the usual one to a health check, and a 503 to any other request.
    pub max_connections: usize,
    /// The most connections beyond that limit whose request is read. Further ones get the 503 at
    /// once.
    pub max_refusals: usize,
    /// The timeout for the first byte on a new connection.
    pub first_byte_timeout: Duration,
    /// The timeout for a header section, from its first byte to its last.
    pub header_timeout: Duration,
    /// The longest time between two requests on a connection. It is longer than the idle timeout of
    /// most clients, so that the server seldom closes a connection that a client is about to use.
    pub idle_timeout: Duration,
    /// The longest pause within the body of a request.
    pub body_timeout: Duration,
    /// The least average rate of a request's body in bytes per second, after one such pause.
    pub body_rate_min: u32,
    /// The longest time that a client may leave a reply unread.
    pub write_timeout: Duration,
    /// The most bytes in the request line and the headers. Useful values are at least 4096.
    pub header_bytes_max: usize,
    /// The most headers of a request; at most 100.
    pub header_count_max: usize,
    /// The most concurrent requests on one HTTP/2 connection.
    pub http2_streams_max: u32,
    /// Whether connections are served also during a shortage of file descriptors. True for the
    /// listener of the other members.
    pub essential: bool,
    /// Whether requests carry the address of the client, as axum's `ConnectInfo`. It costs an
    /// allocation for each request, and the rate limit and the audit log need it.
    pub tell_peer: bool,
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            max_connections: 4096,
            max_refusals: 64,
            first_byte_timeout: Duration::from_secs(5),
            header_timeout: Duration::from_secs(5),
            idle_timeout: Duration::from_secs(60),
            body_timeout: Duration::from_secs(10),
            body_rate_min: 1024,
            write_timeout: Duration::from_secs(20),
            header_bytes_max: 16 * 1024,
            header_count_max: 100,
            http2_streams_max: 256,
            essential: false,
            tell_peer: false,
        }
    }
}

/// Serves `app` on `listener`, with TLS if it is given, until `stop` resolves. Then waits up to
/// `drain` for the requests in flight, closes the remaining connections, and returns.
///
/// Dropping the future closes all connections at once.
///
/// # Errors
///
/// The listener has failed to accept connections for about a minute.
pub async fn serve(
    listener: TcpListener,
    tls: Option<Arc<Tls>>,
    app: impl Into<App>,
    limits: Limits,
    stop: impl Future<Output = ()> + Send + 'static,
    drain: Duration,
) -> Result<()> {
    accept_boxed(listener, tls, app.into(), limits, Box::pin(stop), drain).await
}

/// The code of an `async fn` is generated in each crate that awaits it. Behind a box, the whole
/// HTTP server is generated once, and with the optimization of this crate.
#[inline(never)]
fn accept_boxed(
    listener: TcpListener,
    tls: Option<Arc<Tls>>,
    app: App,
    limits: Limits,
    stop: BoxFuture<'static, ()>,
    drain: Duration,
) -> BoxFuture<'static, Result<()>> {
    Box::pin(accept(listener, tls, app, limits, stop, drain))
}

async fn accept(
    listener: TcpListener,
    tls: Option<Arc<Tls>>,
    app: App,
    limits: Limits,
    mut stop: BoxFuture<'static, ()>,
    drain: Duration,
) -> Result<()> {
    let is_plain = tls.is_none();
    let (stopping, stopped) = watch::channel(false);
    let server = Arc::new(connection::Server::new(app, limits, tls, stopped));
    let permits = Arc::new(Semaphore::new(max_permits(server.limits().max_connections)));
    let refusals = Arc::new(Semaphore::new(max_permits(server.limits().max_refusals)));
    let mut spare = SpareFiles::default();
    spare.fill();
    let mut connections = JoinSet::new();
    let (mut failures, mut pauses) = (0, 0);
    let mut shortage_logged: Option<Instant> = None;
    // A task of its own, because this one also runs whenever a client connects. Dropping the set
    // ends it.
    let mut replenishing = JoinSet::new();
    replenishing.spawn({
        let server = Arc::clone(&server);
        async move { server.admission().replenish().await }
    });
    let broken = loop {
        let accepted = tokio::select! {
            biased;
            () = &mut stop => break None,
            Some(ended) = connections.join_next() => {
                report(ended);
                continue;
            }
            accepted = listener.accept() => accepted,
        };
        match accepted {
            Ok((stream, peer)) => {
                (failures, pauses) = (0, 0);
                // During a shortage the reserve is for health checks and essential connections.
                let is_open = spare.fill() || server.limits().essential;
                let permit = is_open.then(|| Arc::clone(&permits).try_acquire_owned().ok());
                if let Some(permit) = permit.flatten() {
                    connections.spawn(Arc::clone(&server).run(stream, peer, permit));
                } else if let Ok(permit) = Arc::clone(&refusals).try_acquire_owned() {
                    tokio::spawn(Arc::clone(&server).refuse(stream, peer, permit));
                } else if is_plain {
                    // With TLS a reply would need a handshake, so the connection is only closed.
                    connection::refuse_unread(stream);
                }
            }
            // The client disconnected before the accept, which is no fault of the listener.
            Err(error) if is_of_one_connection(&error) => {}
            Err(error) if sabotage::active(sabotage::IGNORE_FILE_LIMIT) => break Some(error),
            Err(error) => {
                if is_shortage(&error) {
                    if shortage_logged.is_none_or(|at| at.elapsed() > SHORTAGE_LOG_INTERVAL) {
                        tracing::warn!(%error, "too few resources to accept connections");
                        shortage_logged = Some(Instant::now());
                    }
                    if spare.release() {
                        continue;
                    }
                } else {
                    failures += 1;
                    if failures >= ACCEPT_FAILURES_MAX {
                        break Some(error);
                    }
                    tracing::warn!(%error, failures, "cannot accept a connection, retrying");
                }
                pauses += 1;
                tokio::select! {
                    () = &mut stop => break None,
                    () = tokio::time::sleep(backoff(pauses)) => {}
                }
            }
        }
    };
    // From now on the kernel refuses new connections, and clients try another server at once.
    drop(listener);
    server.admission().disable();
    stopping.send_replace(true);
    let drained = async {
        while let Some(ended) = connections.join_next().await {
            report(ended);
        }
    };
    if tokio::time::timeout(drain, drained).await.is_err() {
        tracing::warn!(left = connections.len(), "closing connections with requests in flight");
        connections.shutdown().await;
    }
    broken.map_or(Ok(()), Err)
}

fn max_permits(count: usize) -> usize {
    count.min(Semaphore::MAX_PERMITS)
}

fn report(ended: std::result::Result<(), JoinError>) {
    if let Err(error) = ended
        && error.is_panic()
    {
        tracing::error!(%error, "a handler panicked, its connection is closed");
    }
}

fn is_of_one_connection(error: &Error) -> bool {
    matches!(
        error.kind(),
        ErrorKind::ConnectionRefused | ErrorKind::ConnectionAborted | ErrorKind::ConnectionReset
    )
}

fn backoff(pauses: u32) -> Duration {
    ACCEPT_BACKOFF_MAX.min(ACCEPT_BACKOFF_MIN * 2_u32.pow(pauses.min(10)))
}
