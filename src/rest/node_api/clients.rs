//! Finds the client of a request by its token, and the author of its writes.

use std::sync::Arc;

use http::{HeaderMap, header::VIA};
use pygmy_client::api::{Identity, Scope};
use pygmy_http::{
    access::{SECRET_PREFIX, bearer, sends_token, unauthenticated},
    problem::ApiError,
};
use pygmy_raft::credentials::SecretProof;
use pygmy_storage::model::{Author, Token, TokenHash};

use super::Api;
use crate::{
    render::time,
    token_expiry::{end_ms, has_expired},
};

/// A client, and the hash of its token.
pub(crate) type Client = (Arc<Identity>, Option<TokenHash>);

/// The name of a client that knows the cluster secret. No token can have it.
pub(crate) const SECRET_NAME: &str = "(cluster secret)";

/// The scopes of a token that this version knows.
pub(crate) fn scopes(token: &Token) -> Vec<Scope> {
    token.scopes.iter().filter_map(|name| Scope::parse(name)).collect()
}

tokio::task_local! {
    /// The client of the request that a handler is answering, so that its secret is hashed once.
    pub(crate) static ADMITTED: Client;
}

/// The client with the token of a request, if that is still valid.
pub(crate) fn find(api: &Api, headers: &HeaderMap) -> Option<Client> {
    if let Ok((client, Some(hash))) = ADMITTED.try_with(Client::clone) {
        return valid_token(api, &hash).map(|_| (client, Some(hash)));
    }
    let secret = bearer(headers)?;
    if let Some(proof) = secret.strip_prefix(SECRET_PREFIX) {
        // Not through a facade, which more clients can reach than the members.
        let is_valid =
            !headers.contains_key(VIA) && api.node.accepts_proof(SecretProof::from_hex(proof)?);
        let client = || Arc::new(Identity::new(Some(SECRET_NAME.into()), Scope::ALL));
        return is_valid.then(|| (client(), None));
    }
    let hash = TokenHash::of(secret);
    let token = valid_token(api, &hash)?;
    Some((identity(api, hash, token), Some(hash)))
}

/// The client with a valid token. It is derived once for each record of a token.
fn identity(api: &Api, hash: TokenHash, token: Arc<Token>) -> Arc<Identity> {
    if let Some((derived_from, client)) = api.identities.get(&hash)
        && Arc::ptr_eq(&derived_from, &token)
    {
        return client;
    }
    let granted = if token.link_until_ms.is_some() { Vec::new() } else { scopes(&token) };
    let mut client = Identity::new(Some(token.name.clone()), &granted);
    client.sign_in = token.link_until_ms.is_some();
    client.channel.clone_from(&token.channel);
    client.location.clone_from(&token.location);
    client.expires_at = end_ms(&token).map(time);
    let client = Arc::new(client);
    api.identities.insert(hash, (token, Arc::clone(&client)));
    client
}

/// A token that has not expired. The wall clock decides, because log time stands still while the
/// cluster is idle.
pub(crate) fn valid_token(api: &Api, hash: &TokenHash) -> Option<Arc<Token>> {
    api.node.read_views().token(hash).filter(|token| !has_expired(token))
}

/// The token of a request, even if it is revoked or has expired.
pub(crate) fn known_token(api: &Api, headers: &HeaderMap) -> Option<Arc<Token>> {
    api.node.read_views().token_or_revoked(&TokenHash::of(bearer(headers)?))
}

/// Whether a request without a valid token is refused. A mistyped token is so in every store,
/// because it would lose its limits, its channel and its location.
pub(crate) fn needs_valid_token(api: &Api, headers: &HeaderMap) -> bool {
    api.requires_token() || sends_token(headers)
}

impl Api {
    /// The author of a request, which also says what it may see.
    ///
    /// Errors: its token has ended since the request was admitted. It would lose its limits.
    pub(crate) fn author(&self, headers: &HeaderMap) -> Result<Author, ApiError> {
        let mut author = Author::default();
        match find(self, headers) {
            None if needs_valid_token(self, headers) => return Err(unauthenticated(headers)),
            Some((client, _)) => {
                author.actor = client.name.as_deref().map(Arc::from);
                author.channel = client.channel.as_deref().map(Arc::from);
                author.location = client.location.as_deref().map(Arc::from);
                author.is_confined = client.channel_only || client.clerk;
                (author.is_clerk, author.is_shop) = (client.clerk, client.shop);
                author.is_branch = client.branch;
            }
            None => {}
        }
        Ok(author)
    }
}
