//! Pages of the change feed.

use crate::{
    ChangeQuery, Client,
    api::{ChangeDetailsPage, ChangePage},
    error::ClientError,
    request::{ListChanges, Parts},
};

#[doc(hidden)]
impl Client {
    /// A page of changes.
    pub async fn changes(&self, query: &ChangeQuery) -> Result<ChangePage, ClientError> {
        Ok(self.execute(Parts::like(ListChanges::new(query))).await?)
    }

    /// [`Client::changes`] with all fields.
    pub async fn changes_details(
        &self,
        query: &ChangeQuery,
    ) -> Result<ChangeDetailsPage, ClientError> {
        Ok(self.execute(ListChanges::new(query)).await?)
    }
}
