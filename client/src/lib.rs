//! A typed client of the REST API.
//!
//! It retries calls until a deadline, a write always with the idempotency key of its first attempt.
//! It stores the newest log index of all replies, so that session reads include the client's own
//! writes on any replica. The error of a write that may have been applied has its key: a retry with
//! this key returns the result. The client remembers such keys, so that a late retry is never a
//! second write.
//!
//! [`Client::execute`] sends the types of [`request`]. Files, the live feed, readiness probes and
//! [`Client::erase_customer`] are functions of [`Client`], and return a [`ClientError`].
//!
//! ```no_run
//! use pygmy_client::Client;
//! use pygmy_client::api::{NewOrderBody, NewOrderLineBody, WriteOutcome};
//! use pygmy_client::request::{PlaceOrder, Request};
//!
//! # async fn example() -> Result<(), pygmy_client::ClientError> {
//! let store = Client::new("http://127.0.0.1:8080")?;
//! let order = NewOrderBody::new([NewOrderLineBody::of_item(5, 1)]).customer("ada");
//! let request = PlaceOrder::new(&order).with_key("order-4711");
//! match store.execute(request).await {
//!     Ok(order) => println!("order {} for {} cents", order.id, order.total_cents),
//!     Err(error) if error.outcome() == WriteOutcome::NotApplied => println!("no order: {error}"),
//!     // With the same key, a retry returns the result of the first attempt.
//!     Err(_) => println!("order {}", store.execute(request).await?.id),
//! }
//! # Ok(())
//! # }
//! ```

/// Compiles the example of the README.
#[cfg(doctest)]
#[doc = include_str!("../README.md")]
struct Readme;

pub mod api;
#[doc(hidden)]
pub mod attempts;
pub mod event_stream;
#[cfg(any(test, feature = "mock"))]
#[doc(hidden)]
pub mod mock;
pub mod request;
#[doc(hidden)]
pub mod tls;

mod addresses;
mod customers;
mod echo;
mod error;
mod events;
mod files;
mod filters;
mod follow;
mod legacy;
mod liveness;
mod lookups;
mod pending;
mod readiness;
mod request_error;
mod send;
mod short_forms;
#[cfg(test)]
mod tests;
mod tokens;
mod topics;
mod unsettled;

use std::{
    collections::BTreeMap,
    pin::Pin,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use bytes::Bytes;
use futures_util::future::join_all;
use reqwest::{
    Url,
    header::{HeaderMap, HeaderValue},
};

use self::{
    addresses::Addresses,
    api::{
        ClusterStatus, Consistency, IDEMPOTENCY_KEY_BYTES_MAX, ProblemDetails, WriteOutcome, header,
    },
    lookups::Lookups,
    request::RequestError,
    send::{Call, Reply},
    unsettled::Unsettled,
};
pub use self::{
    error::{ClientError, Failure},
    files::{ExportFile, Exported, FileFormat, ImportFile, ImportOptions},
    filters::{
        ChangeQuery, ItemFilter, ItemQuery, LedgerQuery, OrderFilter, OrderQuery,
        ReservationFilter, ReservationQuery, SourceFilter,
    },
    follow::FollowDetails,
    legacy::{Lookup, Purchase, SearchReply},
    readiness::Readiness,
    request::policy::PolicyInForce,
    send::Timeouts,
    tls::Trust,
    tokens::Bearer,
    unsettled::Pending,
};

/// Timeout of a request for the cluster's status, which names the leader.
const STATUS_TIMEOUT: Duration = Duration::from_millis(500);

/// Idle connections to one address.
const IDLE_CONNECTIONS_MAX: usize = 64;
/// Idle time after which a connection is closed; shorter than that of the server.
const IDLE_TIMEOUT: Duration = Duration::from_secs(20);

/// A client of a store. Cheap to clone; clones share the connections and the session.
#[derive(Debug, Clone)]
pub struct Client {
    http: reqwest::Client,
    addresses: Arc<Addresses>,
    lookups: Lookups,
    trust: Trust,
    timeouts: Timeouts,
    consistency: Consistency,
    token: Option<Bearer>,
    /// The newest log index of all replies.
    session: Arc<AtomicU64>,
    unsettled: Arc<Unsettled>,
}

/// The condition under which an item or the policy is changed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Precondition {
    /// No condition.
    None,
    /// The item does not exist.
    Absent,
    /// The item or the policy has this version.
    Version(u64),
}

