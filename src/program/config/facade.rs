//! Configuration of a facade.

use std::{net::SocketAddr, path::PathBuf, time::Duration};

use pygmy_facade::Settings;
use pygmy_http::{
    origin::Origins,
    rate_limit::{self, RateLimit},
    serve::Limits,
};

use super::{
    ConfigError, LogSection, SHUTDOWN_DELAY, TlsFiles, document::Document, limits, reader::Reader,
};
use crate::client::Bearer;

/// Maximum number of seed addresses; one that answers is enough.
const SEEDS_MAX: usize = 64;

pub(super) const SECTIONS: [&str; 2] = ["facade", "log"];

/// Checked configuration of a facade.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FacadeConfig {
    /// `[facade]`
    pub facade: FacadeSection,
    /// `[log]`
    pub log: LogSection,
}

/// `[facade]` of a facade. Keys that it shares with `[api]` of a node mean the same.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FacadeSection {
    /// The facade's name, for logs and replies.
    pub name: String,
    /// Address and port of the REST interface.
    pub listen: SocketAddr,
    /// Allow an address that other machines can reach, and requests of a proxy without a token.
    pub insecure: bool,
    /// Certificate and key of the listener; `None` for plain HTTP.
    pub tls: Option<TlsFiles>,
    /// The authority of the nodes; `None` if they are reached by plain HTTP.
    pub nodes_tls: Option<TlsFiles>,
    /// API addresses of some members, `host:port`. They name the other members.
    pub seeds: Vec<String>,
    /// Id of the only cluster to use; `None` uses the cluster of the seeds.
    pub cluster_id: Option<String>,
    /// Time limit for a request, all attempts together.
    pub deadline_ms: u64,
    /// Time limit for one attempt at one node; at most `deadline_ms`.
    pub attempt_timeout_ms: u64,
    /// Time after which a cached reply expires.
    pub cache_ttl_s: u64,
    /// Maximum number of cached replies; 0 disables the cache.
    pub cache_entries: usize,
    /// Maximum number of requests in flight; more get a 503 `overloaded`.
    pub max_in_flight: usize,
    /// Maximum number of open connections. One more gets a 503 and is closed.
    pub max_connections: usize,
    /// Time limit for the headers of a request.
    pub header_timeout_ms: u64,
    /// On shutdown, the time between the failure of `/readyz` and the close of the port. It applies
    /// only if `/readyz` is polled.
    pub shutdown_delay_ms: u64,
    /// Maximum size of a request body.
    pub body_limit_bytes: usize,
    /// Serve `GET /buy/{n}/` of the legacy API.
    pub legacy_get_buy: bool,
    /// Rate limit of each client; `None` if there is no limit.
    pub rate_limit: Option<rate_limit::Settings>,
    /// Origins whose web pages may use the interface, in the form of the `Origin` header.
    pub allowed_origins: Vec<String>,
    /// Further host names under which requests without a token are answered.
    pub allowed_hosts: Vec<String>,
    /// Maximum number of live change feeds; more get a 503 `overloaded`.
    pub max_feeds: usize,
    /// Run the worker threads under SCHED_BATCH, as with `batch_scheduling` in `[node]`.
    pub batch_scheduling: bool,
    /// The facade's own token, from `token_file`. With it, clients need tokens, too.
    pub token: Option<Bearer>,
    /// The file of that token.
    pub token_file: Option<PathBuf>,
}

impl FacadeConfig {
    pub(super) fn read(mut document: Document) -> Result<Self, ConfigError> {
        let facade = FacadeSection::read(document.section("facade"));
        let log = LogSection::read(document.section("log"));
        document.check_tls([&facade.tls, &facade.nodes_tls]);
        document.finish()?;
        Ok(Self { facade, log })
    }
}

