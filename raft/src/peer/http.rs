//! The client side of peer calls over HTTP.
//!
//! HTTP only opens and authenticates a connection. Then both sides exchange frames (see
//! [`link`](super::link)), because an HTTP request and response for every call cost more than the
//! calls themselves.

mod backoff;
#[cfg(test)]
mod tests;

use std::{io::ErrorKind, sync::Arc, time::Duration};

use axum::http::{
    StatusCode,
    header::{CONNECTION, UPGRADE},
};
use parking_lot::Mutex;
pub use pygmy_base::{resolver::Resolver, tls::PeerTls};
use pygmy_storage::disk::codec;
use tokio::{net::TcpStream, time::Instant};

use self::backoff::Failure;
use super::{
    CallError, Refusal, Transport,
    link::{Answer, Link, Writes},
    wire::BODY_BYTES_MAX,
};
use crate::{credentials::CallHeader, member::NodeId};

pub(crate) const PATH: &str = "/peer";
pub(crate) const CLUSTER: &str = "pygmy-cluster";
pub(crate) const FROM: &str = "pygmy-from";
pub(crate) const TARGET: &str = "pygmy-target";
pub(crate) const PROOF: &str = "pygmy-proof";
/// The highest feature level that the caller supports.
pub(crate) const LEVEL: &str = "pygmy-level";
/// The protocol that the connection is upgraded to.
pub(crate) const PROTOCOL: &str = "pygmy-peer/1";
/// The timeouts for opening a connection and for the reply to the upgrade. They do not include the
/// DNS lookup.
const CONNECT_TIMEOUT: Duration = Duration::from_millis(500);
const UPGRADE_TIMEOUT: Duration = Duration::from_secs(2);
/// A connection is closed when no call on it was answered for this long. A single late answer does
/// not close it: other calls are pending on the same connection.
const SILENCE_MAX: Duration = Duration::from_secs(1);
/// Larger calls use a separate connection, so that heartbeats do not queue behind them.
const LARGE_BYTES: usize = 128 << 10;

/// TCP keep-alive: the idle time before the first probe, and the interval of further probes.
const KEEPALIVE: Duration = Duration::from_secs(1);
/// The number of unanswered probes after which the connection is closed.
const KEEPALIVE_PROBES: u32 = 3;

/// Sends calls to peers over HTTP. Clones share connections.
#[derive(Debug, Clone)]
pub struct HttpTransport {
    client: reqwest::Client,
    tls: Option<Arc<dyn PeerTls>>,
    resolver: Resolver,
    links: Arc<Mutex<Vec<(Route, Slot)>>>,
}

/// The address, the expected member and the lane of a connection. While a member is replaced, the
/// old and the new one have the same address.
type Route = (String, NodeId, Lane);

/// The connections to a peer, by the size of their calls.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Lane {
    Small,
    Large,
}

/// The slot of a connection. A task holds the lock while it connects; the others wait for it.
type Slot = Arc<tokio::sync::Mutex<SlotState>>;

/// The result of the last attempt to connect.
#[derive(Debug, Default)]
enum SlotState {
    #[default]
    Unused,
    Connected(Arc<Connection>),
    Failed(Failure),
}

impl SlotState {
    /// Whether a new slot would behave differently.
    fn is_needed(&self) -> bool {
        match self {
            Self::Unused => false,
            Self::Connected(connection) => connection.link.is_open(),
            Self::Failed(failure) => !failure.is_expired(),
        }
    }

    fn failure(&self) -> Option<&Failure> {
        match self {
            Self::Failed(failure) => Some(failure),
            Self::Unused | Self::Connected(_) => None,
        }
    }
}

/// A connection to a peer.
#[derive(Debug)]
struct Connection {
    header: CallHeader,
    link: Link,
    /// When the first call that timed out was sent; reset when anything is received.
    unanswered: Mutex<Option<Instant>>,
}

impl Connection {
    /// Handles a call that timed out. Closes the connection if it has been silent for
    /// [`SILENCE_MAX`].
    fn timed_out(&self, sent: Instant) {
        let mut unanswered = self.unanswered.lock();
        let since = *unanswered.get_or_insert(sent);
        if since.elapsed() >= SILENCE_MAX {
            self.link.close_if_silent_since(since);
            // Either something was received since then, or the connection is closed now.
            *unanswered = Some(sent);
        }
    }
}

impl HttpTransport {
    /// Errors: the HTTP client could not be set up.
    pub fn new() -> Result<Self, reqwest::Error> {
        Self::with_resolver(Resolver::default())
    }

    fn with_resolver(resolver: Resolver) -> Result<Self, reqwest::Error> {
        // Without a list, reqwest loads the authorities of the system, and fails if it has none.
        let client = Self::client_builder(&resolver).tls_certs_only([]).build()?;
        Ok(Self { client, tls: None, resolver, links: Arc::default() })
    }

    /// Uses TLS for all connections, if it is given.
    #[must_use]
    pub fn with_tls(self, tls: Option<Arc<impl PeerTls + 'static>>) -> Self {
        Self { tls: tls.map(|tls| tls as _), ..self }
    }

