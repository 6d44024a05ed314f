//! `/v1/locations`, and the parameter that names one.

use std::time::Instant;

use axum::{
    extract::{FromRequestParts, State},
    response::{IntoResponse, Response},
};
use http::{HeaderMap, StatusCode, request::Parts};
use pygmy_client::api::{self, Consistency};
use pygmy_http::{
    endpoints::paths,
    problem::{ApiError, Code},
};
use pygmy_raft::node::Freshness;
use pygmy_storage::model::{Command, Location, LocationRefusal, LogIndex, Outcome, Rejection};

use crate::{
    errors::{self, not_applied},
    extract::{Json, Params, PathText, parse_write},
    facts::is_name,
    listing::ItemQuery,
    node_api::{Api, remaining},
    openapi,
    render::{json_reply, with_write_headers},
    shelf_filter::ANY_LOCATION,
    validation::Validator,
};

const TITLE_BYTES_MAX: usize = 200;

/// `GET /v1/locations`
#[utoipa::path(
    get,
    path = paths::LOCATIONS,
    operation_id = "list_locations",
    tag = "items",
    summary = "Lists the places at which goods lie",
    params(openapi::Read),
    responses(
        (status = 200, description = "All locations", body = api::Locations),
        openapi::ReadErrors,
    ),
)]
pub(super) async fn list(
    State(api): State<Api>,
    headers: HeaderMap,
    mut params: Params,
) -> Result<Response, ApiError> {
    let freshness = params.freshness(&headers, Consistency::Linearizable);
    params.finish()?;
    let (reply, all) = api.peek(freshness, |state| state.locations().clone()).await?;
    let mut listed = api::Locations::default();
    listed.locations = all.list().map(|(name, one)| shown(name, &one)).collect();
    Ok(reply.json(&listed))
}

/// `PUT /v1/locations/{name}`
#[utoipa::path(
    put,
    path = paths::LOCATION,
    operation_id = "put_location",
    tag = "items",
    summary = "Creates or replaces a location",
    description = "Needs `commit_until_shipped`. A change of `pooled` reaches the items between \
        the sales. If that takes more than half of the request's timeout, the reply has `pending`.",
    params(("name" = String, Path, description = "Letters, digits, - or _"), openapi::Write),
    request_body = api::PutLocation,
    responses(
        (status = 200, description = "The location", body = api::Location),
        openapi::NotFoundErrors,
        openapi::WrongStateErrors,
        openapi::BodyErrors,
        openapi::WriteErrors,
    ),
)]
pub(super) async fn put(
    State(api): State<Api>,
    PathText(name): PathText,
    headers: HeaderMap,
    params: Params,
    body: Result<Json<api::PutLocation>, ApiError>,
) -> Result<Response, ApiError> {
    let (mut location, deadline) = parse_write(|| {
        params.finish()?;
        check_name(&name)?;
        let (Json(body), mut validator) = (body?, Validator::default());
        if let Some(title) = &body.title {
            validator.check_text(title, 1, TITLE_BYTES_MAX, "/title");
        }
        validator.finish()?;
        let mut location = Location::default();
        (location.is_pooled, location.title) = (body.pooled, body.title.map(Into::into));
        location.withholds_found = body.withhold_found;
        Ok((location, Instant::now() + api.timeout(&headers)? / 2))
    })?;
    let command = Command::SetLocation { name: name.clone(), location: Some(location.clone()) };
    let reply = api.write(&headers, command).await?;
    if reply.applied.outcome != Outcome::PolicySet {
        return Ok(errors::refused(&reply));
    }
    location.is_pending = await_sweep(&api, &name, reply.applied.index, deadline).await.is_none();
    let kept = || api.node.peek(|state| state.locations().withholds_found(&name)).ok();
    location.withholds_found = location.withholds_found.or_else(kept);
    Ok(with_write_headers(&reply, json_reply(StatusCode::OK, &shown(&name, &location))))
}

