//! The endpoint table: all that nodes and facades know about a request from its method and path.
//!
//! A new endpoint is a row here, and a handler in `pygmy-rest`. A node does not start with a
//! handler that has no row, and a test compares table, router and OpenAPI document.

mod lookup;

use pygmy_client::api::Scope;
use pygmy_raft::member::Role;

pub use self::lookup::{Found, HEALTH, Route, find, operations, route_of, routes};

/// One method of one path.
#[derive(Debug, Clone, Copy)]
pub struct Endpoint {
    /// GET includes HEAD, unless it writes.
    pub method: &'static str,
    /// With placeholders for parameters. A trailing slash is optional in requests.
    pub path: &'static str,
    /// The scope that a token needs; `None` if the request needs no token. Narrow scopes
    /// name their routes in [`access`](crate::access).
    pub scope: Option<Scope>,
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
    /// Any item.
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
}

impl Endpoint {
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
}

const fn read(
    path: &'static str,
    scope: Option<Scope>,
    role: Option<Role>,
    cached: Items,
    marks: &'static [Mark],
) -> Endpoint {
    Endpoint { method: "GET", path, scope, effect: Effect::Read { role, cached }, marks }
}

const fn write(
    method: &'static str,
    path: &'static str,
    scope: Scope,
    changes: Items,
    retry: Retry,
    marks: &'static [Mark],
) -> Endpoint {
    Endpoint { method, path, scope: Some(scope), effect: Effect::Write { changes, retry }, marks }
}

