//! `/v1/policy`, `/v1/cluster/maintenance`: settings of the operator for the whole cluster.

use axum::{extract::State, response::Response};
use http::{HeaderMap, StatusCode, header::ETAG};
use pygmy_client::api::{self, Consistency, policy_range as range};
use pygmy_http::{endpoints::paths, problem::ApiError};
use pygmy_storage::{
    model::{self, Command, Currency, Outcome, Precondition},
    query::View,
};

use crate::{
    errors,
    extract::{Json, Params, parse_write},
    node_api::Api,
    openapi,
    render::{currency_decimals, etag, json_reply, with_write_headers},
    validation::Validator,
};

const MS_IN_HOUR: u64 = 3_600_000;
const MS_IN_SECOND: u64 = 1000;

/// `GET /v1/policy`
#[utoipa::path(
    get,
    path = paths::POLICY,
    operation_id = "get_policy",
    tag = "cluster",
    summary = "Returns the policy: the settings that all replicas share",
    description = "The configuration files only set the initial policy of a new cluster.",
    params(openapi::IfMatchRead, openapi::IfNoneMatch, openapi::Read),
    responses(
        (status = 200, description = "The current policy", body = api::Policy,
            headers(("ETag" = String, description = "Its version, in quotes"))),
        (status = 304, description = "The policy still has the version that the client has",
            headers(("ETag" = String, description = "Its version, in quotes"))),
        openapi::PreconditionErrors,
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
    let state = &reply.view.state;
    let version = state.policy_index().unwrap_or(0);
    Ok(reply.versioned(&headers, version, || from_policy(state.policy())))
}

/// `PUT /v1/policy`
#[utoipa::path(
    put,
    path = paths::POLICY,
    operation_id = "put_policy",
    tag = "cluster",
    summary = "Replaces the policy",
    description = "Also possible during maintenance.",
    params(openapi::IfMatch, openapi::Write),
    request_body = api::Policy,
    responses(
        (status = 200, description = "The current policy", body = api::Policy,
            headers(("ETag" = String, description = "Its version, in quotes"))),
        openapi::PreconditionErrors,
        openapi::BodyErrors,
        openapi::WriteErrors,
    ),
)]
pub(super) async fn put(
    State(api): State<Api>,
    headers: HeaderMap,
    params: Params,
    body: Result<Json<api::Policy>, ApiError>,
) -> Result<Response, ApiError> {
    let version = |view: &View| view.state.policy_index();
    let precondition = api.precondition(&headers, false, version).await;
    let (settings, precondition) = parse_write(|| {
        params.finish()?;
        let Json(settings) = body?;
        check(&settings)?;
        Ok((settings, precondition?))
    })?;
    let policy = to_policy(&settings);
    let command = match precondition {
        Precondition::Version(version) => Command::SetPolicyIf { version, policy },
        // A policy always exists.
        Precondition::None | Precondition::Exists | Precondition::Absent => {
            Command::SetPolicy(policy)
        }
    };
    let reply = api.write(&headers, command).await?;
    Ok(match &reply.applied.outcome {
        Outcome::PolicySet => {
            let version = reply.applied.index;
            let mut response = json_reply(StatusCode::OK, &settings);
            response.headers_mut().insert(ETAG, etag(version));
            with_write_headers(&reply, response)
        }
        _ => errors::refused(&reply),
    })
}

/// `GET /v1/policy/currency`
#[utoipa::path(
    get,
    path = paths::POLICY_CURRENCY,
    operation_id = "get_currency",
    tag = "cluster",
    summary = "Returns the currency of all amounts in the store",
    params(openapi::Read),
    responses(
        (status = 200, description = "The current currency", body = api::StoreCurrency),
        openapi::ReadErrors,
    ),
)]
pub(super) async fn get_currency(
    State(api): State<Api>,
    headers: HeaderMap,
    mut params: Params,
) -> Result<Response, ApiError> {
    let freshness = params.freshness(&headers, Consistency::Linearizable);
    params.finish()?;
    let reply = api.read(freshness).await?;
    Ok(reply.json(&api::StoreCurrency::new(to_money(reply.view.state.policy().currency).currency)))
}

