//! The settings of the interface.

use std::time::Duration;

use pygmy_http::{origin::Origins, rate_limit::RateLimit};

/// Settings of the interface.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Settings {
    /// The timeout of a request.
    pub request_timeout: Duration,
    /// The maximum size of a request body.
    pub body_limit_bytes: usize,
    /// The maximum number of concurrent requests. Further ones are refused.
    pub max_in_flight: usize,
    /// The maximum number of orders in one batch.
    pub max_batch_orders: usize,
    /// Whether the legacy endpoint `GET /buy/{n}/` sells.
    pub legacy_get_buy: bool,
    /// Whether the legacy endpoint `POST /restock/` refills the items that are sold out.
    pub legacy_restock: bool,
    /// The rate limit for each client. It needs the client's address from the listener
    /// ([`tell_peer`](pygmy_http::serve::Limits::tell_peer)).
    pub rate_limit: Option<RateLimit>,
    /// The origins of web pages that may use the interface.
    pub origins: Origins,
    /// The maximum number of concurrent live feeds. Further ones are refused. Feeds do not count
    /// towards `max_in_flight`.
    pub max_feeds: usize,
    /// The longest silence of a live feed: after it a comment is sent.
    pub feed_comment_interval: Duration,
    /// The maximum size of an import's body.
    pub import_limit_bytes: u64,
    /// The maximum number of concurrent imports. Further ones are refused.
    pub max_imports: usize,
    /// Whether requests need a token.
    pub require_token: bool,
    /// Whether requests that have passed a proxy are answered without a token.
    pub insecure: bool,
}

impl Default for Settings {
    fn default() -> Self {
        Self {
            request_timeout: Duration::from_secs(5),
            body_limit_bytes: 256 * 1024,
            max_in_flight: 4096,
            max_batch_orders: pygmy_client::api::BATCH_ORDERS_MAX,
            legacy_get_buy: false,
            legacy_restock: false,
            rate_limit: None,
            origins: Origins::default(),
            max_feeds: 2000,
            feed_comment_interval: Duration::from_secs(15),
            import_limit_bytes: 1 << 30,
            max_imports: 2,
            require_token: false,
            insecure: false,
        }
    }
}
