//! Rate limits: a token bucket for each client.
//!
//! A limit is enforced by the server that the client connects to. A facade counts the requests of
//! its clients. A node counts those of clients that connect to it directly, and neither the
//! requests that a facade forwards nor those of the facade itself. Only the address of the
//! connection is trusted, which cannot be forged, and only if it is among the configured proxies.
//! From such an address:
//!
//! - `X-Forwarded-For` names the client: the last address in it that is no trusted proxy. Earlier
//!   ones come from the client itself and are ignored.
//! - Without that header the request is the proxy's own and is not counted. A facade removes the
//!   header from the requests that it forwards, because it has already counted them.
//!
//! So a trusted reverse proxy must set the header, or its clients are not limited. Members are not
//! affected: they have a listener of their own, without rate limits.

use std::{
    fmt,
    hash::Hash,
    net::{IpAddr, Ipv4Addr, SocketAddr},
    num::NonZeroU32,
    sync::Arc,
    time::{Duration, Instant},
};

use axum::{extract::ConnectInfo, response::Response};
use governor::{
    Quota, RateLimiter,
    clock::Clock,
    middleware::StateInformationMiddleware,
    nanos::Nanos,
    state::{InMemoryState, NotKeyed, StateStore},
};
use http::{Extensions, HeaderMap, HeaderName, HeaderValue};
use ipnet::IpNet;
use pygmy_client::api::header;
use quick_cache::sync::Cache;

use crate::{
    endpoints::HEALTH,
    problem::{ApiError, Code},
};

/// The most clients whose buckets are kept. One more evicts the bucket of a client with few
/// requests, which starts with a full one the next time: memory is bounded, and no client is
/// refused for it.
const CLIENTS_MAX: usize = 65_536;

/// The addresses that a request has passed, that of the client first.
pub(crate) const X_FORWARDED_FOR: HeaderName = HeaderName::from_static("x-forwarded-for");

/// The limit of each client.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Settings {
    /// Requests per second on average.
    pub per_second: NonZeroU32,
    /// The most requests at once after a pause: the size of the bucket.
    pub burst: NonZeroU32,
    /// The addresses of facades and reverse proxies.
    pub trusted_proxies: Vec<IpNet>,
}

/// The key of a bucket.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
enum ClientKey {
    /// An IPv4 address.
    V4(Ipv4Addr),
    /// The first 64 bits of an IPv6 address. A client can use any address with the same ones.
    V6(u64),
}

impl From<IpAddr> for ClientKey {
    fn from(address: IpAddr) -> Self {
        match address.to_canonical() {
            IpAddr::V4(address) => Self::V4(address),
            IpAddr::V6(address) => {
                let [a, b, c, d, ..] = address.segments().map(u64::from);
                Self::V6(a << 48 | b << 32 | c << 16 | d)
            }
        }
    }
}

/// The buckets, for governor. Unused ones are evicted, so no cleanup is needed.
struct Buckets<K>(Cache<K, Arc<InMemoryState>>);

impl<K: Hash + Eq + Copy> StateStore for Buckets<K> {
    type Key = K;

    fn measure_and_replace<T, F, E>(&self, key: &K, decide: F) -> Result<T, E>
    where
        F: Fn(Option<Nanos>) -> Result<(T, Nanos), E>,
    {
        let made =
            self.0.get_or_insert_with(key, || Ok::<_, std::convert::Infallible>(Arc::default()));
        let Ok(bucket) = made;
        bucket.measure_and_replace(&NotKeyed::NonKey, decide)
    }
}

/// A clock that tells the time since a fixed instant.
#[derive(Clone)]
struct Ticks(Arc<dyn Fn() -> Duration + Send + Sync>);

impl Clock for Ticks {
    type Instant = Duration;

    fn now(&self) -> Duration {
        (self.0)()
    }
}

/// The rate limit of one listener. Cheap to clone; clones share their buckets.
#[derive(Clone)]
pub struct RateLimit(Arc<Shared>);

struct Shared {
    limiter: RateLimiter<ClientKey, Buckets<ClientKey>, Ticks, StateInformationMiddleware>,
    clock: Ticks,
    trusted_proxies: Vec<IpNet>,
    /// The value of `RateLimit-Policy`.
    policy: HeaderValue,
}

/// Two limits are equal if they share their buckets.
impl PartialEq for RateLimit {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.0, &other.0)
    }
}

impl Eq for RateLimit {}

impl fmt::Debug for RateLimit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("RateLimit").field(&self.0.policy).finish()
    }
}