impl FacadeSection {
    fn read(mut reader: Reader<'_>) -> Self {
        let (default, limits) = (Settings::default(), Limits::default());
        let insecure = reader.switch("insecure", false).value;
        let (tls, nodes_tls) = (reader.listener_tls(), reader.nodes_tls());
        let name = reader.name("name", Some(&default.name)).value;
        let token_file = reader.text_if_given("token_file");
        let token = token_file.as_ref().and_then(|file| {
            let read = Bearer::read(file.value.as_ref());
            read.map_err(|why| reader.refuse(&file.origin, "token_file", why.to_string())).ok()
        });
        let guards = [super::reader::tls_guard(tls.as_ref()), ("token_file", token.is_some())];
        let listen = reader.listen("listen", Some("127.0.0.1:8080"), insecure, &guards).value;
        let seeds = reader.addresses("seeds", SEEDS_MAX);
        let cluster_id = reader.cluster_id("cluster_id");
        let deadline = reader.millis("deadline_ms", default.deadline, 1..=600_000);
        let attempt_default = default.attempt_timeout.min(Duration::from_millis(deadline.value));
        let attempt = reader.millis("attempt_timeout_ms", attempt_default, 1..=600_000);
        if attempt.value > deadline.value {
            let what = format!(
                "{} must not be more than facade.deadline_ms ({}), which bounds all attempts \
                 together",
                attempt.value, deadline.value
            );
            reader.refuse(attempt.blame(&deadline), "attempt_timeout_ms", what);
        }
        let cache_ttl_s = reader.seconds("cache_ttl_s", default.cache_ttl, 1..=86_400).value;
        let cache_entries = reader.size("cache_entries", default.cache_entries, 0..=10_000_000);
        let max_in_flight = reader.size("max_in_flight", default.max_in_flight, 1..=1_000_000);
        let max_connections = reader.size("max_connections", limits.max_connections, 1..=1_000_000);
        let body_limit_bytes = reader.size("body_limit_bytes", default.body_limit, 1..=67_108_864);
        let header_timeout_ms =
            reader.millis("header_timeout_ms", limits.header_timeout, 1..=600_000).value;
        let shutdown_delay_ms =
            reader.millis("shutdown_delay_ms", SHUTDOWN_DELAY, 0..=600_000).value;
        let legacy_get_buy = reader.switch("legacy_get_buy", default.legacy_get_buy).value;
        let rate_limit = reader.rate_limit();
        let allowed_origins = reader.allowed_origins();
        let allowed_hosts = reader.allowed_hosts();
        let max_feeds = reader.size("max_feeds", default.max_feeds, 0..=1_000_000);
        let batch_scheduling = reader.switch("batch_scheduling", true).value;
        reader.finish();
        Self {
            name,
            listen,
            insecure,
            tls,
            nodes_tls,
            seeds,
            cluster_id,
            deadline_ms: deadline.value,
            attempt_timeout_ms: attempt.value,
            cache_ttl_s,
            cache_entries,
            max_in_flight,
            max_connections,
            header_timeout_ms,
            shutdown_delay_ms,
            body_limit_bytes,
            legacy_get_buy,
            rate_limit,
            allowed_origins,
            allowed_hosts,
            max_feeds,
            batch_scheduling,
            token,
            token_file: token_file.map(|file| file.value.into()),
        }
    }

    /// Settings of the facade.
    pub(crate) fn settings(&self) -> Settings {
        let own_names = self.seeds.iter().chain(&self.allowed_hosts).map(String::as_str);
        Settings {
            name: self.name.clone(),
            seeds: self.seeds.clone(),
            cluster_id: self.cluster_id.clone(),
            authorization: self.token.as_ref().map(Bearer::header_value),
            deadline: Duration::from_millis(self.deadline_ms),
            attempt_timeout: Duration::from_millis(self.attempt_timeout_ms),
            cache_ttl: Duration::from_secs(self.cache_ttl_s),
            cache_entries: self.cache_entries,
            max_in_flight: self.max_in_flight,
            max_feeds: self.max_feeds,
            body_limit: self.body_limit_bytes,
            legacy_get_buy: self.legacy_get_buy,
            rate_limit: self.rate_limit.clone().map(RateLimit::new),
            origins: Origins::new(self.allowed_origins.clone(), own_names),
            insecure: self.insecure,
            ..Settings::default()
        }
    }

    /// Limits of the listener.
    pub(crate) fn limits(&self) -> Limits {
        limits(self.max_connections, self.header_timeout_ms)
    }
}
