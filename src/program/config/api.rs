//! `[api]`: the REST interface of a node.

use std::{net::SocketAddr, time::Duration};

use pygmy_http::{
    origin::Origins,
    rate_limit::{self, RateLimit},
    serve::Limits,
};
use pygmy_rest::Settings;

use super::{MemberConfig, SHUTDOWN_DELAY, TlsFiles, limits, reader::Reader};
use crate::api::BATCH_ORDERS_MAX;

/// `[api]` of a node.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ApiSection {
    /// Address and port of the REST interface.
    pub listen: SocketAddr,
    /// Certificate and key of the listener; `None` for plain HTTP.
    pub tls: Option<TlsFiles>,
    /// Maximum number of open connections. One more gets a 503 and is closed.
    pub max_connections: usize,
    /// Time limit for the headers of a request.
    pub header_timeout_ms: u64,
    /// On shutdown, the time between the failure of `/readyz` and the close of the port. It applies
    /// only if `/readyz` is polled.
    pub shutdown_delay_ms: u64,
    /// Rate limit of each client; `None` if there is no limit.
    pub rate_limit: Option<rate_limit::Settings>,
    /// Origins whose web pages may use the interface, in the form of the `Origin` header.
    pub allowed_origins: Vec<String>,
    /// Further host names under which requests without a token are answered.
    pub allowed_hosts: Vec<String>,
    /// The settings of the handlers, but for the rate limit and the origins.
    pub rest: Settings,
}

impl ApiSection {
    pub(super) fn read(mut reader: Reader<'_>) -> Self {
        let (default, limits) = (Settings::default(), Limits::default());
        let insecure = reader.switch("insecure", false).value;
        let tls = reader.listener_tls();
        let require_token = reader.switch("require_token", default.require_token).value;
        let guards = [super::reader::tls_guard(tls.as_ref()), ("require_token", require_token)];
        let listen = reader.listen("listen", None, insecure, &guards).value;
        let timeout = reader.millis("request_timeout_ms", default.request_timeout, 1..=600_000);
        // Clients and facades close a feed that is silent for more than 30 s.
        let comments = reader.seconds("feed_comment_s", default.feed_comment_interval, 1..=15);
        let rest = Settings {
            insecure,
            require_token,
            request_timeout: Duration::from_millis(timeout.value),
            body_limit_bytes: reader.size(
                "body_limit_bytes",
                default.body_limit_bytes,
                1..=67_108_864,
            ),
            max_in_flight: reader.size("max_in_flight", default.max_in_flight, 1..=1_000_000),
            max_batch_orders: reader.size(
                "max_batch_orders",
                default.max_batch_orders,
                1..=BATCH_ORDERS_MAX as u64,
            ),
            legacy_get_buy: reader.switch("legacy_get_buy", default.legacy_get_buy).value,
            legacy_restock: reader.switch("legacy_restock", default.legacy_restock).value,
            max_feeds: reader.size("max_feeds", default.max_feeds, 0..=1_000_000),
            feed_comment_interval: Duration::from_secs(comments.value),
            import_limit_bytes: reader
                .number("import_limit_bytes", default.import_limit_bytes, 1..=1 << 40)
                .value,
            max_imports: reader.size("max_imports", default.max_imports, 0..=64),
            ..default
        };
        let section = Self {
            listen,
            tls,
            max_connections: reader.size("max_connections", limits.max_connections, 1..=1_000_000),
            header_timeout_ms: reader
                .millis("header_timeout_ms", limits.header_timeout, 1..=600_000)
                .value,
            shutdown_delay_ms: reader
                .millis("shutdown_delay_ms", SHUTDOWN_DELAY, 0..=600_000)
                .value,
            rate_limit: reader.rate_limit(),
            allowed_origins: reader.allowed_origins(),
            allowed_hosts: reader.allowed_hosts(),
            rest,
        };
        reader.finish();
        section
    }

    /// Settings of the REST interface in a cluster with these members.
    pub(crate) fn settings(&self, members: &[MemberConfig]) -> Settings {
        let members = members.iter().map(|member| &member.api);
        let own_names = members.chain(&self.allowed_hosts).map(String::as_str);
        Settings {
            rate_limit: self.rate_limit.clone().map(RateLimit::new),
            origins: Origins::new(self.allowed_origins.clone(), own_names),
            ..self.rest.clone()
        }
    }

    /// Limits of the listener.
    pub(crate) fn limits(&self) -> Limits {
        limits(self.max_connections, self.header_timeout_ms)
    }
}
