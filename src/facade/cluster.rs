//! The cluster that requests are sent to.
//!
//! Each request to a member names the cluster ([`header::CLUSTER_ID`]), and a member of another one
//! refuses it: after a restore from a backup, an address can belong to another cluster before the
//! next poll.
//!
//! [`header::CLUSTER_ID`]: crate::api::header::CLUSTER_ID

use std::sync::atomic::Ordering;

use http::HeaderValue;
use tokio::time::{Instant, timeout_at};

use super::{Core, view::ClusterView};
use crate::http::problem::{ApiError, Code};

impl Core {
    /// The cluster id as the header value that each request to a member carries. Waits until a
    /// cluster is chosen.
    ///
    /// Errors: the seeds belong to several clusters, or none of them replies by the deadline.
    pub(super) async fn cluster(&self, deadline: Instant) -> Result<HeaderValue, ApiError> {
        if let Some(id) = self.members.view().cluster_header() {
            return Ok(id);
        }
        let mut views = self.members.watch();
        let decided = views.wait_for(|view| view.cluster_id.is_some() || !view.conflict.is_empty());
        // After a timeout the view is read, too: it tells the reason.
        let _ = timeout_at(deadline, decided).await;
        let view = self.members.view();
        view.cluster_header().ok_or_else(|| self.no_cluster(&view))
    }

    /// The error without a cluster: why none is chosen, and what the operator can do.
    pub(super) fn no_cluster(&self, view: &ClusterView) -> ApiError {
        let clusters = describe_conflict(view);
        if clusters.is_empty() && self.loop_detected.load(Ordering::Relaxed) {
            return loop_error();
        }
        let detail = match &self.settings.cluster_id {
            _ if clusters.is_empty() => "No member of a cluster has replied to this facade. Check \
                                         facade.seeds and the members."
                .to_owned(),
            None => format!(
                "The seeds of this facade belong to several clusters: {clusters}. It uses none of \
                 them, so that no order goes to the wrong one. Stop the members of all but one, or \
                 set facade.cluster_id to the right one and restart the facade."
            ),
            Some(pinned) => format!(
                "This facade uses only the cluster {pinned} (facade.cluster_id), and its seeds \
                 belong to another: {clusters}. Start the members of that cluster, or change \
                 facade.cluster_id and restart the facade."
            ),
        };
        ApiError::new(Code::NoLeader, detail)
    }
}

/// The error if a seed is the address of the facade itself.
pub(super) fn loop_error() -> ApiError {
    let detail = "A request returned to this facade: one of its seeds is its own address. Remove \
                  that address from facade.seeds.";
    ApiError::new(Code::Internal, detail)
}

/// The clusters among which none is chosen, with their addresses.
pub(super) fn describe_conflict(view: &ClusterView) -> String {
    let clusters = view.conflict.iter();
    let named = clusters.map(|(id, addresses)| format!("{id} at {}", addresses.join(", ")));
    named.collect::<Vec<_>>().join("; ")
}
