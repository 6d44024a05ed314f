//! Authentication: finds the client of a request by its token, in the state of this replica.

use std::{
    sync::Arc,
    time::{Duration, Instant},
};

use axum::{
    body::{Body, HttpBody},
    extract::Request,
    response::{IntoResponse, Response},
};
use futures_util::{StreamExt, future::BoxFuture};
use http::{HeaderMap, Uri, header::AUTHORIZATION};
use pygmy_client::api::{Identity, Scope};
use pygmy_http::{
    access::{authorize_request, bearer, unauthenticated},
    anonymous,
    audit::{AuditRecord, is_audited},
    endpoints::{Endpoint, Mark},
    problem::{ApiError, Code},
    refuse,
};
use pygmy_raft::{node::Freshness, proposal::WriteError};
use pygmy_storage::model::{Token, TokenHash};

use crate::{
    errors::{check_divergence, write_error},
    node_api::{
        Api,
        clients::{
            ADMITTED, Client, SECRET_NAME, find, known_token, needs_valid_token, valid_token,
        },
    },
};

/// The time in which this replica must catch up before it calls a token unknown.
const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(2);

/// Lets scanners for leaked secrets recognize a token.
pub(super) const TOKEN_PREFIX: &str = "pygmy_";

/// The interval of checks whether this replica has recovered.
const RECOVERY_POLL: Duration = Duration::from_millis(10);

/// A secret for a token. The default generator is cryptographically secure, and seeded by the
/// operating system.
pub(super) fn new_secret() -> String {
    let [high, low]: [u128; 2] = rand::random();
    format!("{TOKEN_PREFIX}{high:032x}{low:032x}")
}

/// Whether a request must pass [`guard`]. In a store without tokens most do not.
pub(super) fn is_guarded(api: &Api, endpoint: &Endpoint, request: &Request) -> bool {
    let headers = request.headers();
    // In this order: the state of a replica that has recovered has the setting of the cluster.
    endpoint.scope().is_some()
        && (!api.node.has_recovered()
            || api.requires_token()
            || headers.contains_key(AUTHORIZATION)
            || is_audited(endpoint, headers)
            || endpoint.is(Mark::Feed)
            || check_anonymous(api, request.uri(), headers).is_err())
}

/// Refuses a request that an open store answers only with a token.
fn check_anonymous(api: &Api, uri: &Uri, headers: &HeaderMap) -> Result<(), ApiError> {
    if needs_valid_token(api, headers) {
        return Ok(());
    }
    anonymous::check(&api.settings.origins, api.settings.insecure, uri, headers)
}

/// Passes a request to its handler if its client has the scope, and audits it.
pub(super) async fn guard(
    api: &Api,
    endpoint: Endpoint,
    request: Request,
    handler: impl FnOnce(Request) -> BoxFuture<'static, Response>,
) -> Response {
    if endpoint.writes()
        && let Err(error) = await_requirement(api, request.headers()).await
    {
        return refuse(error, &request);
    }
    let (mut parts, body) = request.into_parts();
    let (is_recovering, is_required) = (!api.node.has_recovered(), api.requires_token());
    let found = match check_anonymous(api, &parts.uri, &parts.headers) {
        Ok(()) => authenticate(api, &parts.headers).await,
        Err(error) => Err(error),
    };
    let (client, hash) = match found {
        Ok(found) => found,
        Err(error) => {
            AuditRecord::refusal(&endpoint, None, &parts, error.code().status());
            let token = known_token(api, &parts.headers);
            let response = refuse(error, &Request::from_parts(parts, body));
            note_refusal(api, || token, &endpoint, &response);
            return response;
        }
    };
    // A read waits for the recovery in its handler. The requirement can arrive meanwhile.
    let unchecked =
        (is_recovering && !is_required && !endpoint.writes()).then(|| Box::new(parts.clone()));
    let record = AuditRecord::begin(&endpoint, client.name.as_deref(), &mut parts).map(Box::new);
    // The handlers of these clients can refuse them, too.
    let limited = (record.is_none() && is_checkout(&client)).then(|| Box::new(parts.clone()));
    // The refusal of a preview is an answer, and no fault of a channel.
    let is_preview =
        parts.uri.query().is_some_and(|all| all.split('&').any(|one| one == "dry_run=true"));
    let mut response = match authorize_request(&client, &endpoint, &parts.uri) {
        Err(error) => {
            if record.is_none() && limited.is_none() {
                AuditRecord::refusal(
                    &endpoint,
                    client.name.as_deref(),
                    &parts,
                    error.code().status(),
                );
            }
            refuse(error, &Request::from_parts(parts, body))
        }
        Ok(()) => {
            ADMITTED
                .scope((Arc::clone(&client), hash), handler(Request::from_parts(parts, body)))
                .await
        }
    };
    if let Some(parts) = unchecked
        && api.requires_token()
        && let Err(error) = authenticate(api, &parts.headers)
            .await
            .and_then(|(client, _)| authorize_request(&client, &endpoint, &parts.uri))
    {
        response = error.into_response();
    }
    if !is_preview {
        note_refusal(api, || api.node.read_views().token_or_revoked(&hash?), &endpoint, &response);
    }
    if let Some(record) = record {
        record.end(&response);
    } else if let Some(parts) = limited {
        AuditRecord::refusal(&endpoint, client.name.as_deref(), &parts, response.status());
    }
    // The cluster secret is never revoked.
    if response.body().size_hint().exact().is_some() || client.name.as_deref() == Some(SECRET_NAME)
    {
        return response;
    }
    response.map(|body| while_allowed(api.clone(), hash, body))
}

