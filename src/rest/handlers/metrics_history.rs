//! `/v1/metrics/requests` and `/v1/metrics/orders`: the metrics of the last hour.
//!
//! They are two routes because a facade answers the first itself, and has no count of orders.

use axum::{extract::State, response::Response};
use http::StatusCode;
use pygmy_http::{endpoints::paths, metrics::RequestHistory, problem::ApiError};
use serde::Serialize;
use utoipa::ToSchema;

use crate::{extract::Params, node_api::Api, openapi, render::json_reply};

/// The orders of the whole store in the last hour.
#[derive(Serialize, ToSchema)]
struct OrderHistory {
    /// One sample for each 5 seconds in which the replica was up to date, oldest first.
    samples: Vec<OrderSample>,
}

/// The orders of one interval.
#[derive(Serialize, ToSchema)]
struct OrderSample {
    /// The end of the interval, RFC 3339 UTC.
    at: String,
    /// Placed orders a second.
    per_second: f64,
}

/// `GET /v1/metrics/requests`
#[utoipa::path(
    get,
    path = paths::METRICS_REQUESTS,
    operation_id = "get_request_history",
    tag = "cluster",
    summary = "Returns the rate and latency of requests to this node or facade in the last hour",
    responses(
        (status = 200, description = "The samples since the start", body = RequestHistory),
        openapi::ReadErrors,
    ),
)]
pub(super) async fn requests(State(api): State<Api>) -> Response {
    api.metrics.history()
}

/// `GET /v1/metrics/orders`
#[utoipa::path(
    get,
    path = paths::METRICS_ORDERS,
    operation_id = "get_order_history",
    tag = "cluster",
    summary = "Returns the rate of orders in the last hour",
    responses(
        (status = 200, description = "The samples of one replica", body = OrderHistory),
        openapi::ReadErrors,
    ),
)]
pub(super) async fn orders(State(api): State<Api>, params: Params) -> Result<Response, ApiError> {
    params.finish()?;
    let samples = api.order_history.samples().into_iter().map(|sample| OrderSample {
        at: sample.at(),
        per_second: sample.per_second(sample.counts[0]),
    });
    Ok(json_reply(StatusCode::OK, &OrderHistory { samples: samples.collect() }))
}