impl Client {
    /// Creates a client with the default timeouts. `url` may leave out `http://`, and may be
    /// several addresses of one store, separated by commas. Then the client goes to the next
    /// address when one is unreachable, and sends writes to the leader.
    pub fn new(url: &str) -> Result<Self, ClientError> {
        Self::with_timeouts(url, Timeouts::default())
    }

    /// [`Client::new`] with other timeouts.
    pub fn with_timeouts(url: &str, timeouts: Timeouts) -> Result<Self, ClientError> {
        Self::with_trust(url, timeouts, Trust::default())
    }

    /// [`Client::with_timeouts`] with other certificate authorities. They mean TLS: an address
    /// without a scheme gets `https://`, and one with `http://` is an error.
    pub fn with_trust(url: &str, timeouts: Timeouts, trust: Trust) -> Result<Self, ClientError> {
        let refuse = |reason: String| ClientError::Address { url: url.into(), reason };
        let scheme = if trust.is_named() { "https" } else { "http" };
        let addresses = Arc::new(Addresses::parse(url, scheme)?);
        if trust.is_named() && addresses.scheme() != scheme {
            return Err(refuse("a CA file is given, but http:// is not encrypted".to_owned()));
        }
        // Loading the authorities of the system is slow, and fails if it has none.
        let used = if addresses.scheme() == "https" { &trust } else { &Trust::none() };
        let hosts = (0..addresses.count()).map(|address| addresses.url(address).domain());
        let lookups = Lookups::new(&hosts.collect::<Vec<_>>());
        let builder = reqwest::Client::builder();
        // By default an upload fails if a busy node reads nothing for 30 s, whatever its timeout.
        #[cfg(target_os = "linux")]
        let builder = builder.tcp_user_timeout(None);
        let http = builder
            .dns_resolver(lookups.clone())
            .tls_backend_preconfigured(used.client_config().map_err(refuse)?)
            .no_proxy()
            .redirect(reqwest::redirect::Policy::none())
            .connect_timeout(timeouts.connect)
            .timeout(timeouts.attempt)
            .pool_max_idle_per_host(IDLE_CONNECTIONS_MAX)
            .pool_idle_timeout(IDLE_TIMEOUT)
            .tcp_nodelay(true)
            .user_agent(concat!("pygmy/", env!("CARGO_PKG_VERSION")))
            .build()
            .map_err(|error| refuse(error.to_string()))?;
        Ok(Self {
            http,
            addresses,
            lookups,
            trust,
            timeouts,
            consistency: Consistency::default(),
            token: None,
            session: Arc::default(),
            unsettled: Arc::default(),
        })
    }

    /// The same client with another consistency level for reads. The session is shared.
    #[must_use]
    pub fn with_consistency(mut self, consistency: Consistency) -> Self {
        self.consistency = consistency;
        self
    }

    /// Sets [`Client::trust`] for programs that connect to the members behind a plain facade.
    #[doc(hidden)]
    #[must_use]
    pub fn with_member_trust(self, trust: Trust) -> Self {
        Self { trust, ..self }
    }

    /// The store's address; the first of several.
    pub fn url(&self) -> &str {
        self.addresses.text()
    }

    /// The scheme of the store's addresses: `http` or `https`.
    pub fn scheme(&self) -> &str {
        self.addresses.scheme()
    }

    /// The certificate authorities that the client trusts.
    pub fn trust(&self) -> &Trust {
        &self.trust
    }

    /// The newest log index of all replies, which session reads reflect at least.
    pub fn session_index(&self) -> u64 {
        self.session.load(Ordering::Relaxed)
    }

    /// Generates a unique idempotency key: 128 random bits.
    pub fn new_key() -> String {
        // Forked processes continue the same sequence of random numbers.
        format!("{:032x}", rand::random::<u128>() ^ u128::from(std::process::id()))
    }