/// The result of counting a request.
#[derive(Debug)]
pub struct Counted {
    policy: HeaderValue,
    remaining: u32,
    /// If the request exceeds the limit: the time until the next one is accepted.
    wait: Option<Duration>,
}

impl RateLimit {
    /// A limit with the system's clock.
    pub fn new(settings: Settings) -> Self {
        let start = Instant::now();
        Self::with_clock(settings, move || start.elapsed())
    }

    /// A limit with a clock that tells the time since a fixed instant.
    pub fn with_clock(
        settings: Settings,
        now: impl Fn() -> Duration + Send + Sync + 'static,
    ) -> Self {
        let Settings { per_second, burst, trusted_proxies } = settings;
        let clock = Ticks(Arc::new(now));
        let quota = Quota::per_second(per_second).allow_burst(burst);
        let limiter = RateLimiter::new(quota, Buckets(Cache::new(CLIENTS_MAX)), clock.clone());
        // Rounded up: a client that keeps to the header is never refused.
        let window_s = burst.get().div_ceil(per_second.get());
        let policy = format!("\"address\";q={burst};w={window_s}");
        let policy = HeaderValue::from_str(&policy).expect("digits are a header value");
        Self(Arc::new(Shared { limiter, clock, trusted_proxies, policy }))
    }

    /// Counts a request. `None` if it is exempt.
    pub fn count(
        &self,
        path: &str,
        headers: &HeaderMap,
        extensions: &Extensions,
    ) -> Option<Counted> {
        if HEALTH.contains(&path) {
            return None;
        }
        // Without an address all requests share one bucket. Listeners with `tell_peer` always
        // provide it.
        let peer = extensions
            .get::<ConnectInfo<SocketAddr>>()
            .map_or(IpAddr::V4(Ipv4Addr::UNSPECIFIED), |ConnectInfo(peer)| peer.ip());
        let client = self.client(peer, headers)?.into();
        let shared = &self.0;
        let (remaining, wait) = match shared.limiter.check_key(&client) {
            Ok(state) => (state.remaining_burst_capacity(), None),
            Err(refused) => (0, Some(refused.wait_time_from(shared.clock.now()))),
        };
        Some(Counted { policy: shared.policy.clone(), remaining, wait })
    }

    /// The address of the client; `None` for a trusted proxy's own request, which is exempt.
    fn client(&self, peer: IpAddr, headers: &HeaderMap) -> Option<IpAddr> {
        if !self.trusts(peer) {
            return Some(peer);
        }
        let mut nearest = peer;
        for value in headers.get_all(X_FORWARDED_FOR).iter().rev() {
            for hop in value.as_bytes().rsplit(|byte| *byte == b',') {
                let Some(address) = hop_address(hop) else {
                    // The trusted proxy does not know the client, so its unknown clients share a
                    // bucket.
                    return Some(nearest);
                };
                if !self.trusts(address) {
                    return Some(address);
                }
                nearest = address;
            }
        }
        None
    }

    fn trusts(&self, address: IpAddr) -> bool {
        let address = address.to_canonical();
        self.0.trusted_proxies.iter().any(|network| network.contains(&address))
    }
}

/// Parses an address of the header. Some proxies add the port.
fn hop_address(hop: &[u8]) -> Option<IpAddr> {
    let text = std::str::from_utf8(hop).ok()?.trim();
    let bare = text.strip_prefix('[').and_then(|text| text.strip_suffix(']')).unwrap_or(text);
    let address = bare.parse().ok();
    address.or_else(|| text.parse::<SocketAddr>().ok().map(|address| address.ip()))
}

impl Counted {
    /// The error, if the request exceeds the limit.
    pub fn refusal(&self) -> Option<ApiError> {
        let wait = self.wait?;
        let detail = "This client has exceeded its rate limit, which RateLimit-Policy names. Retry \
                      after the time in Retry-After.";
        Some(ApiError::new(Code::RateLimited, detail).retry_after(wait))
    }

    /// Tells the client its limit and the remaining requests, in the headers of
    /// `draft-ietf-httpapi-ratelimit-headers-10`. A token bucket is never reset at once, so the
    /// optional `t` is omitted.
    pub fn tell(self, response: &mut Response) {
        let remaining = format!("\"address\";r={}", self.remaining);
        let remaining = HeaderValue::from_str(&remaining).expect("digits are a header value");
        let headers = response.headers_mut();
        headers.insert(header::RATE_LIMIT, remaining);
        headers.insert(header::RATE_LIMIT_POLICY, self.policy);
    }
}

#[cfg(test)]
mod tests;
