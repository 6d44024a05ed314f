//! The kinds of requests: reads, writes, and those that the facade answers itself.
//!
//! Only the method and the path decide, never the body. A write must never be classified as a read,
//! because reads are retried freely.

use http::Method;
pub(super) use pygmy_base::role::Role;

use pygmy_http::endpoints::{Effect, Found, Items, Mark, Retry};

/// The data that a reply depends on.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Scope {
    /// One item.
    Item(u64),
    /// All items: a search or a list.
    AllItems,
}

/// A read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Read {
    /// The role whose replicas serve it; `None` for any.
    pub(super) role: Option<Role>,
    /// The data that the reply depends on; `None` if it must not be cached.
    pub(super) scope: Option<Scope>,
    /// Whether it is `/search` or `/lookup` of the legacy API, whose default consistency differs.
    pub(super) legacy: bool,
    /// Whether its reply takes long: a backup, an export, a verification.
    pub(super) long: bool,
    /// Whether it reads the changes, which are also available as a live feed.
    pub(super) changes: bool,
}

/// The items that a write changes, as far as its path tells: the cached replies about them are
/// invalidated.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Invalidates {
    /// One item.
    Item(u64),
    /// The items in the lines of the order, the reservation or the batch that the reply shows.
    OrderedItems,
    /// The item that the reply shows.
    ShownItem,
    /// No item.
    Nothing,
    /// Any item.
    Everything,
}

/// A write.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Write {
    pub(super) invalidates: Invalidates,
    /// Whether an idempotency key makes a retry safe. False for membership changes, and for
    /// imports, whose body is not kept.
    pub(super) keyed: bool,
    /// Whether it is `GET /buy/{n}` of the legacy API.
    pub(super) legacy_buy: bool,
    /// Whether its body is a file, which is streamed.
    pub(super) import: bool,
}

/// The kind of a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Route {
    /// Forwarded to a replica.
    Read(Read),
    /// Forwarded to the leader.
    Write(Write),
    /// Answered by [`crate::legacy`].
    Legacy(LegacyEndpoint),
    /// Whether the process of the facade is alive.
    Livez,
    /// Whether the facade reaches a member.
    Readyz,
    /// The facade's own metrics.
    Metrics,
    /// The history of the requests to the facade.
    RequestHistory,
    /// A file of the web pages.
    Ui,
    /// An unknown method.
    UnknownMethod,
    /// A path that the facade and a node could read differently.
    BadPath,
}

/// An endpoint of the legacy API that the facade answers itself.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum LegacyEndpoint {
    /// The members, each with a flag for its health.
    Heartbeat,
    /// Removes an item from the cache.
    Invalidate(Option<u64>),
    /// `/buy/{n}` with any other method than GET.
    BuyWithoutGet,
    /// A former server-to-server endpoint.
    Removed,
}

/// The most segments of a path that are compared: one more than in the longest route.
pub(super) const SEGMENTS_MAX: usize = 5;

/// Splits a path into its first segments. `None` for a path that a node could read differently: an
/// HTTP client resolves dot segments, so that `/search/../buy/5` would be a read for the facade and
/// a sale for the node.
pub(super) fn split<'a, 'b>(
    path: &'a str,
    segments: &'b mut [&'a str; SEGMENTS_MAX],
) -> Option<&'b [&'a str]> {
    if !path.starts_with('/') || path.contains('\\') {
        return None;
    }
    let mut count = 0;
    for segment in path.trim_matches('/').split('/') {
        if is_dot_segment(segment) {
            return None;
        }
        if let Some(place) = segments.get_mut(count) {
            *place = segment;
            count += 1;
        }
    }
    Some(&segments[..count])
}

fn is_dot_segment(segment: &str) -> bool {
    strip_dot(segment).is_some_and(|rest| rest.is_empty() || strip_dot(rest) == Some(""))
}

fn strip_dot(segment: &str) -> Option<&str> {
    [".", "%2e", "%2E"].iter().find_map(|dot| segment.strip_prefix(dot))
}

/// Classifies a request that is not one for [`Route::Legacy`]. `segments` are those of its path.
pub(super) fn classify(method: &Method, found: Found, segments: &[&str]) -> Route {
    match (method, segments) {
        (&Method::GET | &Method::HEAD, ["livez"]) => Route::Livez,
        (&Method::GET | &Method::HEAD, ["readyz"]) => Route::Readyz,
        (&Method::GET | &Method::HEAD, ["metrics"]) => Route::Metrics,
        (&Method::GET | &Method::HEAD, ["v1", "metrics", "requests"]) => Route::RequestHistory,
        (&Method::GET | &Method::HEAD, ["ui", ..]) => Route::Ui,
        (&Method::GET | &Method::HEAD | &Method::OPTIONS, _)
        | (&Method::POST | &Method::PUT | &Method::PATCH | &Method::DELETE, _) => {
            forwarded(method, found)
        }
        _ => Route::UnknownMethod,
    }
}

fn forwarded(method: &Method, Found { endpoint, number: item, .. }: Found) -> Route {
    match endpoint.effect {
        Effect::Read { role, cached } => Route::Read(Read {
            role,
            scope: match cached {
                Items::InPath => item.map(Scope::Item),
                Items::All => Some(Scope::AllItems),
                Items::None | Items::Shown | Items::Ordered => None,
            },
            legacy: endpoint.is(Mark::Legacy) && endpoint.is(Mark::Stale),
            long: endpoint.is(Mark::Slow),
            changes: endpoint.is(Mark::Feed),
        }),
        Effect::Write { changes, retry } => Route::Write(Write {
            invalidates: match changes {
                Items::None => Invalidates::Nothing,
                Items::InPath => item.map_or(Invalidates::Everything, Invalidates::Item),
                Items::Shown => Invalidates::ShownItem,
                Items::Ordered => Invalidates::OrderedItems,
                Items::All => Invalidates::Everything,
            },
            keyed: retry == Retry::WithKey,
            legacy_buy: endpoint.method == Method::GET,
            // Any other method is forwarded as usual, and a member refuses it.
            import: endpoint.is(Mark::Upload) && endpoint.method == method,
        }),
    }
}
