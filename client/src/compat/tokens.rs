//! Access tokens.

use crate::{
    Client, ClientError,
    api::{CreateToken, CreatedToken, Identity, Tokens},
    request::{GetIdentity, IssueToken, ListTokens, RevokeToken},
};

#[doc(hidden)]
impl Client {
    /// The name and the scopes of this client's token.
    pub async fn identity(&self) -> Result<Identity, ClientError> {
        Ok(self.execute(GetIdentity::new()).await?)
    }

    /// All tokens, without their secrets.
    pub async fn tokens(&self) -> Result<Tokens, ClientError> {
        Ok(self.execute(ListTokens::new()).await?)
    }

    /// Creates a token. If the reply is lost, so is the secret: the retry is refused with
    /// `wrong_state` and the outcome `applied`, and the token must be revoked.
    pub async fn create_token(&self, token: &CreateToken) -> Result<CreatedToken, ClientError> {
        Ok(self.execute(IssueToken::new(token)).await?)
    }

    /// Revokes a token.
    pub async fn revoke_token(&self, name: &str) -> Result<(), ClientError> {
        Ok(self.execute(RevokeToken::new(name)).await?)
    }
}
