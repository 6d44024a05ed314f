//! The client side of peer calls over HTTP.
//!
//! HTTP only opens and authenticates a connection. Then both sides exchange frames (see
//! [`link`](super::link)), because an HTTP request and response for every call cost more than the
//! calls themselves.

use std::{
    collections::HashMap,
    io::ErrorKind,
    sync::{Arc, Mutex, PoisonError},
    time::Duration,
};

use axum::http::{
    StatusCode,
    header::{CONNECTION, UPGRADE},
};
use pygmy_storage::codec;
use tokio::{net::TcpStream, time::Instant};

use super::{
    CallError, Refusal, Transport,
    link::{Answer, Link, Writes},
    wire::BODY_BYTES_MAX,
};
use crate::credentials::CallHeader;

pub(super) const PATH: &str = "/peer";
pub(super) const CLUSTER: &str = "pygmy-cluster";
pub(super) const FROM: &str = "pygmy-from";
pub(super) const TARGET: &str = "pygmy-target";
pub(super) const PROOF: &str = "pygmy-proof";
/// The highest feature level that the caller supports. The first release does not send this header.
pub(super) const LEVEL: &str = "pygmy-level";
/// The protocol that the connection is upgraded to.
pub(super) const PROTOCOL: &str = "pygmy-peer/1";
/// The timeouts for opening a connection and for the reply to the upgrade.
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

/// Mutual TLS of the connections to peers.
pub trait PeerTls: std::fmt::Debug + Send + Sync {
    /// The configuration for the next connection; certificates change while a node runs.
    fn config(&self) -> rustls::ClientConfig;

    /// Whether to connect without TLS after this failure, because the peer has no TLS yet.
    fn allows_plain_after(&self, error: &(dyn std::error::Error + 'static)) -> bool;

    /// Logs and explains a failure to connect, if TLS is its cause.
    fn report(&self, address: &str, error: &(dyn std::error::Error + 'static)) -> Option<String>;
}

/// Sends calls to peers over HTTP. Clones share connections.
#[derive(Debug, Clone)]
pub struct HttpTransport {
    client: reqwest::Client,
    tls: Option<Arc<dyn PeerTls>>,
    links: Arc<Mutex<HashMap<(String, Lane), Slot>>>,
}

/// The connections to a peer, by the size of their calls.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
enum Lane {
    Small,
    Large,
}

/// The slot of a connection. A task holds the lock while it connects; the others wait for it.
type Slot = Arc<tokio::sync::Mutex<Option<Arc<Connection>>>>;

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
        let mut unanswered = self.unanswered.lock().unwrap_or_else(PoisonError::into_inner);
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
        // Without a list, reqwest loads the authorities of the system, and fails if it has none.
        let client = Self::client_builder().tls_certs_only([]).build()?;
        Ok(Self { client, tls: None, links: Arc::default() })
    }

    /// Uses TLS for all connections, if it is given.
    #[must_use]
    pub fn with_tls(self, tls: Option<Arc<impl PeerTls + 'static>>) -> Self {
        Self { tls: tls.map(|tls| tls as _), ..self }
    }

    fn client_builder() -> reqwest::ClientBuilder {
        reqwest::Client::builder()
            .no_proxy()
            .connect_timeout(CONNECT_TIMEOUT)
            .pool_max_idle_per_host(0)
            .tcp_nodelay(true)
            // A host without power does not answer, and a snapshot install may take minutes.
            // Keep-alive tells them apart: the kernel of a busy host still answers.
            .tcp_keepalive(KEEPALIVE)
            .tcp_keepalive_interval(KEEPALIVE)
            .tcp_keepalive_retries(KEEPALIVE_PROBES)
            .tcp_user_timeout(KEEPALIVE * (KEEPALIVE_PROBES + 1))
            .http1_only()
    }

    /// The connection to an address. Connects if there is none.
    async fn link(
        &self,
        address: &str,
        header: &CallHeader,
        lane: Lane,
    ) -> Result<Arc<Connection>, CallError> {
        let slot = {
            let mut links = self.links.lock().unwrap_or_else(PoisonError::into_inner);
            links.entry((address.to_owned(), lane)).or_default().clone()
        };
        let mut slot = slot.lock_owned().await;
        if let Some(known) = &*slot
            && known.header == *header
            && known.link.is_open()
        {
            return Ok(known.clone());
        }
        // In a separate task, because over a long distance connecting takes longer than the timeout
        // of a heartbeat, and the next call needs the connection, too.
        let (transport, address, header) = (self.clone(), address.to_owned(), header.clone());
        let unreachable = |detail: &str| CallError::Unreachable {
            address: address.clone(),
            detail: detail.to_owned(),
        };
        let ended = unreachable("the attempt to connect was aborted");
        let late = unreachable("it accepted the connection and did not answer");
        let connecting = tokio::spawn(async move {
            let connect = transport.connect(&address, &header);
            let link = tokio::time::timeout(UPGRADE_TIMEOUT, connect).await.unwrap_or(Err(late))?;
            let connection = Arc::new(Connection { header, link, unanswered: Mutex::default() });
            *slot = Some(connection.clone());
            Ok(connection)
        });
        connecting.await.unwrap_or(Err(ended))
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
                let client = Self::client_builder().connect_timeout(2 * CONNECT_TIMEOUT);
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
            Err(_) => Err(CallError::Unreachable {
                address: address.to_owned(),
                detail: format!("no connection within {timeout:?}"),
            }),
        }
    }

    async fn is_refused(&self, address: &str) -> bool {
        let connect = tokio::time::timeout(CONNECT_TIMEOUT, TcpStream::connect(address));
        matches!(connect.await, Ok(Err(error)) if error.kind() == ErrorKind::ConnectionRefused)
    }

    async fn round_trip(&self, address: &str) -> Option<Duration> {
        let began = Instant::now();
        let connect = tokio::time::timeout(CONNECT_TIMEOUT, TcpStream::connect(address));
        // A refusal also takes one round trip.
        match connect.await {
            Ok(Ok(_)) => Some(began.elapsed()),
            Ok(Err(error)) if error.kind() == ErrorKind::ConnectionRefused => Some(began.elapsed()),
            Ok(Err(_)) | Err(_) => None,
        }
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
                }
                Err(CallError::Timeout { address: address.to_owned(), waited: timeout })
            }
        }
    }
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
