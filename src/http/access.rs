//! Authorization: the scope that each request needs. Nodes and facades share these rules.

use http::{HeaderMap, header::AUTHORIZATION};
use jiff::Timestamp;
use pygmy_client::api::{Identity, Scope};

use crate::{
    endpoints::Endpoint,
    problem::{ApiError, Code},
};

/// The route that tells the name and the scopes of a token.
pub const IDENTITY: &str = "/v1/identity";

/// With this prefix, a bearer token is a proof of the cluster secret. It creates the first token.
pub const SECRET_PREFIX: &str = "cluster_";

/// The routes that a narrow scope allows. It allows no route that is missing here.
fn routes_of(narrow: Scope) -> &'static [(&'static str, &'static str)] {
    match narrow {
        Scope::Catalog => &[
            ("GET", "/v1/items"),
            ("GET", "/v1/items/{id}"),
            ("GET", "/v1/items/{id}/prices"),
            ("GET", "/v1/topics"),
            ("GET", "/v1/policy/currency"),
            ("GET", "/v1/policy/money"),
            ("GET", "/v1/policy/stock"),
            ("GET", "/"),
            ("GET", "/search/{topic}/"),
            ("GET", "/lookup/{n}/"),
        ],
        Scope::Checkout => &[
            ("POST", "/v1/orders"),
            ("POST", "/v1/reservations"),
            ("POST", "/v1/reservations/{id}/confirm"),
            ("POST", "/v1/reservations/{id}/extend"),
            ("PUT", "/v1/reservations/{id}/lines"),
            ("DELETE", "/v1/reservations/{id}"),
        ],
        Scope::Monitoring => &[
            ("GET", "/metrics"),
            ("GET", "/v1/cluster"),
            ("GET", "/v1/metrics/requests"),
            ("GET", "/v1/metrics/orders"),
            ("GET", "/heartbeat/"),
        ],
        Scope::Backup => &[("GET", "/v1/backup"), ("GET", "/v1/cluster")],
        _ => &[],
    }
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
        Some(_) => {
            "The token is unknown, revoked or expired. `pygmy token create` makes a new one."
        }
    };
    ApiError::new(Code::Unauthenticated, detail)
}

/// Whether the token of a client has expired, by the clock of this machine.
pub fn has_expired(client: &Identity) -> bool {
    let has_passed =
        |time: &String| time.parse().map_or(true, |at: Timestamp| at <= Timestamp::now());
    client.expires_at.as_ref().is_some_and(has_passed)
}

/// Checks that the scopes of a client allow an endpoint.
pub fn authorize(client: &Identity, endpoint: &Endpoint) -> Result<(), ApiError> {
    let Some(scope) = endpoint.scope else { return Ok(()) };
    let allows = |narrow: &Scope| {
        endpoint.path == IDENTITY || routes_of(*narrow).contains(&(endpoint.method, endpoint.path))
    };
    if client.scopes.contains(&scope) || client.narrow_scopes.iter().any(allows) {
        return Ok(());
    }
    let (name, scope) = (client.name.as_deref().unwrap_or_default(), scope.as_str());
    let detail = format!("The token {name} lacks the scope {scope}. Use a token that has it.");
    Err(ApiError::new(Code::Forbidden, detail))
}