/// `PUT /v1/policy/currency`
#[utoipa::path(
    put,
    path = paths::POLICY_CURRENCY,
    operation_id = "put_currency",
    tag = "cluster",
    summary = "Sets or removes the currency of all amounts in the store",
    description = "Like `PUT /v1/policy/money`, for a currency with two decimals.",
    params(openapi::Write),
    request_body = api::StoreCurrency,
    responses(
        (status = 200, description = "The current currency", body = api::StoreCurrency),
        openapi::WrongStateErrors,
        openapi::BodyErrors,
        openapi::WriteErrors,
    ),
)]
pub(super) async fn put_currency(
    State(api): State<Api>,
    headers: HeaderMap,
    params: Params,
    body: Result<Json<api::StoreCurrency>, ApiError>,
) -> Result<Response, ApiError> {
    // Without decimals, both requests have the same reply.
    let body = body.map(|Json(wanted)| Json(api::MoneyPolicy::new(wanted.currency)));
    put_money(State(api), headers, params, body).await
}

/// `GET /v1/policy/money`
#[utoipa::path(
    get,
    path = paths::POLICY_MONEY,
    operation_id = "get_money",
    tag = "cluster",
    summary = "Returns the currency and the decimals of all amounts",
    params(openapi::Read),
    responses(
        (status = 200, description = "The current currency", body = api::MoneyPolicy),
        openapi::ReadErrors,
    ),
)]
pub(super) async fn get_money(
    State(api): State<Api>,
    headers: HeaderMap,
    mut params: Params,
) -> Result<Response, ApiError> {
    let freshness = params.freshness(&headers, Consistency::Linearizable);
    params.finish()?;
    let reply = api.read(freshness).await?;
    Ok(reply.json(&to_money(reply.view.state.policy().currency)))
}

/// `PUT /v1/policy/money`
#[utoipa::path(
    put,
    path = paths::POLICY_MONEY,
    operation_id = "put_money",
    tag = "cluster",
    summary = "Sets or removes the currency and the decimals of all amounts",
    description = "Nothing is converted. Each order and each reservation keeps the currency and \
        the decimals of its time. A change of the decimals is refused while the catalog has items. \
        Also possible during maintenance.",
    params(openapi::Write),
    request_body = api::MoneyPolicy,
    responses(
        (status = 200, description = "The current currency", body = api::MoneyPolicy),
        openapi::WrongStateErrors,
        openapi::BodyErrors,
        openapi::WriteErrors,
    ),
)]
pub(super) async fn put_money(
    State(api): State<Api>,
    headers: HeaderMap,
    params: Params,
    body: Result<Json<api::MoneyPolicy>, ApiError>,
) -> Result<Response, ApiError> {
    let currency = parse_write(|| {
        params.finish()?;
        let Json(wanted) = body?;
        let code = wanted.currency.as_deref();
        let currency = code.and_then(Currency::parse);
        let mut validator = Validator::default();
        let detail = "must be an ISO 4217 code of three capital letters, such as EUR, or null";
        validator.check(currency.is_some() == code.is_some(), "/currency", detail);
        validator.check_decimals_stated(code, wanted.decimals, "/decimals");
        let decimals = wanted.decimals.unwrap_or(Currency::DECIMALS_DEFAULT);
        let currency = currency.and_then(|currency| currency.with_decimals(decimals));
        let detail = "must be 0, 2 or 3, and 2 without a valid currency";
        validator.check(Currency::decimals_of(currency) == decimals, "/decimals", detail);
        validator.finish()?;
        Ok(currency)
    })?;
    let reply = api.write(&headers, Command::SetCurrency(currency)).await?;
    Ok(match &reply.applied.outcome {
        Outcome::PolicySet => {
            let response = json_reply(StatusCode::OK, &to_money(currency));
            with_write_headers(&reply, response)
        }
        _ => errors::refused(&reply),
    })
}

fn to_money(currency: Option<Currency>) -> api::MoneyPolicy {
    let mut shown = api::MoneyPolicy::new(currency.map(|currency| currency.as_str().to_owned()));
    // With the decimals that a `PUT` of this reply needs.
    let needs_decimals = |currency: &Currency| {
        pygmy_table::usual_decimals(currency.as_str()) != Currency::DECIMALS_DEFAULT
    };
    let stated = currency.filter(needs_decimals).map(|it| Currency::decimals_of(Some(it)));
    shown.decimals = stated.or(currency_decimals(currency));
    shown
}

