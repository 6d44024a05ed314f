//! Pages of the change feed.

use reqwest::Url;

use crate::{
    ChangeQuery, Client, add_query,
    api::{ChangeDetailsPage, ChangePage},
    error::ClientError,
};

impl Client {
    /// A page of changes.
    pub async fn changes(&self, query: &ChangeQuery) -> Result<ChangePage, ClientError> {
        self.read_default(self.changes_url(query)).await
    }

    /// [`Client::changes`] with all fields.
    pub async fn changes_details(
        &self,
        query: &ChangeQuery,
    ) -> Result<ChangeDetailsPage, ClientError> {
        self.read_default(self.changes_url(query)).await
    }

    fn changes_url(&self, query: &ChangeQuery) -> Url {
        let mut url = self.path(&["v1", "changes"]);
        add_query(&mut url, "after", query.after);
        add_query(&mut url, "kinds", (!query.kinds.is_empty()).then(|| query.kinds.join(",")));
        add_query(&mut url, "limit", query.limit);
        url
    }
}