/// Every endpoint.
#[rustfmt::skip]
pub static ENDPOINTS: &[Endpoint] = {
    use Items::{All, InPath, Ordered, Shown};
    use Mark::*;
    use Retry::{Never, WithKey};
    use Scope::{Admin, Order, Stock};
    const NO: Items = Items::None;
    const PUBLIC: Option<Scope> = None;
    const READ: Option<Scope> = Some(Scope::Read);
    const ADMIN: Option<Scope> = Some(Admin);
    const ANY: Option<Role> = None;
    const CATALOG: Option<Role> = Some(Role::Catalog);
    const ORDERS: Option<Role> = Some(Role::Order);
    &[
        //   path                     token   replicas cached  marks
        read("/v1/items",             READ,   CATALOG, All,    &[]),
        read("/v1/items/{id}",        READ,   CATALOG, InPath, &[]),
        // The ledger also lists sales, and the lowest price rises with time alone. No change of the
        // item announces either.
        read("/v1/items/{id}/ledger", READ,   CATALOG, NO,     &[]),
        read("/v1/items/{id}/prices", READ,   CATALOG, NO,     &[]),
        read("/v1/topics",            READ,   CATALOG, All,    &[]),
        read("/v1/orders",            READ,   ORDERS,  NO,     &[]),
        read("/v1/orders/{id}",       READ,   ORDERS,  NO,     &[]),
        read("/v1/journal",           READ,   ORDERS,  NO,     &[]),
        read("/v1/journal/days",      READ,   ORDERS,  NO,     &[Slow]),
        read("/v1/reservations",      READ,   ORDERS,  NO,     &[]),
        read("/v1/reservations/{id}", READ,   ORDERS,  NO,     &[]),
        read("/v1/changes",           READ,   CATALOG, NO,     &[Feed, Polled, Observes]),
        read("/v1/export",            READ,   ANY,     NO,     &[Slow, Download]),
        read("/v1/backup",            ADMIN,  ANY,     NO,     &[Slow, Download]),
        read("/v1/verify",            ADMIN,  ANY,     NO,     &[Slow]),
        read("/v1/cluster/machines",  ADMIN,  ANY,     NO,     &[Observes]),
        read("/v1/cluster",           READ,   ANY,     NO,     &[Stale, Polled, Observes]),
        read("/v1/cluster/purge",     ADMIN,  ANY,     NO,     &[Observes]),
        read("/v1/cluster/settings",  ADMIN,  ANY,     NO,     &[]),
        read("/v1/policy",            READ,   ANY,     NO,     &[]),
        read("/v1/policy/currency",   READ,   ANY,     NO,     &[]),
        read("/v1/policy/money",      READ,   ANY,     NO,     &[]),
        read("/v1/policy/stock",      READ,   ANY,     NO,     &[]),
        read("/v1/identity",          READ,   ANY,     NO,     &[Stale, Polled]),
        read("/v1/tokens",            ADMIN,  ANY,     NO,     &[]),
        read("/v1/metrics/requests",  READ,   ANY,     NO,     &[Observes]),
        read("/v1/metrics/orders",    READ,   ANY,     NO,     &[Observes]),
        read("/metrics",              READ,   ANY,     NO,     &[Health, Polled, Observes]),
        read("/livez",                PUBLIC, ANY,     NO,     &[Health, Polled, Observes]),
        read("/readyz",               PUBLIC, ANY,     NO,     &[Health, Polled, Observes]),
        read("/clusterz",             PUBLIC, ANY,     NO,     &[Health, Polled, Observes]),
        read("/openapi.json",         PUBLIC, ANY,     NO,     &[]),
        read("/docs",                 PUBLIC, ANY,     NO,     &[]),
        read("/docs/{file}",          PUBLIC, ANY,     NO,     &[]),
        read("/ui/",                  PUBLIC, ANY,     NO,     &[Observes]),
        read("/ui/{file}",            PUBLIC, ANY,     NO,     &[Observes]),
        read("/",                     READ,   ANY,     NO,     &[Legacy]),
        read("/search/{topic}/",      READ,   CATALOG, All,    &[Legacy, Stale]),
        read("/lookup/{n}/",          READ,   CATALOG, InPath, &[Legacy, Stale]),
        read("/heartbeat/",           READ,   ANY,     NO,     &[Legacy, Observes]),

        //    method    path                             token  changes  retry    marks
        write("POST",   "/v1/items",                     Stock, Shown,   WithKey, &[]),
        write("PUT",    "/v1/items/{id}",                Stock, InPath,  WithKey, &[Versioned]),
        write("PATCH",  "/v1/items/{id}",                Stock, InPath,  WithKey, &[Versioned]),
        write("DELETE", "/v1/items/{id}",                Stock, InPath,  WithKey, &[Versioned]),
        write("POST",   "/v1/items/{id}/stock",          Stock, InPath,  WithKey, &[Versioned]),
        write("POST",   "/v1/skus/{sku}/stock",          Stock, Shown,   WithKey, &[Versioned]),
        write("POST",   "/v1/import",                    Stock, All,     Never,   &[Upload]),
        write("POST",   "/v1/orders",                    Order, Ordered, WithKey, &[]),
        write("POST",   "/v1/orders/batch",              Order, Ordered, WithKey, &[]),
        write("POST",   "/v1/orders/import",             Admin, NO,      WithKey, &[Private]),
        write("PATCH",  "/v1/orders/{id}",               Order, NO,      WithKey, &[Versioned]),
        write("POST",   "/v1/orders/{id}/cancel",        Order, Ordered, WithKey, &[Versioned]),
        write("POST",   "/v1/orders/{id}/return",        Order, Ordered, WithKey, &[Versioned]),
        write("POST",   "/v1/orders/{id}/ship",          Order, Ordered, WithKey, &[Versioned]),
        write("POST",   "/v1/orders/{id}/erase",         Admin, NO,      WithKey, &[]),
        write("POST",   "/v1/reservations",              Order, Ordered, WithKey, &[]),
        write("DELETE", "/v1/reservations/{id}",         Order, Ordered, WithKey, &[Versioned]),
        write("POST",   "/v1/reservations/{id}/confirm", Order, Ordered, WithKey, &[Versioned]),
        write("POST",   "/v1/reservations/{id}/extend",  Order, NO,      WithKey, &[Versioned]),
        // The reply does not show the items that it has removed.
        write("PUT",    "/v1/reservations/{id}/lines",   Order, All,     WithKey, &[Versioned]),
        write("POST",   "/v1/customers/erase",           Admin, NO,      WithKey, &[Private]),
        write("PUT",    "/v1/policy",                    Admin, NO,      WithKey, &[Versioned]),
        write("PUT",    "/v1/policy/currency",           Admin, NO,      WithKey, &[]),
        write("PUT",    "/v1/policy/money",              Admin, NO,      WithKey, &[]),
        write("PUT",    "/v1/policy/stock",              Admin, NO,      WithKey, &[]),
        write("POST",   "/v1/tokens",                    Admin, NO,      WithKey, &[]),
        write("DELETE", "/v1/tokens/{name}",             Admin, NO,      WithKey, &[]),
        write("POST",   "/v1/cluster/members",           Admin, NO,      Never,   &[Observes]),
        write("POST",   "/v1/cluster/join-tokens",       Admin, NO,      Never,   &[Observes]),
        write("DELETE", "/v1/cluster/join-tokens/{name}", Admin, NO,     Never,   &[Observes]),
        write("POST",   "/v1/cluster/secret",            Admin, NO,      Never,   &[Observes]),
        write("POST",   "/v1/cluster/maintenance",       Admin, NO,      WithKey, &[Observes]),
        write("POST",   "/v1/cluster/level",             Admin, NO,      WithKey, &[Observes]),
        write("POST",   "/v1/cluster/purge",             Admin, NO,      WithKey, &[Observes]),
        write("PATCH",  "/v1/cluster/settings",          Admin, NO,      WithKey, &[Versioned]),
        write("GET",    "/buy/{n}/",                     Order, InPath,  WithKey, &[Legacy]),
        write("POST",   "/restock/",                     Stock, All,     WithKey, &[Legacy]),
        write("DELETE", "/invalidate/{n}/",              Stock, All,     WithKey, &[Legacy]),
    ]
};