/// `POST /v1/cluster/maintenance`
#[utoipa::path(
    post,
    path = paths::MAINTENANCE,
    operation_id = "set_maintenance",
    tag = "cluster",
    summary = "Switches maintenance on or off for the whole cluster",
    description = "During maintenance writes are refused with 503 `maintenance`. Reads are \
        answered.",
    params(openapi::Write),
    request_body = api::Maintenance,
    responses(
        (status = 200, description = "The state after the request", body = api::Maintenance),
        openapi::BodyErrors,
        openapi::WriteErrors,
    ),
)]
pub(super) async fn set_maintenance(
    State(api): State<Api>,
    headers: HeaderMap,
    params: Params,
    body: Result<Json<api::Maintenance>, ApiError>,
) -> Result<Response, ApiError> {
    let command = parse_write(|| {
        params.finish()?;
        let Json(api::Maintenance { on }) = body?;
        Ok(Command::SetMaintenance(on))
    })?;
    let reply = api.write(&headers, command).await?;
    Ok(match &reply.applied.outcome {
        Outcome::MaintenanceSet(on) => {
            with_write_headers(&reply, json_reply(StatusCode::OK, &api::Maintenance { on: *on }))
        }
        _ => errors::refused(&reply),
    })
}

fn from_policy(policy: &model::Policy) -> api::Policy {
    api::Policy {
        key_retention_hours: policy.key_retention_ms / MS_IN_HOUR,
        key_limit: policy.key_limit,
        restock_quantity: policy.restock_quantity,
        restock_interval_s: policy.restock_interval_ms.map(|ms| ms / MS_IN_SECOND),
        change_history: policy.change_history,
        price_history: policy.price_history,
        reservation_limit: policy.reservation_limit,
        reservation_history: policy.reservation_history,
        reservation_ttl_max_s: policy.reservation_ttl_max_ms / MS_IN_SECOND,
    }
}

/// Converts settings that [`check`] has accepted.
fn to_policy(settings: &api::Policy) -> model::Policy {
    model::Policy {
        key_retention_ms: settings.key_retention_hours * MS_IN_HOUR,
        key_limit: settings.key_limit,
        restock_quantity: settings.restock_quantity,
        restock_interval_ms: settings.restock_interval_s.map(|s| s * MS_IN_SECOND),
        change_history: settings.change_history,
        price_history: settings.price_history,
        reservation_limit: settings.reservation_limit,
        reservation_history: settings.reservation_history,
        reservation_ttl_max_ms: settings.reservation_ttl_max_s * MS_IN_SECOND,
        // Keeps the current one.
        currency: None,
    }
}

fn check(settings: &api::Policy) -> Result<(), ApiError> {
    let mut validator = Validator::default();
    for (name, value, range) in [
        ("key_retention_hours", Some(settings.key_retention_hours), range::KEY_RETENTION_HOURS),
        ("key_limit", Some(settings.key_limit), range::KEY_LIMIT),
        ("restock_quantity", Some(settings.restock_quantity), range::RESTOCK_QUANTITY),
        ("restock_interval_s", settings.restock_interval_s, range::RESTOCK_INTERVAL_S),
        ("change_history", Some(settings.change_history), range::CHANGE_HISTORY),
        ("price_history", Some(settings.price_history), range::PRICE_HISTORY),
        ("reservation_limit", Some(settings.reservation_limit), range::RESERVATION_LIMIT),
        ("reservation_history", Some(settings.reservation_history), range::RESERVATION_HISTORY),
        (
            "reservation_ttl_max_s",
            Some(settings.reservation_ttl_max_s),
            range::RESERVATION_TTL_MAX_S,
        ),
    ] {
        let is_valid = value.is_none_or(|value| range.contains(&value));
        let detail = format_args!("must be from {} to {}", range.start(), range.end());
        validator.check(is_valid, format_args!("/{name}"), detail);
    }
    validator.finish()
}
