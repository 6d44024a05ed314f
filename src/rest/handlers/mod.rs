//! The handlers, each connected with its row of the endpoint table.
//!
//! To add an endpoint:
//!
//! 1. Add its row to [`ENDPOINTS`].
//! 2. Write its handler, and name it here. Its `#[utoipa::path(...)]` has the method and the name
//!    of the path, which select the row. It also lists the fitting sets of parameters and errors
//!    from [`openapi`](crate::openapi): `Read` and `ReadErrors` for reads, `Write` and
//!    `WriteErrors` for writes, `BodyErrors` for requests with a body, and `NotFoundErrors`,
//!    `ConflictErrors` and `PreconditionErrors` where these can occur.
//! 3. Derive `ToSchema` for its types in [`pygmy_client::api`], with the limits that the handler
//!    checks, and add a line for each limit to `tests/openapi.rs`.

pub(crate) mod amendments;
mod availability;
mod backup;
mod batch;
mod broken_promises;
mod changes;
mod channel_order_list;
pub(crate) mod channel_orders;
mod channels;
mod cluster;
mod cluster_settings;
mod customers;
mod docs;
pub(crate) mod document;
mod doubled;
mod edits;
pub(crate) mod export;
mod health;
pub(crate) mod import;
mod item_batch;
pub(crate) mod items;
mod journal;
mod legacy;
mod locations;
mod losses;
mod machines;
mod members;
mod metrics;
mod metrics_history;
mod open_orders;
mod order_work;
mod orderable;
pub(crate) mod orders;
mod papers;
mod past_orders;
mod policy;
mod purge;
pub(crate) mod reservations;
mod returns;
mod sales;
mod sign_in;
mod stock;
mod stock_sheets;
mod time_zone;
mod tokens;
mod ui;
mod write_off_undo;

use axum::{
    Router,
    handler::Handler,
    routing::{MethodFilter, MethodRouter, on},
};
use http::Method;
use pastey::paste;
use pygmy_http::endpoints::ENDPOINTS;
use utoipa::{OpenApi, openapi::HttpMethod};

use crate::{
    node_api::Api,
    unrouted::{method_not_allowed, not_found},
};

/// Makes the router and the operations of the OpenAPI document from one list.
macro_rules! handlers {
    ($($module:ident: $($handler:ident),+;)*) => {
        /// The operations of all handlers.
        #[derive(OpenApi)]
        #[openapi(paths($($($module::$handler),+),*))]
        pub(super) struct Operations;

        /// The router of all handlers.
        pub(super) fn router() -> Router<Api> {
            let router = Router::new();
            // `#[utoipa::path]` gives this name to the type that describes a handler.
            $($(
                let router = add(router, paste!($module::[<__path_ $handler>]), $module::$handler);
            )+)*
            router.fallback(not_found).method_not_allowed_fallback(method_not_allowed)
        }
    };
}

handlers! {
    backup: backup;
    batch: create;
    changes: changes;
    cluster: members, verify, raise_level;
    cluster_settings: get, patch;
    customers: erase_order, erase;
    docs: docs, docs_file, llms;
    document: document;
    export: export;
    health: livez, readyz, clusterz, alertz;
    import: import;
    items: list, create, get, put, patch, patch_of_sku, add_codes, delete, prices, topics;
    journal: list, days;
    legacy: welcome, search, lookup, buy, invalidate, restock, heartbeat;
    locations: list, put, delete;
    losses: get;
    order_work: open_orders, parcels;
    sign_in: sign_in;
    machines: get, create_join_token, revoke_join_token, rotate_secret;
    members: change;
    metrics: metrics;
    metrics_history: requests, orders;
    orders: list, create, get;
    // After the read of an order, because `Allow` has the methods in this order.
    amendments: patch, cancel, ship, unship, return_units, refund;
    edits: edit;
    channel_orders: get, report, hold;
    channel_order_list: list;
    orderable: get;
    item_batch: create;
    channels: list, dismiss_unknown;
    availability: get;
    papers: deliveries, counts, transfers;
    past_orders: import;
    policy: get, put, get_currency, put_currency, get_money, put_money, set_maintenance;
    purge: get, start;
    reservations: list, create, get, release, confirm, extend, replace_lines;
    returns: create;
    sales: get;
    stock: change, change_of_sku, dismiss_withheld, ledger, get_policy, put_policy;
    stock_sheets: receive, count, transfer, set_safety, set_minimums;
    time_zone: get, put;
    tokens: identity, list, create, revoke;
    ui: page, file;
}

#[inline(never)]
fn add<P: utoipa::Path, T: 'static>(
    router: Router<Api>,
    _: P,
    handler: impl Handler<T, Api>,
) -> Router<Api> {
    add_row(router, &P::methods()[0], P::path(), &|filter| on(filter, handler.clone()))
}

/// Not generic, so that its code is not repeated for each handler.
fn add_row(
    router: Router<Api>,
    method: &HttpMethod,
    path: String,
    handle: &dyn Fn(MethodFilter) -> MethodRouter<Api>,
) -> Router<Api> {
    let name = serde_json::json!(method).as_str().unwrap_or_default().to_uppercase();
    let method = name.parse::<Method>().expect("it is a standard method");
    let row = ENDPOINTS.iter().find(|row| row.method == method && row.path == path);
    let row = row.unwrap_or_else(|| panic!("{method} {path} has no row in the endpoint table"));
    let filter = MethodFilter::try_from(method.clone()).expect("it is a standard method");
    let mut methods = handle(filter);
    if method == Method::GET && row.writes() {
        // HEAD would also reach the handler, which sells.
        methods = methods.head(method_not_allowed);
    }
    row.paths().fold(router, |router, path| router.route(path, methods.clone()))
}
