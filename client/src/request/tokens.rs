//! Requests for access tokens.

use reqwest::Method;

use super::{Parts, Request};
use crate::api::{CreateToken, CreatedToken, Identity, Tokens};

requests! {
    /// Reads the name and the scopes of the client's token.
    GetIdentity() -> Identity { Parts::new(Method::GET, &["identity"]).default_consistency() }

    /// Reads all tokens, without their secrets.
    ListTokens() -> Tokens { Parts::new(Method::GET, &["tokens"]) }

    /// Creates a token. If the reply is lost, so is the secret: the retry is refused with
    /// `wrong_state` and the outcome `applied`, and the token must be revoked.
    IssueToken<'a>(token: &'a CreateToken) -> CreatedToken {
        Parts::new(Method::POST, &["tokens"]).body(token)
    }

    /// Gives the client, whose token is the secret of a link, the lasting secret of that token.
    SignIn() -> CreatedToken { Parts::new(Method::POST, &["sign-in"]) }

    /// Revokes a token.
    RevokeToken<'a>(name: &'a str) -> () {
        Parts::new(Method::DELETE, &["tokens", name]).without_reply()
    }
}
