//! `/v1/cluster/machines`, `/v1/cluster/join-tokens`, `/v1/cluster/secret`.

use axum::{extract::State, response::Response};
use http::{HeaderMap, StatusCode};
use pygmy_client::api::{self, Consistency, NewJoinToken};
use pygmy_http::{
    endpoints::paths,
    problem::{ApiError, Code},
    request_headers::idempotency_key,
};

use crate::{
    Node,
    extract::{Json, Params, PathText, parse_write},
    machines::{Kind, Machine, Machines, ROTATION_EPOCHS, now_ms},
    node_api::Api,
    openapi, registry,
    render::{json_reply, time},
    validation::Validator,
};

/// `GET /v1/cluster/machines`
#[utoipa::path(
    get,
    path = paths::MACHINES,
    operation_id = "get_machines",
    tag = "cluster",
    summary = "Lists the machines and the join tokens",
    description = "The lists are empty unless `pygmy cluster init` has set the cluster up.",
    params(openapi::Read),
    responses(
        (status = 200, description = "The machines and the join tokens", body = api::Machines),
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
    let (all, _) = registry::get::<Machines>(reply.view.state.registry())?;
    let shown = all.is_of(&api.node).then(|| shown(&all, &api.node));
    Ok(reply.json(&shown.unwrap_or_default()))
}

/// `POST /v1/cluster/join-tokens`
#[utoipa::path(
    post,
    path = paths::JOIN_TOKENS,
    operation_id = "create_join_token",
    tag = "cluster",
    summary = "Adds a token with which machines join",
    description = "`pygmy cluster join-token` makes the secret, and prints the whole token. A \
        repeated request changes nothing.",
    params(openapi::Write),
    request_body = NewJoinToken,
    responses(
        (status = 200, description = "The machines and the join tokens", body = api::Machines),
        openapi::WrongStateErrors,
        openapi::BodyErrors,
        openapi::WriteErrors,
    ),
)]
pub(super) async fn create_join_token(
    State(api): State<Api>,
    headers: HeaderMap,
    params: Params,
    body: Result<Json<NewJoinToken>, ApiError>,
) -> Result<Response, ApiError> {
    let new = parse_write(|| {
        params.finish()?;
        let Json(new) = body?;
        let (uses_max, ttl_max) = (NewJoinToken::USES_MAX, NewJoinToken::TTL_SECONDS_MAX);
        let hash = blake3::Hash::from_hex(&new.secret_hash).map(|hash| hash.to_hex());
        let mut validator = Validator::default();
        let is_hash = hash.is_ok_and(|hash| *hash == new.secret_hash);
        validator.check(is_hash, "/secret_hash", "must be 64 of the digits 0-9 and a-f");
        let is_valid = (1..=uses_max).contains(&new.uses);
        validator.check(is_valid, "/uses", format!("must be 1 to {uses_max}"));
        let is_valid = (1..=ttl_max).contains(&new.ttl_seconds);
        validator.check(is_valid, "/ttl_seconds", format!("must be 1 to {ttl_max}"));
        validator.finish()?;
        Ok(new)
    })?;
    change(&api, &headers, |all| all.invite(&new, now_ms(&api.node)?)).await
}

/// `DELETE /v1/cluster/join-tokens/{name}`
#[utoipa::path(
    delete,
    path = paths::JOIN_TOKEN,
    operation_id = "revoke_join_token",
    tag = "cluster",
    summary = "Revokes a join token",
    description = "Machines that have joined with it stay. A repeated request changes nothing.",
    params(("name" = String, Path, description = "The id of the token."), openapi::Write),
    responses(
        (status = 200, description = "The machines and the join tokens", body = api::Machines),
        openapi::NotFoundErrors,
        openapi::WrongStateErrors,
        openapi::WriteErrors,
    ),
)]
pub(super) async fn revoke_join_token(
    State(api): State<Api>,
    id: Result<PathText, ApiError>,
    headers: HeaderMap,
    params: Params,
) -> Result<Response, ApiError> {
    let PathText(id) = parse_write(|| params.finish().and(id))?;
    let revoke = |all: &mut Machines| {
        let named = all.join_tokens.iter_mut().filter(|token| token.id() == id);
        let detail = "No join token has this id. `pygmy cluster machines` lists them.";
        let revoked = named.map(|token| token.is_revoked = true).last();
        revoked.ok_or_else(|| ApiError::new(Code::NotFound, detail))
    };
    change(&api, &headers, revoke).await
}

