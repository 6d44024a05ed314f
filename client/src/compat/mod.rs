//! The released functions of [`Client`] for single endpoints. Each is a short form of
//! [`Client::execute`], or of a function for files. A new endpoint gets only a request type.
//! The documentation hides them, except those of the legacy API, which has no request types.

mod changes;
mod cluster;
mod files;
mod items;
pub(crate) mod legacy;
mod orders;
mod reservations;
mod tokens;

use crate::{Client, ClientError, Precondition, request::Request};

impl Client {
    async fn execute_if<R: Request>(
        &self,
        request: R,
        condition: Precondition,
        key: &str,
    ) -> Result<R::Reply, ClientError> {
        Ok(self.execute(request.with_key(key).into_parts().only_if(condition)).await?)
    }
}
