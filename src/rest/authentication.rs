//! Authentication: finds the client of a request by its token, in the state of this replica.

use std::time::{Duration, Instant};

use axum::{
    body::{Body, HttpBody},
    extract::Request,
    response::Response,
};
use futures_util::{StreamExt, future::BoxFuture};
use http::{HeaderMap, header::VIA};
use pygmy_client::api::{Identity, Scope};
use pygmy_http::{
    access::{SECRET_PREFIX, authorize, bearer, unauthenticated},
    problem::{ApiError, Code},
    refuse,
};
use pygmy_raft::{credentials::SecretProof, node::Freshness};
use pygmy_storage::tokens::{Token, TokenHash};

use crate::{audit::AuditRecord, node_api::Api};

/// The time in which this replica must catch up before it calls a token unknown.
const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(2);

/// The name of a client that knows the cluster secret. No token can have it.
const SECRET_NAME: &str = "(cluster secret)";

/// Passes a request to its handler if its client has the scope, and audits it.
pub(super) async fn guard(
    api: &Api,
    scope: Scope,
    mut request: Request,
    handler: impl FnOnce(Request) -> BoxFuture<'static, Response>,
) -> Response {
    let is_required = api.settings.require_token;
    let found = match is_required {
        true => authenticate(api, request.headers()).await,
        // The audit log names the token in either case.
        false => Ok(find(api, request.headers()).unwrap_or_else(anonymous)),
    };
    let (client, hash) = match found {
        Ok(found) => found,
        Err(error) => return refuse(error, &request),
    };
    let record = AuditRecord::begin(scope, &client, &mut request);
    let response = match authorize(&client, scope) {
        Err(error) if is_required => refuse(error, &request),
        _ => handler(request).await,
    };
    if let Some(record) = record {
        record.end(response.status());
    }
    match hash {
        Some(hash) if is_required && response.body().size_hint().exact().is_none() => {
            response.map(|body| until_revoked(api.clone(), hash, body))
        }
        _ => response,
    }
}

/// A client, and the hash of its token.
type Client = (Identity, Option<TokenHash>);

/// The client of a request.
pub(super) async fn authenticate(api: &Api, headers: &HeaderMap) -> Result<Client, ApiError> {
    let mut found = find(api, headers);
    if found.is_none() && bearer(headers).is_some() {
        // The token may be newer than this replica's state.
        let read = api.read_until(Freshness::Linearizable, Instant::now() + CATCH_UP_TIMEOUT);
        read.await.map_err(|_| {
            let detail = "This node does not know the token, and no leader has confirmed that its \
                          state is current. Check the token, and retry.";
            ApiError::new(Code::NoLeader, detail)
        })?;
        found = find(api, headers);
    }
    let found = found.or_else(|| (!api.settings.require_token).then(anonymous));
    found.ok_or_else(|| unauthenticated(headers))
}

/// Checks that the token of a request is still valid. A body can arrive long after its headers, so
/// this precedes each write that is made from one.
pub(super) fn recheck(api: &Api, headers: &HeaderMap) -> Result<(), ApiError> {
    find(api, headers).map(drop).ok_or_else(|| unauthenticated(headers))
}

/// The scopes of a token that this version knows.
pub(crate) fn scopes(token: &Token) -> Vec<Scope> {
    token.scopes.iter().filter_map(|name| Scope::parse(name)).collect()
}

fn anonymous() -> Client {
    (Identity::new(None, Scope::ALL), None)
}

fn find(api: &Api, headers: &HeaderMap) -> Option<Client> {
    let secret = bearer(headers)?;
    if let Some(proof) = secret.strip_prefix(SECRET_PREFIX) {
        // Not through a facade, which more clients can reach than the members.
        let is_valid =
            !headers.contains_key(VIA) && api.node.accepts_proof(SecretProof::from_hex(proof)?);
        return is_valid.then(|| (Identity::new(Some(SECRET_NAME.into()), Scope::ALL), None));
    }
    let hash = TokenHash::of(secret);
    let token = api.node.read_views().token(&hash)?;
    Some((Identity::new(Some(token.name.clone()), &scopes(&token)), Some(hash)))
}

/// Aborts a feed or a download when its token is revoked.
fn until_revoked(api: Api, hash: TokenHash, body: Body) -> Body {
    Body::from_stream(body.into_data_stream().map(move |chunk| {
        match api.node.read_views().token(&hash) {
            Some(_) => chunk,
            None => Err(axum::Error::new("the token was revoked")),
        }
    }))
}
