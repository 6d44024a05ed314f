//! The handlers, each connected with its row of the endpoint table.
//!
//! To add an endpoint:
//!
//! 1. Add its row to [`ENDPOINTS`].
//! 2. Write its handler, and name it here. Its `#[utoipa::path(...)]` lists the fitting sets of
//!    parameters and errors from [`openapi`](crate::openapi): `Read` and `ReadErrors` for reads,
//!    `Write` and `WriteErrors` for writes, `BodyErrors` for requests with a body, and
//!    `NotFoundErrors`, `ConflictErrors` and `PreconditionErrors` where these can occur.
//! 3. Derive `ToSchema` for its types in [`pygmy_client::api`], with the limits that the handler
//!    checks, and add a line for each limit to `tests/openapi.rs`.

pub(crate) mod amendments;
mod backup;
mod batch;
mod changes;
mod cluster;
mod cluster_settings;
mod customers;
mod docs;
pub(crate) mod document;
pub(crate) mod export;
mod health;
pub(crate) mod import;
pub(crate) mod items;
mod journal;
mod legacy;
mod machines;
mod members;
mod metrics;
mod metrics_history;
pub(crate) mod orders;
mod past_orders;
mod policy;
mod purge;
pub(crate) mod reservations;
mod stock;
mod tokens;
mod ui;

use axum::{
    Router,
    handler::Handler,
    routing::{MethodFilter, on},
};
use http::Method;
use pygmy_http::endpoints::ENDPOINTS;
use utoipa::OpenApi;

use crate::{
    node_api::Api,
    unrouted::{method_not_allowed, not_found},
};

/// Makes the router and the operations of the OpenAPI document from one list.
macro_rules! handlers {
    ($($method:ident $path:literal => $module:ident::$handler:ident,)*) => {
        /// The operations of all handlers.
        #[derive(OpenApi)]
        #[openapi(paths($($module::$handler),*))]
        pub(super) struct Operations;

        /// The router of all handlers.
        pub(super) fn router() -> Router<Api> {
            let router = Router::new();
            $(let router = add(router, Method::$method, $path, $module::$handler);)*
            router.fallback(not_found).method_not_allowed_fallback(method_not_allowed)
        }
    };
}

handlers! {
    GET "/v1/items" => items::list,
    POST "/v1/items" => items::create,
    GET "/v1/items/{id}" => items::get,
    PUT "/v1/items/{id}" => items::put,
    PATCH "/v1/items/{id}" => items::patch,
    DELETE "/v1/items/{id}" => items::delete,
    POST "/v1/items/{id}/stock" => stock::change,
    POST "/v1/skus/{sku}/stock" => stock::change_of_sku,
    GET "/v1/items/{id}/ledger" => stock::ledger,
    GET "/v1/items/{id}/prices" => items::prices,
    GET "/v1/topics" => items::topics,
    GET "/v1/orders" => orders::list,
    POST "/v1/orders" => orders::create,
    POST "/v1/orders/batch" => batch::create,
    POST "/v1/orders/import" => past_orders::import,
    GET "/v1/orders/{id}" => orders::get,
    PATCH "/v1/orders/{id}" => amendments::patch,
    POST "/v1/orders/{id}/cancel" => amendments::cancel,
    POST "/v1/orders/{id}/ship" => amendments::ship,
    POST "/v1/orders/{id}/erase" => customers::erase_order,
    GET "/v1/journal" => journal::list,
    GET "/v1/journal/days" => journal::days,
    POST "/v1/orders/{id}/return" => amendments::return_units,
    POST "/v1/customers/erase" => customers::erase,
    GET "/v1/reservations" => reservations::list,
    POST "/v1/reservations" => reservations::create,
    GET "/v1/reservations/{id}" => reservations::get,
    DELETE "/v1/reservations/{id}" => reservations::release,
    POST "/v1/reservations/{id}/confirm" => reservations::confirm,
    POST "/v1/reservations/{id}/extend" => reservations::extend,
    PUT "/v1/reservations/{id}/lines" => reservations::replace_lines,
    GET "/v1/changes" => changes::changes,
    POST "/v1/import" => import::import,
    GET "/v1/export" => export::export,
    GET "/v1/backup" => backup::backup,
    GET "/v1/cluster" => cluster::members,
    POST "/v1/cluster/members" => members::change,
    GET "/v1/cluster/machines" => machines::get,
    POST "/v1/cluster/join-tokens" => machines::create_join_token,
    DELETE "/v1/cluster/join-tokens/{name}" => machines::revoke_join_token,
    POST "/v1/cluster/secret" => machines::rotate_secret,
    GET "/v1/metrics/requests" => metrics_history::requests,
    GET "/v1/metrics/orders" => metrics_history::orders,
    GET "/v1/identity" => tokens::identity,
    GET "/v1/tokens" => tokens::list,
    POST "/v1/tokens" => tokens::create,
    DELETE "/v1/tokens/{name}" => tokens::revoke,
    GET "/v1/verify" => cluster::verify,
    GET "/v1/policy" => policy::get,
    PUT "/v1/policy" => policy::put,
    GET "/v1/policy/currency" => policy::get_currency,
    PUT "/v1/policy/currency" => policy::put_currency,
    GET "/v1/policy/money" => policy::get_money,
    PUT "/v1/policy/money" => policy::put_money,
    GET "/v1/policy/stock" => stock::get_policy,
    PUT "/v1/policy/stock" => stock::put_policy,
    POST "/v1/cluster/maintenance" => policy::set_maintenance,
    POST "/v1/cluster/level" => cluster::raise_level,
    GET "/v1/cluster/settings" => cluster_settings::get,
    PATCH "/v1/cluster/settings" => cluster_settings::patch,
    GET "/v1/cluster/purge" => purge::get,
    POST "/v1/cluster/purge" => purge::start,
    GET "/livez" => health::livez,
    GET "/readyz" => health::readyz,
    GET "/clusterz" => health::clusterz,
    GET "/metrics" => metrics::metrics,
    GET "/openapi.json" => document::document,
    GET "/docs" => docs::docs,
    GET "/docs/{file}" => docs::docs_file,
    GET "/ui/" => ui::page,
    GET "/ui/{file}" => ui::file,
    GET "/" => legacy::welcome,
    GET "/search/{topic}/" => legacy::search,
    GET "/lookup/{n}/" => legacy::lookup,
    GET "/buy/{n}/" => legacy::buy,
    DELETE "/invalidate/{n}/" => legacy::invalidate,
    POST "/restock/" => legacy::restock,
    GET "/heartbeat/" => legacy::heartbeat,
}

fn add<T: 'static>(
    router: Router<Api>,
    method: Method,
    path: &str,
    handler: impl Handler<T, Api>,
) -> Router<Api> {
    let row = ENDPOINTS.iter().find(|row| row.method == method && row.path == path);
    let row = row.unwrap_or_else(|| panic!("{method} {path} has no row in the endpoint table"));
    let filter = MethodFilter::try_from(method.clone()).expect("it is a standard method");
    let mut methods = on(filter, handler);
    if method == Method::GET && row.writes() {
        // HEAD would also reach the handler, which sells.
        methods = methods.head(method_not_allowed);
    }
    row.paths().fold(router, |router, path| router.route(path, methods.clone()))
}
