//! Access tokens.

use reqwest::{Method, header::HeaderMap};

use crate::{
    Client, ClientError, Precondition,
    api::{CreateToken, CreatedToken, Identity, Tokens},
    send::Call,
};

impl Client {
    /// The name and the scopes of this client's token.
    pub async fn identity(&self) -> Result<Identity, ClientError> {
        self.read_default(self.path(&["v1", "identity"])).await
    }

    /// All tokens, without their secrets.
    pub async fn tokens(&self) -> Result<Tokens, ClientError> {
        self.read(self.path(&["v1", "tokens"])).await
    }

    /// Creates a token. If the reply is lost, so is the secret: the retry is refused with
    /// `wrong_state` and the outcome `applied`, and the token must be revoked.
    pub async fn create_token(&self, token: &CreateToken) -> Result<CreatedToken, ClientError> {
        let url = self.path(&["v1", "tokens"]);
        self.write(Method::POST, url, token, Precondition::None, &self.unused_key()).await
    }

    /// Revokes a token.
    pub async fn revoke_token(&self, name: &str) -> Result<(), ClientError> {
        let (url, key) = (self.path(&["v1", "tokens", name]), Some(self.unused_key()));
        let call = Call { method: Method::DELETE, url, headers: HeaderMap::new(), body: None, key };
        self.send(call).await?;
        Ok(())
    }
}
