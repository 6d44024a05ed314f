//! Authorization: the scope that each request needs. Nodes and facades share these rules.

use http::{HeaderMap, HeaderValue, Uri, header::AUTHORIZATION};
use jiff::Timestamp;
use pygmy_client::api::{Identity, Scope};

use crate::{
    endpoints::{Endpoint, Mark},
    problem::{ApiError, Code},
};

/// With this prefix, a bearer token is a proof of the cluster secret. It creates the first token.
pub const SECRET_PREFIX: &str = "cluster_";

/// The parameter that limits the feed to what the scope `catalog` may see.
const ITEM_CHANGES: &str = "kinds=item";

/// The bearer token of a request (RFC 6750).
pub fn bearer(headers: &HeaderMap) -> Option<&str> {
    let (scheme, token) = headers.get(AUTHORIZATION)?.as_bytes().split_first_chunk::<7>()?;
    let is_valid = scheme.eq_ignore_ascii_case(b"bearer ") && token.is_ascii();
    str::from_utf8(token.trim_ascii()).ok().filter(|_| is_valid)
}

/// Whether a request tries to name a token, which is then judged in every store. A header in a
/// wrong form counts, too. `Basic` does not, because it is the login of a proxy.
pub fn sends_token(headers: &HeaderMap) -> bool {
    let is_basic = |value: &HeaderValue| {
        let scheme = value.as_bytes().first_chunk::<6>();
        scheme.is_some_and(|scheme| scheme.eq_ignore_ascii_case(b"basic "))
    };
    headers.get(AUTHORIZATION).is_some_and(|value| !is_basic(value))
}

/// The error for a request without a valid token.
pub fn unauthenticated(headers: &HeaderMap) -> ApiError {
    let detail = match bearer(headers) {
        None if sends_token(headers) => {
            "The header Authorization names no token. Send it as `Authorization: Bearer TOKEN`."
        }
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
    let [scope, narrow @ ..] = endpoint.scopes else { return Ok(()) };
    if client.scopes.contains(scope)
        || client.channel_only && narrow.contains(&Scope::Channel)
        || client.clerk && narrow.contains(&Scope::Clerk)
        || client.shop && narrow.contains(&Scope::Shop)
        || client.branch && narrow.contains(&Scope::Branch)
        || client.sign_in && endpoint.is(Mark::ForLinks)
        || client.narrow_scopes.iter().any(|one| narrow.contains(one))
    {
        return Ok(());
    }
    let (name, scope) = (client.name.as_deref().unwrap_or_default(), scope.as_str());
    if endpoint.is(Mark::ForLinks) {
        let detail = format!("The token {name} is signed in already. Only a link signs in.");
        return Err(ApiError::new(Code::Forbidden, detail));
    }
    // The wide scope shows all customers, which no shop or till needs.
    let advice = match narrow.contains(&Scope::Channel) {
        _ if client.sign_in => "Its secret is that of a link. Open that link in a browser.",
        _ if client.clerk && narrow.contains(&Scope::Branch) => {
            "The scope branch allows this, too."
        }
        true => "Give a shop the scope shop, and a till the scope channel, which allow this, too.",
        false => "Use a token that has it.",
    };
    let detail = format!("The token {name} lacks the scope {scope}. {advice}");
    Err(ApiError::new(Code::Forbidden, detail))
}

/// Like [`authorize`], and checks the parameters, on which the feed's scope depends.
pub fn authorize_request(
    client: &Identity,
    endpoint: &Endpoint,
    uri: &Uri,
) -> Result<(), ApiError> {
    authorize(client, endpoint)?;
    if !endpoint.is(Mark::Feed) || client.scopes.contains(&Scope::Read) {
        return Ok(());
    }
    // The texts are compared as they are sent, so no other spelling can pass.
    let mut pairs = uri.query().unwrap_or_default().split('&');
    let is_allowed = |pair: &str| {
        let name = pair.split('=').next().unwrap_or_default();
        pair == ITEM_CHANGES || ["after", "limit", "wait_ms", "ids"].contains(&name)
    };
    if pairs.clone().all(is_allowed) && pairs.any(|pair| pair == ITEM_CHANGES) {
        return Ok(());
    }
    let name = client.name.as_deref().unwrap_or_default();
    let detail = format!(
        "The token {name} lacks the scope read, so it gets only the changes of items. Send \
         {ITEM_CHANGES} without another filter, or use a token that has the scope."
    );
    Err(ApiError::new(Code::Forbidden, detail))
}
