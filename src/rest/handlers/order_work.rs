//! What the packers of orders read: how many orders are open, and the parcels of a channel order.

use std::sync::Arc;

use axum::{extract::State, response::Response};
use http::HeaderMap;
use pygmy_client::api::{self, Consistency};
use pygmy_http::{endpoints::paths, problem::ApiError};
use pygmy_storage::query::{OpenOrders, Parcels};

use super::orders::{find, is_seen, no_such_order};
use crate::{
    blocking::read_blocking,
    extract::{Id, Params},
    node_api::Api,
    openapi,
    render::time,
};

/// `GET /v1/open-orders`
#[utoipa::path(
    get,
    path = paths::OPEN_ORDERS,
    operation_id = "count_open_orders",
    tag = "orders",
    summary = "Counts the orders with unshipped units, by work, location and channel",
    description = "It includes channel orders. A token of a channel gets the orders of its \
        channel, and that of a branch those of its location.",
    params(openapi::Read),
    responses(
        (status = 200, description = "All groups", body = api::OpenOrders),
        openapi::ReadErrors,
    ),
)]
pub(super) async fn open_orders(
    State(api): State<Api>,
    headers: HeaderMap,
    mut params: Params,
) -> Result<Response, ApiError> {
    let freshness = params.freshness(&headers, Consistency::Linearizable);
    params.finish()?;
    let (reply, author) = (api.read(freshness).await?, api.author(&headers)?);
    let view = Arc::clone(&reply.view);
    let is_own = |group: &OpenOrders| match author.branch() {
        Some(branch) => *branch == group.location,
        None => author.sees(group.channel.as_deref()),
    };
    let groups = read_blocking(move || view.open_orders()).await?;
    let groups = groups.into_iter().filter(is_own).map(|group| {
        let mut shown = api::OpenOrderGroup::default();
        shown.fulfillment = group.work.as_str().to_owned();
        shown.fulfillment_location = group.location.to_string();
        shown.channel = group.channel.as_deref().map(str::to_owned);
        (shown.orders, shown.oldest_at) = (group.orders, time(group.oldest_ms));
        shown
    });
    let mut all = api::OpenOrders::default();
    all.groups = groups.collect();
    Ok(reply.json(&all))
}

/// `GET /v1/orders/{id}/parcels`
#[utoipa::path(
    get,
    path = paths::ORDER_PARCELS,
    operation_id = "get_order_parcels",
    tag = "orders",
    summary = "Shows when and where the goods of a channel order have left, and have come back",
    description = "Both lists are empty for an order that Pygmy keeps, which has its own \
        `shipments` and `returns`.",
    params(("id" = u64, Path, description = "The order number"), openapi::Read),
    responses(
        (status = 200, description = "The parcels", body = api::OrderParcels),
        openapi::NotFoundErrors,
        openapi::ReadErrors,
    ),
)]
pub(super) async fn parcels(
    State(api): State<Api>,
    Id(id): Id,
    headers: HeaderMap,
    mut params: Params,
) -> Result<Response, ApiError> {
    let freshness = params.freshness(&headers, Consistency::Linearizable);
    params.finish()?;
    let (reply, author) = (api.read(freshness).await?, api.author(&headers)?);
    let Some(order) = find(&reply, id).await?.filter(|row| is_seen(&author, row)) else {
        return Ok(reply.error(no_such_order(id)));
    };
    let view = Arc::clone(&reply.view);
    let moves = read_blocking(move || view.reported_moves(&order)).await?;
    let mut all = api::OrderParcels::default();
    (all.shipped, all.returned) = (shown(moves.shipped), shown(moves.returned));
    Ok(reply.json(&all))
}

fn shown(parcels: Parcels) -> Vec<api::OrderParcel> {
    let line = |units| {
        let mut line = api::ParcelLine::default();
        (line.item, line.quantity) = units;
        line
    };
    let each = parcels.into_iter().map(|((ms, location), items)| {
        let mut parcel = api::OrderParcel::default();
        (parcel.at, parcel.location) = (time(ms), location.to_string());
        parcel.lines = items.into_iter().map(line).collect();
        parcel
    });
    each.collect()
}
