//! `/v1/tokens`, `/v1/identity`.

use axum::{
    extract::State,
    response::{IntoResponse, Response},
};
use http::{HeaderMap, StatusCode};
use pygmy_client::api::{self, Consistency, CreateToken, Scope, WriteOutcome};
use pygmy_http::{
    endpoints::paths,
    problem::{ApiError, Code},
};
use pygmy_raft::node::Freshness;
use pygmy_storage::{
    disk::level::BRANCHES,
    model::{Command, Outcome, TokenChange, TokenHash},
};

use super::sign_in;
use crate::{
    authentication::{authenticate, new_secret},
    errors::{self, not_applied},
    extract::{Json, Params, PathText, parse_write},
    facts::is_name,
    node_api::{Api, clients::scopes},
    openapi,
    render::{json_reply, time, with_write_headers},
    validation::Validator,
};

/// `GET /v1/identity`
#[utoipa::path(
    get,
    path = paths::IDENTITY,
    operation_id = "get_identity",
    tag = "tokens",
    summary = "Shows the name and the scopes of the request's token",
    responses(
        (status = 200, description = "The client", body = api::Identity),
        openapi::ReadErrors,
    ),
)]
pub(super) async fn identity(
    State(api): State<Api>,
    headers: HeaderMap,
    params: Params,
) -> Result<Response, ApiError> {
    params.finish()?;
    Ok(json_reply(StatusCode::OK, &authenticate(&api, &headers).await?.0))
}

/// `GET /v1/tokens`
#[utoipa::path(
    get,
    path = paths::TOKENS,
    operation_id = "list_tokens",
    tag = "tokens",
    summary = "Lists the tokens, without their secrets",
    params(openapi::Read),
    responses((status = 200, description = "All tokens", body = api::Tokens), openapi::ReadErrors),
)]
pub(super) async fn list(
    State(api): State<Api>,
    headers: HeaderMap,
    mut params: Params,
) -> Result<Response, ApiError> {
    let freshness = params.freshness(&headers, Consistency::Linearizable);
    params.finish()?;
    let reply = api.read(freshness).await?;
    let tokens = reply.view.state.tokens().list().into_iter();
    let tokens = tokens.map(|token| {
        let mut shown = api::Token::new(token.name.clone(), scopes(token), time(token.created_ms));
        shown.channel.clone_from(&token.channel);
        shown.location.clone_from(&token.location);
        shown.expires_at = token.expires_ms.map(time);
        shown.link_expires_at = token.link_until_ms.map(time);
        shown
    });
    Ok(reply.json(&api::Tokens::new(tokens.collect())))
}

/// `POST /v1/tokens`
#[utoipa::path(
    post,
    path = paths::TOKENS,
    operation_id = "create_token",
    tag = "tokens",
    summary = "Creates a token",
    description = "The store keeps only a hash of the secret, so it cannot repeat this reply. A \
        repeated request gets 409, also with the same key. Revoke the token then.",
    params(openapi::Write),
    request_body = api::CreateToken,
    responses(
        (status = 201, description = "The token with its secret", body = api::CreatedToken),
        openapi::WrongStateErrors,
        openapi::BodyErrors,
        openapi::WriteErrors,
    ),
)]
pub(super) async fn create(
    State(api): State<Api>,
    headers: HeaderMap,
    params: Params,
    body: Result<Json<CreateToken>, ApiError>,
) -> Result<Response, ApiError> {
    let (CreateToken { name, scopes, ttl_seconds, channel, location, sign_in_url, .. }, timeout) =
        parse_write(|| {
            params.finish()?;
            let Json(mut new) = body?;
            new.scopes.append(&mut new.narrow_scopes);
            new.scopes.extend(new.channel_only.then_some(Scope::Channel));
            // A program may ask for all scopes that its client knows.
            if new.channel.is_none() && new.scopes.contains(&Scope::Order) {
                new.scopes.retain(|scope| *scope != Scope::Channel);
            }
            let mut validator = Validator::default();
            new.scopes.extend(new.clerk.then_some(Scope::Clerk));
            new.scopes.extend(new.branch.then_some(Scope::Branch));
            if new.scopes.iter().any(|scope| scope.includes(Scope::Clerk) && scope.is_narrow()) {
                check_clerk(&mut new, &mut validator);
            }
            new.scopes.extend(new.shop.then_some(Scope::Shop));
            if new.scopes.contains(&Scope::Shop) {
                check_shop(&mut new, &mut validator);
            }
            sign_in::check_url(new.sign_in_url.as_deref(), &mut validator);
            validator.check_channel(new.channel.as_deref(), "");
            validator.check_location(new.location.as_deref(), "");
            if new.scopes.contains(&Scope::Channel) {
                validator.check(
                    new.channel.is_some(),
                    "/channel",
                    "is needed with the scope channel",
                );
                validator.check(
                    new.scopes.iter().all(|scope| Scope::Channel.includes(*scope)),
                    "/scopes",
                    "cannot have others beside channel, which they would widen",
                );
            }
            validator.check(is_name(&new.name), "/name", "must be 1 to 64 letters, digits, - or _");
            validator.check(!new.scopes.is_empty(), "/scopes", "must have at least one scope");
            let max = CreateToken::TTL_SECONDS_MAX;
            let is_valid = new.ttl_seconds.is_none_or(|seconds| (1..=max).contains(&seconds));
            validator.check(is_valid, "/ttl_seconds", format_args!("must be from 1 to {max}"));
            validator.finish()?;
            Ok((new, api.timeout(&headers)?))
        })?;
    let location = decide_location(&api, &scopes, location).await.map_err(not_applied)?;
    if scopes.contains(&Scope::Branch) {
        let view = api.read(Freshness::Linearizable).await.map_err(not_applied)?.view;
        api.require_level(BRANCHES, &view).map_err(not_applied)?;
    }
    let secret = new_secret();
    let scopes = Scope::ALL.iter().filter(|scope| scopes.contains(scope));
    let scopes: Vec<_> = scopes.map(|scope| scope.as_str().to_owned()).collect();
    let with_secret = |secret: &str| {
        let (name, scopes, hash) = (name.clone(), scopes.clone(), TokenHash::of(secret));
        let ttl_ms = ttl_seconds.map(|seconds| seconds * 1000);
        Command::ChangeToken(TokenChange::Create {
            name,
            scopes,
            hash,
            ttl_ms,
            channel: channel.clone(),
            location: location.clone(),
            link_ttl_ms: sign_in_url.as_ref().map(|_| CreateToken::LINK_TTL_SECONDS * 1000),
        })
    };
    // Each attempt has another secret.
    let claim = parse_write(|| api.claim(&headers, &with_secret("")))?;
    let reply = api.write_within(&headers, claim, with_secret(&secret), timeout).await?;
    if reply.applied.outcome != Outcome::TokenChanged(()) {
        return Ok(errors::refused(&reply));
    }
    if reply.applied.replayed {
        let detail = format!(
            "An earlier attempt has created the token {name:?}, and its secret cannot be shown \
             again. Revoke it, and create it with a new key."
        );
        let error = ApiError::new(Code::WrongState, detail).outcome(WriteOutcome::Applied);
        return Ok(with_write_headers(&reply, error.recorded(true).into_response()));
    }
    let mut created = api::CreatedToken::new(name, secret);
    if let Some(url) = sign_in_url {
        sign_in::add_link(&mut created, &url);
    }
    Ok(sign_in::secret_reply(&reply, StatusCode::CREATED, &created))
}

