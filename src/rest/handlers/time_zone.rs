//! `/v1/policy/time-zone`.

use std::time::Instant;

use axum::{extract::State, response::Response};
use http::{HeaderMap, StatusCode};
use jiff::tz::TimeZone;
use pygmy_client::api::{Consistency, StoreTimeZone};
use pygmy_http::{endpoints::paths, problem::ApiError};
use pygmy_raft::node::Freshness;
use pygmy_storage::model::Outcome;

use crate::{
    errors::{self, not_applied},
    extract::{Json, Params, parse_write},
    node_api::{Api, remaining},
    openapi,
    registry::{self, Record},
    render::{json_reply, with_write_headers},
    validation::Validator,
};

/// `GET /v1/policy/time-zone`
#[utoipa::path(
    get,
    path = paths::POLICY_TIME_ZONE,
    operation_id = "get_time_zone",
    tag = "cluster",
    summary = "Returns the time zone in which the days of the store begin",
    params(openapi::Read),
    responses(
        (status = 200, description = "The current time zone", body = StoreTimeZone),
        openapi::ReadErrors,
    ),
)]
pub(super) async fn get(
    State(api): State<Api>,
    headers: HeaderMap,
    mut params: Params,
) -> Result<Response, ApiError> {
    let freshness = params.freshness(&headers, Consistency::Linearizable);
    params.finish()?;
    let reply = api.read(freshness).await?;
    let (zone, _) = registry::get::<StoreTimeZone>(reply.view.state.registry())?;
    Ok(reply.json(&zone))
}

/// `PUT /v1/policy/time-zone`
#[utoipa::path(
    put,
    path = paths::POLICY_TIME_ZONE,
    operation_id = "put_time_zone",
    tag = "cluster",
    summary = "Sets or removes the time zone in which the days of the store begin",
    description = "It is the default of the parameter `time_zone`, also for earlier days. Of two \
        concurrent changes one can get 412. Also possible during maintenance.",
    params(openapi::Write),
    request_body = StoreTimeZone,
    responses(
        (status = 200, description = "The current time zone", body = StoreTimeZone),
        openapi::WrongStateErrors,
        openapi::PreconditionErrors,
        openapi::BodyErrors,
        openapi::WriteErrors,
    ),
)]
pub(super) async fn put(
    State(api): State<Api>,
    headers: HeaderMap,
    params: Params,
    body: Result<Json<StoreTimeZone>, ApiError>,
) -> Result<Response, ApiError> {
    let (zone, claim, deadline) = parse_write(|| {
        params.finish()?;
        let Json(given) = body?;
        let zone = canonical(&given)?;
        // The version in the command can differ between attempts.
        let claim = api.claim(&headers, &registry::replace(None, &zone))?;
        Ok((zone, claim, Instant::now() + api.timeout(&headers)?))
    })?;
    let read = api.read_until(Freshness::Linearizable, deadline).await.map_err(not_applied)?;
    let version = read.view.state.registry().get(StoreTimeZone::NAME).map(|it| it.version);
    drop(read);
    let command = registry::replace(version, &zone);
    let reply = api.write_within(&headers, claim, command, remaining(deadline)).await?;
    Ok(match reply.applied.outcome {
        Outcome::RegistryChanged(()) => {
            with_write_headers(&reply, json_reply(StatusCode::OK, &zone))
        }
        _ => errors::refused(&reply),
    })
}

/// The zone in the spelling of the database, which browsers know too.
fn canonical(given: &StoreTimeZone) -> Result<StoreTimeZone, ApiError> {
    let zone = given.time_zone.as_deref().and_then(|name| TimeZone::get(name).ok());
    let name = zone.as_ref().and_then(TimeZone::iana_name).map(str::to_owned);
    let mut validator = Validator::default();
    let detail = "must be a time zone like Europe/Berlin, or null";
    validator.check(name.is_some() == given.time_zone.is_some(), "/time_zone", detail);
    validator.finish()?;
    Ok(StoreTimeZone::new(name))
}