    fn client_builder(resolver: &Resolver) -> reqwest::ClientBuilder {
        reqwest::Client::builder()
            .tcp_user_timeout(KEEPALIVE * (KEEPALIVE_PROBES + 1))
            .no_proxy()
            .dns_resolver(resolver.clone())
            .connect_timeout(CONNECT_TIMEOUT)
            .pool_max_idle_per_host(0)
            .tcp_nodelay(true)
            // A host without power does not answer, and a snapshot install may take minutes.
            // Keep-alive tells them apart: the kernel of a busy host still answers.
            .tcp_keepalive(KEEPALIVE)
            .tcp_keepalive_interval(KEEPALIVE)
            .tcp_keepalive_retries(KEEPALIVE_PROBES)
            .http1_only()
    }

    /// The connection to an address. Connects if there is none.
    async fn link(
        &self,
        address: &str,
        header: &CallHeader,
        lane: Lane,
    ) -> Result<Arc<Connection>, CallError> {
        let mut slot = self.slot(address, header.target, lane).lock_owned().await;
        if let SlotState::Connected(known) = &*slot
            && known.header == *header
            && known.link.is_open()
        {
            return Ok(known.clone());
        }
        if let Some(error) = slot.failure().and_then(|failure| failure.repeat(header)) {
            return Err(error);
        }
        // In a separate task, because over a long distance connecting takes longer than the timeout
        // of a heartbeat, and the next call needs the connection, too.
        let (transport, address, header) = (self.clone(), address.to_owned(), header.clone());
        let ended = unreachable(&address, "the attempt to connect was aborted");
        let connecting = tokio::spawn(async move {
            match transport.resolve_and_connect(&address, &header).await {
                Ok(link) => {
                    let unanswered = Mutex::default();
                    let connection = Arc::new(Connection { header, link, unanswered });
                    *slot = SlotState::Connected(connection.clone());
                    Ok(connection)
                }
                Err(error) => {
                    *slot = SlotState::Failed(Failure::new(header, error.clone(), slot.failure()));
                    Err(error)
                }
            }
        });
        connecting.await.unwrap_or(Err(ended))
    }

    /// The slot of a route. A new one evicts the unused ones, such as those of removed members.
    fn slot(&self, address: &str, target: NodeId, lane: Lane) -> Slot {
        let mut links = self.links.lock();
        let is_wanted = |route: &Route| (route.1, route.2, &*route.0) == (target, lane, address);
        if let Some((_, slot)) = links.iter().find(|(route, _)| is_wanted(route)) {
            return slot.clone();
        }
        links.retain(|(_, slot)| {
            Arc::strong_count(slot) > 1 || slot.try_lock().is_ok_and(|state| state.is_needed())
        });
        let slot = Slot::default();
        links.push(((address.to_owned(), target, lane), slot.clone()));
        slot
    }

    async fn resolve_and_connect(
        &self,
        address: &str,
        header: &CallHeader,
    ) -> Result<Link, CallError> {
        // From here on, the client gets the addresses without waiting.
        let resolved = self.resolver.resolve_address(address).await;
        resolved.map_err(|error| unreachable(address, error.to_string()))?;
        let connected = tokio::time::timeout(UPGRADE_TIMEOUT, self.connect(address, header)).await;
        connected
            .map_err(|_| unreachable(address, "it accepted the connection and did not answer"))?
    }

    /// Opens a TCP connection and closes it. Returns its round trip and whether it was refused;
    /// `None` without an answer. A first lookup that takes too long continues for the next probe.
    async fn probe(&self, address: &str) -> Option<(Duration, bool)> {
        let resolved =
            tokio::time::timeout(CONNECT_TIMEOUT, self.resolver.resolve_address(address));
        let addresses = resolved.await.ok()?.ok()?;
        let began = Instant::now();
        match tokio::time::timeout(CONNECT_TIMEOUT, TcpStream::connect(&*addresses)).await.ok()? {
            Ok(_) => Some((began.elapsed(), false)),
            Err(error) if error.kind() == ErrorKind::ConnectionRefused => {
                Some((began.elapsed(), true))
            }
            Err(_) => None,
        }
    }

