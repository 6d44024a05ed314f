//! `GET /v1/losses`: the units that were written off in a period.

use std::sync::Arc;

use axum::{extract::State, response::Response};
use http::HeaderMap;
use pygmy_client::api::{Consistency, LossRow, Losses};
use pygmy_http::{endpoints::paths, problem::ApiError};

use crate::{
    blocking::scan, facts::confine_location, handlers::locations::Located, node_api::Api, openapi,
};

/// `GET /v1/losses`
#[utoipa::path(
    get,
    path = paths::LOSSES,
    operation_id = "get_losses",
    tag = "items",
    summary = "Adds up the units that were written off, by reason and location",
    description = "Each loss counts at the time at which it has happened. Returns that were not \
        restocked count as damaged. The differences of counts are no write-offs.",
    params(openapi::Period, openapi::Location, openapi::Read),
    responses((status = 200, description = "All rows", body = Losses), openapi::ReadErrors),
)]
pub(super) async fn get(
    State(api): State<Api>,
    headers: HeaderMap,
    Located(mut params): Located,
) -> Result<Response, ApiError> {
    let freshness = params.freshness(&headers, Consistency::Linearizable);
    let (period_ms, _) = params.period();
    let mut location = params.get(&openapi::Location::LOCATION).map(Arc::from);
    params.finish()?;
    confine_location(&api.author(&headers)?, &mut location)?;
    let reply = api.read(freshness).await?;
    let view = Arc::clone(&reply.view);
    let found = scan(move || view.losses(&period_ms, location.as_deref())).await?;
    let rows = found.into_iter().map(|((reason, location), loss)| {
        let mut row = LossRow::default();
        (row.reason, row.location) = (reason.to_owned(), location.to_string());
        (row.write_offs, row.units) = (loss.write_offs, loss.units);
        row
    });
    let mut losses = Losses::default();
    losses.rows = rows.collect();
    Ok(reply.json(&losses))
}
