//! A fact that has a reference is booked once for it, unless its request declines.

use http::HeaderMap;
use pygmy_http::problem::ApiError;
use pygmy_raft::proposal::Reply;
use pygmy_storage::model::Command;

use crate::{errors::not_applied, node_api::Api};

impl Api {
    /// Like [`write`](Self::write), for a request with this `unique_reference`.
    pub(super) async fn write_fact(
        &self,
        headers: &HeaderMap,
        mut command: Command,
        unique_reference: Option<bool>,
    ) -> Result<Reply, ApiError> {
        let claim = self.claim(headers, &command).map_err(not_applied)?;
        let timeout = self.timeout(headers).map_err(not_applied)?;
        self.apply_unique_default(&mut command, unique_reference);
        self.write_within(headers, claim, command, timeout).await
    }

    /// Call it after the claim of the request's key is taken. The fingerprint then has only what
    /// the client has sent, and is the same on members of all versions.
    pub(super) fn apply_unique_default(
        &self,
        command: &mut Command,
        unique_reference: Option<bool>,
    ) {
        if unique_reference.is_none() {
            command.make_fact_unique();
        }
    }
}
