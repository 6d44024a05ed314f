//! Requests for the change feed.

use reqwest::Method;

use super::{Parts, Request};
use crate::{ChangeQuery, api::ChangeDetailsPage};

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
