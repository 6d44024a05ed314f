//! Authorization: the scope that each request needs. Nodes and facades share these rules.

use http::{HeaderMap, Method, header::AUTHORIZATION};
use pygmy_client::api::{Identity, Scope};

use crate::{
    endpoints,
    problem::{ApiError, Code},
};

/// The route that tells the name and the scopes of a token.
pub const IDENTITY: &str = "/v1/identity";

/// With this prefix, a bearer token is a proof of the cluster secret. It creates the first token.
pub const SECRET_PREFIX: &str = "cluster_";

/// The scope that a request needs; `None` if it needs no token.
pub fn required_scope(method: &Method, path: &str) -> Option<Scope> {
    endpoints::find(method, path).endpoint.scope
}

/// The bearer token of a request (RFC 6750).
pub fn bearer(headers: &HeaderMap) -> Option<&str> {
    let (scheme, token) = headers.get(AUTHORIZATION)?.to_str().ok()?.split_once(' ')?;
    scheme.eq_ignore_ascii_case("bearer").then(|| token.trim())
}

/// The error for a request without a valid token.
pub fn unauthenticated(headers: &HeaderMap) -> ApiError {
    let detail = match bearer(headers) {
        None => "This store requires a token. Send it as `Authorization: Bearer TOKEN`.",
        Some(_) => "The token is unknown or revoked. `pygmy token create` makes a new one.",
    };
    ApiError::new(Code::Unauthenticated, detail)
}

/// Checks that a client has a scope.
pub fn authorize(client: &Identity, scope: Scope) -> Result<(), ApiError> {
    if client.scopes.contains(&scope) {
        return Ok(());
    }
    let (name, scope) = (client.name.as_deref().unwrap_or_default(), scope.as_str());
    let detail = format!("The token {name} lacks the scope {scope}. Use a token that has it.");
    Err(ApiError::new(Code::Forbidden, detail))
}