    fn path(&self, segments: &[&str]) -> Url {
        self.path_at(self.addresses.choose(false), segments)
    }

    /// A path at one of several addresses.
    fn path_at(&self, address: usize, segments: &[&str]) -> Url {
        let mut url = self.addresses.url(address).clone();
        url.path_segments_mut()
            .expect("an http URL has a path, and new() accepts no other")
            .pop_if_empty()
            .extend(segments);
        url
    }

    /// The headers that set the consistency level of a read.
    fn read_headers(&self) -> HeaderMap {
        let mut headers = HeaderMap::new();
        headers.insert(header::CONSISTENCY, HeaderValue::from_static(self.consistency.as_str()));
        if self.consistency == Consistency::Session {
            headers.insert(header::MIN_INDEX, self.session_index().into());
        }
        headers
    }

    /// Boxed, so that its code is generated here and not in each program.
    #[inline(never)]
    fn send<'a>(
        &'a self,
        call: Call,
        resumed: Option<&'a Pending>,
    ) -> Pin<Box<dyn Future<Output = Result<Reply, RequestError>> + Send + Sync + 'a>> {
        Box::pin(self.check_and_send(call, resumed))
    }

    async fn check_and_send(
        &self,
        mut call: Call,
        resumed: Option<&Pending>,
    ) -> Result<Reply, RequestError> {
        if call.key.as_deref().is_some_and(|key| !is_key(key)) {
            let write = call.key.as_deref().map(|key| (key, WriteOutcome::NotApplied));
            return Err(RequestError::new(ClientError::Key, write));
        }
        if let Some(key) = &call.key
            && call.headers.contains_key(header::KEY_MADE)
        {
            // The orders of the batch have keys of the caller.
            self.unsettled.take_unused(key);
        }
        self.check_cluster().await.map_err(|error| self.not_sent(error, call.key.as_deref()))?;
        if call.key.is_some() && self.addresses.begin_refresh() {
            self.find_leader().await;
        }
        call.headers.extend(self.credentials());
        let in_session = call.headers.contains_key(header::MIN_INDEX);
        let sent = self.send_with_retries(call, resumed).await;
        if let Err(error) = &sent
            && in_session
            && error.refusal().is_some_and(|problem| problem.code == "index_ahead")
        {
            // The store was restored from a backup, and its log is shorter now. The caller gets
            // this error, and the next read begins a new session.
            self.session.store(0, Ordering::Relaxed);
        }
        sent
    }

    /// The error of a call without an attempt. An earlier call with its key may have had one.
    fn not_sent(&self, error: ClientError, key: Option<&str>) -> RequestError {
        let write = key.map(|key| (key, self.unsettled.begin(key, None).attempts.outcome()));
        let error = match (error, write) {
            (ClientError::Refused(mut problem), Some((key, WriteOutcome::Unknown))) => {
                problem.outcome = Some(WriteOutcome::Unknown);
                self.unknown(key, Failure::Problem(problem))
            }
            (ClientError::Unavailable { last, .. }, Some((key, WriteOutcome::Unknown))) => {
                self.unknown(key, last)
            }
            (error, _) => error,
        };
        RequestError::new(error, write)
    }

    /// Waits for the first lookup of the store's host names.
    async fn await_lookup(&self) -> Result<(), ClientError> {
        self.lookups.await_first(self.timeouts.total).await.map_err(|name| {
            ClientError::Unavailable {
                url: self.url().to_owned(),
                attempts: 0,
                waited_ms: self.timeouts.total.as_millis(),
                last: Failure::Body(format!("the DNS lookup of {name} has no answer yet")),
            }
        })
    }

    /// Refuses addresses of different clusters: after a restore the old and the new cluster may run
    /// side by side, and a call could go to either. An address that does not reply within
    /// [`STATUS_TIMEOUT`] is not checked.
    async fn check_cluster(&self) -> Result<(), ClientError> {
        self.await_lookup().await?;
        if !self.addresses.is_check_due() {
            return Ok(());
        }
        let addresses = 0..self.addresses.count();
        let reports = join_all(addresses.map(|address| async move {
            let body = self.cluster_at(address).await.ok()?;
            let report: ClusterStatus = serde_json::from_slice(&body).ok()?;
            let url = self.addresses.url(address).origin().ascii_serialization();
            (!report.cluster_id.is_empty()).then_some((report.cluster_id, url))
        }));
        let mut clusters = BTreeMap::<String, Vec<String>>::new();
        for (id, url) in reports.await.into_iter().flatten() {
            clusters.entry(id).or_default().push(url);
        }
        if clusters.len() <= 1 {
            self.addresses.set_checked();
            return Ok(());
        }
        let named = clusters.iter().map(|(id, urls)| format!("{id} at {}", urls.join(", ")));
        let detail = format!(
            "the addresses belong to several clusters: {}; nothing was sent. Use only addresses \
             of one cluster",
            named.collect::<Vec<_>>().join("; ")
        );
        Err(refusal(409, "wrong_state", "Wrong state", detail))
    }

    async fn cluster_at(&self, address: usize) -> reqwest::Result<Bytes> {
        let url = self.path_at(address, &["v1", "cluster"]);
        let request = self.http.get(url).headers(self.credentials());
        request.timeout(STATUS_TIMEOUT).send().await?.bytes().await
    }

    /// Requests the name of the leader. If that fails, writes go to another member, which forwards
    /// them to the leader.
    async fn find_leader(&self) {
        let address = self.addresses.choose(false);
        let reply = self.cluster_at(address).await;
        match reply.map(|body| serde_json::from_slice(&body)) {
            Ok(Ok(cluster)) => self.addresses.set_leader(&cluster),
            // Not a store: the call itself fails with the reason.
            Ok(Err(_)) => {}
            Err(_) => self.addresses.leave(address),
        }
    }

    /// Moves the session to the log index of a reply.
    fn update_session(&self, headers: &HeaderMap) {
        if let Some(index) = self.note_index(headers) {
            self.session.fetch_max(index, Ordering::Relaxed);
        }
    }

    /// Keeps the log index of a reply as the date of the next writes, and returns it.
    fn note_index(&self, headers: &HeaderMap) -> Option<u64> {
        let cluster = headers.get(header::CLUSTER_ID).and_then(|id| id.to_str().ok());
        log_index(headers).inspect(|index| self.unsettled.note_index(*index, cluster))
    }
}

