//! Each path of the interface, with a row for each of its methods.
//!
//! The scopes of a row are the one that a token needs, and then the narrow scopes that also allow
//! the request. A row without scopes is public. An unknown path is treated like the first read or
//! the first write of its resource.

use pygmy_base::role::Role;
use pygmy_client::api::Scope::{self, *};

use super::{
    Effect, Endpoint,
    Items::{self, All, InPath, Ordered, Shown},
    Mark::{self, *},
    Retry::{self, *},
};

const NO: Items = Items::None;
const ANY: Option<Role> = None;
const CATALOG: Option<Role> = Some(Role::Catalog);
const ORDER: Option<Role> = Some(Role::Order);

type Scopes = &'static [Scope];
type Marks = &'static [Mark];

const fn read(scopes: Scopes, role: Option<Role>, cached: Items, marks: Marks) -> Endpoint {
    Endpoint { method: "GET", path: "", scopes, effect: Effect::Read { role, cached }, marks }
}

const fn write(
    method: &'static str,
    scopes: Scopes,
    changes: Items,
    retry: Retry,
    marks: Marks,
) -> Endpoint {
    assert!(!scopes.is_empty(), "no write is public");
    Endpoint { method, path: "", scopes, effect: Effect::Write { changes, retry }, marks }
}

macro_rules! table {
    ($($name:ident = $path:literal: $($row:expr),+;)*) => {
        /// The paths, for the handlers and for the requests of a facade.
        pub mod paths {
            $(pub const $name: &str = $path;)*
        }

        /// Every endpoint.
        pub static ENDPOINTS: &[Endpoint] = &[$($(Endpoint { path: $path, ..$row },)+)*];
    };
}

