//! Requests for the purge of erased data.

use reqwest::Method;

use super::{Parts, Request};
use crate::api::{Purge, PurgeStatus};

/// Makes each member remove erased data from its files. The reply comes before they have finished.
#[derive(Debug, Clone, Copy, Default)]
#[non_exhaustive]
pub struct StartPurge;

impl StartPurge {
    /// A request for a new purge.
    pub fn new() -> Self {
        Self
    }
}

impl Request for StartPurge {
    type Reply = Purge;

    fn into_parts(self) -> Parts {
        Parts::new(Method::POST, &["cluster", "purge"])
    }
}

/// Reads the progress of each member in the newest purge.
#[derive(Debug, Clone, Copy, Default)]
#[non_exhaustive]
pub struct GetPurge;

impl GetPurge {
    /// A request for the progress.
    pub fn new() -> Self {
        Self
    }
}

impl Request for GetPurge {
    type Reply = PurgeStatus;

    fn into_parts(self) -> Parts {
        Parts::new(Method::GET, &["cluster", "purge"])
    }
}