/// The log index of a reply.
fn log_index(headers: &HeaderMap) -> Option<u64> {
    headers.get(header::INDEX)?.to_str().ok()?.parse().ok()
}

/// Whether a string can be an idempotency key.
#[doc(hidden)]
pub fn is_key(text: &str) -> bool {
    (1..=IDEMPOTENCY_KEY_BYTES_MAX).contains(&text.len())
        && text.bytes().all(|byte| byte.is_ascii_graphic())
}

fn add_query(url: &mut Url, name: &str, value: Option<impl ToString>) {
    if let Some(value) = value {
        url.query_pairs_mut().append_pair(name, &value.to_string());
    }
}

/// Decodes the body of a successful reply. A write whose reply cannot be decoded may have been
/// applied.
fn decode<T>(
    url: &Url,
    reply: &Reply,
    key: Option<&str>,
    read: fn(&Reply) -> serde_json::Result<T>,
) -> Result<T, ClientError> {
    read(reply).map_err(|error| {
        let last = Failure::Body(format!(
            "status {} with a reply that cannot be decoded: {error}",
            reply.status.as_u16()
        ));
        if let Some(write) = &reply.write {
            write.doubt();
        }
        match key {
            None => ClientError::Unexpected { url: url.to_string(), last },
            Some(key) => ClientError::OutcomeUnknown {
                url: url.origin().ascii_serialization(),
                key: key.into(),
                attempts: 1,
                waited_ms: 0,
                last,
            },
        }
    })
}

/// A refusal by this client, in the form of one by the store.
fn refusal(status: u16, code: &str, title: &str, detail: String) -> ClientError {
    ClientError::Refused(Box::new(ProblemDetails {
        kind: format!("about:blank#{code}"),
        title: title.into(),
        status,
        detail,
        code: code.into(),
        outcome: Some(WriteOutcome::NotApplied),
        ..ProblemDetails::default()
    }))
}
