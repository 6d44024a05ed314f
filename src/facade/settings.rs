//! The settings of a facade.

use std::time::Duration;

use pygmy_http::{origin::Origins, rate_limit::RateLimit};

/// The settings of a facade. The defaults suit a cluster on a local network.
#[derive(Debug, Clone)]
pub struct Settings {
    /// The name in `Pygmy-Node` on replies that no member gave.
    pub name: String,
    /// Addresses (`host:port`) of the REST interface of any members. They are needed at the start
    /// only: the facade learns the current members from the cluster.
    pub seeds: Vec<String>,
    /// The only cluster to use. Without it the facade uses the cluster of its seeds, and none while
    /// they belong to several.
    pub cluster_id: Option<String>,
    /// The `Authorization` header of the facade's own requests. With it, clients need tokens, too.
    pub authorization: Option<http::HeaderValue>,
    /// The timeout of a request, elections and retries included.
    pub deadline: Duration,
    /// The timeout of a write on one member. After it the write is retried with the same key.
    pub attempt_timeout: Duration,
    /// The timeout of a read on one replica. After it the read is sent to another one.
    pub read_attempt_timeout: Duration,
    /// The timeout of connecting to a member.
    pub connect_timeout: Duration,
    /// How long reads of the legacy API wait for a replica that has applied this facade's newest
    /// write, before they accept an older state. Also how long linearizable reads wait for the read
    /// index that confirms a cached reply, before they are sent to a member.
    pub session_wait: Duration,
    /// The interval at which members are polled for the membership. Shorter while there is no
    /// leader.
    pub poll_interval: Duration,
    /// The pause before the first health check of a replica that failed. It doubles with each
    /// failure, up to `probe_max`.
    pub probe_min: Duration,
    /// See `probe_min`.
    pub probe_max: Duration,
    /// The longest time that a reply is served from the cache.
    pub cache_ttl: Duration,
    /// The most replies in the cache; 0 disables it.
    pub cache_entries: usize,
    /// The most bytes in the cache.
    pub cache_bytes: u64,
    /// The most requests in flight. Writes get three quarters of them, so that reads are served
    /// while writes wait for an election.
    pub max_in_flight: usize,
    /// The most live feeds of changes at the same time. They do not count as requests in flight.
    pub max_feeds: usize,
    /// The longest request body, in bytes.
    pub body_limit: usize,
    /// The most bytes of request bodies in memory. The facade uses at least four times
    /// `body_limit`.
    pub body_budget: usize,
    /// Whether `GET /buy/{n}` of the legacy API is forwarded. The members decide whether it sells.
    pub legacy_get_buy: bool,
    /// The rate limit of each client. The listener must tell the clients' addresses
    /// ([`tell_peer`](pygmy_http::serve::Limits::tell_peer)).
    pub rate_limit: Option<RateLimit>,
    /// The web pages that may use the facade.
    pub origins: Origins,
    /// Whether requests that have passed a proxy are answered without a token.
    pub insecure: bool,
}

impl Default for Settings {
    fn default() -> Self {
        Self {
            name: "facade".to_owned(),
            seeds: Vec::new(),
            cluster_id: None,
            authorization: None,
            deadline: Duration::from_secs(10),
            attempt_timeout: Duration::from_secs(2),
            read_attempt_timeout: Duration::from_secs(1),
            connect_timeout: Duration::from_millis(500),
            session_wait: Duration::from_millis(500),
            poll_interval: Duration::from_millis(300),
            probe_min: Duration::from_millis(100),
            probe_max: Duration::from_secs(3),
            cache_ttl: Duration::from_secs(100),
            cache_entries: 10_000,
            cache_bytes: 64 * 1024 * 1024,
            max_in_flight: 2048,
            max_feeds: 2000,
            body_limit: 256 * 1024,
            body_budget: 64 * 1024 * 1024,
            legacy_get_buy: true,
            rate_limit: None,
            origins: Origins::default(),
            insecure: false,
        }
    }
}
