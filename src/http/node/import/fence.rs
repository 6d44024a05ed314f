//! Stops an import that a facade has given up.
//!
//! A node that was paused still finds the file in its socket. Its rows would overwrite whatever was
//! written meanwhile. So after each pause the node checks that the term is still the same.

use std::time::Duration;

use http::HeaderMap;
use pygmy_raft::node::Freshness;
use tokio::time::Instant;

use crate::http::{
    node::node_api::Api,
    outcome::TERM,
    problem::{ApiError, Code},
};

/// A longer time between two writes may be a pause. Facades wait longer before they give up.
const PAUSE: Duration = Duration::from_secs(2);

/// The term in which an import was last known to be wanted.
pub(super) struct Fence {
    term: u64,
    /// `None` before the first write: the request may have waited for any time.
    checked: Option<Instant>,
}

impl Fence {
    /// `None` unless the request is from a facade.
    pub(super) fn of(headers: &HeaderMap) -> Option<Self> {
        let term = headers.get(TERM)?.to_str().ok()?.parse().ok()?;
        Some(Self { term, checked: None })
    }

    /// Must precede each attempt to write.
    pub(super) async fn check(&mut self, api: &Api) -> Result<(), ApiError> {
        let may_have_paused = self.checked.is_none_or(|at| at.elapsed() >= PAUSE);
        if may_have_paused {
            // With it, a deposed leader learns the current term.
            api.read(Freshness::Linearizable).await?;
        }
        let term = api.node.status().term;
        if may_have_paused && term != self.term {
            return Err(ApiError::new(Code::NoLeader, "The leader has changed during the import."));
        }
        *self = Self { term, checked: Some(Instant::now()) };
        Ok(())
    }
}
