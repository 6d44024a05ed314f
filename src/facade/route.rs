//! The kinds of requests: reads, writes, and those that the facade answers itself.
//!
//! Only the method and the path decide, never the body. A write must never be classified as a read,
//! because reads are retried freely.

use http::Method;
pub(super) use pygmy_raft::member::Role;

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
    /// Answered by [`super::legacy`].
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

/// Classifies a request that does not belong to the legacy API.
pub(super) fn classify(method: &Method, segments: &[&str]) -> Route {
    match (method, segments) {
        (&Method::GET | &Method::HEAD, ["livez"]) => Route::Livez,
        (&Method::GET | &Method::HEAD, ["readyz"]) => Route::Readyz,
        (&Method::GET | &Method::HEAD, ["metrics"]) => Route::Metrics,
        (&Method::GET | &Method::HEAD, ["v1", "metrics", "requests"]) => Route::RequestHistory,
        (&Method::GET | &Method::HEAD, ["ui", ..]) => Route::Ui,
        (&Method::GET | &Method::HEAD | &Method::OPTIONS, segments) => Route::Read(read(segments)),
        (&Method::POST | &Method::PUT | &Method::PATCH | &Method::DELETE, segments) => {
            Route::Write(write(method, segments))
        }
        _ => Route::UnknownMethod,
    }
}

fn read(segments: &[&str]) -> Read {
    let role = match segments {
        ["v1", "items" | "topics" | "changes", ..] => Some(Role::Catalog),
        ["v1", "orders" | "reservations", ..] => Some(Role::Order),
        _ => None,
    };
    let scope = match segments {
        ["v1", "items" | "topics"] => Some(Scope::AllItems),
        ["v1", "items", item] => item.parse().ok().map(Scope::Item),
        _ => None,
    };
    Read {
        role,
        scope,
        legacy: false,
        long: matches!(segments, ["v1", "verify" | "backup" | "export"]),
        changes: matches!(segments, ["v1", "changes"]),
    }
}

fn write(method: &Method, segments: &[&str]) -> Write {
    let invalidates = match segments {
        ["v1", "items"] => Invalidates::ShownItem,
        ["v1", "orders"]
        | ["v1", "orders", "batch"]
        | ["v1", "orders", _, "cancel" | "return"]
        | ["v1", "reservations"]
        | ["v1", "reservations", _]
        | ["v1", "reservations", _, "confirm"] => Invalidates::OrderedItems,
        ["v1", "items", item] | ["v1", "items", item, "stock"] => Invalidates::item(item),
        ["v1", "policy" | "customers" | "tokens", ..]
        | ["v1", "cluster", "maintenance" | "level" | "members"]
        | ["v1", "orders", _]
        | ["v1", "reservations", _, "extend"] => Invalidates::Nothing,
        _ => Invalidates::Everything,
    };
    let keyed = match segments {
        ["v1", "cluster", "maintenance" | "level"] => true,
        ["v1", "cluster" | "import", ..] => false,
        _ => true,
    };
    // Any other method is forwarded as usual, and a member refuses it.
    let import = *method == Method::POST && matches!(segments, ["v1", "import"]);
    Write { invalidates, keyed, legacy_buy: false, import }
}

impl Invalidates {
    /// The item with the id in a segment.
    pub(super) fn item(segment: &str) -> Self {
        segment.parse().map_or(Self::Everything, Self::Item)
    }
}