/// `POST /v1/cluster/secret`
#[utoipa::path(
    post,
    path = paths::SECRET,
    operation_id = "rotate_secret",
    tag = "cluster",
    summary = "Starts to replace the cluster secret",
    description = "The rotation has ended when `GET /v1/cluster/machines` shows `rotating` as \
        false. A member that is down gets the new secret when it is back.",
    params(openapi::Write),
    responses(
        (status = 200, description = "The machines and the join tokens", body = api::Machines),
        openapi::WrongStateErrors,
        openapi::WriteErrors,
    ),
)]
pub(super) async fn rotate_secret(
    State(api): State<Api>,
    headers: HeaderMap,
    params: Params,
) -> Result<Response, ApiError> {
    parse_write(|| params.finish())?;
    let request = |all: &mut Machines| {
        all.wants_rotation = true;
        Ok(())
    };
    change(&api, &headers, request).await
}

async fn change(
    api: &Api,
    headers: &HeaderMap,
    change: impl Fn(&mut Machines) -> Result<(), ApiError>,
) -> Result<Response, ApiError> {
    // Each change can be repeated, with or without a key, so the key is only validated.
    let timeout = parse_write(|| idempotency_key(headers).and_then(|_| api.timeout(headers)))?;
    let changed = registry::update(&api.node, timeout, |all: &mut Machines| {
        all.require(&api.node)?;
        change(all)?;
        Ok(shown(all, &api.node))
    });
    Ok(json_reply(StatusCode::OK, &changed.await?))
}

fn shown(all: &Machines, node: &Node) -> api::Machines {
    let mut shown = api::Machines::default();
    shown.authority.clone_from(&all.authority);
    (shown.rotations, shown.rotating) = (all.secrets.epoch / ROTATION_EPOCHS, all.is_rotating());
    for (name, machine) in &all.machines {
        let mut row = api::Machine::default();
        (row.name, row.role, row.token) = (name.clone(), machine.role(), machine.token.clone());
        row.joined = machine.joining_since_ms.is_none();
        row.has_secret = machine.epoch().map(|epoch| epoch >= all.secrets.epoch);
        row.hosts = hosts(name, machine, node);
        shown.machines.push(row);
    }
    let now_ms = node.now_ms().unwrap_or(0);
    for token in &all.join_tokens {
        if !token.is_revoked && token.uses_left > 0 && now_ms < token.expires_ms {
            let mut row = api::JoinToken::default();
            (row.id, row.role) = (token.id().to_owned(), token.role);
            (row.uses_left, row.expires_at) = (token.uses_left, time(token.expires_ms));
            shown.join_tokens.push(row);
        }
    }
    shown
}

/// The hosts in the certificate of a facade, or in the addresses of a member.
fn hosts(name: &str, machine: &Machine, node: &Node) -> Vec<String> {
    let joined_after = match &machine.kind {
        Kind::Facade { hosts, .. } => return hosts.clone(),
        Kind::Member { joined_after, .. } => *joined_after,
    };
    let own = node.members().into_iter().rfind(|(id, m, _)| m.name == name && *id > joined_after);
    let addresses = own.iter().flat_map(|(_, member, _)| [&member.api, &member.peer]);
    let hosts = addresses.filter_map(|address| address.rsplit_once(':'));
    let mut hosts: Vec<String> =
        hosts.map(|(host, _)| host.trim_matches(['[', ']']).into()).collect();
    hosts.dedup();
    hosts
}