    async fn connect(&self, address: &str, header: &CallHeader) -> Result<Link, CallError> {
        // No part of a call has been sent yet, so after any error here it was not delivered.
        let failed = |error: reqwest::Error| {
            let explained = self.tls.as_ref().and_then(|tls| tls.report(address, &error));
            let detail = explained.unwrap_or_else(|| describe(&error));
            CallError::Unreachable { address: address.to_owned(), detail }
        };
        let send = |client: &reqwest::Client, scheme: &str| {
            let mut request = client
                .get(format!("{scheme}://{address}{PATH}"))
                .header(CONNECTION, "upgrade")
                .header(UPGRADE, PROTOCOL)
                .header(FROM, header.from)
                .header(TARGET, header.target)
                .header(PROOF, header.proof.to_hex())
                .header(LEVEL, u16::from(header.level.number()));
            if let Some(cluster) = header.cluster {
                request = request.header(CLUSTER, cluster.to_string());
            }
            request.send()
        };
        let response = match &self.tls {
            None => send(&self.client, "http").await,
            Some(tls) => {
                // The timeout includes the handshake, which is a second round trip.
                let client =
                    Self::client_builder(&self.resolver).connect_timeout(2 * CONNECT_TIMEOUT);
                let client = client.tls_backend_preconfigured(tls.config()).https_only(true);
                match send(&client.build().map_err(failed)?, "https").await {
                    Err(error) if tls.allows_plain_after(&error) => {
                        send(&self.client, "http").await
                    }
                    sent => sent,
                }
            }
        };
        let response = response.map_err(failed)?;
        let status = response.status();
        if status == StatusCode::SWITCHING_PROTOCOLS {
            let stream = response.upgrade().await.map_err(failed)?;
            return Ok(Link::new(stream, BODY_BYTES_MAX, Writes::Immediate));
        }
        let bytes = response.bytes().await.map_err(failed)?;
        Err(match codec::unseal::<Refusal>(&bytes, "a refusal") {
            Ok(refusal) => CallError::Refused { address: address.to_owned(), refusal },
            Err(_) if status == StatusCode::BAD_REQUEST && self.tls.is_none() => {
                let detail = "it refuses plain HTTP; if it uses TLS, this node needs the \
                              certificate of a member, too";
                CallError::Unreachable { address: address.to_owned(), detail: detail.to_owned() }
            }
            Err(_) => CallError::Unreachable {
                address: address.to_owned(),
                detail: format!("HTTP status {status}; is this a peer listener?"),
            },
        })
    }
}

impl Transport for HttpTransport {
    async fn reach(
        &self,
        address: &str,
        header: &CallHeader,
        timeout: Duration,
    ) -> Result<(), CallError> {
        let link = self.link(address, header, Lane::Small);
        match tokio::time::timeout(timeout, link).await {
            Ok(link) => link.map(|_| ()),
            Err(_) => {
                let late = || format!("no connection within {timeout:?}");
                Err(unreachable(address, self.resolver.pending(address).unwrap_or_else(late)))
            }
        }
    }

    async fn resolve(&self, address: &str) {
        self.resolver.await_first_lookup(address).await;
    }

    async fn is_refused(&self, address: &str) -> bool {
        self.probe(address).await.is_some_and(|(_, is_refused)| is_refused)
    }

    async fn round_trip(&self, address: &str) -> Option<Duration> {
        // A refusal also takes one round trip.
        self.probe(address).await.map(|(round_trip, _)| round_trip)
    }

    async fn call(
        &self,
        address: &str,
        header: CallHeader,
        body: Vec<u8>,
        timeout: Duration,
    ) -> Result<Vec<u8>, CallError> {
        // The peer would close the connection, and all other calls on it would fail.
        if body.len() > BODY_BYTES_MAX {
            let detail = format!("a call of {} bytes is too large; not sent", body.len());
            return Err(CallError::Unreachable { address: address.to_owned(), detail });
        }
        let lane = if body.len() > LARGE_BYTES { Lane::Large } else { Lane::Small };
        let mut used = None;
        let call = async {
            let mut body = body;
            loop {
                let connection = self.link(address, &header, lane).await?;
                match connection.link.send(body) {
                    Ok(answer) => {
                        used = Some((connection.clone(), Instant::now()));
                        return Ok(answer.await);
                    }
                    // The connection was closed before it took the call.
                    Err(unsent) => body = unsent,
                }
            }
        };
        match tokio::time::timeout(timeout, call).await {
            Ok(Ok(Some(Answer::Reply(reply)))) => Ok(reply),
            Ok(Ok(Some(Answer::Refusal(bytes)))) => {
                let address = address.to_owned();
                Err(match codec::unseal::<Refusal>(&bytes, "a refusal") {
                    Ok(refusal) => CallError::Refused { address, refusal },
                    Err(error) => CallError::Broken { address, detail: error.to_string() },
                })
            }
            Ok(Ok(None)) => {
                let detail = "the peer closed it".to_owned();
                Err(CallError::Broken { address: address.to_owned(), detail })
            }
            Ok(Err(error)) => Err(error),
            Err(_) => {
                if let Some((connection, sent)) = &used {
                    connection.timed_out(*sent);
                } else if let Some(lookup) = self.resolver.pending(address) {
                    return Err(unreachable(address, lookup));
                }
                Err(CallError::Timeout { address: address.to_owned(), waited: timeout })
            }
        }
    }
}

fn unreachable(address: &str, detail: impl Into<String>) -> CallError {
    CallError::Unreachable { address: address.to_owned(), detail: detail.into() }
}

/// An error with its causes. reqwest's own text leaves them out.
fn describe(error: &reqwest::Error) -> String {
    let mut text = error.to_string();
    let mut source = std::error::Error::source(error);
    while let Some(cause) = source {
        text.push_str(": ");
        text.push_str(&cause.to_string());
        source = cause.source();
    }
    text
}