table! {
    ITEMS = "/v1/items":
        read(&[Read, Catalog], CATALOG, All, &[]),
        write("POST", &[Stock, Shop], Shown, WithKey, &[]);
    ITEMS_BATCH = "/v1/items/batch": write("POST", &[Stock, Shop], All, WithKey, &[Sheet]);
    ITEM = "/v1/items/{id}":
        read(&[Read, Catalog], CATALOG, InPath, &[]),
        write("PUT", &[Stock], InPath, WithKey, &[Versioned]),
        write("PATCH", &[Stock], InPath, WithKey, &[Versioned]),
        write("DELETE", &[Stock], InPath, WithKey, &[Versioned]);
    // The ledger also lists sales, and the lowest price rises with time alone. No change of the
    // item announces either.
    ITEM_LEDGER = "/v1/items/{id}/ledger":
        read(&[Read, Branch], CATALOG, NO, &[]);
    ITEM_PRICES = "/v1/items/{id}/prices":
        read(&[Read, Catalog], CATALOG, NO, &[]);
    ITEM_AVAILABILITY = "/v1/items/{id}/availability":
        read(&[Read, Catalog], CATALOG, NO, &[]);
    ITEM_CODES = "/v1/items/{id}/codes":
        write("POST", &[Stock, Clerk, Shop], InPath, WithKey, &[]);
    ITEM_STOCK = "/v1/items/{id}/stock":
        write("POST", &[Stock, Clerk, Shop], InPath, WithKey, &[Versioned]);
    ITEM_WITHHELD = "/v1/items/{id}/withheld": write("DELETE", &[Stock], InPath, WithKey, &[]);
    SKU = "/v1/skus/{sku}": write("PATCH", &[Stock], Shown, WithKey, &[Versioned]);
    SKU_STOCK = "/v1/skus/{sku}/stock":
        write("POST", &[Stock, Clerk, Shop], Shown, WithKey, &[Versioned]);
    DELIVERIES = "/v1/deliveries":
        read(&[Read, Clerk], CATALOG, NO, &[Slow]),
        write("POST", &[Stock, Clerk], All, WithKey, &[Sheet]);
    COUNTS = "/v1/counts":
        read(&[Read, Clerk], CATALOG, NO, &[Slow]),
        write("POST", &[Stock, Clerk], All, WithKey, &[Sheet]);
    TRANSFERS = "/v1/transfers":
        read(&[Read, Clerk], CATALOG, NO, &[Slow]),
        write("POST", &[Stock, Clerk], All, WithKey, &[Sheet]);
    SAFETY_STOCKS = "/v1/safety-stocks": write("POST", &[Stock], All, WithKey, &[Sheet]);
    MINIMUMS = "/v1/minimums": write("POST", &[Stock], All, WithKey, &[Sheet]);
    LOSSES = "/v1/losses": read(&[Read, Branch], CATALOG, NO, &[Slow]);
    LOCATIONS = "/v1/locations": read(&[Read, Catalog], ANY, NO, &[]);
    LOCATION = "/v1/locations/{name}":
        write("PUT", &[Admin], All, WithKey, &[]),
        write("DELETE", &[Admin], All, WithKey, &[]);
    TOPICS = "/v1/topics":
        read(&[Read, Catalog], CATALOG, All, &[]);

    ORDERS = "/v1/orders":
        read(&[Read, Channel, Branch], ORDER, NO, &[]),
        write("POST", &[Order, Checkout, Channel], Ordered, WithKey, &[]);
    ORDER = "/v1/orders/{id}":
        read(&[Read, Channel, Branch], ORDER, NO, &[]),
        write("PATCH", &[Order, Channel], Ordered, WithKey, &[Versioned]);
    ORDER_PARCELS = "/v1/orders/{id}/parcels": read(&[Read, Channel, Branch], ORDER, NO, &[]);
    OPEN_ORDERS = "/v1/open-orders": read(&[Read, Channel, Branch], ORDER, NO, &[]);
    ORDERS_BATCH = "/v1/orders/batch":
        write("POST", &[Order, Channel], Ordered, WithKey, &[]);
    ORDERS_IMPORT = "/v1/orders/import":
        write("POST", &[Admin], NO, WithKey, &[Private]);
    ORDER_CANCEL = "/v1/orders/{id}/cancel":
        write("POST", &[Order, Channel], Ordered, WithKey, &[Versioned]);
    ORDER_EDIT = "/v1/orders/{id}/edit":
        write("POST", &[Order, Channel], Ordered, WithKey, &[Versioned]);
    ORDER_RETURN = "/v1/orders/{id}/return":
        write("POST", &[Order, Channel], Ordered, WithKey, &[Versioned]);
    ORDER_SHIP = "/v1/orders/{id}/ship":
        write("POST", &[Order, Channel, Branch], Ordered, WithKey, &[Versioned]);
    ORDER_UNSHIP = "/v1/orders/{id}/unship":
        write("POST", &[Order, Channel, Branch], Ordered, WithKey, &[Versioned]);
    ORDER_REFUND = "/v1/orders/{id}/refund":
        write("POST", &[Order, Channel], NO, WithKey, &[Versioned]);
    RETURNS = "/v1/returns": write("POST", &[Order, Channel], Ordered, WithKey, &[]);
    ORDER_ERASE = "/v1/orders/{id}/erase":
        write("POST", &[Admin], NO, WithKey, &[]);
    CUSTOMERS_ERASE = "/v1/customers/erase":
        write("POST", &[Admin], NO, WithKey, &[Private]);
    JOURNAL = "/v1/journal":
        read(&[Read], ORDER, NO, &[]);
    SALES = "/v1/sales": read(&[Read, Branch], ORDER, NO, &[Slow]);
    JOURNAL_DAYS = "/v1/journal/days":
        read(&[Read], ORDER, NO, &[Slow]);

    RESERVATIONS = "/v1/reservations":
        read(&[Read, Channel, Clerk], ORDER, NO, &[]),
        write("POST", &[Order, Checkout, Channel, Clerk], Ordered, WithKey, &[]);
    RESERVATION = "/v1/reservations/{id}":
        read(&[Read, Channel, Clerk], ORDER, NO, &[]),
        write("DELETE", &[Order, Checkout, Channel, Clerk], Ordered, WithKey, &[Versioned]);
    RESERVATION_CONFIRM = "/v1/reservations/{id}/confirm":
        write("POST", &[Order, Checkout, Channel], Ordered, WithKey, &[Versioned]);
    RESERVATION_EXTEND = "/v1/reservations/{id}/extend":
        write("POST", &[Order, Checkout, Channel, Clerk], NO, WithKey, &[Versioned]);
    // Only a header of the reply has the items that it has removed.
    RESERVATION_LINES = "/v1/reservations/{id}/lines":
        write("PUT", &[Order, Checkout, Channel], All, WithKey, &[Versioned]);

    // Not cached, because its reply has the held units of the caller's channel.
    STOCK = "/v1/stock": read(&[Read, Catalog], CATALOG, NO, &[Stale]);
    CHANNEL_ORDERS = "/v1/channel-orders": read(&[Read, Channel], ORDER, NO, &[]);
    CHANNEL_ORDER = "/v1/channel-orders/{reference}":
        read(&[Read, Channel], ORDER, NO, &[]),
        // The order does not show the items of a hold that its report has ended.
        write("PUT", &[Order, Channel], All, WithKey, &[]);
    // Like new lines of a reservation.
    CHANNEL_ORDER_HOLD = "/v1/channel-orders/{reference}/hold":
        write("PUT", &[Order, Channel], All, WithKey, &[]);

    CHANNELS = "/v1/channels": read(&[Read], ORDER, NO, &[]);
    UNKNOWN_SKUS = "/v1/unknown-skus": write("DELETE", &[Stock], NO, WithKey, &[]);

    // A narrow token gets only the changes of items.
    CHANGES = "/v1/changes":
        read(&[Read, Catalog], CATALOG, NO, &[Feed, Polled, Observes]);
    IMPORT = "/v1/import":
        write("POST", &[Stock], All, Never, &[Upload]);
    EXPORT = "/v1/export":
        read(&[Read], ANY, NO, &[Slow, Download]);
    BACKUP = "/v1/backup":
        read(&[Admin, Backup], ANY, NO, &[Slow, Download]);
    VERIFY = "/v1/verify":
        read(&[Admin], ANY, NO, &[Slow]);

    MACHINES = "/v1/cluster/machines":
        read(&[Admin], ANY, NO, &[Observes]);
    CLUSTER = "/v1/cluster":
        read(&[Read, Monitoring, Backup], ANY, NO, &[Stale, Polled, Observes]);
    PURGE = "/v1/cluster/purge":
        read(&[Admin], ANY, NO, &[Observes]),
        write("POST", &[Admin], NO, WithKey, &[Observes]);
    SETTINGS = "/v1/cluster/settings":
        read(&[Admin, Backup], ANY, NO, &[]),
        write("PATCH", &[Admin], NO, WithKey, &[Versioned]);
    MEMBERS = "/v1/cluster/members":
        write("POST", &[Admin], NO, Never, &[Observes]);
    JOIN_TOKENS = "/v1/cluster/join-tokens":
        write("POST", &[Admin], NO, Never, &[Observes]);
    JOIN_TOKEN = "/v1/cluster/join-tokens/{name}":
        write("DELETE", &[Admin], NO, Never, &[Observes]);
    SECRET = "/v1/cluster/secret":
        write("POST", &[Admin], NO, Never, &[Observes]);
    MAINTENANCE = "/v1/cluster/maintenance":
        write("POST", &[Admin], NO, WithKey, &[Observes]);
    LEVEL = "/v1/cluster/level":
        write("POST", &[Admin], NO, WithKey, &[Observes]);
    POLICY = "/v1/policy":
        read(&[Read], ANY, NO, &[]),
        write("PUT", &[Admin], NO, WithKey, &[Versioned]);
    POLICY_CURRENCY = "/v1/policy/currency":
        read(&[Read, Catalog], ANY, NO, &[]),
        write("PUT", &[Admin], NO, WithKey, &[]);
    POLICY_MONEY = "/v1/policy/money":
        read(&[Read, Catalog], ANY, NO, &[]),
        write("PUT", &[Admin], NO, WithKey, &[]);
    POLICY_TIME_ZONE = "/v1/policy/time-zone":
        read(&[Read, Catalog], ANY, NO, &[]),
        write("PUT", &[Admin], NO, WithKey, &[]);
    POLICY_STOCK = "/v1/policy/stock":
        read(&[Read, Catalog], ANY, NO, &[]),
        write("PUT", &[Admin], NO, WithKey, &[]);
    IDENTITY = "/v1/identity":
        read(
            &[Read, Catalog, Checkout, Channel, Clerk, Shop, Branch, Monitoring, Backup],
            ANY,
            NO,
            &[Stale, Polled, ForLinks],
        );
    // A retry would not find the link any more.
    SIGN_IN = "/v1/sign-in": write("POST", &[Admin], NO, Never, &[ForLinks]);
    TOKENS = "/v1/tokens":
        read(&[Admin], ANY, NO, &[]),
        write("POST", &[Admin], NO, WithKey, &[]);
    TOKEN = "/v1/tokens/{name}":
        write("DELETE", &[Admin], NO, WithKey, &[]);

    METRICS_REQUESTS = "/v1/metrics/requests":
        read(&[Read, Monitoring], ANY, NO, &[Observes]);
    METRICS_ORDERS = "/v1/metrics/orders":
        read(&[Read, Monitoring], ANY, NO, &[Observes]);
    METRICS = "/metrics":
        read(&[Read, Monitoring], ANY, NO, &[Health, Polled, Observes]);
    LIVEZ = "/livez":
        read(&[], ANY, NO, &[Health, Polled, Observes]);
    READYZ = "/readyz":
        read(&[], ANY, NO, &[Health, Polled, Observes]);
    CLUSTERZ = "/clusterz":
        read(&[], ANY, NO, &[Health, Polled, Observes]);
    ALERTZ = "/alertz":
        read(&[], ANY, NO, &[Health, Polled, Observes]);
    OPENAPI = "/openapi.json":
        read(&[], ANY, NO, &[]);
    LLMS = "/llms.txt":
        read(&[], ANY, NO, &[]);
    DOCS = "/docs":
        read(&[], ANY, NO, &[]);
    DOCS_FILE = "/docs/{file}":
        read(&[], ANY, NO, &[]);
    UI = "/ui/":
        read(&[], ANY, NO, &[Observes]);
    UI_FILE = "/ui/{file}":
        read(&[], ANY, NO, &[Observes]);

    WELCOME = "/":
        read(&[Read, Catalog], ANY, NO, &[Legacy]);
    SEARCH = "/search/{topic}/":
        read(&[Read, Catalog], CATALOG, All, &[Legacy, Stale]);
    LOOKUP = "/lookup/{n}/":
        read(&[Read, Catalog], CATALOG, InPath, &[Legacy, Stale]);
    HEARTBEAT = "/heartbeat/":
        read(&[Read, Monitoring], ANY, NO, &[Legacy, Observes]);
    BUY = "/buy/{n}/":
        write("GET", &[Order], InPath, WithKey, &[Legacy]);
    RESTOCK = "/restock/":
        write("POST", &[Stock], All, WithKey, &[Legacy]);
    INVALIDATE = "/invalidate/{n}/":
        write("DELETE", &[Stock], All, WithKey, &[Legacy]);
}