fn note_refusal(
    api: &Api,
    token: impl FnOnce() -> Option<Arc<Token>>,
    endpoint: &Endpoint,
    response: &Response,
) {
    if response.status().is_client_error()
        && let Some(token) = token()
    {
        api.refusals.note_request(&api.node, &token, endpoint, response);
    }
}

/// Waits until this replica knows whether the cluster requires tokens. A new or restarted member
/// would otherwise forward the writes of any client to the leader.
async fn await_requirement(api: &Api, headers: &HeaderMap) -> Result<(), ApiError> {
    let is_known = || api.node.has_recovered() || api.requires_token();
    if is_known() {
        return Ok(());
    }
    let deadline = Instant::now() + api.timeout(headers)?;
    while !is_known() {
        check_divergence(&api.node)?;
        if api.node.is_draining() {
            return Err(write_error(&WriteError::ShuttingDown));
        }
        if Instant::now() >= deadline {
            return Err(write_error(&WriteError::NoLeader));
        }
        tokio::time::sleep(RECOVERY_POLL).await;
    }
    Ok(())
}

/// The client of a request.
pub(super) async fn authenticate(api: &Api, headers: &HeaderMap) -> Result<Client, ApiError> {
    let mut found = find(api, headers);
    if found.is_none() && bearer(headers).is_some() {
        // The token may be newer than this replica's state.
        let read = api.read_until(Freshness::Linearizable, Instant::now() + CATCH_UP_TIMEOUT);
        // Boxed, so that it does not enlarge the future of each request.
        Box::pin(read).await.map_err(|_| {
            let detail = "This node does not know the token, and no leader has confirmed that its \
                          state is current. Check the token, and retry.";
            ApiError::new(Code::NoLeader, detail)
        })?;
        found = find(api, headers);
    }
    let found = found.or_else(|| (!needs_valid_token(api, headers)).then(anonymous));
    found.ok_or_else(|| unauthenticated(headers))
}

/// Checks that the token of a request is still valid, or that it still needs none. A body can
/// arrive long after its headers, so this precedes each write that is made from one.
pub(super) fn recheck(api: &Api, headers: &HeaderMap) -> Result<(), ApiError> {
    match needs_valid_token(api, headers) && find(api, headers).is_none() {
        true => Err(unauthenticated(headers)),
        false => Ok(()),
    }
}

/// Whether a request has a valid token with a scope, also if it needs none.
pub(super) fn has_scope(api: &Api, headers: &HeaderMap, scope: Scope) -> bool {
    find(api, headers).is_some_and(|(client, _)| client.scopes.contains(&scope))
}

/// Whether a request has only the rights of the scope `checkout`: it may set no prices, and see no
/// customer. A token that has just ended may have been one of these.
pub(super) fn is_limited_to_checkout(api: &Api, headers: &HeaderMap) -> bool {
    bearer(headers).is_some_and(|secret| secret.starts_with(TOKEN_PREFIX))
        && find(api, headers).is_none_or(|(client, _)| is_checkout(&client))
}

/// Whether a request has a token with narrow scopes only.
pub(super) fn is_narrow(api: &Api, headers: &HeaderMap) -> bool {
    find(api, headers).is_some_and(|(client, _)| !client.scopes.contains(&Scope::Read))
}

fn is_checkout(client: &Identity) -> bool {
    client.narrow_scopes.contains(&Scope::Checkout)
}

fn anonymous() -> Client {
    (Arc::new(Identity::new(None, Scope::ALL)), None)
}

/// Aborts a feed or a download when its token is revoked or expires, and one
/// without a token when the cluster begins to require them.
fn while_allowed(api: Api, hash: Option<TokenHash>, body: Body) -> Body {
    Body::from_stream(body.into_data_stream().map(move |chunk| {
        let is_allowed = match &hash {
            Some(hash) => valid_token(&api, hash).is_some(),
            None => !api.requires_token(),
        };
        if is_allowed { chunk } else { Err(axum::Error::new("the client has no valid token")) }
    }))
}