/// Waits until the change at an index has reached all items. `None` after the deadline.
async fn await_sweep(api: &Api, name: &str, mut index: LogIndex, deadline: Instant) -> Option<()> {
    loop {
        api.node.await_fresh(Freshness::AtIndex(index), remaining(deadline)).await.ok()?;
        let (applied, all) = api.node.peek(|it| (it.applied(), it.locations().clone())).ok()?;
        if !all.list().any(|(known, one)| one.is_pending && **known == *name) {
            return Some(());
        }
        index = applied.filter(|_| Instant::now() < deadline)? + 1;
    }
}

/// `DELETE /v1/locations/{name}`
#[utoipa::path(
    delete,
    path = paths::LOCATION,
    operation_id = "delete_location",
    tag = "items",
    summary = "Removes a location that holds no goods, and that no token has",
    params(("name" = String, Path, description = "The name of the location"), openapi::Write),
    responses(
        (status = 204, description = "Removed"),
        openapi::NotFoundErrors,
        openapi::WrongStateErrors,
        openapi::WriteErrors,
    ),
)]
pub(super) async fn delete(
    State(api): State<Api>,
    PathText(name): PathText,
    headers: HeaderMap,
    params: Params,
) -> Result<Response, ApiError> {
    parse_write(|| params.finish().and_then(|()| check_name(&name)))?;
    let reply = api.write(&headers, Command::SetLocation { name, location: None }).await?;
    let response = match &reply.applied.outcome {
        Outcome::PolicySet => StatusCode::NO_CONTENT.into_response(),
        Outcome::Rejected(Rejection::Location(LocationRefusal::Unknown(name))) => {
            let error = ApiError::new(Code::NotFound, format!("No location is named {name:?}."));
            not_applied(error).recorded(true).into_response()
        }
        _ => return Ok(errors::refused(&reply)),
    };
    Ok(with_write_headers(&reply, response))
}

/// The query parameters of a read that names locations. An unknown name is refused, because it
/// would look like a place where nothing has happened.
pub(crate) struct Located(pub(super) Params);

impl FromRequestParts<Api> for Located {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, api: &Api) -> Result<Self, ApiError> {
        let mut params = Params::from_request_parts(parts, api).await?;
        params.store_zone = crate::time_zone::of_store(&api.node.read_views().registry());
        let places =
            [openapi::Location::LOCATION, openapi::PICKUP_LOCATION, ItemQuery::REFILL_FROM];
        for place in places {
            let Some(name) = params.peek(&place) else { continue };
            if place.name == ItemQuery::REFILL_FROM.name && name == ANY_LOCATION {
                continue;
            }
            let is_known =
                |state: &pygmy_storage::state::State| state.locations().may_have_had(name);
            // Only the leader can say that it was not added a moment ago.
            if !api.node.peek(is_known).unwrap_or(false)
                && !api.peek(Freshness::Linearizable, is_known).await?.1
            {
                let detail = format!(
                    "No location is named {name:?}. `pygmy location list` shows the names."
                );
                let error = ApiError::new(Code::Malformed, detail);
                return Err(error.error(place.name, "is not the name of a location"));
            }
        }
        Ok(Self(params))
    }
}

fn check_name(name: &str) -> Result<(), ApiError> {
    let detail = "The name of a location has 1 to 64 letters, digits, - or _. Its `title` can \
                  have any text.";
    if is_name(name) { Ok(()) } else { Err(ApiError::new(Code::Invalid, detail)) }
}

fn shown(name: &str, location: &Location) -> api::Location {
    let mut shown = api::Location::default();
    (shown.name, shown.title) = (name.to_owned(), location.title.as_deref().map(str::to_owned));
    (shown.pooled, shown.pending) = (location.is_pooled, location.is_pending);
    shown.withhold_found = location.withholds_found == Some(true);
    shown
}
