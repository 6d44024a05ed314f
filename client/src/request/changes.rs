//! Requests for the change feed.

use reqwest::Method;

use super::{Parts, Request};
use crate::{ChangeQuery, SourceFilter, api::ChangeDetailsPage};

requests! {
    /// Reads a page of changes.
    ListChanges<'a>(query: &'a ChangeQuery) -> ChangeDetailsPage {
        Parts::new(Method::GET, &["changes"])
            .default_consistency()
            .query("after", query.after)
            .query("kinds", (!query.kinds.is_empty()).then(|| query.kinds.join(",")))
            .query("limit", query.limit)
    }
}

impl ListChanges<'_> {
    /// The same request for the changes of an actor or a channel.
    pub fn source(self, source: &SourceFilter) -> impl Request<Reply = ChangeDetailsPage> + use<> {
        self.into_parts().source(source)
    }
}
