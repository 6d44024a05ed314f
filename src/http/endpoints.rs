//! The endpoint table: all that nodes and facades know about a request from its method and path.
//!
//! A new endpoint is a row in `table.rs`, and a handler in `pygmy-rest`. A node does not start with
//! a handler that has no row, and a test compares table, router and OpenAPI document.

mod lookup;
mod table;

use pygmy_base::role::Role;
use pygmy_client::api::Scope;

pub(crate) use self::lookup::HEALTH;
pub use self::{
    lookup::{Found, Route, find, operations, route_of, routes},
    table::{ENDPOINTS, paths},
};

/// One method of one path.
#[derive(Debug, Clone, Copy)]
pub struct Endpoint {
    /// GET includes HEAD, unless it writes.
    pub method: &'static str,
    /// With placeholders for parameters. A trailing slash is optional in requests.
    pub path: &'static str,
    pub(crate) scopes: &'static [Scope],
    /// Whether it reads or writes.
    pub effect: Effect,
    marks: &'static [Mark],
}

/// Whether a request reads or writes, and what that means for a facade.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Effect {
    /// A facade retries it freely.
    Read {
        /// The role of the replicas that serve it; `None` for any.
        role: Option<Role>,
        /// The items on which the reply depends. Only such replies are cached.
        cached: Items,
    },
    /// A facade sends it to the leader.
    Write {
        /// The items whose cached replies become stale.
        changes: Items,
        /// Whether a facade may retry it.
        retry: Retry,
    },
}

/// A set of items, as far as a path tells.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Items {
    /// No item.
    None,
    /// The item whose number is in the path.
    InPath,
    /// The item that the reply shows.
    Shown,
    /// The items in the lines of the order, the reservation or the batch that the reply shows.
    Ordered,
    /// Any item, unless the reply to a write [lists](crate::changed_items) some.
    All,
}

/// Whether a write may be sent again after an attempt with an unknown outcome.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Retry {
    /// Its idempotency key makes that safe.
    WithKey,
    /// It has no key, or a facade does not keep its body.
    Never,
}

/// A property that few endpoints have.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Mark {
    /// It belongs to the legacy API.
    Legacy,
    /// It is served beyond the limits on connections and rates, so that an overloaded process is
    /// not taken for a dead one.
    Health,
    /// Facades or load balancers poll it. It has no traces, which would hide those of clients.
    Polled,
    /// It only observes the store, and is missing from the history of requests. A web page would
    /// otherwise show its own polling.
    Observes,
    /// Its default consistency is `stale`.
    Stale,
    /// Its reply takes long.
    Slow,
    /// Its reply is a file, not JSON.
    Download,
    /// Its body is a file, which is streamed.
    Upload,
    /// It can wait for changes, or stream them as a live feed.
    Feed,
    /// The audit log must not keep its body.
    Private,
    /// It changes an object with a version. Other writes refuse an `If-Match` with versions.
    Versioned,
    /// Its body may list a whole shelf.
    Sheet,
    /// The secret of a link for signing in allows it.
    ForLinks,
}

/// Enough for 10,000 rows with titles and prices.
const SHEET_BYTES_MAX: usize = 2 << 20;

impl Endpoint {
    /// The scope that a token needs, unless it has a narrow one; `None` if no token is needed.
    pub fn scope(&self) -> Option<Scope> {
        self.scopes.first().copied()
    }

    /// Whether it has a property.
    pub fn is(&self, mark: Mark) -> bool {
        self.marks.contains(&mark)
    }

    /// Whether it can change something.
    pub fn writes(&self) -> bool {
        matches!(self.effect, Effect::Write { .. })
    }

    /// The paths that requests may have: without and with an optional slash.
    pub fn paths(&self) -> impl Iterator<Item = &'static str> + use<> {
        let bare = self.path.strip_suffix('/').filter(|bare| !bare.is_empty());
        bare.into_iter().chain([self.path])
    }

    /// The most bytes of its body, in a server with this limit.
    pub fn body_limit(&self, usual: usize) -> usize {
        if self.is(Mark::Sheet) { usual.max(SHEET_BYTES_MAX) } else { usual }
    }
}