/// The location to store with a new token. The sales of a till without one would leave `main`,
/// while its branch still offers the goods, so a token that sells must name a location or `any`.
async fn decide_location(
    api: &Api,
    scopes: &[Scope],
    named: Option<String>,
) -> Result<Option<String>, ApiError> {
    let is_any = named.as_deref() == Some(CreateToken::ANY_LOCATION);
    let hands_over = |scope: &Scope| matches!(scope, Scope::Order | Scope::Channel | Scope::Shop);
    let sells = scopes.iter().any(hands_over) && !scopes.contains(&Scope::Admin);
    let is_undecided = sells && named.is_none();
    if !(is_any || is_undecided)
        || scopes.iter().any(|it| Scope::Branch == *it || Scope::Clerk == *it)
    {
        return Ok(named);
    }
    let view = api.read(Freshness::Linearizable).await?.view;
    let locations = view.state.locations();
    let mut validator = Validator::default();
    validator.check(
        !(is_undecided && locations.are_several()),
        "/location",
        "is needed for a token that sells, because this store has several locations. For a till, \
         name its branch. For a system that ships from any shelf, or names the location of each \
         sale, send any (--location any)",
    );
    validator.finish()?;
    Ok(named.filter(|name| locations.find(name).is_ok()))
}

/// The clerks of a location share a channel, so that each sees what the others have put aside.
fn check_clerk(new: &mut CreateToken, validator: &mut Validator) {
    let widest = if new.scopes.contains(&Scope::Branch) { Scope::Branch } else { Scope::Clerk };
    let name = widest.as_str();
    let detail = format_args!("is needed with the scope {name}");
    validator.check(new.location.is_some(), "/location", detail);
    validator.check(
        new.scopes.iter().all(|scope| widest.includes(*scope)),
        "/scopes",
        format_args!("cannot have others beside {name}, which they would widen"),
    );
    let channel = format!("clerks-{}", new.location.as_deref().unwrap_or_default());
    new.channel.get_or_insert(channel.chars().take(CreateToken::NAME_BYTES_MAX).collect());
}

/// The token of a new shop has the shop's name, which is then its channel.
fn check_shop(new: &mut CreateToken, validator: &mut Validator) {
    validator.check(
        new.scopes.iter().all(|scope| Scope::Shop.includes(*scope)),
        "/scopes",
        "cannot have others beside shop, which they would widen",
    );
    new.scopes = vec![Scope::Shop];
    new.channel.get_or_insert_with(|| new.name.clone());
}

/// `DELETE /v1/tokens/{name}`
#[utoipa::path(
    delete,
    path = paths::TOKEN,
    operation_id = "revoke_token",
    tag = "tokens",
    summary = "Revokes a token",
    params(("name" = String, Path, description = "The name of the token."), openapi::Write),
    responses(
        (status = 204, description = "Revoked"),
        openapi::NotFoundErrors,
        openapi::WrongStateErrors,
        openapi::WriteErrors,
    ),
)]
pub(super) async fn revoke(
    State(api): State<Api>,
    name: Result<PathText, ApiError>,
    headers: HeaderMap,
    params: Params,
) -> Result<Response, ApiError> {
    let name = parse_write(|| {
        params.finish()?;
        let name = Some(name?.0).filter(|name| is_name(name));
        name.ok_or_else(|| ApiError::new(Code::NotFound, "This is not the name of a token."))
    })?;
    let reply = api.write(&headers, Command::ChangeToken(TokenChange::Revoke(name))).await?;
    Ok(match reply.applied.outcome {
        Outcome::TokenChanged(()) => {
            with_write_headers(&reply, StatusCode::NO_CONTENT.into_response())
        }
        _ => errors::refused(&reply),
    })
}
